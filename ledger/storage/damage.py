"""Lets readers skip the damaged parts of a store.

Rows are stored in blocks (SPEC.md A.3), and one wrong bit makes a whole block unreadable. That loses a range of one
log, from the block's key to the next block's. These keys are stored outside the blocks, so it is known which entries
are lost and where to continue. An audit names the lost entries, and a node serves all the others.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence

from keys.errors import DamagedError
from ledger.storage.contract import Reader


class Undamaged:
    """A `Reader` that treats the damaged ranges of a store as empty, and lists them in `lost`.

    Memory: 100 bytes per range.
    """

    def __init__(self, view: Reader) -> None:
        self.plain = view
        # sorted ranges of table `rows`: the first lost key, and the key after the range
        self.lost: list[tuple[bytes, bytes | None]] = []
        self.told = ""  # the message of the last error

    def get(self, table: str, key: bytes) -> bytes | None:
        """Return the value stored under `key`, or None if it is absent or damaged."""
        try:
            return self.plain.get(table, key)
        except DamagedError as error:
            self._record_damage(error)
            return None

    def get_many(self, table: str, keys: Sequence[bytes]) -> dict[bytes, bytes]:
        """Return the values of those `keys` that exist and are not damaged."""
        return {key: value for key in keys if (value := self.get(table, key)) is not None}

    def count_max(self, table: str) -> int:
        """Return an upper bound on the number of pairs in a table."""
        return self.plain.count_max(table)

    def scan(self, table: str, start: bytes = b"", stop: bytes | None = None) -> Iterator[tuple[bytes, bytes]]:
        """Yield the pairs with start <= key < stop in order of key, skipping damaged ranges."""
        next_start: bytes | None = start
        while next_start is not None:
            try:
                yield from self.plain.scan(table, next_start, stop)
            except DamagedError as error:
                self._record_damage(error)
                next_start = error.beyond
            else:
                next_start = None

    def last(self, table: str) -> tuple[bytes, bytes] | None:
        """Return the pair with the greatest key, or None. Damage is not skipped here: it raises DamagedError."""
        return self.plain.last(table)

    def before(self, table: str, key: bytes) -> tuple[bytes, bytes] | None:
        """Return the pair with the greatest key below `key`, or None. Damage raises DamagedError here."""
        return self.plain.before(table, key)

    def has_lost(self, place: bytes) -> bool:
        """Return True if `place`, a key of table `rows`, lies in a damaged range that was found so far."""
        index = bisect_right(self.lost, place, key=lambda lost_range: lost_range[0])
        beyond = self.lost[index - 1][1] if index else b""
        return beyond is None or place < beyond

    def _record_damage(self, error: DamagedError) -> None:
        """Add the error's range to `lost` unless it is there already, and keep the error's message."""
        self.told, damaged_range = error.told, (error.first, error.beyond)
        index = bisect_right(self.lost, error.first, key=lambda lost_range: lost_range[0])
        if not index or self.lost[index - 1] != damaged_range:
            self.lost.insert(index, damaged_range)
