"""Applies the disk quota (`ledger/entries/disk_quota.py`) to a home's store and search index."""

import json
import logging
from collections.abc import Callable
from contextlib import suppress
from typing import Final

from keys.errors import StorageError
from keys.files import replace_file
from keys.signing import PublicKey
from ledger.entries.disk_quota import INDEX_BYTES_PER_BYTE, Disk, DiskQuota, HeldRun, compute_index_room
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.projection import Projection
from ledger.storage.lmdb_store import measure_index
from node.home.layout import Home

log = logging.getLogger("hamkor")
_FILE_NAME: Final = "held.json"
_PEAK_BYTES_PER_BYTE: Final = 2 * INDEX_BYTES_PER_BYTE  # new rows are in SQLite's log and in its file for a while


class _NoRoomError(StorageError):
    """A batch would make the index exceed `store_mib_max`."""


class BoundedIndex(Projection):
    """A home's search index, which stays within `store_mib_max` and leaves room for new entries."""

    def __init__(self, home: Home) -> None:
        super().__init__(home.search_path)
        self._size_bytes_max = home.settings.store_bytes_max()
        self._store_bytes = 0

    def catch_up(self, ledger: Ledger, most: int = 5000, *, should_pause: Callable[[], bool] = bool) -> int:
        """Index new entries, in smaller batches when space is short.

        If not even one fits, only the alerts are indexed, and StorageError is raised.
        """
        self._store_bytes = ledger.storage.size_bytes()
        while True:
            try:
                return super().catch_up(ledger, most, should_pause=should_pause)
            except _NoRoomError:
                if most == 1:
                    while self.index_alerts(ledger, is_stuck=True):
                        continue
                    raise
                most = max(1, most // 4)
            finally:
                self._shrink_log()

    def _compute_room(self, size_bytes_max: int) -> int:
        free_bytes = size_bytes_max - self._store_bytes - measure_index(self._path)
        return compute_index_room(self._store_bytes, max(0, free_bytes))

    def _check_batch_fits(self, size_bytes: int) -> None:
        super()._check_batch_fits(size_bytes)
        if self._size_bytes_max and _PEAK_BYTES_PER_BYTE * size_bytes > self._compute_room(self._size_bytes_max):
            raise _NoRoomError(
                "store_mib_max is nearly reached, and the rest is reserved for new entries: the search index {path} is "
                "not updated until you raise it in hamkor.toml and restart the node",
                path=self._path,
            )

    def _shrink_log(self) -> None:
        """Empty SQLite's log, which otherwise keeps its greatest size, if it takes much of the room that is left."""
        if not self._size_bytes_max:
            return
        with suppress(OSError, StorageError):  # there is no log, or the next batch reports the error
            log_bytes = self._path.with_name(f"{self._path.name}-wal").stat().st_size
            if log_bytes and 8 * log_bytes > self._compute_room(self._size_bytes_max):
                self.empty_log()


def open_quota(home: Home, disk: Disk, index: Projection, me: PublicKey | None) -> DiskQuota:
    """Return the quota of a home, with the logs that were held back when it was last used."""

    def read_cursor() -> int:
        try:
            return index.cursor()
        except StorageError:  # it will be built again
            return 0

    quota = DiskQuota(disk, me, read_cursor)
    quota.held = _load_held(home)
    return quota


def save_held(home: Home, quota: DiskQuota) -> None:
    """Note which logs are held back, so that answers say so after a restart too. A full disk is only logged."""
    held, path = quota.held, home.path / _FILE_NAME
    if held == _load_held(home):
        return
    try:
        if held:
            replace_file(path, (json.dumps([[run.key.hex(), *run[1:]] for run in held.values()]) + "\n").encode())
        else:
            path.unlink(missing_ok=True)
    except OSError as error:
        log.warning("not kept which logs are held back", extra={"error": str(error)})


def _load_held(home: Home) -> dict[PublicKey, HeldRun]:
    """Return what was saved. A missing or unreadable file gives nothing; the next link tells it again."""
    try:
        rows = json.loads((home.path / _FILE_NAME).read_text(encoding="utf-8"))
        runs = [HeldRun(PublicKey(bytes.fromhex(key)), *map(int, numbers)) for key, *numbers in rows]
    except (OSError, ValueError, TypeError, OverflowError, RecursionError):
        return {}
    return {run.key: run for run in runs}
