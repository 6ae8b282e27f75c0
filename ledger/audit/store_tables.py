"""Audits a store's bookkeeping: does every table match the rows?

The rows are the ledger; all other tables follow from them. A difference is never a forgery by itself, since no
signature covers these tables, but a node that trusts a wrong one shows, sends or counts the wrong thing.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import told
from ledger.audit.finding import Findings
from ledger.storage.damage import Undamaged
from ledger.storage.layout import ARRIVAL, INDEXED_KINDS, PLACE, U32, U64, LogState, kind_key
from protocol.codec import decode
from protocol.entry import EntryId
from protocol.limits import MESSAGE_BYTES_MAX

_STATE_BYTES_MAX: Final = 8192
_SHOWN: Final = 64  # digits
_MEANING: Final = told(
    "the node's own bookkeeping is wrong; stop it, put its folder store/ aside, and start it: the others give all back"
)


@dataclass(frozen=True, slots=True)
class Recomputed:
    """The state of one log, recomputed from rows and fork proofs."""

    key: PublicKey
    size: int
    id: EntryId | None
    time_ms: int
    peaks: tuple[bytes, ...]
    held: int
    forked_at: int | None


class IndexAudit:
    """Compares the tables of one store with its rows, branches among them. Memory: a few hundred bytes a log."""

    def __init__(self, view: Undamaged, findings: Findings) -> None:
        self._view = view
        self._fault = findings.fault
        self.keys: dict[int, PublicKey] = {}  # a log's number -> its key
        self._states: dict[PublicKey, LogState] = {}
        self._rows = 0
        self._branches = 0
        self._kinds = 0
        self._read_logs()

    def places(self, key: PublicKey, number: int, seq: int, ids: Sequence[bytes]) -> None:
        """Check that rows of log `number`, from `seq` on, are found under their ids. Cost: 1 us a row."""
        self._rows += len(ids)
        found = self._view.plain.get_many("ids", ids)  # they are in no blocks
        expected = [PLACE.pack(number, at) for at in range(seq, seq + len(ids))]
        if list(map(found.get, ids)) == expected:
            return
        for at, (entry_id, place) in enumerate(zip(ids, expected, strict=True), seq):
            if (stored := found.get(entry_id)) != place:
                shown = told("nothing") if stored is None else told("place {place}", place=stored.hex())
                self._index(
                    key,
                    at,
                    entry_id,
                    told("table ids has {shown} under this id", shown=shown),
                    told("place {place}", place=place.hex()),
                )

    def kind(self, key: PublicKey, number: int, seq: int, entry_id: bytes, kind: str) -> None:
        """Check that an entry of an indexed kind is listed."""
        self._kinds += 1
        if self._view.get("kinds", kind_key(kind, PLACE.pack(number, seq))) is None:
            self._index(
                key,
                seq,
                entry_id,
                told("table kinds does not list this entry of kind {kind}", kind=kind),
                told("it there"),
            )

    def branch(self, key: PublicKey, seq: int, entry_id: bytes, prev: bytes | None) -> None:
        """Check that an entry beside the log is found under its id, is in no row, and follows one that is kept."""
        self._branches += 1
        place = PLACE.pack(self._states[key].number if key in self._states else 0, seq)
        if self._view.get("ids", entry_id) != place:
            self._index(
                key,
                seq,
                entry_id,
                told("table ids does not lead to the place of this entry, which is kept beside the log"),
            )
        if self.id_at(key, seq) == entry_id:
            self._index(key, seq, entry_id, told("tables rows and branches both hold this entry"))
        before = None if seq == 0 else prev
        follows = seq == 0 or (
            prev is not None and (self.id_at(key, seq - 1) == prev or self._is_branch(prev, seq - 1))
        )
        if not follows or before != prev:
            self._index(
                key, seq, entry_id, told("this entry is kept beside the log, and the one before it is not kept")
            )

    def lost(self) -> None:
        """Name the entries that cannot be read, once all rows were looked for: one fault for each damaged block."""
        for first, beyond in self._view.lost:
            place, after = read_place(first), None if beyond is None else read_place(beyond)
            if place is None or place[0] not in self.keys:
                found = told("a block of rows, from {place} on, is damaged and cannot be read", place=first.hex()[:64])
                self._fault(
                    "format",
                    None,
                    None,
                    None,
                    found,
                    told("a whole block of a known log"),
                    told("it cannot be checked"),
                )
                continue
            number, seq = place
            key = self.keys[number]
            held = self._states[key].held if key in self._states else 0
            end = after[1] if after is not None and after[0] == number else max(held, seq + 1)
            which = told("entry {seq}", seq=seq)
            if end > seq + 1:
                which = told("entries {first} to {last}", first=seq, last=end - 1)
            found = told("the block that holds {which} of the log is damaged and cannot be read", which=which)
            means = told("they are lost here; other nodes may have them")
            self._fault("format", key, seq, None, found, told("a whole block, whose checksum holds"), means)

    def id_at(self, key: PublicKey, seq: int) -> bytes | None:
        """The id of the row at a place of a log."""
        state = self._states.get(key)
        raw = None if state is None else self._view.get("rows", PLACE.pack(state.number, seq))
        return None if raw is None else raw[:32]

    def rows(self, key: PublicKey, stop: int) -> Iterator[tuple[int, bytes, bytes]]:
        """The rows of a log below `stop`: seq, id, row."""
        number = self._states[key].number if key in self._states else 0
        for place, raw in self._view.scan("rows", PLACE.pack(number, 0), PLACE.pack(number, stop)):
            yield PLACE.unpack(place)[1], raw[:32], raw[32:]

    def finish(self, logs: dict[PublicKey, Recomputed]) -> None:
        """Check everything that can only be known once all rows were seen."""
        for key, state in self._states.items():
            self._check_state(state, logs.get(key) or Recomputed(key, 0, None, 0, (), 0, None))
        for key, log in logs.items():
            if key not in self._states:
                which = told("{count} rows", count=log.held) if log.held else told("a fork proof")
                self._index(
                    key, None, None, told("there are {which} of this log, which table logs does not list", which=which)
                )
        self._check_ids()
        self._check_kinds()
        self._check_arrivals(logs)

    # -- logs and numbers -------------------------------------------------------------------------

    def _read_logs(self) -> None:
        for raw_key, raw in self._view.scan("logs"):
            state = _state(raw_key, raw)
            if state is None:
                self._index(raw_key, None, None, told("the state of this log in table logs cannot be read"))
            else:
                self._states[state.key] = state
        for raw_number, raw_key in self._view.scan("numbers"):
            if len(raw_number) != U32.size or len(raw_key) != 32:
                self._index(
                    None,
                    None,
                    None,
                    told("table numbers holds {number}, which is no log's number", number=raw_number.hex()[:64]),
                )
                continue
            number, key = U32.unpack(raw_number)[0], PublicKey(raw_key)
            known = self._states.get(key)
            if known is None or known.number != number:
                shown = told("no state") if known is None else told("number {number}", number=known.number)
                self._index(
                    key,
                    None,
                    None,
                    told(
                        "table numbers gives this log number {number}, table logs has {shown}",
                        number=number,
                        shown=shown,
                    ),
                )
            self.keys[number] = key
        for key, state in self._states.items():
            if self.keys.get(state.number) != key:
                self._index(
                    key,
                    None,
                    None,
                    told("table numbers does not give number {number} to this log", number=state.number),
                )

    def _check_state(self, state: LogState, log: Recomputed) -> None:
        """One fault for each field that the rows contradict."""
        head = told("no entry") if log.id is None else log.id.hex()
        stated_head = told("no entry") if state.id is None else state.id.hex()
        peaks, stated_peaks = (b"".join(found).hex() for found in (log.peaks, state.peaks))
        for name, stated, expected in (
            (told("size"), f"{state.size}", f"{log.size}"),
            ("head", stated_head, head),
            ("time_ms", f"{state.time_ms}", f"{log.time_ms}"),
            (told("Merkle peaks"), stated_peaks, peaks),
            (told("number of rows held"), f"{state.held}", f"{log.held}"),
            (told("fork"), f"{state.forked_at}", f"{log.forked_at}"),
        ):
            if stated != expected:
                found = told("the log's {name} is stored as {value}", name=name, value=_begin(stated))
                self._index(
                    state.key,
                    None,
                    state.id,
                    found,
                    told("{value}, as the rows and fork proofs give", value=_begin(expected)),
                )

    # -- ids, kinds, arrivals ---------------------------------------------------------------------

    def _check_ids(self) -> None:
        if self._has_only("ids", self._rows + self._branches):
            return  # every entry was found under its id, and there are no more
        for entry_id, place in self._view.scan("ids"):
            if self._view.has_lost(place):
                continue  # reported: the block is damaged
            row = self._view.get("rows", place)
            if (row is None or row[:32] != entry_id) and self._view.get("branches", entry_id) is None:
                self._index(
                    None,
                    None,
                    entry_id,
                    told("table ids leads to place {place}, where no such entry is", place=place.hex()[:64]),
                )

    def _has_only(self, table: str, expected: int) -> bool:
        """Whether a table has exactly `expected` pairs. The caller has already found that many in it."""
        return self._view.plain.count_max(table) == expected or sum(1 for _ in self._view.scan(table)) == expected

    def _check_kinds(self) -> None:
        if self._has_only("kinds", self._kinds):
            return
        for index_key, _ in self._view.scan("kinds"):
            kind, _, place = index_key.partition(b"\x00")
            if self._view.has_lost(place):
                continue
            row = self._view.get("rows", place)
            if row is None or kind.decode("ascii", "replace") not in INDEXED_KINDS or not _is_kind(row[32:], kind):
                self._index(
                    None,
                    None,
                    None,
                    told("table kinds lists {place}, where no such entry is", place=index_key.hex()[:96]),
                )

    def _check_arrivals(self, logs: dict[PublicKey, Recomputed]) -> None:
        """The stretches follow one another, and cover each log from its first entry to its last.

        Numbers are left out only where entries made way; an entry takes one each time that it comes into the log.
        """
        arrival = left_out = 0
        reached: dict[int, int] = {}
        for raw_key, value in self._view.scan("arrivals"):
            if len(raw_key) != U64.size or len(value) != ARRIVAL.size:
                self._index(
                    None,
                    None,
                    None,
                    told("table arrivals holds {place}, which is no stretch", place=raw_key.hex()[:64]),
                )
                continue
            number, first, count = ARRIVAL.unpack(value)
            start = U64.unpack(raw_key)[0]
            if start < arrival:
                self._index(None, None, None, told("table arrivals goes on at {start}", start=start), f"{arrival}")
            if first != reached.get(number, 0):
                expected = reached.get(number, 0)
                detail = told("arrival {start} starts at entry {seq} of the log", start=start, seq=first)
                self._index(self.keys.get(number), first, None, detail, f"{expected}")
            left_out += max(0, start - arrival)
            arrival, reached[number] = start + count, first + count
        for number, key in self.keys.items():
            held = logs[key].held if key in logs else 0
            if reached.get(number, 0) != held:
                detail = told("table arrivals tells of {count} entries of this log", count=reached.get(number, 0))
                self._index(key, None, None, detail, told("{count}, as are held", count=held))
        stated = self._view.get("meta", b"arrival") or b""
        total = U64.unpack(stated)[0] if len(stated) == U64.size else -1
        left_out += total - arrival
        forked = any(log.forked_at is not None for log in logs.values())
        if total < arrival or (left_out > 0 and not forked):
            detail = told(
                "the arrival counter is {total}, the arrivals end at {end} and leave out {count} numbers",
                total=total,
                end=arrival,
                count=left_out,
            )
            self._index(None, None, None, detail, told("numbers to be left out only where entries made way"))

    def _is_branch(self, entry_id: bytes, seq: int) -> bool:
        raw = self._view.get("branches", entry_id)
        read = None if raw is None else read_branch(raw)
        return read is not None and read[1] == seq

    def _index(
        self, key: bytes | None, seq: int | None, entry_id: bytes | None, found: str, expected: str = ""
    ) -> None:
        self._fault("index", key, seq, entry_id, found, expected, _MEANING)


def read_place(raw: bytes) -> tuple[int, int] | None:
    """The log number and seq in a key of table `rows`; None if it is malformed."""
    return PLACE.unpack(raw) if len(raw) == PLACE.size else None


def read_branch(raw: bytes) -> tuple[int, int, bytes | None, bytes] | None:
    """Number, seq, id before it and row of a value in table branches, or None when it is damaged."""
    try:
        fields = decode(raw, size_max=MESSAGE_BYTES_MAX)
    except FormatError:
        return None
    match fields:
        case [bytes(place), bytes(prev), bytes(row)] if len(place) == PLACE.size and len(prev) in (0, 32):
            number, seq = PLACE.unpack(place)
            return number, seq, prev or None, row
        case _:
            return None


def _begin(text: str) -> str:
    """Shorten a text for display. A short sentence is returned as it is, and so stays translatable."""
    return text if len(text) <= _SHOWN else text[:_SHOWN]


def _is_kind(row: bytes, kind: bytes) -> bool:
    """Whether a row says that kind: it is the first of its six fields, text of at most 24 bytes."""
    return row[:1] == b"\x96" and row[2 : 2 + len(kind)] == kind and row[1] == 0xA0 | len(kind)


def _state(key: bytes, raw: bytes) -> LogState | None:
    """The value of table logs, every type checked; None when it is damaged."""
    try:
        fields = decode(raw, size_max=_STATE_BYTES_MAX)
    except FormatError:
        return None
    match fields:
        case [
            int(number),
            int(size),
            bytes() | None as last,
            int(time_ms),
            list(peaks),
            int(held),
            int() | None as fork,
        ]:
            hashes = tuple(peak for peak in peaks if isinstance(peak, bytes))
            if len(hashes) != len(peaks) or len(key) != 32:
                return None
            head = None if last is None else EntryId(last)
            return LogState(PublicKey(key), number, size, head, time_ms, hashes, held, fork)
        case _:
            return None
