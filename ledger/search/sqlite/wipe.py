"""Writes a copy of the index that has no trace of hidden texts, if need be in a thread beside the indexing.

One state of the index is copied page by page into a working file. There the slow steps of `erasure.py` are taken, and
the remaining rows are written into the file that will replace the index. Nobody else uses these two files.
"""

from collections.abc import Callable
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from threading import Event, Thread
from typing import Final

from keys.errors import StorageError
from keys.files import delete_durably
from ledger.search.sqlite import erasure
from ledger.search.sqlite.connections import Connection, IndexFile

_CANCEL_STEPS: Final = 200_000  # of SQLite's machine between two looks at whether the wipe is cancelled


class IndexWipe:
    """One wipe of an index that has hidden the texts up to `Ledger.emptied` = `emptied`.

    `snapshot` is in a read transaction, and `lender` gives it back. The result is written into the empty file `path`.
    """

    def __init__(self, snapshot: Connection, lender: ExitStack, identity: int, path: Path, emptied: int) -> None:
        self.path = path
        self.work_path = path.with_name(f"{path.name}-work")
        self.identity = identity  # of the index's file
        self.is_over = False
        self.has_succeeded = False
        self._snapshot = snapshot
        self._lender = lender
        self._emptied = emptied
        self._cancelled = Event()
        self._thread: Thread | None = None

    def start(self, wake: Callable[[], object]) -> None:
        """Do `run` in a thread, which calls `wake` when it is over."""

        def run_and_wake() -> None:
            try:
                self.run()
            finally:
                wake()

        self._thread = Thread(target=run_and_wake, name="index wipe", daemon=True)
        self._thread.start()

    def run(self) -> None:
        """Write the copy. After any failure `has_succeeded` stays False, and the index must be built again."""
        try:
            with suppress(erasure.MustRebuildError, StorageError):
                self._write_copy()
                self.has_succeeded = True
        finally:
            delete_database(self.work_path)
            self.is_over = True

    def discard(self) -> None:
        """Stop the work, and delete its files."""
        self._cancelled.set()
        if self._thread is not None:
            self._thread.join()
        self._lender.close()
        delete_database(self.work_path)
        delete_database(self.path)

    def _write_copy(self) -> None:
        with closing(IndexFile(self.work_path)) as work_file, work_file.connection() as db:
            db.execute("PRAGMA synchronous = OFF")
            with self._lender:
                self._snapshot.backup(db)
                self._snapshot.execute("COMMIT")
            db.execute("PRAGMA journal_mode = OFF").fetchone()  # after any failure the file is thrown away
            db.set_progress_handler(self._cancelled.is_set, _CANCEL_STEPS)
            db.execute("BEGIN")
            erasure.replace_outdated_words(db)
            db.execute("COMMIT")
            db.execute("BEGIN")
            erasure.purge_remains(db)
            db.execute("COMMIT")
            erasure.write_copy(db, self.path, self._emptied)


def delete_database(path: Path) -> None:
    """Delete a file of SQLite with its side files, as far as that is possible."""
    with suppress(OSError):  # whoever next replaces the index tries again, and reports the cause
        delete_durably(*(Path(f"{path}{ending}") for ending in ("", "-journal", "-wal", "-shm")))
