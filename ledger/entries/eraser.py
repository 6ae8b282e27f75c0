"""Tracks which texts are closed or erased and on whose order, and drops their bodies (SPEC.md 14).

A text is dropped in the transaction that brings the deciding erasure. From then on no row here has it, and a row that
arrives later is stored without it. `Storage.scrub` removes the remains from free space on the disk.

Table `meta` has, under `gone` 00 id: one byte (NAMED; CLOSED by one key; ERASED; RECORD: steps on it go, too) and the
places of the erasures that name the entry, 12 bytes each. A closed text is kept and sent, but shown to nobody here.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cache
from hashlib import sha256
from typing import Final, NamedTuple, TypeAlias, cast

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority import Authority
from ledger.authority.council import ActEntry
from ledger.authority.erasure_orders import KEYS_MIN, ErasureOrder, agencies_of, agreed
from ledger.entries.missing_bodies import is_bare, log_numbered
from ledger.entries.rows import Kept, held_id
from ledger.storage import Reader, Writer
from ledger.storage.damage import Undamaged
from ledger.storage.layout import EMPTIED, PLACE, U32, U64, LogState
from protocol.body import parse_step
from protocol.codec import pack, unpack_row
from protocol.entry import EntryId
from protocol.erasure import ERASABLE, TEXTS, Erasure, parse_erasure

GONE: Final = b"gone\x00"
_GONE_END: Final = b"gone\x01"
FILE: Final = b"file\x00"  # and the list of a file whose step was erased, until its chunks are deleted
_FILE_END: Final = b"file\x01"
NAMED, ERASED, RECORD, CLOSED = b"\x00", b"\x01", b"\x02", b"\x03"
_OPEN: Final = frozenset({NAMED, CLOSED})  # texts that are still here


class ErasedText(NamedTuple):
    """A text that was here and is erased."""

    key: PublicKey  # of its log
    space: bytes | None
    body: bytes


def without_body(row: bytes) -> bytes:
    """A row as it is kept and sent once its text is gone."""
    if is_bare(row):
        return row
    kind, time_ms, refs, space, body, signature = unpack_row(row)
    return bytes(
        pack([kind, time_ms, refs, space, [len(cast("bytes", body)), sha256(cast("bytes", body)).digest()], signature])
    )


def opened(reader: Reader, rows: Iterable[Kept]) -> Iterator[Kept]:
    """The rows, with the bodies of closed texts removed."""
    closed = Closed(reader)
    return (row._replace(body=None) if closed.hides(row.id, row.kind, row.refs) else row for row in rows)


def is_erased(reader: Reader, entry_id: bytes) -> bool:
    """Whether that text was erased here."""
    found = reader.get("meta", GONE + entry_id)
    return found is not None and found[:1] not in _OPEN


def text_state(reader: Reader, known: bytes, kind: str, refs: Iterable[bytes]) -> str:
    """The state of a text here: "kept", "closed" (awaiting a second key) or "erased"."""
    if is_erased(reader, known):
        return "erased"
    return "closed" if Closed(reader).hides(known, kind, refs) else "kept"


_Whose: TypeAlias = Callable[[PublicKey], frozenset[str]]  # the agencies that answer for what a key wrote


def emptied(reader: Reader) -> int:
    """How often texts were closed, opened again or erased."""
    found = reader.get("meta", EMPTIED)
    return 0 if found is None else int(U64.unpack(found)[0])


def tell_copy(reader: Reader, copy: Writer) -> None:
    """Record in a partial copy of the ledger which of its texts are closed or erased now, but not by whom."""
    for at, value in reader.scan("meta", GONE, _GONE_END):
        known = at[len(GONE) :]
        if value[:1] != NAMED and (copy.get("ids", known) or copy.get("branches", known)) is not None:
            copy.put("meta", at, value[:1])
    copy.put("meta", EMPTIED, U64.pack(emptied(reader)))


def erased_records(reader: Reader) -> int:
    """How many records were erased here. Cost: 1 us for each text that an erasure ever named, or that went with one."""
    if reader.get("meta", EMPTIED) is None:
        return 0
    return sum(value[:1] == RECORD for _, value in reader.scan("meta", GONE, _GONE_END))


def records_gone(reader: Reader, grown: Mapping[int, int]) -> Iterator[tuple[EntryId, str]]:
    """Yield (id, "closed" or "erased") of the records that a recent erasure names. grown: as `Ledger.grown`."""
    closed = Closed(reader)
    for at, value in reader.scan("meta", GONE, _GONE_END):
        known = EntryId(at[len(GONE) :])
        if any(seq >= grown.get(number, seq + 1) for number, seq in PLACE.iter_unpack(value[1:])):
            if value[:1] == RECORD:
                yield known, "erased"
            elif closed.is_record(known):
                yield known, "closed"


class Closed:
    """Tells which texts are hidden because one key has closed them, or their record."""

    def __init__(self, reader: Reader) -> None:
        self._reader = reader
        self._any = reader.get("meta", EMPTIED) is not None

    def hides(self, known: bytes, kind: str, refs: Iterable[bytes]) -> bool:
        """Cost: nothing before the first erasure, then 2 us."""
        return self._any and (self._is(known) or (kind == "step" and any(map(self.is_record, refs))))

    def is_record(self, known: bytes) -> bool:
        """Whether it is a closed record. A closed step hides no step that names it: that may be another agency's."""
        return self._is(known) and (_row(self._reader, known) or b"")[1:8] == b"\xa6record"

    def _is(self, known: bytes) -> bool:
        return (self._reader.get("meta", GONE + known) or NAMED)[:1] == CLOSED


class Eraser:
    """Closes and erases texts within one write transaction."""

    def __init__(self, txn: Writer, log_of_key: Callable[[PublicKey], LogState]) -> None:
        self._txn = txn
        self._log = log_of_key
        self._any = next(txn.scan("meta", GONE, _GONE_END), None) is not None
        self.changed = False  # other texts are closed, or erased, than before
        self._open: set[EntryId] = set()  # texts with a new erasure, or that arrived after one
        self._said: dict[bytes, Erasure | None] = {}  # erasures by their place

    # -- what comes -------------------------------------------------------------------------------

    def gone(self, ids: Sequence[EntryId], rows: Sequence[bytes], authority: Authority, key: PublicKey) -> set[int]:
        """The indexes of those new entries whose texts were erased before they arrived.

        Cost: nothing before the first erasure, then 3 us each.
        """
        if not self._any:
            return set()
        found = self._txn.get_many("meta", [GONE + known for known in ids])
        self._open.update(known for known in ids if found.get(GONE + known, ERASED)[:1] in _OPEN)
        late = {at for at, known in enumerate(ids) if found.get(GONE + known, NAMED)[:1] not in _OPEN}
        for at, row in enumerate(rows):
            if at not in late and self._is_said_on_erased(row, authority, key):
                self._txn.put("meta", GONE + ids[at], ERASED)
                late.add(at)
        return late

    def _is_said_on_erased(self, row: bytes, authority: Authority, key: PublicKey) -> bool:
        if row[1:6] != b"\xa4step" or _is_node(authority, key):
            return False
        refs = unpack_row(row)[2]
        found = self._txn.get_many("meta", [GONE + ref for ref in cast("list[bytes]", refs)])
        return any(value[:1] == RECORD for value in found.values())

    def heard(self, place: bytes, body: bytes | None) -> None:
        """Record an erasure entry that arrived at `place`."""
        said = _read(body)
        for known in said.entries if said is not None else ():
            found = self._txn.get("meta", GONE + known) or NAMED
            self._txn.put("meta", GONE + known, found + place)
            self._open.add(known)
            self._any = True

    def reconsider(self) -> None:
        """Other acts count now: so other erasures may."""
        if self._any:
            for at, value in self._txn.scan("meta", GONE, _GONE_END):
                self._open.update([EntryId(at[len(GONE) :])] if value[:1] in _OPEN else [])

    # -- what goes --------------------------------------------------------------------------------

    def due(self, authority: Authority, acts: Iterable[ActEntry]) -> list[EntryId]:
        """Mark as erased the texts that valid erasures now require, with their steps, and return their ids.

        acts: all that are held.
        """
        found: list[EntryId] = []
        records: set[bytes] = set()

        @cache
        def whose(author: PublicKey) -> frozenset[str]:
            return agencies_of(authority, author, acts)

        for known in sorted(self._open):
            value = self._txn.get("meta", GONE + known) or NAMED
            state = self._judge(known, value, authority, whose) if value[:1] in _OPEN else value[:1]
            if state == value[:1]:
                continue
            self._txn.put("meta", GONE + known, state + value[1:])
            row = _row(self._txn, known)
            self.changed = self.changed or (row is not None and not is_bare(row))
            found += [] if state in _OPEN else [known]
            records.update([known] if state == RECORD else [])
        self._open.clear()
        for step in self._steps_on(records, authority) if records else ():
            if not is_erased(self._txn, step):
                self._txn.put("meta", GONE + step, ERASED)
                found.append(step)
        return found

    def _judge(self, known: EntryId, value: bytes, authority: Authority, whose: _Whose) -> bytes:
        """The state that valid erasures give a text; NAMED if they do nothing, or the text is not here."""
        place, row = self._txn.get("ids", known), _row(self._txn, known)
        log = None if place is None else log_numbered(self._txn, PLACE.unpack(place)[0])
        kind = None if row is None else unpack_row(row)[0]
        if log is None or kind not in ERASABLE:
            return NAMED
        words = agreed(authority, whose(log.key), self._words(known, value[1:]))
        if len(words) < KEYS_MIN:
            return CLOSED if words else NAMED
        return RECORD if kind == "record" else ERASED

    def _words(self, known: EntryId, places: bytes) -> Iterator[ErasureOrder]:
        for start in range(0, len(places), PLACE.size):
            place = places[start : start + PLACE.size]
            number, seq = PLACE.unpack(place)
            log = log_numbered(self._txn, number)
            if log is None or seq >= self._log(log.key).size:
                continue  # it does not count
            if place not in self._said:
                kind, _, _, space, body, _ = unpack_row((self._txn.get("rows", place) or b"")[32:])
                self._said[place] = _read(cast("bytes", body)) if kind == "erasure" and space is None else None
            said = self._said[place]  # an endorsed branch may have put another entry in this place
            if said is not None and said.entries[bisect_left(said.entries, known) % len(said.entries)] == known:
                yield ErasureOrder(log.key, seq, said)

    def _steps_on(self, records: set[bytes], authority: Authority) -> Iterator[EntryId]:
        """The steps on these records, except nodes' steps. Cost: 2 us for each entry of the ledger."""
        numbers: dict[bytes, bool] = {}
        for place, step in list(self._steps(records)):
            number = place[:4]
            if number not in numbers:
                log = log_numbered(self._txn, PLACE.unpack(place)[0])
                numbers[number] = log is not None and not _is_node(authority, log.key)
            if numbers[number]:
                yield step

    def _steps(self, records: set[bytes]) -> Iterator[tuple[bytes, EntryId]]:
        """Place and id of every step on some records, those on branches beside the logs included."""
        for place, value in Undamaged(self._txn).scan("rows"):
            if _is_step_on(records, value[32:]):
                yield place, EntryId(value[:32])
        for known, aside in self._txn.scan("branches"):
            place, _, row = cast("list[bytes]", unpack_row(aside))
            if _is_step_on(records, row):
                yield place, EntryId(known)

    def drop(self, ids: Iterable[EntryId]) -> list[tuple[bytes | None, ErasedText | None]]:
        """Strip the bodies from these entries. Returns each one's place (None on a branch) and former text."""
        gone: list[tuple[bytes | None, ErasedText | None]] = []
        for known in ids:
            aside, place = self._txn.get("branches", known), self._txn.get("ids", known) or b""
            if aside is not None:
                at, prev, row = cast("list[bytes]", unpack_row(aside))
                self._txn.put("branches", known, pack([at, prev, without_body(row)]))
                gone.append((None, self._text(at, row)))
            value = self._txn.get("rows", place)
            if value is None or value[:32] != known:
                continue
            self._txn.delete("rows", place)  # or the block would keep the old text under the new row
            self._txn.put("rows", place, known + without_body(value[32:]))
            gone.append((place, self._text(place, value[32:])))
        return gone

    def _text(self, place: bytes, row: bytes) -> ErasedText | None:
        _, _, _, space, body, _ = unpack_row(row)
        key = PublicKey(self._txn.get("numbers", place[: U32.size]) or b"")
        return ErasedText(key, cast("bytes | None", space), body) if isinstance(body, bytes) else None


def _row(reader: Reader, known: bytes) -> bytes | None:
    """An entry's row, in its log or on a branch beside it."""
    aside = reader.get("branches", known)
    if aside is not None:
        return cast("bytes", unpack_row(aside)[2])
    row = reader.get("rows", reader.get("ids", known) or b"")
    return None if row is None or row[:32] != known else row[32:]


def _is_step_on(records: set[bytes], row: bytes) -> bool:
    return row[1:6] == b"\xa4step" and not records.isdisjoint(cast("list[bytes]", unpack_row(row)[2]))


def void_texts(reader: Reader, log: LogState) -> Iterator[tuple[EntryId, str, bool]]:
    """Yield a log's erasable texts that are held and do not count: id, kind, whether it is closed.

    Includes those on other branches. Cost: O(these entries + all branches).
    """
    start, end = PLACE.pack(log.number, log.size), PLACE.pack(log.number, log.held)
    rows = [(value[:32], value[32:]) for _, value in Undamaged(reader).scan("rows", start, end)]
    for known, aside in reader.scan("branches"):
        place, _, row = cast("list[bytes]", unpack_row(aside))
        rows += [(known, row)] if place[: U32.size] == start[: U32.size] else []
    for known, row in rows:
        kind = str(unpack_row(row)[0])
        if kind in TEXTS and not is_bare(row):
            yield EntryId(known), kind, (reader.get("meta", GONE + known) or NAMED)[:1] == CLOSED


def file_of(body: bytes) -> bytes | None:
    """The list of the file that a step with that body attaches."""
    if b"\xa6chunks" not in body:
        return None
    try:
        said = parse_step(body)
        return bytes.fromhex(str(said.fields.get("chunks"))) if said.step == "attach" else None
    except (FormatError, ValueError):
        return None


def files_to_go(reader: Reader) -> tuple[set[bytes], set[bytes]]:
    """The file lists that only erased steps attach, and those still attached. Cost: that of `attached`, if any."""
    gone = {at[len(FILE) :] for at, _ in reader.scan("meta", FILE, _FILE_END)}
    kept = attached(reader) if gone else set()
    return gone - kept, kept


def attached(reader: Reader) -> set[bytes]:
    """The lists of all files that are attached in plain. Cost: 1 us an entry."""
    return {known for known, _place in attachments(reader)}


def attachments(reader: Reader) -> Iterator[tuple[bytes, bytes]]:
    """The list of each file that is attached in plain, and the place of the step. Cost: 1 us an entry."""
    for place, value in Undamaged(reader).scan("rows"):
        if value[33:38] == b"\xa4step" and b"\xa6chunks" in value:
            body = unpack_row(value[32:])[4]
            known = file_of(body) if isinstance(body, bytes) else None
            if known is not None:
                yield known, place


def goes_with(reader: Reader, entry_id: EntryId, refs: Iterable[EntryId]) -> EntryId:
    """The id whose erasures apply to an entry: its own, or for a step its record's."""
    for known in (entry_id, *refs):
        value = reader.get("meta", GONE + known) or NAMED
        if len(value) > 1 and (known == entry_id or value[:1] == RECORD or Closed(reader).is_record(known)):
            return known
    return entry_id


def words_on(reader: Reader, entry_id: bytes) -> list[tuple[LogState, int, EntryId]]:
    """The erasures that name an entry and are held, counting or not: their logs, seqs and ids."""
    found, places = [], (reader.get("meta", GONE + entry_id) or NAMED)[1:]
    for start in range(0, len(places), PLACE.size):
        number, seq = PLACE.unpack(places[start : start + PLACE.size])
        log = log_numbered(reader, number)
        known = None if log is None else held_id(reader, log, seq)
        found += [] if log is None or known is None else [(log, seq, known)]
    return found


def _is_node(authority: Authority, key: PublicKey) -> bool:
    known = authority.of(key)
    return known is not None and known.rank == "node"


def _read(body: bytes | None) -> Erasure | None:
    try:
        return parse_erasure(body or b"")
    except FormatError:
        return None  # it says nothing, and is shown as malformed
