"""Space for what an audit needs again later, so that its memory does not grow with the ledger.

    scratch = Scratch(memory_bytes_max)
    ScratchArray(scratch, 32)               # items of one size, by index
    ScratchList(scratch, encode, decode)    # values in order
    ScratchMap(scratch, expected_count)     # byte strings by id

A small audit stays in memory. A larger one moves to a temporary file that has no name, so nothing is left however the
process ends. No text of a record or step is put there.
"""

import os
from collections.abc import Callable, Iterator
from io import FileIO
from struct import Struct
from tempfile import TemporaryFile
from typing import Final
from weakref import finalize

from keys.errors import LocalError
from keys.translatable import translatable

_FIRST_EXTENT_ITEMS: Final = 16
_OFFSET: Final = Struct(">Q")  # 0 means none
_LINK: Final = Struct(">QI")  # before each item of a chain: the offset of the next item, and the size of this one


class Scratch:
    """Bytes by offset. Its methods raise LocalError if the temporary file cannot be used."""

    def __init__(self, memory_bytes_max: int = 1 << 20) -> None:
        self._memory_bytes_max = memory_bytes_max
        self._memory = bytearray(1)  # so that nothing has offset 0
        self._size = 1
        self._file: FileIO | None = None

    def reserve(self, size: int) -> int:
        """Return the offset of `size` new bytes, which are zeros."""
        offset = self._size
        self._size += size
        if self._file is None and self._size > self._memory_bytes_max:
            self._move_to_file()
        if self._file is None:
            self._memory += bytes(size)
        return offset

    def add(self, content: bytes) -> int:
        """Store `content`, and return its offset."""
        offset = self.reserve(len(content))
        self.write(offset, content)
        return offset

    def write(self, offset: int, content: bytes) -> None:
        """Replace reserved bytes."""
        if self._file is None:
            self._memory[offset : offset + len(content)] = content
            return
        try:
            while content:
                written = os.pwrite(self._file.fileno(), content, offset)
                offset, content = offset + written, content[written:]
        except OSError as error:
            raise _unusable(error) from None

    def read(self, offset: int, size: int) -> bytes:
        """Return reserved bytes."""
        if self._file is None:
            return bytes(self._memory[offset : offset + size])
        try:
            return os.pread(self._file.fileno(), size, offset).ljust(size, b"\x00")  # the file ends at the last write
        except OSError as error:
            raise _unusable(error) from None

    def _move_to_file(self) -> None:
        try:
            self._file = TemporaryFile(buffering=0)  # noqa: SIM115  # it lives as long as this object
        except OSError as error:
            raise _unusable(error) from None
        finalize(self, self._file.close)
        self.write(0, bytes(self._memory))
        self._memory = bytearray()


def _unusable(error: OSError) -> LocalError:
    return LocalError(
        "the audit's temporary file cannot be used: {strerror}",
        strerror=error,
        hint=translatable("free some space, or name another folder in TMPDIR"),
    )


class ScratchArray:
    """Items of one size, which are zeros until they are written. Memory: one number each time that it doubles."""

    __slots__ = ("_extents", "_item_bytes", "_scratch")

    def __init__(self, scratch: Scratch, item_bytes: int) -> None:
        self._scratch = scratch
        self._item_bytes = item_bytes
        self._extents: list[int] = []  # their offsets; each holds twice as many items as the one before

    def write(self, index: int, items: bytes) -> None:
        """Replace the items from `index` on with those that are joined in `items`."""
        while items:
            offset, room = self._locate(index)
            self._scratch.write(offset, items[: room * self._item_bytes])
            index, items = index + room, items[room * self._item_bytes :]

    def read(self, index: int, count: int = 1) -> bytes:
        """Return `count` items from `index` on, joined."""
        offset, room = self._locate(index)
        if count <= room:
            return self._scratch.read(offset, count * self._item_bytes)
        return self._scratch.read(offset, room * self._item_bytes) + self.read(index + room, count - room)

    def _locate(self, index: int) -> tuple[int, int]:
        """Return the offset of an item, and how many items its extent holds from there on."""
        extent = (index // _FIRST_EXTENT_ITEMS + 1).bit_length() - 1
        while len(self._extents) <= extent:
            self._extents.append(self._scratch.reserve(self._item_bytes * _FIRST_EXTENT_ITEMS << len(self._extents)))
        extent_items = _FIRST_EXTENT_ITEMS << extent
        position = index - (extent_items - _FIRST_EXTENT_ITEMS)
        return self._extents[extent] + position * self._item_bytes, extent_items - position


class ScratchList[Value]:
    """Values in the order in which they were appended. They can be read any number of times."""

    __slots__ = ("_count", "_decode", "_encode", "_first", "_last", "_scratch")

    def __init__(self, scratch: Scratch, encode: Callable[[Value], bytes], decode: Callable[[bytes], Value]) -> None:
        self._scratch = scratch
        self._encode = encode
        self._decode = decode
        self._first = self._last = self._count = 0

    def append(self, value: Value) -> None:
        item = self._encode(value)
        offset = self._scratch.add(_LINK.pack(0, len(item)) + item)
        if self._last:
            self._scratch.write(self._last, _OFFSET.pack(offset))
        else:
            self._first = offset
        self._last = offset
        self._count += 1

    def filtered(self, is_kept: Callable[[Value], bool]) -> "ScratchList[Value]":
        """Return a new list of the values for which `is_kept` is true."""
        kept_items = ScratchList(self._scratch, self._encode, self._decode)
        for value in filter(is_kept, self):
            kept_items.append(value)
        return kept_items

    def __iter__(self) -> Iterator[Value]:
        return map(self._decode, _follow_chain(self._scratch, self._first))

    def __len__(self) -> int:
        return self._count


class ScratchMap:
    """Any number of byte strings under each id of 32 bytes. A lookup costs O(1) up to `expected_count` of them."""

    def __init__(self, scratch: Scratch, expected_count: int) -> None:
        self._scratch = scratch
        self._bucket_count = max(1, expected_count)
        self._buckets = scratch.reserve(self._bucket_count * _OFFSET.size)

    def add(self, entry_id: bytes, value: bytes) -> None:
        bucket, first = self._find_bucket(entry_id)
        offset = self._scratch.add(_LINK.pack(first, len(entry_id) + len(value)) + entry_id + value)
        self._scratch.write(bucket, _OFFSET.pack(offset))

    def get(self, entry_id: bytes) -> list[bytes]:
        """Return the values under an id, in the order in which they were added."""
        _bucket, first = self._find_bucket(entry_id)
        items = _follow_chain(self._scratch, first)
        return [item.removeprefix(entry_id) for item in items if item.startswith(entry_id)][::-1]

    def _find_bucket(self, entry_id: bytes) -> tuple[int, int]:
        """Return the offset of an id's bucket, and that of the first item in it."""
        # Python salts `hash`, so an author cannot choose ids that share a bucket.
        bucket = self._buckets + hash(entry_id) % self._bucket_count * _OFFSET.size
        return bucket, _OFFSET.unpack(self._scratch.read(bucket, _OFFSET.size))[0]


def _follow_chain(scratch: Scratch, offset: int) -> Iterator[bytes]:
    while offset:
        next_offset, size = _LINK.unpack(scratch.read(offset, _LINK.size))
        yield scratch.read(offset + _LINK.size, size)
        offset = next_offset
