"""Disk quotas: a heavy writer cannot use up the space that others need. A local rule, not part of validity.

| entries                               | are admitted while                                                    |
|---------------------------------------|-----------------------------------------------------------------------|
| acts, and other entries of certifiers | the disk has any space                                                |
| entries written on this machine       | 1 GiB is free, or more than the writer's log uses                     |
| entries from elsewhere                | 1 GiB is free, or more than all officers and nodes of that agency use |

So a flood leaves 1 GiB free, or half of a small disk. There is always space for a revocation, for other agencies, and
for local writers. Entries that were set aside arrive by themselves once there is space again, after an erasure or on a
larger disk. RESERVE_BYTES are kept for acts alone.

The size of a log is measured on the disk. Between measurements, new rows are added to it.
"""

from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import Final, Protocol

from keys.signing import PublicKey
from ledger.authority.evaluate import Authority

RESERVE_BYTES: Final = 16 * 1024 * 1024  # about 50,000 certificates; on a small disk, an eighth of it is reserved
ENOUGH_BYTES: Final = 1 << 30  # with this much free, everything is admitted: two million records
_REMEASURE_BYTES: Final = 4 * 1024 * 1024  # added before it is worth measuring the disk again
_HEADROOM_PARTS: Final = 8  # entries that were set aside are requested again once their agency is 1/8 below its limit


class Disk(Protocol):
    """The measurements that the quota needs from a store."""

    def size_bytes(self) -> int:
        """Return the number of bytes in use."""

    def free_bytes(self) -> int:
        """Return by how many bytes the store can still grow."""

    def log_bytes(self) -> Mapping[int, int]:
        """Return the bytes that each log's rows use, by log number. Cost: O(blocks), about 0.2 us each."""


class DiskQuota:
    """Tracks the disk use of each log and agency. For the committing thread only; any thread may read `full`."""

    def __init__(self, disk: Disk) -> None:
        self.full: frozenset[str] = frozenset()  # agencies with entries that were set aside for lack of space
        self._disk = disk
        self._bytes_by_log: dict[int, int] = {}  # by log number
        self._bytes_by_agency: dict[str, int] = {}
        self._authority: Authority | None = None  # the authority that was used for the sums by agency
        self._measured_size: int | None = None  # the store's size when the logs were last measured
        self._available_bytes = 0
        self._added_bytes = 0

    def begin(self, authority: Authority, key_of: Callable[[int], PublicKey | None]) -> None:
        """Refresh the available space and the set `full`. Call this before each transaction.

        `key_of` returns the key of the log with a given number.
        """
        size, free = self._disk.size_bytes(), self._disk.free_bytes()
        self._available_bytes = free - min(RESERVE_BYTES, (size + free) // 8)
        if (
            self._measured_size is None
            or size < self._measured_size
            or self._added_bytes > max(_REMEASURE_BYTES, free // 16)
        ):
            self._measured_size, self._added_bytes = size, 0
            self._bytes_by_log = dict(self._disk.log_bytes())
            self._sum_by_agency(authority, key_of)
        elif self.full and authority is not self._authority:
            self._sum_by_agency(authority, key_of)
        resume_limit = self._available_bytes - self._available_bytes // _HEADROOM_PARTS
        used_bytes = {agency: min(self._bytes_by_agency.get(agency, 0), ENOUGH_BYTES) for agency in self.full}
        self.full = frozenset(agency for agency in self.full if used_bytes[agency] > resume_limit)

    def _sum_by_agency(self, authority: Authority, key_of: Callable[[int], PublicKey | None]) -> None:
        """Sum each agency's use over its active keys, so that revoking a flooding key frees the others."""
        self._authority = authority
        agencies: dict[str, int] = defaultdict(int)
        for number, size in self._bytes_by_log.items():
            key = key_of(number)
            standing = authority.of(key) if key is not None else None
            if standing is not None and standing.ended is None and not authority.certifies(standing.key):
                agencies[standing.agency] += size
        self._bytes_by_agency = dict(agencies)

    def takes(self, authority: Authority, key: PublicKey, number: int, size_bytes: int, *, written: bool) -> bool:
        """Reserve `size_bytes` more for the log with this key and number. Return False if that exceeds the quota.

        `written` is True for entries that were written on this machine.
        """
        standing = authority.of(key)
        if standing is not None and not authority.certifies(key):
            used_bytes = self._bytes_by_log.get(number, 0) if written else self._bytes_by_agency.get(standing.agency, 0)
            if min(used_bytes, ENOUGH_BYTES) + size_bytes > self._available_bytes:
                if not written:
                    self.full |= {standing.agency}
                return False
            self._bytes_by_agency[standing.agency] = self._bytes_by_agency.get(standing.agency, 0) + size_bytes
        self._bytes_by_log[number] = self._bytes_by_log.get(number, 0) + size_bytes
        self._available_bytes -= size_bytes
        self._added_bytes += size_bytes
        return True

    def lacks(self, authority: Authority, key: PublicKey) -> bool:
        """Return True if the key's agency is over its quota, so that requesting more of this log would be useless."""
        standing = authority.of(key)
        return standing is not None and standing.agency in self.full and not authority.certifies(key)
