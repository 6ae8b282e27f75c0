"""Repairs a store that is partly unreadable: bad sectors, or a file that was cut short.

LMDB maps its file into memory, so a disk error kills the process with SIGBUS. The signal handler marks the store
(`mark_unreadable`). Before the store is next opened, `mend` copies everything readable into a new file. A lost sector
becomes a damaged block, which readers skip (`ledger/storage/damage.py`). If too much is lost, the file is set aside and
the store starts empty.
"""

import os
import signal
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial
from pathlib import Path
from shutil import rmtree
from struct import Struct
from typing import Final, Literal

from keys.errors import StorageError
from keys.files import owned_folder, sync_folder
from ledger.entries.ledger import load
from ledger.storage.damage import Undamaged
from ledger.storage.layout import PLACE, decode_log
from ledger.storage.lmdb_store import KEPT_NAMES, open_lmdb, owned
from node.home.restart import UNREADABLE
from protocol.codec import pack

PUT_ASIDE: Final = "data.mdb.unreadable"  # in the folder of the store
_PART: Final = 1 << 20
_AT_ONCE: Final = 1000  # pairs of a table, each up to some 10 KB
_IDS_AT_ONCE: Final = 50_000
_IN_PART: Final = frozenset({"blocks", "rows-new", "forks", "branches"})  # of which a part is worth having
_PAGE: Final = 4096  # what a disk fails to read at the least
_META: Final = Struct("=16xII16xI92xQQ")  # of LMDB's first two pages: magic, version, page size, last page, transaction
_MAGIC: Final = 0xBEEFC0DE


def mend(path: Path) -> Literal["", "mended", "lost"]:
    """Mend the store in a folder, if it is marked; "lost": too little could be read, and it is put aside.

    Needs as much room as the store takes. Raises StorageError, and HomeError when another process has the store.
    """
    if not (path / UNREADABLE).exists():
        return ""
    with owned(path):
        folder = path / "mending"
        rmtree(folder, ignore_errors=True)  # of one that was interrupted
        try:
            owned_folder(folder / "old")
            _copy_readable(path / "data.mdb", folder / "old" / "data.mdb")
            whole = _rescue(folder / "old", folder / "new")
            (path / "lock.mdb").unlink(missing_ok=True)  # it says how far its data file has come
            if whole:
                (folder / "new" / "data.mdb").replace(path / "data.mdb")
            else:
                (path / "data.mdb").replace(path / PUT_ASIDE)
            (path / UNREADABLE).unlink()
            sync_folder(path)
        except OSError as error:
            raise StorageError(
                "the store in {path} cannot be repaired ({strerror}): that takes as much room as the store",
                path=path,
                strerror=error,
            ) from None
        finally:
            rmtree(folder, ignore_errors=True)
    return "mended" if whole else "lost"


def _copy_readable(source: Path, target: Path) -> None:
    """Copy LMDB's file, with zeros for what cannot be read, and as long as it should be."""
    with source.open("rb") as file, target.open("wb") as out:
        size = os.fstat(file.fileno()).st_size
        for at in range(0, size, _PART):
            out.write(b"".join(_read(file.fileno(), at, min(_PART, size - at))))
        out.flush()
        out.truncate(max(size, _size_bytes(target)))


def _read(file: int, at: int, size: int) -> Iterator[bytes]:
    try:
        yield os.pread(file, size, at).ljust(size, b"\x00")
    except OSError:
        if size <= _PAGE:
            yield bytes(size)
            return
        for start in range(at, at + size, _PAGE):
            yield from _read(file, start, min(_PAGE, at + size - start))


def _size_bytes(path: Path) -> int:
    """How long the file should be, as its first pages say."""
    sizes = [0]
    with path.open("rb") as file:
        for at in (0, _PAGE):
            raw = os.pread(file.fileno(), _META.size, at)
            if len(raw) == _META.size:
                magic, _version, page, last, _transaction = _META.unpack(raw)
                sizes += [(last + 1) * page] if magic == _MAGIC else []
    return max(sizes)


def _rescue(old: Path, new: Path) -> bool:
    """Write what can be read into a new store. Each step is a process: LMDB ends one that meets a page of zeros."""
    for name in KEPT_NAMES:
        if not _in_a_child(partial(_take, old, new, name, _AT_ONCE)):
            if name not in _IN_PART:
                return False
            _in_a_child(partial(_take, old, new, name, 1))  # up to the page that is gone, and then back to it
            _in_a_child(partial(_take, old, new, name, 1, backwards=True))
    return _in_a_child(partial(_join, new))


def _in_a_child(step: Callable[[], None]) -> bool:
    """Whether a step ends well in a process of its own."""
    child = os.fork()
    if child:
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 0
    status = 1
    try:
        for number in (signal.SIGBUS, signal.SIGABRT):
            signal.signal(number, signal.SIG_DFL)
        os.dup2(os.open(os.devnull, os.O_WRONLY), 2)
        step()
        status = 0
    finally:
        os._exit(status)


def _take(old: Path, new: Path, name: str, at_once: int, *, backwards: bool = False) -> None:
    with closing(open_lmdb(old, readonly=True)) as source, closing(open_lmdb(new)) as target, source.read() as view:
        target.take_from(view, name, at_once, backwards=backwards)


def _join(new: Path) -> None:
    """Make table ids from the rows, and a damaged block of each stretch of rows that is not here."""
    with closing(open_lmdb(new)) as storage:
        with storage.read() as view:
            logs = [decode_log(key, raw) for key, raw in view.scan("logs")]
            rows = Undamaged(view)
            gaps, ids, found = [], [], 0
            for log in sorted(logs, key=lambda log: log.number):
                due = 0
                for place, value in rows.scan("rows", PLACE.pack(log.number, 0), PLACE.pack(log.number, log.held)):
                    seq = PLACE.unpack(place)[1]
                    if seq > due and not rows.has_lost(PLACE.pack(log.number, due)):
                        gaps.append((log.number, due, seq))
                    ids.append((value[:32], place))
                    due, found = seq + 1, found + 1
                if due < log.held and not rows.has_lost(PLACE.pack(log.number, due)):
                    gaps.append((log.number, due, log.held))
        if 2 * found < sum(log.held for log in logs):
            raise StorageError("too little of the store in {path} can be read", path=new)
        for start in range(0, len(ids), _IDS_AT_ONCE):
            with storage.write() as txn:
                txn.put_many("ids", ids[start : start + _IDS_AT_ONCE])
        with storage.write() as txn:
            for number, first, end in gaps:
                txn.put("blocks", PLACE.pack(number, first), pack([PLACE.pack(number, end - 1), b""]))
        load(storage)  # without its acts nobody knows what counts
