"""Connections to the index's SQLite file, and their errors."""

import os
import sqlite3
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from shutil import disk_usage
from typing import Final
from urllib.parse import quote
from weakref import finalize

from keys.errors import IndexDamagedError, LocalError, StorageError
from keys.paths import exists
from ledger.search.sqlite.process import is_own_process

_DAMAGED: Final = frozenset({sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB, sqlite3.SQLITE_CORRUPT_VTAB})
type Connection = sqlite3.Connection  # so that other modules need not know which database this is
_SQLITE_MIN: Final = (3, 37)  # the first with STRICT tables
_FREE_BYTES_MIN: Final = 64 * 1024  # with less free disk space, SQLite fails in various ways
_IDLE_MAX: Final = 4  # connections kept open: each holds up to 2 MB of the file
_LOG_BYTES_MAX: Final = 8 * 1024 * 1024  # that the write-ahead log keeps once it is copied into the file
type _File = tuple[int, int] | None
# Garbage collection must not close a connection before the unfinished query that has borrowed it.
_BORROWED: Final[set[sqlite3.Connection]] = set()


def check_sqlite_version() -> None:
    """Raise LocalError if Python's SQLite is too old for the index."""
    if sqlite3.sqlite_version_info < _SQLITE_MIN:
        raise LocalError(
            "hamkor needs SQLite {needed} or newer, and this Python has {found}: upgrade SQLite, or use another Python",
            needed=".".join(map(str, _SQLITE_MIN)),
            found=sqlite3.sqlite_version,
        )


class IndexFile:
    """An index file. Each call gets its own connection, so threads may read while one writes.

    `close`, or garbage collection, closes its connections. It can be used again after `close`.
    Raises LocalError if Python's SQLite is too old.
    """

    def __init__(self, path: Path) -> None:
        check_sqlite_version()
        self._path = path
        self._idle: list[tuple[_File, sqlite3.Connection]] = []  # idle connections, each with the file that it has open
        self.before_query: Callable[[], None] = lambda: None  # a running node lets slow requests pause there
        self._closer = finalize(self, _close_all, self._idle)

    def close(self) -> None:
        """Close the connections; the next call reopens them."""
        _close_all(self._idle)

    @contextmanager
    def connection(self) -> Iterator[sqlite3.Connection]:
        """Borrow a connection for one call. SQLite's errors become StorageError.

        Connections are reused: opening costs 0.3 ms, and closing the last one copies the write-ahead log into the file.
        """
        self.before_query()
        try:
            file = self._identify_file()
            db = self._take_connection(file)
            _BORROWED.add(db)
            try:
                yield db
            except GeneratorExit:  # the caller of a query that yields has read enough; nothing has failed
                self._give_back(file, db)
                raise
            except BaseException:
                db.close()
                raise
            finally:
                _BORROWED.discard(db)
            self._give_back(file, db)
        except sqlite3.Error as error:
            raise problem(self._path, error) from None

    @contextmanager
    def snapshot(self) -> Iterator[sqlite3.Connection]:
        """Borrow a connection whose queries all see the same state of the index."""
        with self.connection() as db:
            db.execute("BEGIN")
            yield db
            db.execute("COMMIT")

    def empty_log(self) -> None:
        """Copy the write-ahead log into the file and free its space, unless a long search is reading it."""
        with self.connection() as db:
            wait_ms = db.execute("PRAGMA busy_timeout").fetchone()[0]
            db.execute("PRAGMA busy_timeout = 100")
            db.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()
            db.execute(f"PRAGMA busy_timeout = {wait_ms}")

    def _give_back(self, file: "_File", db: sqlite3.Connection) -> None:
        """Keep a borrowed connection for the next call, or close it if it cannot be used again."""
        if (
            db.in_transaction
            or file != self._identify_file()
            or len(self._idle) >= _IDLE_MAX
            or not self._closer.alive
            or isinstance(db, _ReadOnlyConnection)
        ):
            db.close()
        else:
            self._idle.append((file, db))

    def _take_connection(self, file: "_File") -> sqlite3.Connection:
        """Return an idle connection to the current file, or open a new one."""
        while True:
            try:
                connected_file, db = self._idle.pop()
            except IndexError:  # another thread may have taken the last
                break
            if connected_file == file:
                return db
            db.close()  # its file has been replaced
        db = sqlite3.connect(self._path, timeout=10, isolation_level=None, check_same_thread=False)
        try:
            db.execute("PRAGMA synchronous = NORMAL")  # whatever a power cut loses is indexed again
            db.execute(f"PRAGMA journal_size_limit = {_LOG_BYTES_MAX}")
            set_up_connection(db, self._path.parent)
            version = db.execute("PRAGMA user_version").fetchone()[0]  # the first that needs SQLite's side files
            self._check_version(version)
        except sqlite3.OperationalError as error:
            db.close()
            if file is None or error.sqlite_errorcode & 0xFF not in _SIDE_FILE_ERRORS:
                raise
            return self._connect_read_only()
        except BaseException:
            db.close()
            raise
        return db

    def _check_version(self, version: int) -> None:
        """Raise StorageError if a file that was just opened, with this schema version, must not be used."""

    def _connect_read_only(self) -> sqlite3.Connection:
        """Open a read-only connection, for a disk on which SQLite cannot create its side files."""
        wal_path = self._path.with_name(self._path.name + "-wal")
        if exists(wal_path) and wal_path.stat().st_size:  # read the log under a lock that needs no file
            db = sqlite3.connect(self._path, timeout=10, isolation_level=None, factory=_ReadOnlyConnection)
            db.execute("PRAGMA locking_mode = EXCLUSIVE")
        else:
            uri = f"file:{quote(os.fspath(self._path))}?immutable=1"
            db = sqlite3.connect(uri, uri=True, isolation_level=None, factory=_ReadOnlyConnection)
        db.execute("PRAGMA temp_store = MEMORY")
        return db

    def _identify_file(self) -> "_File":
        """Return the file's device and inode, or None if it is missing. They stay unique while it is open."""
        try:
            status = self._path.stat()
        except OSError:
            return None
        return status.st_dev, status.st_ino


class _ReadOnlyConnection(sqlite3.Connection):
    """A connection for one call only: by the next call the disk may have free space."""


_SIDE_FILE_ERRORS: Final = (sqlite3.SQLITE_IOERR, sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_READONLY, sqlite3.SQLITE_FULL)


def set_up_connection(db: sqlite3.Connection, folder: Path) -> None:
    """Keep large sorts, which hold readable text, out of the system's temporary folder: in `folder`, or else in memory.

    The folder and the adapters are settings of the whole process, so they are left alone in another program's.
    """
    if not is_own_process():
        db.execute("PRAGMA temp_store = MEMORY")
        return
    # For each parameter that is neither a number nor a text, Python looks for an adapter first, which costs as much as
    # inserting a small row. These adapters change nothing, but are found at once.
    sqlite3.register_adapter(bytes, bytes)
    sqlite3.register_adapter(type(None), lambda nothing: nothing)
    name = str(folder.absolute())
    with suppress(sqlite3.OperationalError, UnicodeError):  # it is not writable, or SQL cannot name it
        if db.execute("PRAGMA temp_store_directory").fetchone() != (name,):
            db.execute("PRAGMA temp_store_directory = '{}'".format(name.replace("'", "''")))
    if db.execute("PRAGMA temp_store_directory").fetchone() != (name,):
        db.execute("PRAGMA temp_store = MEMORY")


def _is_disk_full(path: Path) -> bool:
    try:
        return disk_usage(path.parent).free < _FREE_BYTES_MIN
    except OSError:
        return False


def problem(path: Path, error: sqlite3.Error) -> StorageError:
    """Convert an SQLite error to a StorageError with advice. Only IndexDamagedError means that a rebuild is needed."""
    code = getattr(error, "sqlite_errorcode", 0)
    if code & 0xFF in _SIDE_FILE_ERRORS and _is_disk_full(path):
        code = sqlite3.SQLITE_FULL
    if code in _DAMAGED:
        return IndexDamagedError("the search index {path}: {error}; run: hamkor reindex", path=path, error=error)
    match code & 0xFF:  # the primary result code, without the extended bits
        case sqlite3.SQLITE_FULL:
            return StorageError(
                "the disk is full, so the search index {path} cannot be updated: free some disk space", path=path
            )
        case sqlite3.SQLITE_READONLY | sqlite3.SQLITE_CANTOPEN if not exists(path.parent):
            return StorageError("the node folder {path} was renamed or removed: restart the node", path=path.parent)
        case sqlite3.SQLITE_READONLY | sqlite3.SQLITE_CANTOPEN | sqlite3.SQLITE_PERM | sqlite3.SQLITE_AUTH:
            return StorageError(
                "the search index {path} cannot be written: it and its folder must belong to the user that the node "
                "runs as (sudo chown -R), on a writable disk",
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
