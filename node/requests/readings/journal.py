"""The journal of consultations: who was shown marked records, made durable before they are shown (SPEC.md 12).

It is a file in the home with one consultation on each line (`journal_file.py`). The daemon turns the lines into entries
of the node's own log, in order, and deletes the file after the last one. Commands without a daemon, and a node that may
not sign yet, only add lines, which costs the same however many are waiting. Pending lines are copied into the store
(`journal_copy.py`), from which the file is repaired.

**Exactly once.** The journal's tally says how many lines were written when the node's log had a certain length, and
each consultation, search or sealed entry after that position is one more. So after a crash at any moment, once the
signed entries have been submitted again, the log itself says which line is next. A sealed receipt looks like a sealed
consultation, so before the node signs one, `count_from` moves the position past it.

**One reading for a command.** A command may send several requests, which then name the same "reading". Its lines stay
open until it ends, or for `OPEN_NS`. Meanwhile they do not become entries, and the lines of a later request may replace
them with ones that name more records. The file only grows: the last of the new lines says which ones are replaced.

**Sealed.** A line about a sealed record is sealed to the node's own key, so that a stolen disk does not reveal who read
what, and why. `hamkor rekey` reseals the pending lines to the node's new key.

**Room.** The journal may grow until it, its copy and the entries that it will become reach the space that is reserved
for entries and the index. Whoever logs a reading asks `has_room` first, so a reading of any size is logged whole.
"""

import json
import logging
from base64 import b64encode
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from pathlib import Path
from threading import Lock
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from keys.entropy import system_entropy
from keys.errors import UsageError
from keys.files import delete_durably, written_file
from keys.sealing import seal_text
from keys.signing import PublicKey, Signature
from node.api.signed_reading import to_be_signed
from node.requests.readings.journal_copy import copy
from node.requests.readings.journal_file import (
    PAGE_BYTES,
    JournalFile,
    LinePosition,
    Tally,
    damage_error,
    encode_first_line,
    encode_tallied,
    open_journal,
)
from node.requests.readings.journal_lines import (
    JournalLine,
    SealedLine,
    decode_line,
    encode_json,
    has_valid_checksum,
    note_fields,
    parse_line,
    parse_note,
)
from node.requests.readings.journal_walk import JournalWalk
from node.system.clock import mono_ns, wall_ms
from protocol.body import SALT_BYTES
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import CONSULTED_MAX
from protocol.reading_signature import is_signed

if TYPE_CHECKING:
    from ledger.entries.ledger import Ledger

log = logging.getLogger("hamkor")
KIND: Final = "consultation"
SEARCH: Final = "search"  # the kind of entry for a search that found nothing
ENTRY_KINDS: Final = frozenset({KIND, SEARCH, "sealed"})  # the kinds of entry that lines become
# A journal of up to this size may take from the space that is kept for alerts, since marked alerts must be read too.
BYTES_MAX: Final = 4 * 1024 * 1024
_ALERT_ROOM_PARTS: Final = 16  # but it takes no more than one such part of that space
_LATER_BYTES_PER_BYTE: Final = 2  # what a line will take as an entry and in the index
OPEN_NS: Final = 30 * 10**9  # the longest that a command which has not ended holds up the lines after its own
_PAGE: Final = 100  # entries read at once
_UNSIGNED_MAX: Final = 64  # readings awaiting a signature; older ones are taken as abandoned


class JournalBacklog(NamedTuple):
    """What waits in a journal. `room_bytes` is by how much its file may still grow; None if there is no limit."""

    lines: int
    size_bytes: int
    room_bytes: int | None


class ReadingJournal:
    """The journal of one home. Several processes may add to it, but only the daemon takes lines from it.

    With `copies`, each line is copied into the store at once. A daemon, whose store may be busy for long, instead calls
    `keep` for the lines that are still pending. `unseal` decrypts with the node's key; without it, lines about sealed
    records wait and are not listed. `measure_room` is `node.home.quota.measure_spare_room`.
    """

    def __init__(
        self,
        path: Path,
        ledger: "Ledger",
        me: PublicKey | None,
        *,
        copies: bool = True,
        unseal: Callable[[bytes], bytes | None] | None = None,
        measure_room: Callable[[], tuple[int, int]] | None = None,
    ) -> None:
        self._path = path
        self._ledger = ledger
        self._me = me
        self._copies = copies
        self._unseal = unseal
        self._measure_room = measure_room
        self._copy_lock = Lock()  # taken before the file's lock
        self._walk = JournalWalk(b"")  # at the next line to write
        self._last_tallies = Tally(), Tally()  # one from the file, and the same with the entries counted since
        self._unsigned: dict[int, list[JournalLine]] = {}  # by the time of their statement
        self._last_ms = 0
        self._started_ns = 0 if copies else mono_ns()  # a daemon waits for no command that ran before it
        self._ended_ns: dict[str, int] = {}  # by reading, for as long as its lines could still be open
        self._begun: dict[str, tuple[int, int]] = {}  # likewise: the offset of its first open line, and when that came
        self._parsed_open_lines: dict[bytes, JournalLine | SealedLine] = {}  # of the reading that was asked about last

    def to_sign(self, notes: Sequence[JournalLine], officer: PublicKey) -> dict[str, Value]:
        """Return the statement that an officer signs for a reading, or {} if this node has no key."""
        if self._me is None:
            return {}
        time_ms = self._last_ms = max(wall_ms(), self._last_ms + 1)  # unique, so a logged signature cannot be replayed
        salts = [system_entropy(SALT_BYTES) for _ in notes]
        root, reads = to_be_signed([note.read for note in notes], officer, time_ms, salts)
        pairs = zip(notes, reads, strict=True)
        self._unsigned[time_ms] = [replace(note, time_ms=time_ms, read=read) for note, read in pairs]
        if len(self._unsigned) > _UNSIGNED_MAX:
            del self._unsigned[next(iter(self._unsigned))]
        return {"network_id": self._ledger.network_id, "node": self._me, "read": root, "time_ms": time_ms}

    def signed(self, time_ms: int, signature: Signature) -> list[Value]:
        """Log the reading that waited for this signature, and return [salt, records] for each of its parts.

        A signature can be used only once. Raises the same errors as `add`.
        """
        notes = []
        for note in self._unsigned.pop(time_ms, ()):
            assert note.read.signed is not None, "it waited for a signature"
            notes.append(replace(note, read=replace(note.read, signed=replace(note.read.signed, signature=signature))))
        if not notes:
            raise _bad_signature_error()
        self.add(notes)
        return [[note.read.signed.salt, [*note.read.records]] for note in notes if note.read.signed is not None]

    def parts(self, records: Collection[EntryId]) -> list[tuple[EntryId, ...]]:
        """Group records into consultations: each has one set of readers, and at most CONSULTED_MAX records."""
        groups: dict[bytes, list[EntryId]] = {}
        ordered_records = sorted(set(records))
        spaces = self._ledger.spaces_of(ordered_records)
        for record in ordered_records:
            groups.setdefault(spaces.get(record, b""), []).append(record)
        return [
            tuple(group[start : start + CONSULTED_MAX])
            for _, group in sorted(groups.items())
            for start in range(0, len(group), CONSULTED_MAX)
        ]

    def space(self, record: EntryId) -> bytes | None:
        """Return the compartment of a record, or None if it is not sealed."""
        entry = self._ledger.entry(record)
        return entry.space if entry is not None and entry.kind == "sealed" else None

    def space_of(self, note: JournalLine) -> bytes | None:
        """Return the compartment whose readers may read a line: b"" for this node's own people, None for everybody."""
        if note.own:
            return b""
        return self.space(note.read.records[0]) if note.read.records else None

    def holds(self, note: JournalLine) -> bool:
        """Return whether the signature on a line is valid for this node's key, which may have changed since then."""
        return self._me is not None and is_signed(note.read, self._ledger.network_id, self._me)

    # -- adding lines -----------------------------------------------------------------------------

    def backlog(self) -> JournalBacklog:
        """Return how much waits, and how much more may. Raises LocalError."""
        with self._open() as file:
            pending, uncopied_bytes = file.tally.pending, file.end.offset - file.copied.offset
            size_bytes = file.end.offset * pending // file.tally.lines if pending else 0
        if self._measure_room is None:
            return JournalBacklog(pending, size_bytes, None)
        spare_bytes, alert_bytes = self._measure_room()
        spare_bytes -= _LATER_BYTES_PER_BYTE * size_bytes + (uncopied_bytes if pending else 0)
        granted_bytes = min(BYTES_MAX, alert_bytes // _ALERT_ROOM_PARTS) - size_bytes
        # Each byte is in the file, in the copy, and later in an entry and in the index.
        return JournalBacklog(pending, size_bytes, max(0, spare_bytes // (2 + _LATER_BYTES_PER_BYTE), granted_bytes))

    def has_room(self) -> bool:
        """Return whether another reading may be logged. Raises LocalError."""
        if self._measure_room is None:
            return True
        _spare_bytes, alert_bytes = self._measure_room()
        return alert_bytes > 0 and self.backlog().room_bytes != 0  # on a read-only disk the file cannot be opened

    def add(self, notes: Sequence[JournalLine]) -> None:
        """Append consultations durably. Cost: their size, and a sync of the disk; one more for a new file.

        Raises:
            LocalError: the disk failed, or the journal is damaged.
            UsageError: a signature on them is not valid.
        """
        if not all(note.read.signed is None or self.holds(note) for note in notes):
            raise _bad_signature_error()
        if not notes:
            return
        with self._open(create=True) as file:
            if not file.tally.pending:  # all lines are entries already, and the file may be an old one
                file.start_again(self._me, max(self._log_size(), file.tally.seq if file.tally.key == self._me else 0))
                self._begun.clear()
            stamped, replaced_count = self._stamp(file, notes)
            counts = [file.tally.lines + number for number in range(1, len(stamped) + 1)]
            counts[-1] -= replaced_count
            tallies = [file.tally._replace(lines=count) for count in counts]
            file.append(zip(map(self._fields_of, stamped), tallies, strict=True))
        if self._copies:
            self.keep()

    def keep(self) -> None:
        """Copy the lines that the store lacks, or empty the copy if no line is pending. Raises LocalError."""
        with self._copy_lock:
            while True:
                with self._open() as file:
                    start = file.copied if file.tally.pending else LinePosition()
                    page = file.read(start) if file.tally.pending else []
                    is_last_page = not page or start.after(*page) == file.end
                copy(self._ledger.storage, page, start.row)
                if is_last_page:
                    return

    def _fields_of(self, note: JournalLine) -> dict[str, Any]:
        """Return the fields of a note's line, sealed to the node's key unless everybody may read it."""
        fields = note_fields(note)
        if self._me is not None and self.space_of(note) is not None:
            fields = {"sealed": b64encode(seal_text(encode_json(fields), self._me)).decode()}
        if note.reading:
            fields |= {"reading": note.reading, "added_ns": note.added_ns, "replaces": note.replaces}
        return fields

    # -- the open lines of a command --------------------------------------------------------------

    def open_lines(self, reading: str) -> list[JournalLine]:
        """Return the lines of a command's reading that can still be replaced."""
        with self._open() as file:
            lines = self._find_open_lines(file, reading)
        return [*filter(None, map(self._unseal_line, lines))]

    def end(self, reading: str) -> None:
        """Let the lines of a reading become entries, because its command has ended."""
        now_ns = mono_ns()
        recent = {other: ended_ns for other, ended_ns in self._ended_ns.items() if now_ns - ended_ns < OPEN_NS}
        self._ended_ns = recent | {reading: now_ns}
        self._parsed_open_lines = {}

    def _is_open(self, line: JournalLine | SealedLine) -> bool:
        """Return whether a line may still be replaced. Once it may not, it never may again."""
        closed_ns = max(self._started_ns, self._ended_ns.get(line.reading, 0), mono_ns() - OPEN_NS)
        return closed_ns < line.added_ns <= mono_ns()  # a line without a `reading` has 0, so it is never open

    def _find_open_lines(self, file: JournalFile, reading: str) -> list[JournalLine | SealedLine]:
        """Return the open lines of a reading, searching back from the end of the file.

        Other commands' lines are passed over only if this process has seen the reading begin before them. A line that
        is not found is merely not replaced.
        """
        begun_offset, _begun_ns = self._begun.get(reading, (file.end.offset, 0))
        parsed: dict[bytes, JournalLine | SealedLine] = {}
        lines, replaced, unwritten_count = [], set[tuple[str, int]](), file.tally.pending
        for offset, raw in file.backwards():
            line = self._parsed_open_lines.get(raw) or _parse_if_intact(raw)
            is_own = line is not None and line.reading == reading and self._is_open(line)
            if not unwritten_count or not (is_own or offset > begun_offset):
                break
            if line is None or (line.reading, line.added_ns) in replaced:
                continue
            replaced.update((line.reading, added_ns) for added_ns in line.replaces)
            unwritten_count -= 1
            if is_own:
                lines.append(parsed.setdefault(raw, line))
        self._parsed_open_lines = parsed
        return lines[::-1]

    def _stamp(self, file: JournalFile, notes: Sequence[JournalLine]) -> tuple[list[JournalLine], int]:
        """Set `added_ns`, and keep `replaces` only for lines that are still open. Also return how many those are.

        Only the last line gets it, so that a power cut cannot leave a part of the new lines in place of the old ones.
        """
        if not (reading := notes[0].reading):
            return [*notes], 0
        open_lines = self._find_open_lines(file, reading) if notes[-1].replaces else []
        replaced_ns = [line.added_ns for line in open_lines if line.added_ns in notes[-1].replaces]
        now_ns = mono_ns()
        self._begun = {other: begun for other, begun in self._begun.items() if now_ns - begun[1] < OPEN_NS}
        self._begun.setdefault(reading, (file.end.offset, now_ns))
        *others, last = (replace(note, added_ns=now_ns, replaces=()) for note in notes)
        return [*others, replace(last, replaces=tuple(sorted(set(replaced_ns))))], len(replaced_ns)

    # -- listing lines ----------------------------------------------------------------------------

    def has_lines(self) -> bool:
        """Return whether any line has yet to become an entry."""
        with self._open() as file:
            return bool(file.tally.pending)

    def pending(self) -> list[JournalLine]:
        """Return all of `list_pending`."""
        return list(self.list_pending())

    def list_pending(self) -> Iterator[JournalLine]:
        """Yield the readings that are not entries yet, in order, except those that cannot be decrypted here."""
        return (note for note in self._list_notes() if not note.step)

    def sealed(self) -> int:
        """Return how many pending lines only the node's key can decrypt."""
        return sum(isinstance(line, SealedLine) for line in self._list_lines())

    def marks(self, _: Collection[EntryId]) -> Mapping[EntryId, str]:
        """Return no marks, because the ledger of the present already has them all."""
        return {}

    def _list_notes(self) -> Iterator[JournalLine]:
        return filter(None, map(self._unseal_line, self._list_lines()))

    def _list_lines(self) -> Iterator[JournalLine | SealedLine]:
        """Yield the pending lines. The file is locked only while a page is read."""
        walk, listed_count = None, 0
        while True:
            with self._open() as file:
                walk = walk or JournalWalk(file.first_line)
                if not file.tally.pending or file.first_line != walk.first_line:
                    return
                if not walk.advance(file, max(listed_count, file.tally.written)):
                    continue
                page = list(walk.lines_ahead(file, PAGE_BYTES))
            if not page:
                return
            listed_count = walk.passed + len(page)
            yield from page

    def _unseal_line(self, line: JournalLine | SealedLine) -> JournalLine | None:
        """Return a line's content, or None if it is sealed to a key that is not available."""
        if isinstance(line, JournalLine):
            return line
        text = self._unseal(line.box) if self._unseal is not None else None
        if text is None:
            return None
        return replace(parse_note(json.loads(text)), reading=line.reading, added_ns=line.added_ns)

    # -- writing lines into the log ---------------------------------------------------------------

    def next(self) -> JournalLine | None:
        """Return the first of `next_lines`, or None."""
        return self.follow_new_key() or next(iter(self.next_lines(1)), None)

    def next_lines(self, size_bytes: int) -> list[JournalLine]:
        """Return the next lines for the daemon to write into the log, until they take `size_bytes` in the file.

        They end before the first line that is still open. If all are written, the file is deleted. The log must hold
        everything that the key has signed. If the node has a new key, the journal is rewritten for it. Raises
        LocalError if the next line is sealed and cannot be decrypted.
        """
        self.follow_new_key()
        while True:
            with self._open() as file:
                if not file.tally.pending:
                    awaits_entry = file.tally.key == self._me and file.tally.seq > self._log_size()  # see `count_from`
                    if file.exists and not awaits_entry:
                        delete_durably(self._path)
                    return []
                if self._walk.first_line != file.first_line or self._walk.passed > file.tally.written:
                    self._walk = JournalWalk(file.first_line)
                if self._walk.advance(file, file.tally.written):
                    return self._take_closed_lines(self._walk.lines_ahead(file, size_bytes))

    def _take_closed_lines(self, lines: Iterable[JournalLine | SealedLine]) -> list[JournalLine]:
        """Return the lines before the first that is open or cannot be decrypted. Raises if none can ever be written."""
        notes: list[JournalLine] = []
        for line in lines:
            if self._is_open(line):
                return notes
            if (note := self._unseal_line(line)) is None:
                break
            notes.append(note)
        if not notes:
            raise damage_error(self._path)
        return notes

    def count_from(self, seq: int) -> None:
        """Record durably that the next line becomes an entry at `seq` or later, and that none is on its way before.

        The log must hold everything that the key has signed. Call this before signing entries of ENTRY_KINDS: with the
        position after them if they are no lines, and otherwise with their own, in case the former were never signed.
        """
        self.follow_new_key()
        with self._open(create=True) as file:
            if not file.tally.pending:
                file.start_again(self._me, seq)
                file.append([])
                return
            if file.tally.seq == seq:
                return
            file.append([({}, file.tally._replace(seq=seq))])
        self.keep()

    def follow_new_key(self) -> JournalLine | None:
        """If the node has a new key, rewrite the pending lines for it, and return the first of them."""
        with self._open() as file:
            if not file.tally.pending or file.tally.key == self._me:
                return None
        with self._copy_lock, self._open() as file:
            first_note = self._rewrite(file) if file.tally.pending and file.tally.key != self._me else None
        self.keep()
        return first_note

    def _rewrite(self, file: JournalFile) -> JournalLine | None:
        walk, tally = JournalWalk(file.first_line), Tally(self._me, self._log_size())
        while not walk.advance(file, file.tally.written):
            continue
        first_line = encode_first_line(tally.key, tally.seq)
        position, first_note = LinePosition().after(first_line), None
        with written_file(self._path) as new_file:
            new_file.write(first_line)
            for note in filter(None, map(self._unseal_line, walk.lines_ahead(file))):
                tally, first_note = tally._replace(lines=tally.lines + 1), first_note or note
                line = encode_tallied(self._fields_of(replace(note, reading="", added_ns=0)), position, tally)
                new_file.write(line)
                position = position.after(line)
            copy(self._ledger.storage, [])  # before the file is replaced, or it would be restored from the old copy
        if lost := file.tally.pending - tally.lines:
            log.error("readings of sealed records are lost with the key", extra={"count": lost})
        return first_note

    def _log_size(self) -> int:
        own_log = self._ledger.log(self._me) if self._me is not None else None
        return own_log.held if own_log is not None else 0

    def _open(self, *, create: bool = False) -> AbstractContextManager[JournalFile]:
        return open_journal(self._path, self._ledger.storage, self._count_written, create=create)

    def _count_written(self, stored: Tally) -> Tally:
        """Add to a tally the lines that its log has gained. Cost: O(entries written since the last call)."""
        if stored.key is None or (key_log := self._ledger.log(stored.key)) is None:
            return stored
        last_stored, tally = self._last_tallies
        if last_stored != stored or key_log.forked_at is not None:  # another branch may have replaced what was counted
            tally = stored
        while page := self._ledger.log_entries(stored.key, tally.seq, _PAGE):
            count = sum(arrived.entry.kind in ENTRY_KINDS for arrived in page)
            tally = tally._replace(seq=tally.seq + len(page), written=tally.written + count)
        self._last_tallies = stored, tally
        return tally


def _parse_if_intact(raw: bytes) -> JournalLine | SealedLine | None:
    """Return a line's content; None for the first line, for one that has only a tally, and for a damaged one."""
    fields = decode_line(raw) if has_valid_checksum(raw) else {}
    return parse_line(fields) if fields.keys() & {"sealed", "records"} else None


def _bad_signature_error() -> UsageError:
    return UsageError("the signature does not match this reading; nothing was shown")
