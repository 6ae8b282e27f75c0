"""Remembers a log's past in scratch space, so that its Merkle root at any size is known after the one pass over it.

A checkpoint may come before or after the entries that it attests, so the audit cannot know which roots it will need.
Space: 66 bytes per entry. A root costs about 20 hashes the first time, and one read after that.
"""

from collections.abc import Sequence
from typing import Final

from ledger.audit.scratch import Scratch, ScratchArray
from protocol.entry import EntryId
from protocol.merkle import append, root

_BLOCK_ENTRIES: Final = 16  # a power of two
_HASH_BYTES: Final = 32
_NO_ROOT: Final = bytes(_HASH_BYTES)


class LogHistory:
    """The unbroken part of the branch of a log that was read first, whether it counts or not."""

    __slots__ = ("_block_peaks", "_slots", "size")

    def __init__(self, scratch: Scratch) -> None:
        self.size = 0
        # by seq: the entry's id, and the root of the log that ends with it once somebody has asked for that
        self._slots = ScratchArray(scratch, 2 * _HASH_BYTES)
        # by block: the smallest peak of the log that ends with it. The larger ones are those of earlier blocks.
        self._block_peaks = ScratchArray(scratch, _HASH_BYTES)

    def extend(self, size: int, peaks: Sequence[bytes], ids: Sequence[EntryId]) -> list[bytes]:
        """Append `ids` to the log of `size` entries whose Merkle peaks are `peaks`, and return the new peaks."""
        self._slots.write(size, _NO_ROOT.join(ids) + _NO_ROOT)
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
        slot = self._slots.read(size - 1)
        last_id, log_root = slot[:_HASH_BYTES], slot[_HASH_BYTES:]
        if log_root == _NO_ROOT:
            log_root = root(self.peaks_at(size))
            self._slots.write(size - 1, last_id + log_root)
        return EntryId(last_id), log_root

    def peaks_at(self, size: int) -> list[bytes]:
        """Return the Merkle peaks of the log's first `size` entries, which it must have."""
        block_count, rest = divmod(size, _BLOCK_ENTRIES)
        peaks: list[bytes] = []
        while block_count:
            peaks.insert(0, self._block_peaks.read(block_count - 1))
            block_count &= block_count - 1  # without the blocks below that peak
        slots = self._slots.read(size - rest, rest) if rest else b""
        ids = [slots[start : start + _HASH_BYTES] for start in range(0, len(slots), 2 * _HASH_BYTES)]
        return append(peaks, size - rest, ids)
