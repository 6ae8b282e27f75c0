"""A cache of each log's newest rows, which are the ones most often sent.

Reading a row from the store means unpacking its block. Here a whole run costs one lookup.
"""

from collections import OrderedDict
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from keys.signing import PublicKey
from protocol.entry import Chain, EntryId
from protocol.frame import Run

_LOG_ROWS_MAX: Final = 128  # per log; larger numbers of rows arrive in bulk, and are read in bulk
_BYTES_MAX: Final = 2 * 1024 * 1024  # of all logs; the log that was extended longest ago is evicted first
_ROW_BYTES: Final = 33 + 8 + 65 + 8  # memory overhead per row: two objects, and the references to them
_LOG_BYTES: Final = 600  # memory overhead per log


@dataclass(frozen=True, slots=True)
class Tail:
    """Rows at the end of a log."""

    key: PublicKey
    first: int
    ids: Sequence[EntryId | None]  # the id of the entry before the first row, then the id of each row
    rows: Sequence[bytes]

    @property
    def end(self) -> int:
        """The seq after the last row."""
        return self.first + len(self.rows)

    @property
    def size_bytes(self) -> int:
        """The approximate memory use."""
        return sum(map(len, self.rows)) + len(self.rows) * _ROW_BYTES + _LOG_BYTES


class RecentRows:
    """Caches the last rows of each log, if they arrived consecutively and in small numbers."""

    def __init__(self) -> None:
        self.tails: OrderedDict[PublicKey, Tail] = OrderedDict()
        self.changed: set[PublicKey] = set()  # logs whose stored rows were changed
        self._size_bytes = 0

    def add(self, chain: Chain) -> None:
        """Cache rows that were appended to a log."""
        place = chain.place
        self._add(Tail(place.key, place.seq, [place.prev, *chain.ids], chain.rows))

    def follow(self, later: "RecentRows") -> None:
        """Merge in the rows of a later commit."""
        for key in later.changed:
            self.drop(key)
        for tail in later.tails.values():
            self._add(tail)

    def _add(self, tail: Tail) -> None:
        """Append `tail` to its log's cached rows, or replace them if it does not continue them. Evict if needed."""
        key, first, old_rows_max = tail.key, tail.first, _LOG_ROWS_MAX - len(tail.rows)
        old_tail = self.tails.get(key)
        self.drop(key)
        if old_rows_max < 0:
            return
        if old_tail is not None and old_tail.end == first and old_tail.ids[-1] == tail.ids[0]:
            start = max(0, len(old_tail.rows) - old_rows_max)
            ids = [*old_tail.ids[start:-1], *tail.ids]
            tail = Tail(key, old_tail.first + start, ids, [*old_tail.rows[start:], *tail.rows])
        self.tails[key] = tail
        self._size_bytes += tail.size_bytes
        while self._size_bytes > _BYTES_MAX:
            self.drop(next(iter(self.tails)))

    def forget(self, key: PublicKey) -> None:
        """Drop a log whose rows changed. A cache that merges this one drops it too."""
        self.drop(key)
        self.changed.add(key)

    def drop(self, key: PublicKey) -> None:
        """Remove a log's rows from this cache."""
        tail = self.tails.pop(key, None)
        if tail is not None:
            self._size_bytes -= tail.size_bytes

    def run(self, key: PublicKey, first: int, size: int, bytes_max: int, entries_max: int) -> Run | None:
        """Return the run from `first` to the end of the log, which has `size` entries, if it is cached.

        Return None if some rows are missing, or if several rows exceed a limit. `bytes_max` counts rows and ids.
        """
        tail = self.tails.get(key)
        if tail is None or tail.end != size or not tail.first <= first < size:
            return None
        start = first - tail.first
        rows = tuple(tail.rows[start:])
        if len(rows) > 1 and (len(rows) > entries_max or sum(map(len, rows)) + 32 * len(rows) > bytes_max):
            return None
        return Run(key, first, tail.ids[start], rows)
