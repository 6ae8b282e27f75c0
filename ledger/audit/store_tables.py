"""Audits a store's bookkeeping, by checking that every table matches the rows.

The rows are the ledger, and all other tables are derived from them. A difference is never a forgery by itself, since no
signature covers these tables. But a node that trusts a wrong table shows, sends or counts the wrong thing.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.audit.finding import Findings
from ledger.storage.damage import Undamaged
from ledger.storage.layout import ARRIVAL, INDEXED_KINDS, PLACE, U32, U64, LogState, kind_key
from protocol.codec import decode
from protocol.entry import EntryId
from protocol.limits import MESSAGE_BYTES_MAX

_STATE_BYTES_MAX: Final = 8192
_DISPLAY_DIGITS_MAX: Final = 64
_MEANING: Final = translatable(
    "the node's internal tables are wrong; stop the node, move its store/ folder away, and start it: it gets all "
    "entries back from other nodes"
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
    """Compares the tables of one store with its rows and branches. Memory: a few hundred bytes per log."""

    def __init__(self, view: Undamaged, findings: Findings) -> None:
        self._view = view
        self._report_fault = findings.fault
        self._report_alteration = findings.alteration
        self.keys: dict[int, PublicKey] = {}  # a log's number -> its key
        self._states: dict[PublicKey, LogState] = {}
        self._row_count = 0
        self._branch_count = 0
        self._kind_count = 0
        self._read_logs()

    def places(self, key: PublicKey, number: int, seq: int, ids: Sequence[bytes]) -> None:
        """Check that table `ids` maps `ids` to the rows of log `number` from `seq` on. Cost: 1 us per row."""
        self._row_count += len(ids)
        # table `ids` has no blocks, so there is no damage to skip
        stored_places = self._view.plain.get_many("ids", ids)
        expected = [PLACE.pack(number, row_seq) for row_seq in range(seq, seq + len(ids))]
        if list(map(stored_places.get, ids)) == expected:
            return
        for row_seq, (entry_id, place) in enumerate(zip(ids, expected, strict=True), seq):
            if (stored := stored_places.get(entry_id)) != place:
                stored_text = (
                    translatable("nothing") if stored is None else translatable("place {place}", place=stored.hex())
                )
                self._report_index_fault(
                    key,
                    row_seq,
                    entry_id,
                    translatable("table ids has {shown} under this id", shown=stored_text),
                    translatable("place {place}", place=place.hex()),
                )

    def kind(self, key: PublicKey, number: int, seq: int, entry_id: bytes, kind: str) -> None:
        """Check that table `kinds` lists this entry, which is of an indexed kind."""
        self._kind_count += 1
        if self._view.get("kinds", kind_key(kind, PLACE.pack(number, seq))) is None:
            self._report_index_fault(
                key,
                seq,
                entry_id,
                translatable("table kinds does not list this entry of kind {kind}", kind=kind),
                translatable("the entry to be listed"),
            )

    def branch(self, key: PublicKey, seq: int, entry_id: bytes, prev: bytes | None) -> None:
        """Check that an entry of table `branches` is in table `ids`, is not in `rows`, and follows a stored entry."""
        self._branch_count += 1
        place = PLACE.pack(self._states[key].number if key in self._states else 0, seq)
        if self._view.get("ids", entry_id) != place:
            self._report_index_fault(
                key,
                seq,
                entry_id,
                translatable("table ids does not point to this entry, which is stored on another branch of the log"),
            )
        if self.id_at(key, seq) == entry_id:
            self._report_index_fault(key, seq, entry_id, translatable("tables rows and branches both hold this entry"))
        expected_prev = None if seq == 0 else prev
        follows = seq == 0 or (
            prev is not None and (self.id_at(key, seq - 1) == prev or self._is_branch(prev, seq - 1))
        )
        if not follows or expected_prev != prev:
            self._report_index_fault(
                key,
                seq,
                entry_id,
                translatable("this entry is stored on another branch of the log, but the previous entry is missing"),
            )

    def lost(self) -> None:
        """Report one fault for each damaged block, naming the lost entries. Call this after all rows were scanned."""
        for first, beyond in self._view.lost:
            place, next_place = read_place(first), None if beyond is None else read_place(beyond)
            if place is None or place[0] not in self.keys:
                observed = translatable(
                    "a block of rows, from {place} on, is damaged and cannot be read", place=first.hex()[:64]
                )
                self._report_alteration(
                    "format",
                    None,
                    None,
                    None,
                    observed,
                    translatable("an intact block of a known log"),
                    translatable("it cannot be checked"),
                )
                continue
            number, seq = place
            key = self.keys[number]
            row_count = self._states[key].held if key in self._states else 0
            end = next_place[1] if next_place is not None and next_place[0] == number else max(row_count, seq + 1)
            description = translatable("entry {seq}", seq=seq)
            if end > seq + 1:
                description = translatable("entries {first} to {last}", first=seq, last=end - 1)
            observed = translatable(
                "the block that holds {which} of the log is damaged and cannot be read", which=description
            )
            means = translatable("they are lost from this store; other nodes may have them")
            self._report_alteration(
                "format", key, seq, None, observed, translatable("an intact block with a correct checksum"), means
            )

    def id_at(self, key: PublicKey, seq: int) -> bytes | None:
        """Return the id of the row at `seq` of `key`'s log, or None if there is no readable row."""
        raw = self.row_at(key, seq)
        return None if raw is None else raw[:32]

    def row_at(self, key: PublicKey, seq: int) -> bytes | None:
        """Return the id and the row at `seq` of `key`'s log as they are stored, or None if there is no readable row."""
        state = self._states.get(key)
        return None if state is None else self._view.get("rows", PLACE.pack(state.number, seq))

    def rows(self, key: PublicKey, stop: int) -> Iterator[tuple[int, bytes, bytes]]:
        """Yield (seq, id, row) for the rows of `key`'s log with a seq below `stop`."""
        number = self._states[key].number if key in self._states else 0
        for place, raw in self._view.scan("rows", PLACE.pack(number, 0), PLACE.pack(number, stop)):
            yield PLACE.unpack(place)[1], raw[:32], raw[32:]

    def finish(self, logs: dict[PublicKey, Recomputed]) -> None:
        """Check the tables against the recomputed `logs`, once all rows were seen."""
        for key, state in self._states.items():
            self._check_state(state, logs.get(key) or Recomputed(key, 0, None, 0, (), 0, None))
        for key, log in logs.items():
            if key not in self._states:
                description = translatable("{count} rows", count=log.held) if log.held else translatable("a fork proof")
                self._report_index_fault(
                    key,
                    None,
                    None,
                    translatable(
                        "the store has {which} of this log, but table logs does not list the log", which=description
                    ),
                )
        self._check_ids()
        self._check_kinds()
        self._check_arrivals(logs)

    # -- logs and numbers -------------------------------------------------------------------------

    def _read_logs(self) -> None:
        """Load tables `logs` and `numbers`, and report pairs that are malformed or contradict each other."""
        for raw_key, raw in self._view.scan("logs"):
            state = _decode_log_state(raw_key, raw)
            if state is None:
                self._report_index_fault(
                    raw_key, None, None, translatable("the state of this log in table logs cannot be read")
                )
            else:
                self._states[state.key] = state
        for raw_number, raw_key in self._view.scan("numbers"):
            if len(raw_number) != U32.size or len(raw_key) != 32:
                self._report_index_fault(
                    None,
                    None,
                    None,
                    translatable(
                        "table numbers contains {number}, which is not the number of any log",
                        number=raw_number.hex()[:64],
                    ),
                )
                continue
            number, key = U32.unpack(raw_number)[0], PublicKey(raw_key)
            logged_state = self._states.get(key)
            if logged_state is None or logged_state.number != number:
                stored_text = (
                    translatable("no state")
                    if logged_state is None
                    else translatable("number {number}", number=logged_state.number)
                )
                self._report_index_fault(
                    key,
                    None,
                    None,
                    translatable(
                        "table numbers gives this log number {number}, table logs has {shown}",
                        number=number,
                        shown=stored_text,
                    ),
                )
            self.keys[number] = key
        for key, state in self._states.items():
            if self.keys.get(state.number) != key:
                self._report_index_fault(
                    key,
                    None,
                    None,
                    translatable("table numbers does not give number {number} to this log", number=state.number),
                )

    def _check_state(self, state: LogState, log: Recomputed) -> None:
        """Report one fault for each field of a log's stored `state` that differs from the recomputed `log`."""
        head = translatable("no entry") if log.id is None else log.id.hex()
        stated_head = translatable("no entry") if state.id is None else state.id.hex()
        peaks, stated_peaks = (b"".join(hashes).hex() for hashes in (log.peaks, state.peaks))
        for name, stated, expected in (
            (translatable("size"), f"{state.size}", f"{log.size}"),
            ("head", stated_head, head),
            ("time_ms", f"{state.time_ms}", f"{log.time_ms}"),
            (translatable("Merkle peaks"), stated_peaks, peaks),
            (translatable("number of rows held"), f"{state.held}", f"{log.held}"),
            (translatable("fork"), f"{state.forked_at}", f"{log.forked_at}"),
        ):
            if stated != expected:
                observed = translatable("the log's {name} is stored as {value}", name=name, value=_truncate(stated))
                self._report_index_fault(
                    state.key,
                    None,
                    state.id,
                    observed,
                    translatable("{value}, computed from the rows and fork proofs", value=_truncate(expected)),
                )

    # -- ids, kinds, arrivals ---------------------------------------------------------------------

    def _check_ids(self) -> None:
        """Report the ids in table `ids` that lead to no stored entry."""
        if self._has_only("ids", self._row_count + self._branch_count):
            return  # every entry was found under its id, and there are no more
        for entry_id, place in self._view.scan("ids"):
            if self._view.has_lost(place):
                continue  # already reported as a damaged block
            row = self._view.get("rows", place)
            if (row is None or row[:32] != entry_id) and self._view.get("branches", entry_id) is None:
                self._report_index_fault(
                    None,
                    None,
                    entry_id,
                    translatable(
                        "table ids points to place {place}, but that entry is not there", place=place.hex()[:64]
                    ),
                )

    def _has_only(self, table: str, expected: int) -> bool:
        """Return True if a table has exactly `expected` pairs. The caller has already found that many in it."""
        return self._view.plain.count_max(table) == expected or sum(1 for _ in self._view.scan(table)) == expected

    def _check_kinds(self) -> None:
        """Report the keys in table `kinds` that lead to no entry of that kind."""
        if self._has_only("kinds", self._kind_count):
            return
        for index_key, _ in self._view.scan("kinds"):
            kind, _, place = index_key.partition(b"\x00")
            if self._view.has_lost(place):
                continue
            row = self._view.get("rows", place)
            if row is None or kind.decode("ascii", "replace") not in INDEXED_KINDS or not _is_kind(row[32:], kind):
                self._report_index_fault(
                    None,
                    None,
                    None,
                    translatable("table kinds lists {place}, but that entry is not there", place=index_key.hex()[:96]),
                )

    def _check_arrivals(self, logs: dict[PublicKey, Recomputed]) -> None:
        """Check that the ranges in table `arrivals` are in order, and cover each log from its first entry to its last.

        Arrival numbers may be skipped only where another branch replaced entries. An entry takes a new number each time
        that it enters the log.
        """
        arrival = skipped_count = 0
        next_seqs: dict[int, int] = {}
        for raw_key, value in self._view.scan("arrivals"):
            if len(raw_key) != U64.size or len(value) != ARRIVAL.size:
                self._report_index_fault(
                    None,
                    None,
                    None,
                    translatable(
                        "table arrivals contains {place}, which is not a valid range of arrivals",
                        place=raw_key.hex()[:64],
                    ),
                )
                continue
            number, first, count = ARRIVAL.unpack(value)
            start = U64.unpack(raw_key)[0]
            if start < arrival:
                self._report_index_fault(
                    None, None, None, translatable("table arrivals continues at {start}", start=start), f"{arrival}"
                )
            if first != next_seqs.get(number, 0):
                expected = next_seqs.get(number, 0)
                detail = translatable("arrival {start} starts at entry {seq} of the log", start=start, seq=first)
                self._report_index_fault(self.keys.get(number), first, None, detail, f"{expected}")
            skipped_count += max(0, start - arrival)
            arrival, next_seqs[number] = start + count, first + count
        for number, key in self.keys.items():
            row_count = logs[key].held if key in logs else 0
            if next_seqs.get(number, 0) != row_count:
                detail = translatable(
                    "table arrivals lists {count} entries of this log", count=next_seqs.get(number, 0)
                )
                self._report_index_fault(
                    key, None, None, detail, translatable("{count}, the number stored", count=row_count)
                )
        stated = self._view.get("meta", b"arrival") or b""
        total = U64.unpack(stated)[0] if len(stated) == U64.size else -1
        skipped_count += total - arrival
        forked = any(log.forked_at is not None for log in logs.values())
        if total < arrival or (skipped_count > 0 and not forked):
            detail = translatable(
                "the arrival counter is {total}, but the arrivals end at {end} and skip {count} numbers",
                total=total,
                end=arrival,
                count=skipped_count,
            )
            self._report_index_fault(
                None, None, None, detail, translatable("skipped numbers only where entries were replaced")
            )

    def _is_branch(self, entry_id: bytes, seq: int) -> bool:
        """Return True if table `branches` has the entry `entry_id` at `seq`."""
        raw = self._view.get("branches", entry_id)
        fields = None if raw is None else read_branch(raw)
        return fields is not None and fields[1] == seq

    def _report_index_fault(
        self, key: bytes | None, seq: int | None, entry_id: bytes | None, observed: str, expected: str = ""
    ) -> None:
        """Report a fault of kind `index`, with the standard advice on how to repair the store."""
        self._report_fault("index", key, seq, entry_id, observed, expected, _MEANING)


def read_place(raw: bytes) -> tuple[int, int] | None:
    """Return the log number and seq in a key of table `rows`, or None if it is malformed."""
    return PLACE.unpack(raw) if len(raw) == PLACE.size else None


def read_branch(raw: bytes) -> tuple[int, int, bytes | None, bytes] | None:
    """Return (log number, seq, prev, row) from a value of table `branches`, or None if it is damaged."""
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


def _truncate(text: str) -> str:
    """Shorten a text for display. A short text is returned as it is, and so stays translatable."""
    return text if len(text) <= _DISPLAY_DIGITS_MAX else text[:_DISPLAY_DIGITS_MAX]


def _is_kind(row: bytes, kind: bytes) -> bool:
    """Return True if a row's kind is `kind`. The kind is the first of its six fields, a text of at most 24 bytes."""
    return row[:1] == b"\x96" and row[2 : 2 + len(kind)] == kind and row[1] == 0xA0 | len(kind)


def _decode_log_state(key: bytes, raw: bytes) -> LogState | None:
    """Decode a pair of table `logs`, checking every type. Return None if it is damaged."""
    try:
        fields = decode(raw, size_max=_STATE_BYTES_MAX)
    except FormatError:
        return None
    match fields:
        case [
            int(number),
            int(size),
            bytes() | None as last_id,
            int(time_ms),
            list(peaks),
            int(row_count),
            int() | None as fork,
        ]:
            hashes = tuple(peak for peak in peaks if isinstance(peak, bytes))
            if len(hashes) != len(peaks) or len(key) != 32:
                return None
            head = None if last_id is None else EntryId(last_id)
            return LogState(PublicKey(key), number, size, head, time_ms, hashes, row_count, fork)
        case _:
            return None
