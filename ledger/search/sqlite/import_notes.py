"""The file that notes which imported row became which record. Unlike the search index, it cannot be rebuilt.

A record's text says which row it came from, but an erasure removes that text. These notes outlive it, so that the next
import does not sign the row again. They hold no text: only record ids, marks, and hashes under its own random key.

New notes are appended to the table `recent`, which costs one page a commit. The next reading sorts them in.
"""

import sqlite3
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from functools import cache
from hashlib import blake2b
from pathlib import Path
from typing import Final, NamedTuple

from keys.errors import LocalError
from keys.paths import exists
from keys.translatable import translatable

NOTES_FILE: Final = "imports.db"  # in the home
_WAIT_S: Final = 60  # for another process that is writing
_RECORDS_MAX: Final = 1000  # that are returned for one digest or source
_TABLES: Final = (
    "CREATE TABLE IF NOT EXISTS settings (key BLOB NOT NULL, has_sealed INTEGER NOT NULL)",
    "CREATE TABLE IF NOT EXISTS recent (id BLOB, record BLOB, digest BLOB, origin BLOB, source BLOB)",
    "CREATE TABLE IF NOT EXISTS notes (id BLOB UNIQUE, record BLOB NOT NULL, digest BLOB, origin BLOB, source BLOB)",
    "CREATE TABLE IF NOT EXISTS protections (origin BLOB PRIMARY KEY, is_sealed INTEGER NOT NULL, mark TEXT NOT NULL)",
    "CREATE INDEX IF NOT EXISTS notes_digest ON notes (digest)",
)


class RowNote(NamedTuple):
    """What to note about a row. `digest` is of its content."""

    id: bytes
    record: bytes
    digest: bytes
    source: bytes | None = None


@contextmanager
def open_import_notes(path: Path, new_key: bytes) -> Iterator["ImportNotes"]:
    """Open the file for one transaction, which is durable when the block ends. Raises LocalError.

    `new_key` is 32 random bytes, which become its key if the file is empty.
    """
    try:
        with closing(sqlite3.connect(path, timeout=_WAIT_S, isolation_level=None)) as db:
            db.execute("PRAGMA synchronous = EXTRA")
            db.execute("BEGIN IMMEDIATE")
            for statement in _TABLES:
                db.execute(statement)
            if db.execute("SELECT 1 FROM settings").fetchone() is None:
                db.execute("INSERT INTO settings VALUES (?, 0)", (new_key,))
            yield ImportNotes(db)
            db.execute("COMMIT")
    except sqlite3.Error as error:
        raise _unusable(path, error) from None


def snapshot_of_notes(path: Path) -> bytes:
    """Return the file's content as it is between two transactions. Raises LocalError."""
    try:
        with closing(sqlite3.connect(path, timeout=_WAIT_S, isolation_level=None)) as db:
            db.execute("BEGIN")
            has_tables = db.execute("SELECT 1 FROM sqlite_master").fetchone() is not None  # this takes the lock
            return db.serialize() if has_tables else b""
    except sqlite3.Error as error:
        raise _unusable(path, error) from None


def are_notes_damaged(path: Path) -> bool:
    """Read a whole file of notes to which nobody is writing, and return whether it is damaged. A missing one is not."""
    if not exists(path):
        return False
    try:
        with closing(sqlite3.connect(f"{path.absolute().as_uri()}?immutable=1", uri=True)) as db:
            return bool(db.execute("PRAGMA integrity_check(1)").fetchone() != ("ok",))
    except sqlite3.Error, UnicodeDecodeError:  # the message may quote the damaged bytes
        return True


def _unusable(path: Path, error: sqlite3.Error) -> LocalError:
    is_damaged = error.sqlite_errorcode in (sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB)
    hint = translatable("restore the file from a copy of this node; without it, an import may sign erased rows again")
    return LocalError(
        "the list of imported rows, {path}, cannot be used: {why}",
        hint=hint if is_damaged else "",
        path=path,
        why=error,
    )


class ImportNotes:
    """The notes, within one transaction."""

    def __init__(self, db: sqlite3.Connection) -> None:
        self._db = db
        key, has_sealed = db.execute("SELECT key, has_sealed FROM settings").fetchone()
        self.has_sealed = bool(has_sealed)  # some notes are about sealed records
        self._hasher = blake2b(key=key, digest_size=16)

    def add(self, notes: Iterable[RowNote], *, are_sealed: bool = False) -> None:
        """Note rows. A later note about the same row replaces the earlier one."""
        keyed, keyed_name = self._keyed, cache(self._keyed)
        rows = [(keyed(row_id), record, keyed(digest), keyed_name(source)) for row_id, record, digest, source in notes]
        self._db.executemany("INSERT INTO recent (id, record, digest, source) VALUES (?, ?, ?, ?)", rows)
        if are_sealed and not self.has_sealed:
            self._db.execute("UPDATE settings SET has_sealed = 1")

    def sort_in(self) -> None:
        """Make the recent notes available to the methods below."""
        if self._db.execute("SELECT 1 FROM recent").fetchone() is not None:
            self._db.execute("INSERT OR REPLACE INTO notes SELECT * FROM recent ORDER BY rowid")
            self._db.execute("DELETE FROM recent")

    def find(self, row_id: bytes, source: bytes | None = None) -> bytes | None:
        """Return the record that is noted for a row, unless that came from another source than the given one."""
        sql = "SELECT record FROM notes WHERE id = ? AND coalesce(source = ?, 1)"
        row = self._db.execute(sql, (self._keyed(row_id), self._keyed(source))).fetchone()
        return None if row is None else row[0]

    def records_like(self, digest: bytes) -> list[bytes]:
        """Return the records whose rows had this content."""
        sql = "SELECT DISTINCT record FROM notes WHERE digest = ? LIMIT ?"
        return [record for (record,) in self._db.execute(sql, (self._keyed(digest), _RECORDS_MAX))]

    def latest_of(self, source: bytes) -> list[bytes]:
        """Return the records that were last noted for a source."""
        sql = "SELECT DISTINCT record FROM notes WHERE source = ? ORDER BY rowid DESC LIMIT ?"
        return [record for (record,) in self._db.execute(sql, (self._keyed(source), _RECORDS_MAX))]

    def protect(self, origin: bytes, mark: str, *, is_sealed: bool) -> None:
        """Note how an import of a register or a header was protected as a whole."""
        self._db.execute("INSERT OR REPLACE INTO protections VALUES (?, ?, ?)", (self._keyed(origin), is_sealed, mark))

    def protection_of(self, origin: bytes) -> tuple[bool, str] | None:
        """Return whether the last import was sealed, and its mark; None if that was never noted."""
        sql = "SELECT is_sealed, mark FROM protections WHERE origin = ?"
        row = self._db.execute(sql, (self._keyed(origin),)).fetchone()
        return None if row is None else (bool(row[0]), row[1])

    def _keyed(self, value: bytes | None) -> bytes | None:
        if value is None:
            return None
        hasher = self._hasher.copy()
        hasher.update(value)
        return hasher.digest()
