"""An in-memory store with LMDB's interface, for thousands of simulated nodes. It can fail on demand.

    disk = MemoryStorage()
    disk.crash()                 # the power goes: the open transaction is lost, what was committed stays
    disk.full_after(10_000)      # room for so many more bytes of keys and values, then StorageError
    backup = disk.snapshot()     # and later: disk.restore(backup), the backup that somebody put back

Nothing here draws randomness or reads a clock, and scans are ordered, so a seed always gives the same run.
It is for one thread. An empty disk takes about 1 KB; a look-up is a dictionary access, and an insert a bisection.
"""

from bisect import bisect_left, insort
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Final

from keys.errors import StorageError
from ledger.storage import KEY_BYTES_MAX, TABLES, check_keys


class _Table:
    """A sorted map of bytes. If it is `frozen`, a snapshot refers to it, so a commit must change a copy."""

    __slots__ = ("frozen", "keys", "values")

    def __init__(self, values: dict[bytes, bytes], keys: list[bytes]) -> None:
        self.values = values
        self.keys = keys
        self.frozen = False

    def copy(self) -> "_Table":
        return _Table(dict(self.values), list(self.keys))

    def apply(self, changes: Mapping[bytes, bytes | None]) -> None:
        for key, value in changes.items():
            if value is None:
                if self.values.pop(key, None) is not None:
                    del self.keys[bisect_left(self.keys, key)]
                continue
            if key not in self.values:
                if not self.keys or key > self.keys[-1]:
                    self.keys.append(key)
                else:
                    insort(self.keys, key)
            self.values[key] = value


_EMPTY: Final = _Table({}, [])
_EMPTY.frozen = True


@dataclass(frozen=True, slots=True)
class Snapshot:
    """The committed state at one moment. Opaque; cheap to take."""

    tables: Mapping[str, _Table]
    size: int


class MemoryStorage:
    """A `ledger.storage.Storage` in memory."""

    def __init__(self) -> None:
        self._tables: dict[str, _Table] = dict.fromkeys(TABLES, _EMPTY)
        self._size = 0
        self._free_bytes: int | None = None  # bytes that may still be written; None: no bound
        self._views = 0
        self._transaction: _Transaction | None = None
        self._epoch = 0  # counts crashes; a crash invalidates open transactions
        self._closed = False

    @contextmanager
    def read(self) -> Iterator["_View"]:
        """Open a consistent view of the committed tables."""
        self._check_open()
        view = _View(self, dict(self._tables))
        self._views += 1
        try:
            yield view
        finally:
            self._views -= 1
            view.ended = True

    @contextmanager
    def write(self) -> Iterator["_Transaction"]:
        """Open the one write transaction, which is committed when the block ends without an error."""
        self._check_open()
        if self._transaction is not None:
            raise RuntimeError("this thread has a write transaction open already")
        txn = self._transaction = _Transaction(self, dict(self._tables))
        try:
            yield txn
            self._commit(txn)
        finally:
            txn.ended = True
            if self._transaction is txn:
                self._transaction = None

    def reserve(self, size_bytes: int) -> None:
        """Do nothing: unlike LMDB, memory has no map to grow."""

    def size_bytes(self) -> int:
        """Return the total size of all keys and values."""
        self._check_open()
        return self._size

    def scrub(self) -> bool:
        """Return True at once, because deleted data leaves no remains in memory."""
        return True

    def close(self) -> None:
        """Close the store until `reopen` is called."""
        self._closed = True

    # -- what can happen to a disk ----------------------------------------------------------------

    def crash(self) -> None:
        """Lose the open transaction and all views, as when the power goes; then the disk can be used again."""
        self._epoch += 1
        self._transaction = None
        self._closed = False

    def reopen(self) -> "MemoryStorage":
        """Open the disk again after a close, for a node that restarts, and return it."""
        self._closed = False
        return self

    def full_after(self, size_bytes: int | None) -> None:
        """Let only that many more bytes of keys and values be written; None lifts the bound."""
        self._free_bytes = size_bytes

    def snapshot(self) -> Snapshot:
        """Return a snapshot of the committed state. The cost is one step for each table."""
        for table in self._tables.values():
            table.frozen = True
        return Snapshot(dict(self._tables), self._size)

    def restore(self, snapshot: Snapshot) -> None:
        """Return to the state of a snapshot, like somebody who restores a backup. The open transaction is lost."""
        self.crash()
        self._tables = dict(snapshot.tables)
        self._size = snapshot.size

    # -- for the transaction ----------------------------------------------------------------------

    def take_room(self, taken: int) -> None:
        """Raise StorageError when an open transaction of `taken` bytes does not fit."""
        if self._free_bytes is not None and taken > self._free_bytes:
            raise StorageError("the disk is full; nothing was changed; free some space and try again")

    def check_alive(self, epoch: int) -> None:
        """Raise StorageError when the machine has crashed since `epoch`."""
        if epoch != self._epoch:
            raise StorageError("the machine went down in this transaction; nothing was changed")

    @property
    def epoch(self) -> int:
        """The number of times that this disk has crashed."""
        return self._epoch

    def _commit(self, txn: "_Transaction") -> None:
        self.check_alive(txn.epoch)
        if txn.failed:
            raise StorageError("a write failed in this transaction, so nothing was changed")
        for name, changes in txn.changes.items():
            table = self._tables[name]
            before = sum(_pair_size(key, table.values.get(key)) for key in changes)
            if table.frozen or self._views:
                table = self._tables[name] = table.copy()
            table.apply(changes)
            self._size += sum(_pair_size(key, value) for key, value in changes.items()) - before
        if self._free_bytes is not None:
            self._free_bytes -= txn.written

    def _check_open(self) -> None:
        if self._closed:
            raise StorageError("the store is closed")


class _View:
    """A `Reader` over the tables as they stood when it was opened."""

    def __init__(self, storage: MemoryStorage, tables: Mapping[str, _Table]) -> None:
        self._storage = storage
        self._tables = tables
        self.epoch = storage.epoch
        self.ended = False

    def get(self, table: str, key: bytes) -> bytes | None:
        self._check_usable()
        return self._tables[table].values.get(key)

    def get_many(self, table: str, keys: Sequence[bytes]) -> dict[bytes, bytes]:
        return {key: value for key in keys if (value := self.get(table, key)) is not None}

    def count_max(self, table: str) -> int:
        self._check_usable()
        return len(self._tables[table].keys)

    def scan(self, table: str, start: bytes = b"", stop: bytes | None = None) -> Iterator[tuple[bytes, bytes]]:
        """Yield the pairs from `start` up to, but not including, `stop`, in key order."""
        contents = self._tables[table]
        upper = len(contents.keys) if stop is None else bisect_left(contents.keys, stop)
        for index in range(bisect_left(contents.keys, start), upper):
            self._check_usable()
            key = contents.keys[index]
            yield key, contents.values[key]

    def last(self, table: str) -> tuple[bytes, bytes] | None:
        """Return the table's last pair, or None if it is empty."""
        self._check_usable()
        contents = self._tables[table]
        return (contents.keys[-1], contents.values[contents.keys[-1]]) if contents.keys else None

    def before(self, table: str, key: bytes) -> tuple[bytes, bytes] | None:
        """Return the last pair whose key is less than `key`, or None."""
        self._check_usable()
        contents = self._tables[table]
        index = bisect_left(contents.keys, key)
        return (contents.keys[index - 1], contents.values[contents.keys[index - 1]]) if index else None

    def _check_usable(self) -> None:
        """Raise an error if this view has ended, or the machine has crashed since it was opened."""
        if self.ended:
            raise RuntimeError("this view of the store has ended")
        self._storage.check_alive(self.epoch)


class _Transaction(_View):
    """A `Writer` whose changes overlay the committed tables until it ends."""

    def __init__(self, storage: MemoryStorage, tables: Mapping[str, _Table]) -> None:
        super().__init__(storage, tables)
        self.changes: dict[str, dict[bytes, bytes | None]] = {}  # None: deleted
        self.written = 0
        self.failed = False
        self._sorted: dict[str, list[bytes]] = {}  # the keys of `changes`

    def put(self, table: str, key: bytes, value: bytes) -> None:
        """Store a pair.

        Raises ValueError for an empty key or one over KEY_BYTES_MAX, and StorageError on a full disk.
        """
        self._check_usable()
        check_keys((key,))
        self.written += _pair_size(key, value)
        try:
            self._storage.take_room(self.written)
        except StorageError:
            self.failed = True
            raise
        self._record_change(table, key, bytes(value))

    def put_many(self, table: str, pairs: Iterable[tuple[bytes, bytes]]) -> None:
        for key, value in pairs:
            self.put(table, key, value)

    def delete(self, table: str, key: bytes) -> None:
        self._check_usable()
        self._record_change(table, key, None)

    def get(self, table: str, key: bytes) -> bytes | None:
        changes = self.changes.get(table)
        if changes is not None and key in changes:
            self._check_usable()
            return changes[key]
        return super().get(table, key)

    def count_max(self, table: str) -> int:
        """Return an upper bound on the table's number of pairs, with this transaction's changes."""
        return super().count_max(table) + len(self.changes.get(table, ()))

    def scan(self, table: str, start: bytes = b"", stop: bytes | None = None) -> Iterator[tuple[bytes, bytes]]:
        """Yield the pairs from `start` up to `stop` in key order, including changes made ahead of the scan."""
        while (key := self._find_key_at_or_after(table, start)) is not None and (stop is None or key < stop):
            value = self.get(table, key)
            if value is not None:
                yield key, value
            start = key + b"\x00"

    def last(self, table: str) -> tuple[bytes, bytes] | None:
        """Return the table's last pair, with this transaction's changes, or None if it is empty."""
        return self.before(table, b"\xff" * (KEY_BYTES_MAX + 1))

    def before(self, table: str, key: bytes) -> tuple[bytes, bytes] | None:
        """Return the last pair whose key is less than `key`, with this transaction's changes, or None."""
        self._check_usable()
        while (lower_key := self._find_key_below(table, key)) is not None:
            value = self.get(table, lower_key)
            if value is not None:
                return lower_key, value
            key = lower_key
        return None

    def _record_change(self, table: str, key: bytes, value: bytes | None) -> None:
        changes = self.changes.setdefault(table, {})
        keys = self._sorted.setdefault(table, [])
        if key not in changes:
            if not keys or key > keys[-1]:
                keys.append(key)
            else:
                insort(keys, key)
        changes[key] = value

    def _find_key_at_or_after(self, table: str, key: bytes) -> bytes | None:
        """Return the lowest committed or changed key that is at least `key`, even a deleted one, or None."""
        self._check_usable()
        key_lists = (self._tables[table].keys, self._sorted.get(table, []))
        candidates = [keys[index] for keys in key_lists if (index := bisect_left(keys, key)) < len(keys)]
        return min(candidates, default=None)

    def _find_key_below(self, table: str, key: bytes) -> bytes | None:
        """Return the highest committed or changed key that is less than `key`, even a deleted one, or None."""
        key_lists = (self._tables[table].keys, self._sorted.get(table, []))
        candidates = [keys[index - 1] for keys in key_lists if (index := bisect_left(keys, key))]
        return max(candidates, default=None)


def _pair_size(key: bytes, value: bytes | None) -> int:
    return 0 if value is None else len(key) + len(value)
