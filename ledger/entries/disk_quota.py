"""Disk quotas: a heavy writer cannot use up the space that others need. A local rule, not part of validity.

| what comes                                  | is taken in while                                                      |
|---------------------------------------------|------------------------------------------------------------------------|
| acts, and what else those write who certify | the disk takes it                                                      |
| what is written on this machine             | 1 GiB is left, or more than the writer's log takes                     |
| what others bring                           | 1 GiB is left, or more than all officers and nodes of that agency take |

So a flood leaves 1 GiB free, or half of a small disk. There is always room for a revocation, for other agencies, and
for local writers. Entries that were set aside arrive by themselves once there is room again, after an erasure or on a
larger disk. RESERVE_BYTES are kept for acts alone.

The size of a log is measured on the disk. Between measurements, new rows are added to it.
"""

from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import Final, Protocol

from keys.signing import PublicKey
from ledger.authority import Authority

RESERVE_BYTES: Final = 16 * 1024 * 1024  # some 50,000 certificates; of a small disk an eighth
ENOUGH_BYTES: Final = 1 << 30  # for all others: two million records
_AGAIN_BYTES: Final = 4 * 1024 * 1024  # that are added before it is worth while to measure again
_FREED: Final = 8  # parts: once an agency takes one less than it may, what waits is asked for


class Disk(Protocol):
    """The measurements that the quota needs from a store."""

    def size_bytes(self) -> int:
        """The bytes in use."""

    def free_bytes(self) -> int:
        """How much more it may take."""

    def log_bytes(self) -> Mapping[int, int]:
        """The bytes that each log's rows take, by log number. Cost: O(blocks), about 0.2 us each."""


class DiskQuota:
    """The disk use of each log and agency. For the committing thread; any thread may read `full`."""

    def __init__(self, disk: Disk) -> None:
        self.full: frozenset[str] = frozenset()  # agencies with entries that were set aside for lack of room
        self._disk = disk
        self._logs: dict[int, int] = {}  # number -> bytes
        self._agencies: dict[str, int] = {}
        self._authority: Authority | None = None  # by which they were summed up
        self._measured: int | None = None  # the store's size when that was measured
        self._left = 0
        self._added = 0

    def begin(self, authority: Authority, key_of: Callable[[int], PublicKey | None]) -> None:
        """Before each transaction: how much is left. key_of: of a log's number."""
        size, free = self._disk.size_bytes(), self._disk.free_bytes()
        self._left = free - min(RESERVE_BYTES, (size + free) // 8)
        if self._measured is None or size < self._measured or self._added > max(_AGAIN_BYTES, free // 16):
            self._measured, self._added = size, 0
            self._logs = dict(self._disk.log_bytes())
            self._sum_up(authority, key_of)
        elif self.full and authority is not self._authority:
            self._sum_up(authority, key_of)
        may = self._left - self._left // _FREED
        taken = {agency: min(self._agencies.get(agency, 0), ENOUGH_BYTES) for agency in self.full}
        self.full = frozenset(agency for agency in self.full if taken[agency] > may)

    def _sum_up(self, authority: Authority, key_of: Callable[[int], PublicKey | None]) -> None:
        """Sum each agency's use over its active keys, so that revoking a flooding key frees the others."""
        self._authority = authority
        agencies: dict[str, int] = defaultdict(int)
        for number, size in self._logs.items():
            key = key_of(number)
            standing = authority.of(key) if key is not None else None
            if standing is not None and standing.ended is None and not authority.certifies(standing.key):
                agencies[standing.agency] += size
        self._agencies = dict(agencies)

    def takes(self, authority: Authority, key: PublicKey, number: int, size_bytes: int, *, written: bool) -> bool:
        """Whether there is room for that many bytes more in a log; they are counted then. written: on this machine."""
        standing = authority.of(key)
        if standing is not None and not authority.certifies(key):
            taken = self._logs.get(number, 0) if written else self._agencies.get(standing.agency, 0)
            if min(taken, ENOUGH_BYTES) + size_bytes > self._left:
                self.full |= frozenset() if written else {standing.agency}
                return False
            self._agencies[standing.agency] = self._agencies.get(standing.agency, 0) + size_bytes
        self._logs[number] = self._logs.get(number, 0) + size_bytes
        self._left -= size_bytes
        self._added += size_bytes
        return True

    def lacks(self, authority: Authority, key: PublicKey) -> bool:
        """Whether nothing more of a log is to be asked for: others would bring it in vain."""
        standing = authority.of(key)
        return standing is not None and standing.agency in self.full and not authority.certifies(key)
