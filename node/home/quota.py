"""Applies the disk quota (`ledger/entries/disk_quota.py`) to a home's store and search index."""

import json
import logging
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from shutil import disk_usage
from typing import Final, NamedTuple

from keys.errors import StorageError
from keys.files import delete_durably, replace_file
from keys.signing import PublicKey
from ledger.entries.disk_quota import (
    INDEX_BYTES_PER_BYTE,
    Disk,
    DiskQuota,
    HeldRun,
    compute_alert_room,
    compute_index_room,
)
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.projection import Projection
from ledger.storage import Storage
from ledger.storage.lmdb_store import measure_index
from node.home.layout import Home
from node.home.write_check import why_unwritable
from node.text.i18n import noted

log = logging.getLogger("hamkor")
_FILE_NAME: Final = "held.json"
_PEAK_BYTES_PER_BYTE: Final = 2 * INDEX_BYTES_PER_BYTE  # new rows are in SQLite's log and in its file for a while
_MERGE_BYTES: Final = 512 * 1024  # by which even a small batch grows the index when it sets off a merge of words
_DISK_IS_FULL: Final = noted(
    "the disk is nearly full, and the remaining space is reserved for new entries: the search index {path} is not "
    "updated until you free some space"
)
_QUOTA_IS_REACHED: Final = noted(
    "store_mib_max is nearly reached, and the rest is reserved for new entries: the search index {path} is not updated "
    "until you raise it in hamkor.toml and restart the node"
)


class _NoRoomError(StorageError):
    """The disk, or `store_mib_max`, has no room for more of the index."""


class _Room(NamedTuple):
    """By how many bytes the index may grow within one limit, and what to say when that is too little."""

    batch_bytes: int
    alert_bytes: int  # for what is indexed out of turn. It lasts as long as the store admits entries
    message: str


class BoundedIndex(Projection):
    """A home's search index. On its disk and within `store_mib_max` alike, it leaves room for entries and alerts."""

    def __init__(self, home: Home) -> None:
        super().__init__(home.search_path)
        self._size_bytes_max = home.settings.store_bytes_max()
        self._store_bytes = 0
        self._is_stuck = False  # not even one entry fitted, the last time

    def catch_up(self, ledger: Ledger, most: int = 5000, *, should_pause: Callable[[], bool] = bool) -> int:
        """Index new entries, in smaller batches when space is short.

        If not even one fits, only the alerts are indexed, and StorageError is raised.
        """
        self._store_bytes = ledger.storage.size_bytes()
        most, self._is_stuck = 1 if self._is_stuck else most, False
        while True:
            try:
                return super().catch_up(ledger, most, should_pause=should_pause)
            except _NoRoomError:
                if most == 1:
                    self._is_stuck = True
                    while self.index_alerts(ledger, is_stuck=True):
                        continue
                    raise
                most = max(1, most // 4)
            finally:
                self._shrink_log()

    def is_short_of_space(self) -> bool:
        """Return whether entries cannot be indexed in their turn until there is more space."""
        return self._is_stuck or any(room.batch_bytes <= 0 for room in self._measure_rooms())

    def _measure_rooms(self) -> Iterator[_Room]:
        return _measure_rooms(self._path, self._store_bytes, self._size_bytes_max)

    def _check_room(self, size_bytes: int, *, is_in_turn: bool) -> None:
        merge_bytes = min(_MERGE_BYTES, measure_index(self._path) // 2) if is_in_turn else 0
        for room in self._measure_rooms():
            if _PEAK_BYTES_PER_BYTE * size_bytes + merge_bytes > (room.batch_bytes if is_in_turn else room.alert_bytes):
                raise _NoRoomError(room.message, path=self._path)

    def _has_room_for_copy(self, ledger: Ledger) -> bool:
        self._store_bytes = ledger.storage.size_bytes()
        needed_bytes = 2 * measure_index(self._path)  # a wipe has a working copy, and its result
        return all(needed_bytes < room.batch_bytes for room in self._measure_rooms())

    def _shrink_log(self) -> None:
        """Empty SQLite's log, which otherwise keeps its greatest size, if it takes much of the room that is left."""
        log_bytes = _measure_log(self._path)
        if log_bytes and any(8 * log_bytes > room.batch_bytes for room in self._measure_rooms()):
            with suppress(StorageError):  # the next batch reports it
                self.empty_log()


def _measure_rooms(index_path: Path, store_bytes: int, size_bytes_max: int | None) -> Iterator[_Room]:
    """Yield the room on the disk, and then that within `store_mib_max` if it is set."""
    disk = disk_usage(index_path.parent)
    free_bytes = max(0, disk.free - _measure_log(index_path))  # the log has yet to be copied into the file
    batch_bytes = compute_index_room(disk.total - free_bytes, free_bytes)
    yield _Room(batch_bytes, compute_alert_room(store_bytes, disk.free), _DISK_IS_FULL)
    if size_bytes_max:
        free_bytes = max(0, size_bytes_max - store_bytes - measure_index(index_path))
        batch_bytes = compute_index_room(store_bytes, free_bytes)
        yield _Room(batch_bytes, compute_alert_room(store_bytes, free_bytes), _QUOTA_IS_REACHED)


def _measure_log(index_path: Path) -> int:
    try:
        return index_path.with_name(f"{index_path.name}-wal").stat().st_size
    except OSError:  # there is none
        return 0


def measure_spare_room(home: Home, storage: Storage) -> tuple[int, int]:
    """Return the bytes that are free beyond what is reserved for entries and the index, and beyond that for acts."""
    if why_unwritable(home.path):
        return 0, 0
    rooms = list(_measure_rooms(home.search_path, storage.size_bytes(), home.settings.store_bytes_max()))
    return min(room.batch_bytes for room in rooms), min(room.alert_bytes for room in rooms)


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
    held_runs, path = quota.held, home.path / _FILE_NAME
    if held_runs == _load_held(home):
        return
    try:
        if held_runs:
            replace_file(path, (json.dumps([[run.key.hex(), *run[1:]] for run in held_runs.values()]) + "\n").encode())
        else:
            delete_durably(path)
    except OSError as error:
        log.warning("not kept which logs are held back", extra={"error": str(error)})


def _load_held(home: Home) -> dict[PublicKey, HeldRun]:
    """Return what was saved. A missing or unreadable file gives nothing; the next link tells it again."""
    try:
        rows = json.loads((home.path / _FILE_NAME).read_text())
        runs = [HeldRun(PublicKey(bytes.fromhex(key)), *map(int, numbers)) for key, *numbers in rows]
    except OSError, ValueError, TypeError, OverflowError, RecursionError:
        return {}
    return {run.key: run for run in runs}
