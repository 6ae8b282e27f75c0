"""A packed table with a small plain table as its write buffer (SPEC.md A.3).

Without the buffer, each single pair would make its block be unpacked, packed and rewritten. Here it goes into the small
table unpacked, with a checksum. When that is full, or many or large pairs arrive, all of them move into blocks in
order. If a key is in both tables, the small table's value counts.
"""

from collections.abc import Callable, Iterable, Iterator
from itertools import chain, islice
from zlib import crc32

from keys.errors import DamagedError
from ledger.storage.packed_table import PackedReader, PackedWriter
from ledger.storage.tiers import Pair, PlainReader, PlainWriter, over, seeing_changes

SHARE = 1_024  # pairs that the small table may hold
FEW = 256  # the most pairs in one write that go to the buffer
SMALL = 2_000  # bytes of a value that shares a page with others; so the small table has 2 MiB at most
_SUM_BYTES = 4


class GatheredReader:
    """Both tables in one view, read like any other; see `ledger.storage.Reader`. All raise DamagedError."""

    def __init__(self, plain: PlainReader, gathered: str, packed: PackedReader) -> None:
        self._plain = plain
        self._gathered = gathered
        self._packed = packed

    def get(self, key: bytes) -> bytes | None:
        """The value under `key`, or None."""
        kept = self._plain.get(self._gathered, key)
        if kept is not None:
            return self._check_value(key, kept)
        try:
            return self._packed.get(key)
        except DamagedError as error:
            raise self._exact(error) from None

    def get_many(self, keys: Iterable[bytes]) -> dict[bytes, bytes]:
        """The values of those keys that exist."""
        return {key: value for key in keys if (value := self.get(key)) is not None}

    def count_max(self) -> int:
        """How many pairs there are at the most."""
        return self._plain.count_max(self._gathered) + self._packed.count_max()

    def scan(self, start: bytes = b"", stop: bytes | None = None) -> Iterator[Pair]:
        """Pairs with start <= key < stop."""
        try:
            yield from self._merged(start, stop)
        except DamagedError as error:
            raise self._exact(error) from None

    def _merged(self, start: bytes, stop: bytes | None) -> Iterator[Pair]:
        newer, older = self._newer(start, stop), self._packed.scan(start, stop)
        first = next(newer, None)
        if first is None:
            return older
        if first[0] == start:  # perhaps a block before it is damaged, and nobody knows where that ends
            try:
                older = chain(list(islice(older, 1)), older)
            except DamagedError as error:
                if error.first >= start:
                    raise
                older = iter(()) if error.beyond is None else self._packed.scan(error.beyond, stop)
        return over(chain((first,), newer), older)

    def _newer(self, start: bytes, stop: bytes | None) -> Iterator[Pair]:
        return ((key, self._check_value(key, kept)) for key, kept in self._plain.scan(self._gathered, start, stop))

    def last(self) -> Pair | None:
        """The pair with the greatest key, or None in an empty table."""
        return self._greatest(self._plain.last(self._gathered), self._packed.last)

    def before(self, key: bytes) -> Pair | None:
        """The pair with the greatest key below `key`, or None."""
        return self._greatest(self._plain.before(self._gathered, key), lambda: self._packed.before(key))

    def _greatest(self, newer: Pair | None, packed: Callable[[], Pair | None]) -> Pair | None:
        try:
            older = packed()
        except DamagedError as error:
            raise self._exact(error) from None
        if newer is not None and (older is None or newer[0] >= older[0]):
            return newer[0], self._check_value(*newer)
        return older

    # -- damage -----------------------------------------------------------------------------------

    def _check_value(self, key: bytes, kept: bytes) -> bytes:
        value = kept[_SUM_BYTES:]
        if kept[:_SUM_BYTES] == _sum_of(key, value):
            return value
        error = DamagedError(
            "the store is damaged: its row {row} cannot be read; stop the node, put its folder store/ aside, and start "
            "it: the others give all back",
            key,
            self._packed.next_key(key + b"\x00"),
            row=key.hex(),
        )
        raise self._exact(error)

    def _exact(self, error: DamagedError) -> DamagedError:
        """The same, where the small table can be read on from."""
        newer = next((key for key, _ in self._plain.scan(self._gathered, error.first + b"\x00")), None)
        beyond = min((key for key in (error.beyond, newer) if key is not None), default=None)
        return DamagedError(error.told, error.first, beyond)


class GatheredWriter(GatheredReader):
    """The same in the write transaction. See `ledger.storage.Writer`."""

    def __init__(self, plain: PlainWriter, gathered: str, packed: PackedWriter) -> None:
        super().__init__(plain, gathered, packed)
        self._writer = plain
        self._into_blocks = packed
        self._changes = 0

    def scan(self, start: bytes = b"", stop: bytes | None = None) -> Iterator[Pair]:
        """Pairs with start <= key < stop. The scan sees changes made ahead of it."""
        return seeing_changes(lambda at: super(GatheredWriter, self).scan(at, stop), lambda: self._changes, start)

    def put_many(self, pairs: Iterable[Pair]) -> None:
        """Set many keys; of a key that comes twice the later value stays."""
        self._changes += 1
        source = iter(pairs)
        some = list(islice(source, FEW + 1))
        held = self._writer.count_max(self._gathered)
        if len(some) <= FEW and held + len(some) <= SHARE and all(len(value) <= SMALL for _, value in some):
            self._writer.put_many(self._gathered, [(key, _sum_of(key, value) + value) for key, value in some])
            return
        if held:  # older than `pairs`
            self._into_blocks.put_many(self._newer(b"", None))
            self._writer.clear(self._gathered)
        self._into_blocks.put_many(chain(some, source))

    def delete(self, key: bytes) -> None:
        """Remove `key`; nothing happens when it is not there."""
        self._changes += 1
        self._writer.delete(self._gathered, key)
        self._into_blocks.delete(key)


def _sum_of(key: bytes, value: bytes) -> bytes:
    return crc32(value, crc32(key)).to_bytes(_SUM_BYTES, "big")
