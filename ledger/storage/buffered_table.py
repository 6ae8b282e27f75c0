"""A packed table with a small plain table as its write buffer (SPEC.md A.3).

Without the buffer, writing a single pair would decompress, compress and rewrite its whole block. Instead the pair goes
into the buffer uncompressed, with a checksum. When the buffer is full, or many or large pairs arrive, all of them move
into blocks in order. If a key is in both tables, the value in the buffer wins.
"""

from collections.abc import Callable, Iterable, Iterator
from itertools import chain, islice
from zlib import crc32

from keys.errors import DamagedError
from ledger.storage.packed_table import PackedReader, PackedWriter
from ledger.storage.tiers import Pair, PlainReader, PlainWriter, merge_pairs, seeing_changes

SHARE = 1_024  # the most pairs that the buffer may hold
FEW = 256  # the most pairs in one write that still go into the buffer
SMALL = 2_000  # the most bytes of a buffered value: it shares a page with others, so the buffer takes at most 2 MiB
_CHECKSUM_BYTES = 4


class BufferedTableReader:
    """Reads the buffer and the packed table as one table, like `ledger.storage.Reader`.

    `gathered` is the name of the buffer table. Every read may raise DamagedError.
    """

    def __init__(self, plain: PlainReader, gathered: str, packed: PackedReader) -> None:
        self._plain = plain
        self._buffer_table = gathered
        self._packed = packed

    def get(self, key: bytes) -> bytes | None:
        """Return the value stored under `key`, or None."""
        stored_value = self._plain.get(self._buffer_table, key)
        if stored_value is not None:
            return self._check_value(key, stored_value)
        try:
            return self._packed.get(key)
        except DamagedError as error:
            raise self._narrow_damage(error) from None

    def get_many(self, keys: Iterable[bytes]) -> dict[bytes, bytes]:
        """Return the values of those `keys` that exist."""
        return {key: value for key in keys if (value := self.get(key)) is not None}

    def count_max(self) -> int:
        """Return an upper bound on the number of pairs."""
        return self._plain.count_max(self._buffer_table) + self._packed.count_max()

    def scan(self, start: bytes = b"", stop: bytes | None = None) -> Iterator[Pair]:
        """Yield the pairs with start <= key < stop, in order of key."""
        try:
            yield from self._scan_merged(start, stop)
        except DamagedError as error:
            raise self._narrow_damage(error) from None

    def _scan_merged(self, start: bytes, stop: bytes | None) -> Iterator[Pair]:
        """Merge the scans of the buffer and of the blocks into one iterator in order of key."""
        newer, older = self._scan_buffer(start, stop), self._packed.scan(start, stop)
        first = next(newer, None)
        if first is None:
            return older
        if first[0] == start:  # a damaged block before `start`, whose end is unknown, must not stop this scan
            try:
                older = chain(list(islice(older, 1)), older)
            except DamagedError as error:
                if error.first >= start:
                    raise
                older = iter(()) if error.beyond is None else self._packed.scan(error.beyond, stop)
        return merge_pairs(chain((first,), newer), older)

    def _scan_buffer(self, start: bytes, stop: bytes | None) -> Iterator[Pair]:
        """Return an iterator over the buffer's pairs with start <= key < stop, verifying each checksum."""
        return (
            (key, self._check_value(key, stored_value))
            for key, stored_value in self._plain.scan(self._buffer_table, start, stop)
        )

    def last(self) -> Pair | None:
        """Return the pair with the greatest key, or None if the table is empty."""
        return self._pick_greatest(self._plain.last(self._buffer_table), self._packed.last)

    def before(self, key: bytes) -> Pair | None:
        """Return the pair with the greatest key below `key`, or None."""
        return self._pick_greatest(self._plain.before(self._buffer_table, key), lambda: self._packed.before(key))

    def _pick_greatest(self, buffered_pair: Pair | None, read_packed: Callable[[], Pair | None]) -> Pair | None:
        """Return whichever of `buffered_pair` and `read_packed()` has the greater key. The buffer wins a tie."""
        try:
            packed_pair = read_packed()
        except DamagedError as error:
            raise self._narrow_damage(error) from None
        if buffered_pair is not None and (packed_pair is None or buffered_pair[0] >= packed_pair[0]):
            return buffered_pair[0], self._check_value(*buffered_pair)
        return packed_pair

    # -- damage -----------------------------------------------------------------------------------

    def _check_value(self, key: bytes, stored_value: bytes) -> bytes:
        """Return a buffered value without its checksum. Raises DamagedError if the checksum is wrong."""
        value = stored_value[_CHECKSUM_BYTES:]
        if stored_value[:_CHECKSUM_BYTES] == _compute_checksum(key, value):
            return value
        error = DamagedError(
            "the store is damaged: its row {row} cannot be read; stop the node, move its store/ folder away, and "
            "start it: it gets all entries back from other nodes",
            key,
            self._packed.next_key(key + b"\x00"),
            row=key.hex(),
        )
        raise self._narrow_damage(error)

    def _narrow_damage(self, error: DamagedError) -> DamagedError:
        """Return a copy of `error` whose damaged range ends no later than the next key in the buffer."""
        next_buffered_key = next((key for key, _ in self._plain.scan(self._buffer_table, error.first + b"\x00")), None)
        beyond = min((key for key in (error.beyond, next_buffered_key) if key is not None), default=None)
        return DamagedError(error.told, error.first, beyond)


class BufferedTableWriter(BufferedTableReader):
    """Reads and writes a buffered table in the write transaction, like `ledger.storage.Writer`."""

    def __init__(self, plain: PlainWriter, gathered: str, packed: PackedWriter) -> None:
        super().__init__(plain, gathered, packed)
        self._writer = plain
        self._packed_writer = packed
        self._changes = 0

    def scan(self, start: bytes = b"", stop: bytes | None = None) -> Iterator[Pair]:
        """Yield the pairs with start <= key < stop. The scan sees changes that are made ahead of its position."""
        return seeing_changes(
            lambda key: super(BufferedTableWriter, self).scan(key, stop), lambda: self._changes, start
        )

    def put_many(self, pairs: Iterable[Pair]) -> None:
        """Store pairs, in the buffer if they are few and small. If a key occurs twice, the later value wins."""
        self._changes += 1
        source = iter(pairs)
        first_pairs = list(islice(source, FEW + 1))
        buffered_count = self._writer.count_max(self._buffer_table)
        if (
            len(first_pairs) <= FEW
            and buffered_count + len(first_pairs) <= SHARE
            and all(len(value) <= SMALL for _, value in first_pairs)
        ):
            self._writer.put_many(
                self._buffer_table, [(key, _compute_checksum(key, value) + value) for key, value in first_pairs]
            )
            return
        if buffered_count:  # flush the buffer first, because its pairs are older than `pairs`
            self._packed_writer.put_many(self._scan_buffer(b"", None))
            self._writer.clear(self._buffer_table)
        self._packed_writer.put_many(chain(first_pairs, source))

    def delete(self, key: bytes) -> None:
        """Remove `key` if it exists."""
        self._changes += 1
        self._writer.delete(self._buffer_table, key)
        self._packed_writer.delete(key)


def _compute_checksum(key: bytes, value: bytes) -> bytes:
    return crc32(value, crc32(key)).to_bytes(_CHECKSUM_BYTES, "big")
