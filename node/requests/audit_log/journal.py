"""The journal of consultations: who was shown marked records, durable before anybody is shown them (SPEC.md 12).

A file in the home, one consultation a line, each with a checksum. The daemon makes an entry of each in the node's own
log, in order, and deletes the file when it has made the last. Commands without a daemon, and a node that may not sign
yet, only add lines. Pending lines are copied into the store (`journal_copy.py`), from which the file is repaired.

**Exactly once.** The first line says how far the node's log went when the file was begun. Nothing else writes
consultations into that log, so as many lines are done as it holds consultations from there on: after a crash at any
moment, once what was signed has been submitted again, the log itself says which line is next.

**Sealed.** A line about a sealed record is sealed to the node's own key, so that a stolen disk does not tell who read
what, and what for. Receipts for sealed records wait here, too: from outside they are entries like these. `hamkor rekey`
reseals pending lines to the node's new key.
"""

import fcntl
import json
import logging
import os
from base64 import b64decode, b64encode
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from hashlib import sha256
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from keys.entropy import system_entropy
from keys.errors import LocalError, UsageError
from keys.files import give_to_owner, replace_file, sync_folder
from keys.sealing import seal_text
from keys.signing import PublicKey, Signature
from keys.translatable import told
from node.api.signed_reading import to_be_signed
from node.requests.audit_log.journal_copy import copied as copied_lines
from node.requests.audit_log.journal_copy import copy
from node.system.clock import wall_ms
from protocol.body import SALT_BYTES, Consultation, Reading
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import CONSULTED_MAX
from protocol.reading_signature import is_signed

if TYPE_CHECKING:
    from ledger.entries.ledger import Ledger

log = logging.getLogger("hamkor")
KIND: Final = "consultation"
SEARCH: Final = "search"  # one that found nothing
_WRITTEN: Final = frozenset({KIND, SEARCH, "sealed"})  # what becomes of a line
BYTES_MAX: Final = 4 * 1024 * 1024  # about 10,000 readings of one record: what a node may owe its log
_PAGE: Final = 100  # entries read at once
_DIGITS: Final = 16  # of each line's checksum
_UNSIGNED_MAX: Final = 64  # readings awaiting a signature; older ones are taken as abandoned


@dataclass(frozen=True, slots=True)
class Noted:
    """One line: a consultation, and when it was.

    own: only this node's people may read it, although it names no record.
    step: the line is this node's `receipt` or `read` step on a sealed record, not a reading.
    """

    time_ms: int
    read: Consultation
    own: bool = False
    step: str = ""


@dataclass(frozen=True, slots=True)
class _Closed:
    """One line that is sealed: opened only when it is needed, at 100 us."""

    box: bytes


@dataclass(frozen=True, slots=True)
class _Start:
    """The first line: from where on in whose log the entries are that the other lines became."""

    key: PublicKey | None
    seq: int


class ReadingJournal:
    """The journal in one home. Several processes may add to it; the daemon alone takes from it.

    copies: copy each line into the store at once. A daemon, whose store may be busy for long, instead calls `keep` for
    the lines that are still pending.
    unseal: opens boxes with the node's key. Without it, lines about sealed records wait and are not listed.
    """

    def __init__(
        self,
        path: Path,
        ledger: "Ledger",
        me: PublicKey | None,
        *,
        copies: bool = True,
        unseal: Callable[[bytes], bytes | None] | None = None,
    ) -> None:
        self._path = path
        self._ledger = ledger
        self._me = me
        self._copies = copies
        self._unseal = unseal
        self._unsigned: dict[int, list[Noted]] = {}  # by when they were asked for
        self._last_ms = 0

    def to_sign(self, notes: Sequence[Noted], officer: PublicKey) -> dict[str, Value]:
        """The statement that an officer signs for a reading; {} if this node has no key."""
        if self._me is None:
            return {}
        time_ms = self._last_ms = max(wall_ms(), self._last_ms + 1)  # a signature in a log opens nothing
        salts = [system_entropy(SALT_BYTES) for _ in notes]
        root, reads = to_be_signed([note.read for note in notes], officer, time_ms, salts)
        pairs = zip(notes, reads, strict=True)
        self._unsigned[time_ms] = [replace(note, time_ms=time_ms, read=read) for note, read in pairs]
        if len(self._unsigned) > _UNSIGNED_MAX:
            del self._unsigned[next(iter(self._unsigned))]
        return {"network_id": self._ledger.network_id, "node": self._me, "read": root, "time_ms": time_ms}

    def signed(self, time_ms: int, signature: Signature) -> list[Value]:
        """Note what waited for this signature, once; returns [salt, records] of each part. Raises as `add`."""
        notes = []
        for note in self._unsigned.pop(time_ms, ()):
            assert note.read.signed is not None, "it waited for a signature"
            notes.append(replace(note, read=replace(note.read, signed=replace(note.read.signed, signature=signature))))
        if not notes:
            raise _wrongly_signed()
        self.add(notes)
        return [[note.read.signed.salt, [*note.read.records]] for note in notes if note.read.signed is not None]

    def parts(self, records: Collection[EntryId]) -> list[tuple[EntryId, ...]]:
        """Group records into consultations: each has one set of readers, and at most CONSULTED_MAX records."""
        groups: dict[bytes, list[EntryId]] = {}
        for known in sorted(set(records)):
            groups.setdefault(self.space(known) or b"", []).append(known)
        return [
            tuple(group[at : at + CONSULTED_MAX])
            for _, group in sorted(groups.items())
            for at in range(0, len(group), CONSULTED_MAX)
        ]

    def space(self, record: EntryId) -> bytes | None:
        """The compartment of a record; None: it is plain."""
        entry = self._ledger.entry(record)
        return entry.space if entry is not None and entry.kind == "sealed" else None

    def space_of(self, note: Noted) -> bytes | None:
        """The compartment for whose readers a line is; b"": for this node's own people; None: for all."""
        return self.space(note.read.records[0]) if note.read.records else b"" if note.own else None

    def holds(self, note: Noted) -> bool:
        """Whether the signature on a line holds in this node's log: that may be another's since it was made."""
        return self._me is not None and is_signed(note.read, self._ledger.network_id, self._me)

    def add(self, notes: Sequence[Noted]) -> None:
        """Note consultations; durable when this returns. Raises LocalError: the disk, a damaged or a full journal.

        Raises UsageError where a signature on them does not hold.
        Cost: a sync of the disk, or two, and reading what the journal holds.
        """
        if not all(note.read.signed is None or self.holds(note) for note in notes):
            raise _wrongly_signed()
        with self._open(create=True) as (descriptor, raw):
            _, known, whole = self._read(raw)
            lines = [self._noted_line(note) for note in notes]
            begins = not self._left(raw)
            if begins:  # what is there is written, and may be an older file
                known, whole = [], 0
                lines.insert(0, _line(_start_value(self._now())))
            added = b"".join(lines)
            if whole + len(added) > BYTES_MAX:
                raise LocalError(
                    "{count} readings of marked records wait here to be written into the ledger, and there is no "
                    "room for more",
                    hint=told("start the node (hamkor run) and let it link with another"),
                    count=len(known),
                )
            os.ftruncate(descriptor, whole)  # drop a line torn by a power cut; nothing was shown for it
            _write_all(descriptor, added)
        if begins:
            sync_folder(self._path.parent)
        if self._copies:
            self.keep()

    def keep(self) -> None:
        """Copy what waits into the store. Raises LocalError. Cost: a transaction, where there is anything new."""
        with self._open() as (_, raw):
            waits = raw[: self._read(raw)[2]] if self._left(raw) else b""
        copy(self._ledger.storage, waits.splitlines(keepends=True))

    def pending(self) -> list[Noted]:
        """The readings that are not entries yet, in order, except those that cannot be opened here."""
        with self._open() as (_, raw):
            left = self._left(raw)
        return [note for note in map(self._read_line, left) if note is not None and not note.step]

    def add_steps(self, record: EntryId, steps: Sequence[str]) -> None:
        """Queue this node's receipts for a sealed record, unless they are already queued. Raises as `add` does."""
        with self._open() as (_, raw):
            left = [note for note in map(self._read_line, self._left(raw)) if note is not None and note.step]
        waiting = {(note.read.records[0], note.step) for note in left}
        new = [step for step in steps if (record, step) not in waiting]
        if new:
            self.add([Noted(wall_ms(), Consultation((record,), "", None, "", ""), step=step) for step in new])

    def sealed(self) -> int:
        """How many lines wait that only the node's key opens."""
        with self._open() as (_, raw):
            return sum(isinstance(line, _Closed) for line in self._left(raw))

    def marks(self, _: Collection[EntryId]) -> Mapping[EntryId, str]:
        """Always empty: the ledger has all the marks."""
        return {}

    def next(self) -> Noted | None:
        """The next line for the daemon to write into the log. Deletes the journal once all lines are written.

        The log must hold everything that the key has signed. Restarts the journal if the node has a new key. Raises
        LocalError if the next line is sealed and does not open.
        """
        with self._open() as (descriptor, raw):
            start, lines, _ = self._read(raw)
            left = lines[self._done(start) :] if start is not None else []
            if not left:
                if descriptor >= 0:  # else the file is another's, who is writing the first line of a new one
                    self._path.unlink(missing_ok=True)
                return None
            if start is not None and start.key != self._me:
                return self._restart(left)
        first = self._read_line(left[0])
        if first is None:
            raise self._damage_error()
        return first

    # -- parts ------------------------------------------------------------------------------------

    def _now(self) -> _Start:
        log = self._ledger.log(self._me) if self._me is not None else None
        return _Start(self._me, log.held if log is not None else 0)

    def _restart(self, left: Sequence[Noted | _Closed]) -> Noted | None:
        """Rewrite the journal and its copy for the node's new key; returns the first pending line."""
        notes = [note for note in map(self._read_line, left) if note is not None]
        if lost := len(left) - len(notes):
            log.error("readings of sealed records are lost with the key", extra={"count": lost})
        lines = [_line(_start_value(self._now())), *map(self._noted_line, notes)]
        copy(self._ledger.storage, lines)  # first: where the two begin with other lines, the copy holds
        replace_file(self._path, b"".join(lines))
        return notes[0] if notes else None

    def _noted_line(self, note: Noted) -> bytes:
        value = _noted_value(note)
        if self._me is None or self.space_of(note) is None:
            return _line(value)
        return _line({"sealed": b64encode(seal_text(_text(value), self._me)).decode()})

    def _read_line(self, line: Noted | _Closed) -> Noted | None:
        """A line's content; None if it is sealed to a key that is not available."""
        if isinstance(line, Noted):
            return line
        text = self._unseal(line.box) if self._unseal is not None else None
        return _parse_line(json.loads(text)) if text is not None else None

    def _left(self, raw: bytes) -> list[Noted | _Closed]:
        start, notes, _ = self._read(raw)
        return notes[self._done(start) :] if start is not None else []

    def _repair(self, raw: bytes, copied: Sequence[bytes]) -> bytes:
        """The file's content, with any deleted lines restored from the store's copy."""
        kept = b"".join(copied)
        if raw.startswith(kept):
            return raw
        lines = [line for line in raw.splitlines(keepends=True) if _is_whole(line[:-1])]
        if lines[:1] == copied[:1]:
            return kept + b"".join(line for line in lines if line not in copied)
        return kept if self._left(kept) else raw  # the copy is fully written, so this file is newer

    def _done(self, start: _Start) -> int:
        """How many lines are entries: consultations, searches that found nothing, and all that this log has sealed."""
        log = self._ledger.log(start.key) if start.key is not None else None
        if log is None:
            return 0
        count, first = 0, start.seq
        while found := self._ledger.log_entries(log.key, first, _PAGE):
            count += sum(item.entry.kind in _WRITTEN for item in found)
            first += len(found)
        return count

    @contextmanager
    def _open(self, *, create: bool = False) -> Iterator[tuple[int, bytes]]:
        """(descriptor, content) of the file, locked; content b"" where there is none."""
        copied = copied_lines(self._ledger.storage)
        try:
            descriptor = self._locked(create=create or bool(copied and self._left(b"".join(copied))))
            if descriptor is None:
                yield -1, b""
                return
            try:
                raw = _read_all(descriptor)
                mended = self._repair(raw, copied)
                if mended != raw:
                    os.ftruncate(descriptor, 0)
                    _write_all(descriptor, mended)
                yield descriptor, mended
            finally:
                os.close(descriptor)
        except OSError as error:
            raise LocalError(
                "the journal of consultations {path} cannot be used: {strerror}; no marked record is shown "
                "until that is mended",
                path=self._path,
                strerror=error,
            ) from None

    def _locked(self, *, create: bool) -> int | None:
        """The file, locked: that one which has the name once the lock is ours."""
        while True:
            flags = os.O_RDWR | os.O_CLOEXEC | (os.O_CREAT if create else 0)
            try:
                descriptor = os.open(self._path, flags, 0o600)
            except FileNotFoundError:
                return None
            if create and not self._path.is_symlink():
                give_to_owner(descriptor, self._path)
            fcntl.flock(descriptor, fcntl.LOCK_EX)
            try:
                if os.path.samestat(os.fstat(descriptor), self._path.stat()):
                    return descriptor
            except FileNotFoundError:
                pass  # deleted since: look again
            os.close(descriptor)

    def _read(self, raw: bytes) -> tuple[_Start | None, list[Noted | _Closed], int]:
        """(first line, the others, bytes of them); no first line where none is whole. Raises LocalError: damaged."""
        lines = raw.split(b"\n")[:-1]
        while lines and not _is_whole(lines[-1]):  # a power cut came before anything was shown for it
            lines.pop()
        try:
            values = [_value(line) for line in lines]
            start = _Start(_key(values[0]["key"]), int(values[0]["seq"])) if values else None
            notes = [
                _Closed(b64decode(value["sealed"])) if "sealed" in value else _parse_line(value) for value in values[1:]
            ]
        except (ValueError, KeyError, TypeError):
            raise self._damage_error() from None
        return start, notes, sum(len(line) + 1 for line in lines)

    def _damage_error(self) -> LocalError:
        return LocalError(
            "the journal of consultations {path} is damaged; keep a copy for the auditor and remove it: no "
            "marked record is shown until then",
            path=self._path,
        )


def _wrongly_signed() -> UsageError:
    return UsageError("the signature does not match this reading; nothing was shown")


def _line(value: Mapping[str, Any]) -> bytes:
    text = _text(value)
    return sha256(text).hexdigest()[:_DIGITS].encode() + b" " + text + b"\n"


def _text(value: Mapping[str, Any]) -> bytes:
    return json.dumps(value, ensure_ascii=False, sort_keys=True).encode()


def _is_whole(line: bytes) -> bool:
    checksum, _, text = line.partition(b" ")
    return sha256(text).hexdigest()[:_DIGITS].encode() == checksum


def _value(line: bytes) -> dict[str, Any]:
    """Parse a line. Raises ValueError if it is damaged."""
    value = json.loads(line[_DIGITS:]) if _is_whole(line) else None
    if not isinstance(value, dict):
        raise ValueError(line)  # noqa: TRY004  # as json raises it
    return value


def _start_value(start: _Start) -> dict[str, Any]:
    return {"key": start.key.hex() if start.key is not None else None, "seq": start.seq}


def _noted_value(note: Noted) -> dict[str, Any]:
    read = note.read
    return {
        "time_ms": note.time_ms,
        "command": read.command,
        "user": read.user,
        "why": read.why,
        "officer": read.officer.hex() if read.officer is not None else None,
        "records": [record.hex() for record in read.records],
        **({"own": True} if note.own else {}),
        **({"step": note.step} if note.step else {}),
        **(_signed_value(read.signed) if read.signed is not None else {}),
    }


def _signed_value(signed: Reading) -> dict[str, Any]:
    return {
        "signature": signed.signature.hex(),
        "salt": signed.salt.hex(),
        "index": signed.index,
        "size": signed.size,
        "path": [known.hex() for known in signed.path],
    }


def _parse_line(value: Mapping[str, Any]) -> Noted:
    records = tuple(EntryId(bytes.fromhex(record)) for record in value["records"])
    time_ms, signed = int(value["time_ms"]), None
    if "signature" in value:  # 0.1 had none
        path = tuple(bytes.fromhex(known) for known in value["path"])
        signature, salt = (bytes.fromhex(value[name]) for name in ("signature", "salt"))
        signed = Reading(Signature(signature), time_ms, salt, value["index"], value["size"], path)
    read = Consultation(records, value["command"], _key(value["officer"]), value["user"], value["why"], signed)
    return Noted(time_ms, read, own=value.get("own") is True, step=value.get("step", ""))


def _key(digits: str | None) -> PublicKey | None:
    return None if digits is None else PublicKey(bytes.fromhex(digits))


def _write_all(descriptor: int, added: bytes) -> None:
    """Add to the end of a file; durable when this returns."""
    os.lseek(descriptor, 0, os.SEEK_END)
    view = memoryview(added)
    while view:
        view = view[os.write(descriptor, view) :]
    os.fsync(descriptor)


def _read_all(descriptor: int) -> bytes:
    raw = bytearray()
    while part := os.read(descriptor, 1 << 20):
        raw += part
        if len(raw) > 2 * BYTES_MAX:
            raise OSError(0, "it is larger than a journal can be")
    return bytes(raw)
