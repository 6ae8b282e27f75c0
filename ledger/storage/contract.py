"""The ledger's interface to the disk: a few sorted key-value tables, with transactions.

`lmdb_store.py` is the real implementation. The simulator has one in memory that loses whatever was not committed. Both
pass the tests in `tests/support/storage_suite.py`. There is one writer at a time, and a reader sees the tables as
they were when its view was opened. `layout.py` describes what the tables contain.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager
from typing import Final, Protocol

TABLES: Final = ("meta", "logs", "numbers", "rows", "ids", "arrivals", "kinds", "forks", "branches")
KEY_BYTES_MAX: Final = 511  # LMDB's own limit


class Reader(Protocol):
    """A consistent view of the tables. It is valid until its context ends, and the values that it returns are copies.

    Reading a damaged range of a table raises DamagedError, which says at which key to continue.
    """

    def get(self, table: str, key: bytes) -> bytes | None:
        """Return the value stored under `key`, or None."""

    def get_many(self, table: str, keys: Sequence[bytes]) -> dict[bytes, bytes]:
        """Return the values of those `keys` that exist. Cost: half that of `get` per key."""

    def count_max(self, table: str) -> int:
        """Return an upper bound on the number of key-value pairs in a table. Cost: O(1)."""

    def scan(self, table: str, start: bytes = b"", stop: bytes | None = None) -> Iterator[tuple[bytes, bytes]]:
        """Yield the pairs with start <= key < stop in bytewise order of key. If `stop` is None, go on to the end."""

    def last(self, table: str) -> tuple[bytes, bytes] | None:
        """Return the pair with the greatest key, or None if the table is empty."""

    def before(self, table: str, key: bytes) -> tuple[bytes, bytes] | None:
        """Return the pair with the greatest key below `key`, or None."""


class Writer(Reader, Protocol):
    """The one open write transaction; it sees its own changes."""

    def put(self, table: str, key: bytes, value: bytes) -> None:
        """Set `key` to `value`."""

    def put_many(self, table: str, pairs: Iterable[tuple[bytes, bytes]]) -> None:
        """Store many key-value pairs. This is fastest when the keys ascend."""

    def delete(self, table: str, key: bytes) -> None:
        """Remove `key` if it exists."""


class Storage(Protocol):
    """Durable sorted tables. All errors of the disk become StorageError."""

    def read(self) -> AbstractContextManager[Reader]:
        """Open a read-only view. Close it soon, because old pages cannot be reused while it is open."""

    def write(self) -> AbstractContextManager[Writer]:
        """Open the write transaction. It is durable when the `with` block ends, and rolled back on any exception.

        Raises StorageError, with nothing changed, if the disk is full or the configured size is reached.
        """

    def reserve(self, size_bytes: int) -> None:
        """Prepare space for a next transaction of about `size_bytes`, as far as the disk allows."""

    def scrub(self) -> bool:
        """Wipe deleted and replaced data from the disk. Return False if an active reader prevents it; try again later.

        Never call this inside a transaction. What another thread deletes meanwhile may stay. Raises StorageError.
        """

    def size_bytes(self) -> int:
        """Return the number of bytes in use on disk."""

    def close(self) -> None:
        """Release all resources. A second call does nothing."""


def check_keys(keys: Collection[bytes]) -> None:
    """Raise ValueError if a key is empty or longer than KEY_BYTES_MAX. Cost: 30 ns per key."""
    sizes = list(map(len, keys))
    if not 0 < min(sizes) <= max(sizes) <= KEY_BYTES_MAX:
        size = max(sizes) if min(sizes) else 0
        raise ValueError(f"a key of {size} bytes; from 1 to {KEY_BYTES_MAX} are possible")
