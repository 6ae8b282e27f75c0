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
from typing import Final, NamedTuple, cast

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority.council import ActEntry
from ledger.authority.erasure_orders import KEYS_MIN, ErasureOrder, agencies_of, agreed
from ledger.authority.evaluate import Authority
from ledger.entries.missing_bodies import log_numbered
from ledger.entries.rows import StoredEntry, held_id, read_row_content
from ledger.storage import Reader, Writer
from ledger.storage.damage import Undamaged
from ledger.storage.layout import EMPTIED, PLACE, U32, U64, LogState, is_stored_kind
from protocol.body import parse_step
from protocol.codec import pack, unpack_row
from protocol.entry import EntryId
from protocol.erasure import ERASABLE, TEXTS, Erasure, parse_erasure
from protocol.peeking import has_kind, is_bare, may_have_word

GONE: Final = b"gone\x00"
_GONE_END: Final = b"gone\x01"
# followed by the hash of a file's chunk list, from when its step is erased until its chunks are deleted
FILE: Final = b"file\x00"
_FILE_END: Final = b"file\x01"
NAMED, ERASED, RECORD, CLOSED = b"\x00", b"\x01", b"\x02", b"\x03"
_NOT_ERASED: Final = frozenset({NAMED, CLOSED})  # states in which the text is still stored


class ErasedText(NamedTuple):
    """A text that was stored here and has been erased."""

    key: PublicKey  # of its log
    space: bytes | None
    body: bytes


def without_body(row: bytes) -> bytes:
    """Return the row with its body replaced by the body's size and hash, as it is stored and sent after erasure."""
    if is_bare(row):
        return row
    kind, time_ms, refs, space, body, signature = unpack_row(row)
    text = cast("bytes", body)
    size_and_hash = [len(text), sha256(text).digest()]
    return bytes(pack([kind, time_ms, refs, space, size_and_hash, signature]))


def may_erase_texts(rows: Iterable[bytes]) -> bool:
    """Return True if any of these unchecked rows is an erasure, or an act, which can make erasures count."""
    return any(has_kind(row, "erasure") or has_kind(row, "act") for row in rows)


def hide_closed_texts(reader: Reader, rows: Iterable[StoredEntry]) -> Iterator[StoredEntry]:
    """Yield the rows, with the bodies of closed texts removed."""
    closed = Closed(reader)
    return (row._replace(body=None) if closed.hides(row.id, row.kind, row.refs) else row for row in rows)


def is_erased(reader: Reader, entry_id: bytes) -> bool:
    """Return True if the entry's text was erased here."""
    status = reader.get("meta", GONE + entry_id)
    return status is not None and status[:1] not in _NOT_ERASED


def text_state(reader: Reader, known: bytes, kind: str, refs: Iterable[bytes]) -> str:
    """Return "kept", "closed" (awaiting a second key) or "erased" for the text of the entry with the id `known`."""
    if is_erased(reader, known):
        return "erased"
    return "closed" if Closed(reader).hides(known, kind, refs) else "kept"


type _OwnerLookup = Callable[[PublicKey], frozenset[str]]  # returns the agencies that own what a key wrote


def emptied(reader: Reader) -> int:
    """Return a counter that grows whenever texts are closed, reopened or erased."""
    packed_count = reader.get("meta", EMPTIED)
    return 0 if packed_count is None else int(U64.unpack(packed_count)[0])


def scan_named_texts(reader: Reader) -> Iterator[tuple[bytes, bool]]:
    """Yield (id, whether it is erased) for each entry that an erasure has ever named, or that went with its record."""
    for meta_key, status in reader.scan("meta", GONE, _GONE_END):
        yield meta_key[len(GONE) :], status[:1] not in _NOT_ERASED


def copy_erasure_states(reader: Reader, copy: Writer) -> None:
    """Record in a partial copy of the ledger which of its texts are closed or erased now, but not by whom."""
    for meta_key, status in reader.scan("meta", GONE, _GONE_END):
        entry_id = meta_key[len(GONE) :]
        if status[:1] != NAMED and (copy.get("ids", entry_id) or copy.get("branches", entry_id)) is not None:
            copy.put("meta", meta_key, status[:1])
    copy.put("meta", EMPTIED, U64.pack(emptied(reader)))


def erased_records(reader: Reader) -> int:
    """Count the erased records, including those whose texts never came here.

    Cost: 1 us for each text that an erasure ever named, or that was erased with its record.
    """
    return sum(status[:1] == RECORD for _, status in reader.scan("meta", GONE, _GONE_END))


def find_recently_erased_records(reader: Reader, grown: Mapping[int, int]) -> Iterator[tuple[EntryId, str]]:
    """Yield (id, "closed" or "erased") for each record that a recent erasure names.

    `grown` is a result of `Ledger.grown`, and says which entries are recent.
    """
    closed = Closed(reader)
    for meta_key, status in reader.scan("meta", GONE, _GONE_END):
        entry_id = EntryId(meta_key[len(GONE) :])
        if any(seq >= grown.get(number, seq + 1) for number, seq in PLACE.iter_unpack(status[1:])):
            if status[:1] == RECORD:
                yield entry_id, "erased"
            elif closed.is_record(entry_id):
                yield entry_id, "closed"


class Closed:
    """Checks whether texts are hidden because one key has closed them, or has closed their record."""

    def __init__(self, reader: Reader) -> None:
        self._reader = reader
        self._any_closed = reader.get("meta", EMPTIED) is not None

    def hides(self, known: bytes, kind: str, refs: Iterable[bytes]) -> bool:
        """Return True if the entry with the id `known` is closed, or is a step on a closed record.

        Cost: nothing before the first erasure, then 2 us.
        """
        return self._any_closed and (self._is_closed(known) or (kind == "step" and any(map(self.is_record, refs))))

    def is_record(self, entry_id: bytes) -> bool:
        """Return True if the entry is a closed record.

        A closed step does not hide the steps that refer to it, because they may belong to another agency.
        """
        return self._is_closed(entry_id) and has_kind(_read_row(self._reader, entry_id) or b"", "record")

    def _is_closed(self, entry_id: bytes) -> bool:
        return (self._reader.get("meta", GONE + entry_id) or NAMED)[:1] == CLOSED


class Eraser:
    """Closes and erases texts within one write transaction."""

    def __init__(self, txn: Writer, log_of_key: Callable[[PublicKey], LogState]) -> None:
        self._txn = txn
        self._log_of_key = log_of_key
        self._any_named = next(txn.scan("meta", GONE, _GONE_END), None) is not None
        self.changed = False  # whether this transaction closed, reopened or erased a stored text
        self._pending_ids: set[EntryId] = set()  # texts with a new erasure, or that arrived after one
        self._erasures_by_place: dict[bytes, Erasure | None] = {}  # parsed erasure entries

    # -- arriving entries -------------------------------------------------------------------------

    def gone(self, ids: Sequence[EntryId], rows: Sequence[bytes], authority: Authority, key: PublicKey) -> set[int]:
        """Return the indexes of those new entries of the key's log whose texts were erased before they arrived.

        Steps on erased records are included, and are marked as erased. Cost: nothing before the first erasure, then 3
        us each.
        """
        if not self._any_named:
            return set()
        statuses = self._txn.get_many("meta", [GONE + entry_id for entry_id in ids])
        self._pending_ids.update(
            entry_id for entry_id in ids if statuses.get(GONE + entry_id, ERASED)[:1] in _NOT_ERASED
        )
        erased_indexes = {
            index for index, entry_id in enumerate(ids) if statuses.get(GONE + entry_id, NAMED)[:1] not in _NOT_ERASED
        }
        for index, row in enumerate(rows):
            if index not in erased_indexes and self._is_step_on_erased_record(row, authority, key):
                self._txn.put("meta", GONE + ids[index], ERASED)
                erased_indexes.add(index)
        return erased_indexes

    def _is_step_on_erased_record(self, row: bytes, authority: Authority, key: PublicKey) -> bool:
        """Return True if the row is a step on an erased record. Steps that nodes wrote are exempt."""
        if not has_kind(row, "step") or _is_node(authority, key):
            return False
        refs = unpack_row(row)[2]
        statuses = self._txn.get_many("meta", [GONE + ref for ref in cast("list[bytes]", refs)])
        return any(status[:1] == RECORD for status in statuses.values())

    def heard(self, place: bytes, body: bytes | None) -> None:
        """Record an erasure entry that arrived at `place`, so that `due` examines the texts that it names."""
        erasure = _parse_or_none(body)
        for entry_id in erasure.entries if erasure is not None else ():
            status = self._txn.get("meta", GONE + entry_id) or NAMED
            self._txn.put("meta", GONE + entry_id, status + place)
            self._pending_ids.add(entry_id)
            self._any_named = True

    def reconsider(self) -> None:
        """Make `due` examine all named and closed texts again.

        After a change of authority, other erasures may count.
        """
        if self._any_named:
            for meta_key, status in self._txn.scan("meta", GONE, _GONE_END):
                if status[:1] in _NOT_ERASED:
                    self._pending_ids.add(EntryId(meta_key[len(GONE) :]))

    # -- erasing ----------------------------------------------------------------------------------

    def due(self, authority: Authority, acts: Iterable[ActEntry]) -> list[EntryId]:
        """Mark as erased the texts that valid erasures now require, with their steps, and return their ids.

        Texts that only one key has ordered erased are marked as closed. `acts` must be all stored acts.
        """
        erased_ids: list[EntryId] = []
        record_ids: set[bytes] = set()

        @cache
        def find_owners(author: PublicKey) -> frozenset[str]:
            return agencies_of(authority, author, acts)

        for entry_id in sorted(self._pending_ids):
            status = self._txn.get("meta", GONE + entry_id) or NAMED
            if status[:1] not in _NOT_ERASED:
                continue
            state = self._decide_state(entry_id, status, authority, find_owners)
            if state == status[:1]:
                continue
            self._txn.put("meta", GONE + entry_id, state + status[1:])
            row = _read_row(self._txn, entry_id)
            self.changed = self.changed or (row is not None and not is_bare(row))
            if state not in _NOT_ERASED:
                erased_ids.append(entry_id)
            if state == RECORD:
                record_ids.add(entry_id)
        self._pending_ids.clear()
        for step_id in [*self._find_erasable_steps(record_ids, authority)] if record_ids else ():
            if not is_erased(self._txn, step_id):
                self._txn.put("meta", GONE + step_id, ERASED)
                erased_ids.append(step_id)
        return erased_ids

    def _decide_state(self, entry_id: EntryId, status: bytes, authority: Authority, find_owners: _OwnerLookup) -> bytes:
        """Return the state that valid erasures give a text: CLOSED, ERASED or RECORD.

        Return NAMED if they have no effect, or the text is not here. `status` is the text's value in table `meta`.
        """
        place, row = self._txn.get("ids", entry_id), _read_row(self._txn, entry_id)
        log = None if place is None else log_numbered(self._txn, PLACE.unpack(place)[0])
        kind = None if row is None else unpack_row(row)[0]
        if log is None or kind not in ERASABLE:
            return NAMED
        orders = agreed(authority, find_owners(log.key), self._read_orders(entry_id, status[1:]))
        if len(orders) < KEYS_MIN:
            return CLOSED if orders else NAMED
        return RECORD if kind == "record" else ERASED

    def _read_orders(self, entry_id: EntryId, places: bytes) -> Iterator[ErasureOrder]:
        """Yield the erasures at the packed `places` that count and that name the entry."""
        for start in range(0, len(places), PLACE.size):
            place = places[start : start + PLACE.size]
            number, seq = PLACE.unpack(place)
            log = log_numbered(self._txn, number)
            if log is None or seq >= self._log_of_key(log.key).size:
                continue  # it does not count
            if place not in self._erasures_by_place:
                kind, _, _, space, body, _ = unpack_row((self._txn.get("rows", place) or b"")[32:])
                self._erasures_by_place[place] = (
                    _parse_or_none(cast("bytes", body)) if kind == "erasure" and space is None else None
                )
            erasure = self._erasures_by_place[place]  # an endorsed branch may have put another entry in this place
            if (
                erasure is not None
                and erasure.entries[bisect_left(erasure.entries, entry_id) % len(erasure.entries)] == entry_id
            ):
                yield ErasureOrder(log.key, seq, erasure)

    def _find_erasable_steps(self, record_ids: set[bytes], authority: Authority) -> Iterator[EntryId]:
        """Yield the ids of the steps on these records, also on other branches, except nodes' steps.

        Cost: 2 us for each entry that no node wrote. Most entries are nodes' checkpoints.
        """
        numbers = [number for number, key in self._txn.scan("numbers") if not _is_node(authority, PublicKey(key))]
        for number in numbers:
            start, end = (PLACE.pack(U32.unpack(number)[0] + step, 0) for step in (0, 1))
            rows = Undamaged(self._txn).scan("rows", start, end)
            steps = (row for _place, row in rows if is_stored_kind(row, "step"))
            yield from (EntryId(row[:32]) for row in steps if _is_step_on(record_ids, row[32:]))
        for entry_id, branch_entry in self._txn.scan("branches"):
            place, _, row = cast("list[bytes]", unpack_row(branch_entry))
            if _is_step_on(record_ids, row) and place[: U32.size] in numbers:
                yield EntryId(entry_id)

    def drop(self, ids: Iterable[EntryId]) -> list[tuple[bytes | None, ErasedText | None]]:
        """Strip the bodies from these entries. Return each one's place (None on a branch) and former text."""
        dropped: list[tuple[bytes | None, ErasedText | None]] = []
        for entry_id in ids:
            branch_entry, place = self._txn.get("branches", entry_id), self._txn.get("ids", entry_id) or b""
            if branch_entry is not None:
                branch_place, prev, row = cast("list[bytes]", unpack_row(branch_entry))
                self._txn.put("branches", entry_id, pack([branch_place, prev, without_body(row)]))
                dropped.append((None, self._extract_text(branch_place, row)))
            id_and_row = self._txn.get("rows", place)
            if id_and_row is None or id_and_row[:32] != entry_id:
                continue
            self._txn.delete("rows", place)  # or the block would keep the old text under the new row
            self._txn.put("rows", place, entry_id + without_body(id_and_row[32:]))
            dropped.append((place, self._extract_text(place, id_and_row[32:])))
        return dropped

    def _extract_text(self, place: bytes, row: bytes) -> ErasedText | None:
        """Return the row's body with its author and space, or None if the row has no body."""
        _, _, _, space, body, _ = unpack_row(row)
        key = PublicKey(self._txn.get("numbers", place[: U32.size]) or b"")
        return ErasedText(key, cast("bytes | None", space), body) if isinstance(body, bytes) else None


def _read_row(reader: Reader, entry_id: bytes) -> bytes | None:
    """Return an entry's row, from its log or from another branch, or None if it is not stored."""
    branch_entry = reader.get("branches", entry_id)
    if branch_entry is not None:
        return cast("bytes", unpack_row(branch_entry)[2])
    row = reader.get("rows", reader.get("ids", entry_id) or b"")
    return None if row is None or row[:32] != entry_id else row[32:]


def _is_step_on(record_ids: set[bytes], row: bytes) -> bool:
    """Return True if the row is a plain step whose `refs` name one of these records."""
    return has_kind(row, "step") and not record_ids.isdisjoint(cast("list[bytes]", unpack_row(row)[2]))


def void_texts(reader: Reader, log: LogState) -> Iterator[tuple[EntryId, str, bool]]:
    """Yield (id, kind, whether it is closed) for a log's erasable texts that are stored but do not count.

    Includes those on other branches. Cost: O(these entries + all branches).
    """
    start, end = PLACE.pack(log.number, log.size), PLACE.pack(log.number, log.held)
    rows = [(id_and_row[:32], id_and_row[32:]) for _, id_and_row in Undamaged(reader).scan("rows", start, end)]
    for entry_id, branch_entry in reader.scan("branches"):
        place, _, row = cast("list[bytes]", unpack_row(branch_entry))
        if place[: U32.size] == start[: U32.size]:
            rows.append((entry_id, row))
    for entry_id, row in rows:
        kind = str(unpack_row(row)[0])
        if kind in TEXTS and not is_bare(row):
            yield EntryId(entry_id), kind, (reader.get("meta", GONE + entry_id) or NAMED)[:1] == CLOSED


def file_of(body: bytes) -> bytes | None:
    """Return the hash of the chunk list of the file that a step's body attaches, or None if it attaches none."""
    if not may_have_word(body, "chunks"):
        return None
    try:
        step = parse_step(body)
        is_attachment = step.step == "attach" and step.fields.get("detach") is not True
        return bytes.fromhex(str(step.fields.get("chunks"))) if is_attachment else None
    except FormatError, ValueError:
        return None


def files_to_go(reader: Reader) -> tuple[set[bytes], set[bytes]]:
    """Return the chunk list hashes of the files that only erased steps attach, and of those still attached.

    Both sets are empty if no erased step attached a file. Otherwise the cost is that of `attached`.
    """
    erased_files = {meta_key[len(FILE) :] for meta_key, _ in reader.scan("meta", FILE, _FILE_END)}
    attached_files = attached(reader) if erased_files else set()
    return erased_files - attached_files, attached_files


def attached(reader: Reader) -> set[bytes]:
    """Return the chunk list hashes of all files that unencrypted steps attach. Cost: 1 us an entry."""
    return {list_hash for list_hash, _place in scan_attachments(reader)}


def scan_attachments(reader: Reader) -> Iterator[tuple[bytes, bytes]]:
    """Yield (chunk list hash, place of the step) for each unencrypted attachment. Cost: 1 us an entry."""
    for place, id_and_row in Undamaged(reader).scan("rows"):
        if is_stored_kind(id_and_row, "step") and may_have_word(id_and_row, "chunks"):
            body = unpack_row(id_and_row[32:])[4]
            list_hash = file_of(body) if isinstance(body, bytes) else None
            if list_hash is not None:
                yield list_hash, place


def goes_with(reader: Reader, entry_id: EntryId, refs: Iterable[EntryId]) -> EntryId:
    """Return the id whose erasures apply to an entry: its own, or for a step that of its record."""
    for candidate_id in (entry_id, *refs):
        status = reader.get("meta", GONE + candidate_id) or NAMED
        if len(status) > 1 and (
            candidate_id == entry_id or status[:1] == RECORD or Closed(reader).is_record(candidate_id)
        ):
            return candidate_id
    return entry_id


def words_on(reader: Reader, entry_id: bytes) -> list[tuple[LogState, int, EntryId]]:
    """Return (log, seq, id) of each stored erasure that names the entry, whether it counts or not."""
    erasures, places = [], (reader.get("meta", GONE + entry_id) or NAMED)[1:]
    for start in range(0, len(places), PLACE.size):
        number, seq = PLACE.unpack(places[start : start + PLACE.size])
        log = log_numbered(reader, number)
        erasure_id = None if log is None else held_id(reader, log, seq)
        if log is not None and erasure_id is not None:
            erasures.append((log, seq, erasure_id))
    return erasures


def find_ordered_texts(reader: Reader, log: LogState) -> Iterator[EntryId]:
    """Yield the ids of the texts that are not erased yet, and that the last order about them in `log` would erase."""
    for meta_key, status in reader.scan("meta", GONE, _GONE_END):
        seqs = [seq for number, seq in PLACE.iter_unpack(status[1:]) if number == log.number and seq < log.size]
        if seqs and status[:1] in _NOT_ERASED:
            order = _parse_or_none(read_row_content(reader, log, max(seqs)).body)
            if order is not None and order.ground is not None:
                yield EntryId(meta_key[len(GONE) :])


def _is_node(authority: Authority, key: PublicKey) -> bool:
    """Return True if the key has the rank of a node, even if it was revoked."""
    standing = authority.of(key)
    return standing is not None and standing.rank == "node"


def _parse_or_none(body: bytes | None) -> Erasure | None:
    """Parse the body of an erasure entry. Return None if it is missing or malformed."""
    try:
        return parse_erasure(body or b"")
    except FormatError:
        return None  # it has no effect, and is shown as malformed
