"""Lets readers skip the damaged parts of a store.

Rows are kept in blocks (SPEC.md A.3), and one wrong bit makes a whole block unreadable. The loss is a stretch of one
log, from the block's key to the next block's. Keys are stored outside the blocks, so it is known which entries are lost
and where to continue. An audit names the lost entries; a node serves all others.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence

from keys.errors import DamagedError
from ledger.storage import Reader


class Undamaged:
    """A `Reader` in which there is nothing where the store is damaged. `lost` says where that is.

    Memory: 100 bytes a stretch.
    """

    def __init__(self, view: Reader) -> None:
        self.plain = view
        self.lost: list[tuple[bytes, bytes | None]] = []  # key of table rows, and the key beyond, in order
        self.told = ""  # what was said of the last

    def get(self, table: str, key: bytes) -> bytes | None:
        """See `ledger.storage.Reader`."""
        try:
            return self.plain.get(table, key)
        except DamagedError as error:
            self._note(error)
            return None

    def get_many(self, table: str, keys: Sequence[bytes]) -> dict[bytes, bytes]:
        """See `ledger.storage.Reader`."""
        return {key: value for key in keys if (value := self.get(table, key)) is not None}

    def count_max(self, table: str) -> int:
        """See `ledger.storage.Reader`."""
        return self.plain.count_max(table)

    def scan(self, table: str, start: bytes = b"", stop: bytes | None = None) -> Iterator[tuple[bytes, bytes]]:
        """See `ledger.storage.Reader`."""
        at: bytes | None = start
        while at is not None:
            try:
                yield from self.plain.scan(table, at, stop)
            except DamagedError as error:
                self._note(error)
                at = error.beyond
            else:
                at = None

    def last(self, table: str) -> tuple[bytes, bytes] | None:
        """See `ledger.storage.Reader`."""
        return self.plain.last(table)

    def before(self, table: str, key: bytes) -> tuple[bytes, bytes] | None:
        """See `ledger.storage.Reader`."""
        return self.plain.before(table, key)

    def has_lost(self, place: bytes) -> bool:
        """Whether a key of table `rows` is in a damaged stretch."""
        at = bisect_right(self.lost, place, key=lambda stretch: stretch[0])
        beyond = self.lost[at - 1][1] if at else b""
        return beyond is None or place < beyond

    def _note(self, error: DamagedError) -> None:
        self.told, stretch = error.told, (error.first, error.beyond)
        at = bisect_right(self.lost, error.first, key=lambda known: known[0])
        if not at or self.lost[at - 1] != stretch:
            self.lost.insert(at, stretch)
