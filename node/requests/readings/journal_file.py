"""The file of the reading journal, together with its copy in the store. No operation reads more than it returns.

The first line names a log and a position in it. Every other line has a `tally`, which sums up the journal as far as
that line, so the last line alone tells how much is pending. Versions up to 0.5 wrote no tallies, and at most 4 MB:
those lines are counted instead.

Lines that the store has are read from there, so changing them in the file achieves nothing. The file has the newest
lines first, and outlives a lost store.
"""

import fcntl
import os
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from io import BytesIO
from itertools import chain, takewhile
from pathlib import Path
from typing import Any, Final, NamedTuple

from keys.errors import LocalError
from keys.files import give_to_owner, sync_folder, written_file
from keys.paths import exists
from keys.signing import PublicKey
from ledger.storage import Storage
from node.requests.readings.journal_copy import read_ends, read_rows
from node.requests.readings.journal_lines import decode_line, encode_line, has_valid_checksum, parse_key

PAGE_BYTES: Final = 512 * 1024  # read at once; the longest line, 500 records with a signature, takes a tenth of it
_CHECKED_BYTES: Final = 16 * 1024  # at the end of the file, whenever it is opened; other lines when they are read
_BACKWARD_BYTES: Final = 64 * 1024  # read at once from the end


class LinePosition(NamedTuple):
    """Where a line begins: its number from 0, and its offset in the file."""

    row: int = 0
    offset: int = 0

    def after(self, *lines: bytes) -> "LinePosition":
        return LinePosition(self.row + len(lines), self.offset + sum(map(len, lines)))


class Tally(NamedTuple):
    """Of `lines` that are to become entries, `written` are among the first `seq` entries of the log of `key`."""

    key: PublicKey | None = None
    seq: int = 0
    lines: int = 0  # without the first, and without those that are replaced or have only a tally
    written: int = 0

    @property
    def pending(self) -> int:
        return max(0, self.lines - self.written)


def encode_first_line(key: PublicKey | None, seq: int) -> bytes:
    return encode_line({"key": key.hex() if key is not None else None, "seq": seq})


def encode_tallied(fields: Mapping[str, Any], position: LinePosition, tally: Tally) -> bytes:
    """Encode the line that begins at `position`. `tally` includes it."""
    return encode_line({**fields, "tally": [*position, tally.seq, tally.lines, tally.written]})


def damage_error(path: Path) -> LocalError:
    return LocalError(
        "the journal of readings {path} is damaged; keep a copy for the auditor, then delete the file. No marked "
        "record is shown until then",
        path=path,
    )


@contextmanager
def open_journal(
    path: Path, storage: Storage, update: Callable[[Tally], Tally], *, create: bool = False
) -> Iterator["JournalFile"]:
    """Lock the journal, and restore its file from the copy if necessary. Raises LocalError.

    `update` adds to a tally what the log has gained since. Without `create`, a missing file is an empty journal.
    """
    try:
        while True:
            must_exist = create or (not exists(path) and bool(update(_Copy(storage).tally).pending))
            with _locked(path, create=must_exist) as descriptor:
                file = JournalFile(path, descriptor, storage)
                if file.load(update):
                    yield file
                    return
                file.restore()
    except OSError as error:
        raise LocalError(
            "the journal of readings {path} cannot be used: {strerror}; no marked record is shown until this is fixed",
            path=path,
            strerror=error,
        ) from None
    except ValueError, KeyError, TypeError:  # from decoding a line
        raise damage_error(path) from None


class _Copy:
    """What the store has of the journal."""

    def __init__(self, storage: Storage) -> None:
        self._storage = storage
        self.first_line, self.last_line, self._row_count = read_ends(storage)
        self.end, self.tally = _sum_up(self.first_line, self.last_line, self.lines())

    def lines(self) -> Iterator[bytes]:
        row = 0
        while page := read_rows(self._storage, row, self._row_count, PAGE_BYTES):
            yield from page
            row += len(page)


class JournalFile:
    """A locked journal. Its methods raise OSError, and ValueError for a damaged line: `open_journal` converts both."""

    def __init__(self, path: Path, descriptor: int | None, storage: Storage) -> None:
        self._path = path
        self._descriptor = descriptor
        self._storage = storage
        self.first_line = b""  # tells this journal from an earlier one; empty if there is none
        self.copied = LinePosition()  # the end of the lines that the store has too
        self.end = LinePosition()  # of the complete lines
        self.tally = Tally()  # up to the present end of the log

    @property
    def exists(self) -> bool:
        return self._descriptor is not None

    def load(self, update: Callable[[Tally], Tally]) -> bool:
        """Find the ends of the file and of its copy. Return False if the file must be restored first."""
        if self._descriptor is None:
            return True
        copy, first_line = _Copy(self._storage), self._read_first_line()
        if first_line == copy.first_line:
            if self._read_bytes(copy.end.offset - len(copy.last_line), len(copy.last_line)) != copy.last_line:
                return False
            self.copied = copy.end
        elif update(copy.tally).pending:
            return False
        # Otherwise all lines of the copy are entries already, so this file is newer.
        self.end = LinePosition(offset=os.fstat(self._descriptor).st_size)
        last_line = self._cut_torn_end()
        if last_line:
            size_bytes, self.first_line = self.end.offset, first_line
            self.end, tally = _sum_up(first_line, last_line, self.lines())
            if self.end.offset != size_bytes:
                raise ValueError("lines were removed or added")
            self.tally = update(tally)
        return True

    def _read_first_line(self) -> bytes:
        line, line_feed, _ = self._read_bytes(0, _CHECKED_BYTES).partition(b"\n")
        return line + line_feed

    def _cut_torn_end(self) -> bytes:
        """Move `end` before any lines that a power cut tore; nothing was shown for those. Return the last line."""
        lines, last_line = self.backwards(), b""
        for offset, line in lines:
            if has_valid_checksum(line):
                last_line = line
                break
            self.end = LinePosition(offset=offset)
        checked_from = max(self.copied.offset, self.end.offset - _CHECKED_BYTES)
        if self.end.offset - len(last_line) > checked_from:
            for _, line in takewhile(lambda placed: placed[0] >= checked_from, lines):
                _check(line)
        return last_line

    def restore(self) -> None:
        """Write the file again from the copy, followed by those of its own lines that continue the copy."""
        copy, own_lines = _Copy(self._storage), list[bytes]()
        if self._read_first_line() == copy.first_line:
            copied_hashes = set(map(hash, copy.lines()))
            with self._path.open("rb") as file:
                own_lines = [line for line in file if has_valid_checksum(line) and hash(line) not in copied_hashes]
        with written_file(self._path) as file:
            file.writelines(chain(copy.lines(), own_lines))

    def read(self, position: LinePosition) -> list[bytes]:
        """Return a page of lines from `position` on. It is empty only at the end."""
        if position.offset >= self.end.offset:
            return []
        if position.row < self.copied.row:
            page = read_rows(self._storage, position.row, self.copied.row, PAGE_BYTES)
        else:
            raw = self._read_bytes(position.offset, min(PAGE_BYTES, self.end.offset - position.offset))
            page = [*map(_check, BytesIO(raw[: raw.rfind(b"\n") + 1]))]
        if not page:
            raise ValueError("a line is missing, or too long")
        return page

    def lines(self) -> Iterator[bytes]:
        """Yield all lines, including the first."""
        position = LinePosition()
        while page := self.read(position):
            yield from page
            position = position.after(*page)

    def backwards(self) -> Iterator[tuple[int, bytes]]:
        """Yield the offset and the content of each line in the file, from the last. They are not checked."""
        offset, unsplit = self.end.offset, b""
        while offset or unsplit:
            start = unsplit.rfind(b"\n", 0, -1) + 1
            if start or not offset or len(unsplit) > PAGE_BYTES:
                yield offset + start, unsplit[start:]
                unsplit = unsplit[:start]
            else:
                size_bytes = min(offset, _BACKWARD_BYTES)
                offset -= size_bytes
                unsplit = self._read_bytes(offset, size_bytes) + unsplit

    def start_again(self, key: PublicKey | None, seq: int) -> None:
        """Replace a journal that has nothing pending with an empty one, for the entries from `seq` on.

        It is durable once `append` returns.
        """
        self.first_line, self.tally = encode_first_line(key, seq), Tally(key, seq)
        self.copied = self.end = LinePosition()
        self._write([self.first_line])

    def append(self, lines: Iterable[tuple[Mapping[str, Any], Tally]]) -> None:
        """Add lines durably, each with the tally that includes it."""
        encoded, position = [], self.end
        for fields, self.tally in lines:
            encoded.append(encode_tallied(fields, position, self.tally))
            position = position.after(encoded[-1])
        is_new = self.end.row == 1
        os.fsync(self._write(encoded))
        if is_new:
            sync_folder(self._path.parent)

    def _write(self, lines: Sequence[bytes]) -> int:
        """Write lines at `end`, in place of any torn one, and return the descriptor to sync."""
        assert self._descriptor is not None, "it was opened with `create`"
        os.ftruncate(self._descriptor, self.end.offset)
        os.lseek(self._descriptor, self.end.offset, os.SEEK_SET)
        view = memoryview(b"".join(lines))
        while view:
            view = view[os.write(self._descriptor, view) :]
        self.end = self.end.after(*lines)
        return self._descriptor

    def _read_bytes(self, offset: int, size_bytes: int) -> bytes:
        assert self._descriptor is not None, "a missing file has no lines"
        return os.pread(self._descriptor, size_bytes, offset)


def _check(line: bytes) -> bytes:
    if not has_valid_checksum(line):
        raise ValueError("a line is damaged")
    return line


def _sum_up(first_line: bytes, last_line: bytes, lines: Iterable[bytes]) -> tuple[LinePosition, Tally]:
    """Return the end and the tally of a journal. All its `lines` are read only if the last one has no tally."""
    if not first_line:
        return LinePosition(), Tally()
    first, last = decode_line(first_line), decode_line(last_line)
    key = parse_key(first["key"])
    if "tally" in last:
        row, offset, seq, line_count, written = map(int, last["tally"])
        return LinePosition(row, offset).after(last_line), Tally(key, seq, line_count, written)
    end, group_sizes = LinePosition(), Counter[tuple[str, int]]()
    for line in lines:
        end, fields = end.after(line), decode_line(line)
        group_sizes[fields.get("reading", ""), fields.get("added_ns", 0)] += end.row > 1
        for added_ns in fields.get("replaces", ()):
            del group_sizes[fields["reading"], added_ns]
    return end, Tally(key, int(first["seq"]), group_sizes.total())


@contextmanager
def _locked(path: Path, *, create: bool) -> Iterator[int | None]:
    """Open and lock the file, or yield None if there is none. If it is replaced during the wait, try again."""
    while True:
        try:
            descriptor = os.open(path, os.O_RDWR | os.O_CLOEXEC | (os.O_CREAT if create else 0), 0o600)
        except FileNotFoundError:
            if create:
                raise
            break
        try:
            if create and not path.is_symlink():
                give_to_owner(descriptor, path)
            fcntl.flock(descriptor, fcntl.LOCK_EX)
            if exists(path) and os.path.samestat(os.fstat(descriptor), path.stat()):
                yield descriptor
                return
        finally:
            os.close(descriptor)
    yield None
