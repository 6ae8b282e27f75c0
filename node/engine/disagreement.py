"""Detects linked nodes that have exchanged everything and still differ (SPEC.md 15.2). No I/O, no clock.

Two nodes compare digests repeatedly. The one that is behind fetches what it lacks, which changes its digest. If the
digests keep differing and neither changes, nothing is in transit: each has the other's entries, and counts them
differently.

| what happens                                              | what it says                                        |
|-----------------------------------------------------------|-----------------------------------------------------|
| the digests differ, and both are what they were last time | one comparison more                                 |
| one of them is another                                    | something came: the count starts anew               |
| a want was not answered, or a frame not acknowledged      | one is behind, and cannot help it: the same         |
| the link is gone                                          | the same                                            |
| the digests are equal                                     | they agree: what was found of these two is over     |
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Final

from keys.signing import PublicKey
from node.engine.events import Now

TIMES_MIN: Final = 4  # comparisons with one outcome
PARTS: Final = 20  # of the wait: a comparison that comes sooner after another is part of the same exchange
LOGS_MAX: Final = 1024  # differing logs remembered per peer
PRINT_BYTES: Final = 8  # of a digest: as much as each message of a reconciliation has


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
    released: bool = False  # the other reads the acts as version 0.1 does, and that is all the difference


class Disagreements:
    """This node's disagreements with its peers. `found` keeps one until both match, even if the link drops."""

    def __init__(self, wait_ns: int) -> None:
        self.found: dict[PublicKey, Disagreement] = {}
        self.held: dict[PublicKey, Mapping[PublicKey, int]] = {}  # of some logs, by who is linked: how much at the last
        self._wait_ns = wait_ns
        self._open: dict[PublicKey, Disagreement] = {}

    def compared(self, peer: PublicKey, ours: bytes, theirs: bytes, now: Now) -> Disagreement | None:
        """Note that two digests differ. Returns the disagreement if this comparison newly confirms it."""
        state = self._open.get(peer)
        pair = ours[:PRINT_BYTES], theirs[:PRINT_BYTES]
        if state is None or (state.ours, state.theirs) != pair:
            self._open[peer] = Disagreement(*pair, now.mono_ns, now.wall_ms, now.mono_ns)
            return None
        if now.mono_ns - state.last_ns < self._wait_ns // PARTS:
            return None
        state.times, state.last_ns = state.times + 1, now.mono_ns
        if peer in self.found or state.times < TIMES_MIN or now.mono_ns - state.since_ns < self._wait_ns:
            return None
        self.found[peer] = state
        return state

    def differ(self, peer: PublicKey, logs: Iterable[PublicKey]) -> None:
        """These logs are not the same at that peer."""
        known = self._open.get(peer)
        if known is not None:
            known.logs |= dict.fromkeys(logs)
            while len(known.logs) > LOGS_MAX:
                known.logs.popitem()

    def excuse(self, peer: PublicKey) -> None:
        """Restart the count: one side is behind through no fault of its own."""
        self._open.pop(peer, None)

    def gone(self, peer: PublicKey) -> None:
        """The link is gone. The other may come back with an older copy of its disk."""
        self.excuse(peer)
        self.held.pop(peer, None)

    def agree(self, peer: PublicKey, held: Mapping[PublicKey, int]) -> None:
        """Note that both match. held: the sizes of some logs at that moment."""
        self.held[peer] = held
        self._open.pop(peer, None)
        self.found.pop(peer, None)

    def size(self) -> int:
        """How many things are held."""
        found = sum(1 + len(known.logs) for known in (*self._open.values(), *self.found.values()))
        return found + sum(map(len, self.held.values()))
