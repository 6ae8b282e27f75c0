"""Detects linked nodes that have exchanged everything and still differ (SPEC.md 15.2). No I/O, no clock.

Two nodes compare digests repeatedly. The one that is behind fetches what it lacks, which changes its digest. If the
digests keep differing and neither changes, nothing is in transit: each has the other's entries, and counts them
differently.

| what happens                                              | what it means                                       |
|-----------------------------------------------------------|-----------------------------------------------------|
| the digests differ, and both are what they were last time | one more comparison is counted                      |
| one of them has changed                                   | something arrived: the count restarts               |
| a want was not answered, or a frame not acknowledged      | one is behind without fault: the count restarts     |
| the link is gone                                          | the count restarts                                  |
| the digests are equal                                     | they agree: any disagreement between them ends      |
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Final

from keys.signing import PublicKey
from node.engine.events import Now

TIMES_MIN: Final = 4  # comparisons with the same pair of digests, before a disagreement is confirmed
PARTS: Final = 20  # comparisons less than 1/PARTS of the wait apart belong to the same exchange, and count once
LOGS_MAX: Final = 1024  # differing logs remembered per peer
PRINT_BYTES: Final = 8  # of a digest: as many as each message of a reconciliation contains


@dataclass(slots=True)
class Disagreement:
    """A lasting difference between this node's digest and a peer's."""

    ours: bytes  # the first PRINT_BYTES of the digest
    theirs: bytes
    since_ns: int  # mono
    since_ms: int  # wall
    last_ns: int  # mono: when they were last compared
    times: int = 1
    logs: dict[PublicKey, None] = field(default_factory=dict)  # the logs known to differ


class Disagreements:
    """This node's disagreements with its peers. `found` keeps one until both match, even if the link drops."""

    def __init__(self, wait_ns: int) -> None:
        self.found: dict[PublicKey, Disagreement] = {}
        # linked peer -> the sizes of some logs when both last matched
        self.held: dict[PublicKey, Mapping[PublicKey, int]] = {}
        self._wait_ns = wait_ns
        self._suspected: dict[PublicKey, Disagreement] = {}

    def compared(self, peer: PublicKey, ours: bytes, theirs: bytes, now: Now) -> Disagreement | None:
        """Note that two digests differ. Returns the disagreement if this comparison newly confirms it."""
        state = self._suspected.get(peer)
        pair = ours[:PRINT_BYTES], theirs[:PRINT_BYTES]
        if state is None or (state.ours, state.theirs) != pair:
            self._suspected[peer] = Disagreement(*pair, now.mono_ns, now.wall_ms, now.mono_ns)
            return None
        if now.mono_ns - state.last_ns < self._wait_ns // PARTS:
            return None
        state.times, state.last_ns = state.times + 1, now.mono_ns
        if peer in self.found or state.times < TIMES_MIN or now.mono_ns - state.since_ns < self._wait_ns:
            return None
        self.found[peer] = state
        return state

    def differ(self, peer: PublicKey, logs: Iterable[PublicKey]) -> None:
        """Note that these logs differ at a peer, if a disagreement with it is suspected."""
        disagreement = self._suspected.get(peer)
        if disagreement is not None:
            disagreement.logs |= dict.fromkeys(logs)
            while len(disagreement.logs) > LOGS_MAX:
                disagreement.logs.popitem()

    def excuse(self, peer: PublicKey) -> None:
        """Restart the count: one side is behind through no fault of its own."""
        self._suspected.pop(peer, None)

    def gone(self, peer: PublicKey) -> None:
        """Reset what is known about a peer whose link has closed. It may come back with an older copy of its disk."""
        self.excuse(peer)
        self.held.pop(peer, None)

    def agree(self, peer: PublicKey, held: Mapping[PublicKey, int]) -> None:
        """Note that both match. held: the sizes of some logs at that moment."""
        self.held[peer] = held
        self._suspected.pop(peer, None)
        self.found.pop(peer, None)

    def size(self) -> int:
        """Return the number of items held in memory."""
        count = sum(1 + len(disagreement.logs) for disagreement in (*self._suspected.values(), *self.found.values()))
        return count + sum(map(len, self.held.values()))
