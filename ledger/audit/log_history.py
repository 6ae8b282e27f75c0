"""Remembers a log's past in scratch space, so that its Merkle root at any size is known after the one pass over it.

A checkpoint may come before or after the entries that it attests, so the audit cannot know which roots it will need.
Space: 66 bytes per entry. A root costs about 20 hashes. Every node attests nearly every size of a log, in ascending
order, so the log's leaves in the ledger's tree are computed once, and are read a block at a time.
"""

from collections.abc import Sequence
from typing import Final

from keys.signing import PublicKey
from ledger.audit.scratch import Scratch, ScratchArray
from protocol.entry import EntryId
from protocol.merkle import append, log_leaf, root

_BLOCK_ENTRIES: Final = 16  # a power of two
_HASH_BYTES: Final = 32
_SLOT_BYTES: Final = 2 * _HASH_BYTES
_NO_LEAF: Final = bytes(_HASH_BYTES)


class LogHistory:
    """The unbroken part of the branch of a log that was read first, whether it counts or not."""

    __slots__ = ("_block_peaks", "_open_block", "_open_slots", "_slots", "size")

    def __init__(self, scratch: Scratch) -> None:
        self.size = 0
        # by seq: the entry's id, and the leaf of the log that ends with it once somebody has asked for its block
        self._slots = ScratchArray(scratch, _SLOT_BYTES)
        self._open_block: int | None = None  # the block that was asked for last
        self._open_slots = b""
        # by block: the smallest peak of the log that ends with it. The larger ones are those of earlier blocks.
        self._block_peaks = ScratchArray(scratch, _HASH_BYTES)

    def extend(self, size: int, peaks: Sequence[bytes], ids: Sequence[EntryId]) -> list[bytes]:
        """Append `ids` to the log of `size` entries whose Merkle peaks are `peaks`, and return the new peaks."""
        self._slots.write(size, _NO_LEAF.join(ids) + _NO_LEAF)
        self._open_block = None
        first_block, new_block_peaks, done = size // _BLOCK_ENTRIES, [], 0
        for block_end in range(_BLOCK_ENTRIES - size % _BLOCK_ENTRIES, len(ids) + 1, _BLOCK_ENTRIES):
            peaks = append(peaks, size + done, ids[done:block_end])
            new_block_peaks.append(peaks[-1])
            done = block_end
        self._block_peaks.write(first_block, b"".join(new_block_peaks))
        self.size = size + len(ids)
        return append(peaks, size + done, ids[done:])

    def head_at(self, size: int) -> tuple[EntryId, bytes] | None:
        """Return the last id and the root of the log's first `size` entries, or None if it has none or fewer."""
        if not 0 < size <= self.size:
            return None
        return EntryId(self._slots.read(size - 1)[:_HASH_BYTES]), root(self.peaks_at(size))

    def leaf_at(self, key: PublicKey, size: int, last_id: EntryId) -> bytes | None:
        """Return the leaf of the first `size` entries of this log of `key`, or None unless they end with `last_id`."""
        if not 0 < size <= self.size:
            return None
        block, position = divmod(size - 1, _BLOCK_ENTRIES)
        if block != self._open_block:
            self._open_block, self._open_slots = block, self._read_block(key, block)
        start = position * _SLOT_BYTES
        if not self._open_slots.startswith(last_id, start):
            return None
        return self._open_slots[start + _HASH_BYTES : start + _SLOT_BYTES]

    def _read_block(self, key: PublicKey, block: int) -> bytes:
        """Return the slots of a block, joined. Their leaves are computed if this is the first time."""
        first = block * _BLOCK_ENTRIES
        slots = self._slots.read(first, min(_BLOCK_ENTRIES, self.size - first))
        if not slots.endswith(_NO_LEAF):
            return slots
        peaks, filled = self.peaks_at(first), b""
        for seq, entry_id in enumerate(_list_ids(slots), first):
            peaks = append(peaks, seq, [entry_id])
            filled += entry_id + log_leaf(key, seq + 1, root(peaks))
        self._slots.write(first, filled)
        return filled

    def peaks_at(self, size: int) -> list[bytes]:
        """Return the Merkle peaks of the log's first `size` entries, which it must have."""
        block_count, rest = divmod(size, _BLOCK_ENTRIES)
        peaks: list[bytes] = []
        while block_count:
            peaks.insert(0, self._block_peaks.read(block_count - 1))
            block_count &= block_count - 1  # without the blocks below that peak
        slots = self._slots.read(size - rest, rest) if rest else b""
        return append(peaks, size - rest, _list_ids(slots))


def _list_ids(slots: bytes) -> list[bytes]:
    return [slots[start : start + _HASH_BYTES] for start in range(0, len(slots), _SLOT_BYTES)]
