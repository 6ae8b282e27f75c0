"""Connections to the index's SQLite file, and their errors."""

import os
import sqlite3
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from shutil import disk_usage
from typing import Final, TypeAlias
from urllib.parse import quote
from weakref import finalize

from keys.errors import IndexDamagedError, LocalError, StorageError

_DAMAGED: Final = frozenset({sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB, sqlite3.SQLITE_CORRUPT_VTAB})
Connection: TypeAlias = sqlite3.Connection  # so that others need not know what the index is kept in
_SQLITE_MIN: Final = (3, 37)  # the first with STRICT tables
_ROOM_MIN: Final = 64 * 1024  # bytes on the disk without which SQLite fails in one way or another
_IDLE_MAX: Final = 4  # connections kept open: each holds up to 2 MB of the file
_File: TypeAlias = tuple[int, int] | None


class IndexFile:
    """An index file. Each call has a connection to itself, so threads may ask while one writes.

    `close`, or garbage collection, closes its connections. It can be used again after `close`.
    Raises LocalError if Python's SQLite is too old.
    """

    def __init__(self, path: Path) -> None:
        if sqlite3.sqlite_version_info < _SQLITE_MIN:
            raise LocalError(
                "hamkor needs SQLite {needed} or newer, and this Python has {found}: upgrade SQLite, or use "
                "another Python",
                needed=".".join(map(str, _SQLITE_MIN)),
                found=sqlite3.sqlite_version,
            )
        self._path = path
        self._idle: list[tuple[_File, sqlite3.Connection]] = []  # opened before, and to which file
        finalize(self, _close_all, self._idle)

    def close(self) -> None:
        """Close the connections that wait for the next call."""
        _close_all(self._idle)

    @contextmanager
    def connection(self) -> Iterator[sqlite3.Connection]:
        """Borrow a connection for one call. SQLite's errors become StorageError.

        Connections are reused: opening costs 0.3 ms, and closing the last one copies the write-ahead log into the file.
        """
        try:
            file = self._file()
            db = self._take_connection(file)
            try:
                yield db
            except BaseException:
                db.close()
                raise
            if db.in_transaction or file != self._file() or len(self._idle) >= _IDLE_MAX or isinstance(db, _Still):
                db.close()
            else:
                self._idle.append((file, db))
        except sqlite3.Error as error:
            raise problem(self._path, error) from None

    def _take_connection(self, file: "_File") -> sqlite3.Connection:
        while True:
            try:
                known, db = self._idle.pop()
            except IndexError:  # another thread may have taken the last
                break
            if known == file:
                return db
            db.close()  # it is of a file that another has replaced
        db = sqlite3.connect(self._path, timeout=10, isolation_level=None, check_same_thread=False)
        try:
            db.execute("PRAGMA synchronous = NORMAL")  # what a power cut takes is indexed again
            db.execute("PRAGMA schema_version")  # the first that needs the files beside it
        except sqlite3.OperationalError as error:
            db.close()
            if file is None or error.sqlite_errorcode & 0xFF not in _NO_FILES_BESIDE:
                raise
            return self._still()
        except BaseException:
            db.close()
            raise
        return db

    def _still(self) -> sqlite3.Connection:
        """A read-only connection, for a disk on which SQLite cannot create its side files."""
        log = self._path.with_name(self._path.name + "-wal")
        if log.exists() and log.stat().st_size:  # read the log under a lock that needs no file
            db = sqlite3.connect(self._path, timeout=10, isolation_level=None, factory=_Still)
            db.execute("PRAGMA locking_mode = EXCLUSIVE")
            return db
        return sqlite3.connect(
            f"file:{quote(os.fspath(self._path))}?immutable=1", uri=True, isolation_level=None, factory=_Still
        )

    def _file(self) -> "_File":
        """The file's device and inode, which stay unique while a connection is open; None if it is missing."""
        try:
            found = self._path.stat()
        except OSError:
            return None
        return found.st_dev, found.st_ino


class _Still(sqlite3.Connection):
    """A connection for one call only: by the next call the disk may have room."""


_NO_FILES_BESIDE: Final = (sqlite3.SQLITE_IOERR, sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_READONLY, sqlite3.SQLITE_FULL)


def _is_full(path: Path) -> bool:
    try:
        return disk_usage(path.parent).free < _ROOM_MIN
    except OSError:
        return False


def problem(path: Path, error: sqlite3.Error) -> StorageError:
    """Turn an SQLite error into ours, with advice. Only IndexDamagedError means that a rebuild is needed."""
    code = getattr(error, "sqlite_errorcode", 0)
    if code & 0xFF in _NO_FILES_BESIDE and _is_full(path):
        code = sqlite3.SQLITE_FULL
    if code in _DAMAGED:
        return IndexDamagedError("the search index {path}: {error}; run: hamkor reindex", path=path, error=error)
    match code & 0xFF:  # the rest says which of several ways it was
        case sqlite3.SQLITE_FULL:
            return StorageError(
                "the disk is full, so the search index {path} cannot follow: make room on it", path=path
            )
        case sqlite3.SQLITE_READONLY | sqlite3.SQLITE_CANTOPEN if not path.parent.exists():
            return StorageError("the home {path} was renamed or removed: restart the node", path=path.parent)
        case sqlite3.SQLITE_READONLY | sqlite3.SQLITE_CANTOPEN | sqlite3.SQLITE_PERM | sqlite3.SQLITE_AUTH:
            return StorageError(
                "the search index {path} cannot be written: it and its folder must belong to the user that the "
                "node runs as (sudo chown -R), on a disk that may be written",
                path=path,
            )
        case sqlite3.SQLITE_BUSY | sqlite3.SQLITE_LOCKED:
            return StorageError("the search index {path} is in use by another process; try again in a while", path=path)
        case sqlite3.SQLITE_NOMEM:
            return StorageError("there is not enough memory for the search index {path}", path=path)
        case _:
            return StorageError("the search index {path} cannot be used: {error}", path=path, error=error)


def _close_all(idle: list[tuple[_File, sqlite3.Connection]]) -> None:
    while idle:
        idle.pop()[1].close()
