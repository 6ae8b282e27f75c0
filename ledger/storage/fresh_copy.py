"""Copies the live pairs of an LMDB environment into a new one, while the old one is still being written.

The copy is not a snapshot: each batch is read in a short transaction of its own, so that no writer waits and the map
can grow. Writers note the keys that they change in `ChangedKeys`, and those are copied again. The copy equals the
original once that has been done while nobody writes.

LMDB's own copy is of no use for erasing: it keeps the tails of large values' pages, which may hold deleted data.
"""

import os
from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractContextManager, closing
from pathlib import Path
from typing import Final

import lmdb

from ledger.storage.contract import Reader

_BATCH_PAIRS: Final = 1000
_BATCH_BYTES: Final = 1024 * 1024
_UNSYNCED_BYTES_MAX: Final = 8 * 1024 * 1024  # another file's sync may have to wait until these are written
_KEYS_MAX: Final = 100_000  # noted for one table; beyond that all of it is copied again


class ChangedKeys:
    """The keys that were set or deleted since they were copied, by table."""

    def __init__(self) -> None:
        self.keys: dict[str, set[bytes]] = {}
        self.whole_tables: set[str] = set()  # any key of these may have changed

    def add(self, table: str, keys: Iterable[bytes]) -> None:
        """Note that these keys of a table are about to change."""
        if table not in self.whole_tables:
            self.keys.setdefault(table, set()).update(keys)
            if len(self.keys[table]) > _KEYS_MAX:
                self.add_table(table)

    def add_table(self, table: str) -> None:
        """Note that a whole table is about to change."""
        self.whole_tables.add(table)
        self.keys.pop(table, None)

    def is_small(self) -> bool:
        """Return whether copying these again takes only a moment."""
        return not self.whole_tables and sum(map(len, self.keys.values())) <= _BATCH_PAIRS


class FreshCopy:
    """A new environment in `folder`. Its methods raise lmdb.Error, and whatever `read` raises.

    `read` opens a view of the original, and `map_bytes` returns the present size of its map.
    """

    def __init__(
        self,
        folder: Path,
        tables: Sequence[str],
        read: Callable[[], AbstractContextManager[Reader]],
        map_bytes: Callable[[], int],
    ) -> None:
        self._read = read
        self._map_bytes = map_bytes
        self._unsynced_bytes = 0
        self._env = lmdb.open(
            os.fspath(folder), map_size=map_bytes(), max_dbs=len(tables), sync=False, lock=False, mode=0o700
        )  # only one thread uses it, so it needs no lock file
        try:
            self._tables = {name: self._env.open_db(name.encode()) for name in tables}
        except lmdb.Error:
            self._env.close()
            raise

    def take(self, changed: ChangedKeys) -> None:
        """Copy what has changed as it is now, and sync the copy to disk."""
        for table in sorted(changed.whole_tables):
            self._copy_table(table)
        for table, keys in changed.keys.items():
            self._copy_keys(table, sorted(keys))
        self._sync()

    def close(self) -> None:
        """Close the new environment. A second call does nothing."""
        self._env.close()

    def _copy_table(self, table: str) -> None:
        with self._begin_write(table) as txn:
            txn.drop(self._tables[table], delete=False)
        start = b""
        while pairs := self._read_batch(table, start):
            with self._begin_write(table) as txn, closing(txn.cursor()) as cursor:
                cursor.putmulti(pairs, append=True)
            start = pairs[-1][0] + b"\x00"
            if self._unsynced_bytes > _UNSYNCED_BYTES_MAX:
                self._sync()

    def _read_batch(self, table: str, start: bytes) -> list[tuple[bytes, bytes]]:
        """Return the original's next pairs from the key `start` on."""
        pairs, size_bytes = [], 0
        with self._read() as view:
            for pair in view.scan(table, start):
                pairs.append(pair)
                size_bytes += len(pair[1])
                if len(pairs) == _BATCH_PAIRS or size_bytes >= _BATCH_BYTES:
                    break
        self._unsynced_bytes += size_bytes
        return pairs

    def _copy_keys(self, table: str, keys: Sequence[bytes]) -> None:
        for start in range(0, len(keys), _BATCH_PAIRS):
            with self._read() as view, self._begin_write(table) as txn:
                for key in keys[start : start + _BATCH_PAIRS]:
                    value = view.get(table, key)
                    if value is None:
                        txn.delete(key)
                    else:
                        txn.put(key, value)

    def _begin_write(self, table: str) -> "lmdb.Transaction[bytes]":
        if (map_bytes := self._map_bytes()) > self._env.info()["map_size"]:
            self._env.set_mapsize(map_bytes)
        return self._env.begin(write=True, db=self._tables[table])

    def _sync(self) -> None:
        self._env.sync(True)  # noqa: FBT003  # its only argument is positional
        self._unsynced_bytes = 0
