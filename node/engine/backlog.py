"""Tracks the entries that peers are known to have and this node lacks, and estimates their time. No I/O, no clock.

They stay missing when their link is lost, for however long, until they arrive or their source is revoked. Only a peer
that stays linked and sends none of what it announced is no longer believed.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.shortfall import PeerHolding, count_missing, measure_shortfall
from node.engine.peer import Peer
from node.engine.sync import Sync

_SECOND_NS: Final = 10**9
BRIEF_NS: Final = _SECOND_NS  # entries that were announced more recently are waited for instead of being reported
_STALLED_NS: Final = 120 * _SECOND_NS  # a connected peer that sends nothing for this long will not send the entries
_FINDING_NS: Final = 30 * _SECOND_NS  # from a hello until the first want, at 2.4 kbit/s
_MANY_ENTRIES: Final = 100  # programs that count entries differently differ by fewer than this
_SAMPLES_MAX: Final = 100  # progress samples, at least a second apart, so the rate covers the last minutes


@dataclass(frozen=True, slots=True)
class BacklogEstimate:
    """The number of entries known to be missing, and the seconds until all are here (None if nothing is arriving)."""

    entries: int
    seconds: int | None
    is_linked: bool  # with a peer that has some of them
    is_in_node_logs: bool = False  # all of them are known to be


@dataclass(slots=True)
class _Expected:
    holding: PeerHolding
    since_ns: int  # since when entries are known to be missing
    told_ns: int  # since when from this source


class Backlog:
    """Follows the hellos of `peers`, the requests that `sync` makes to them, and the entries that arrive."""

    def __init__(self, ledger: Ledger, sync: Sync, peers: Mapping[PublicKey, Peer]) -> None:
        self._ledger = ledger
        self._sync = sync
        self._peers = peers
        self._logs: dict[PublicKey, _Expected] = {}  # by log: the largest size that was requested
        self._totals: dict[PublicKey, _Expected] = {}  # by peer: the size in its hello, until its logs are known
        self._progress_ns: dict[PublicKey, int] = {}  # by linked peer: when it said hello, or last sent what was wanted
        self._arrived_count = 0
        self._samples: deque[tuple[int, int]] = deque(maxlen=_SAMPLES_MAX)  # (mono_ns, entries arrived by then)

    # -- events ---------------------------------------------------------------------------------------

    def greeted(self, peer: Peer, mono_ns: int) -> None:
        """Note a link's first hello, in which the peer says how many entries it holds."""
        self._progress_ns[peer.key] = mono_ns
        self._samples.clear()  # the pause between two links says nothing of the rate
        previous = self._totals.pop(peer.key, None)
        if (peer.entries or 0) - self._ledger.entries >= (1 if previous else _MANY_ENTRIES):
            since_ns = previous.since_ns if previous else mono_ns
            self._totals[peer.key] = _Expected(PeerHolding(peer.key, None, peer.entries or 0), since_ns, mono_ns)

    def asked(self, key: PublicKey, mono_ns: int) -> None:
        """Note that a want for the log `key` is being sent."""
        wanted, previous = self._sync.wanting.get(key), self._logs.get(key)
        if wanted is None:
            return  # it is a search for a fork
        if not self._logs or (self._samples and mono_ns - self._samples[-1][0] > _STALLED_NS):
            self._samples.clear()
        expected = _Expected(PeerHolding(wanted.peer, key, wanted.end), mono_ns, mono_ns)
        if previous is not None and self._is_believed(previous, mono_ns):
            if previous.holding.size > wanted.end:
                return
            expected.since_ns = previous.since_ns
        if previous is not None and previous.holding.source == wanted.peer:
            expected.since_ns, expected.told_ns = previous.since_ns, previous.told_ns  # asking again is no progress
        self._logs[key] = expected

    def progressed(self, peer: PublicKey, mono_ns: int) -> None:
        """Note that a peer is sending what it was asked for, or has only now been asked."""
        if peer in self._progress_ns:
            self._progress_ns[peer] = mono_ns

    def arrived(self, key: PublicKey, end: int, count: int, mono_ns: int) -> None:
        """Note that a log has grown by `count` entries, to the size `end`."""
        if (expected := self._logs.get(key)) is None:
            return
        self.progressed(expected.holding.source, mono_ns)
        self._arrived_count += count
        if self._samples and mono_ns - self._samples[-1][0] < _SECOND_NS:
            self._samples[-1] = self._samples[-1][0], self._arrived_count
        else:
            self._samples.append((mono_ns, self._arrived_count))
        if end >= expected.holding.size:
            del self._logs[key]

    def fetched(self, peer: PublicKey) -> None:
        """Forget the size in a peer's hello, because all that was wanted after it has arrived."""
        self._totals.pop(peer, None)

    def settled(self, peer: PublicKey) -> None:
        """Stop expecting entries from a peer, because it holds the same as this node."""
        self._logs = {key: expected for key, expected in self._logs.items() if expected.holding.source != peer}
        self._totals.pop(peer, None)

    def leaving(self, peer: PublicKey, mono_ns: int) -> None:
        """Forget what a peer was no longer believed to have, before its link is removed. The rest stays missing."""
        for table in (self._logs, self._totals):
            for key, expected in list(table.items()):
                if expected.holding.source == peer and not self._is_believed(expected, mono_ns):
                    del table[key]
        self._progress_ns.pop(peer, None)

    def restore(self, holdings: Iterable[PeerHolding], mono_ns: int) -> None:
        """Expect again what `holdings` returned before a restart."""
        for holding in holdings:
            table = self._totals if holding.log is None else self._logs
            table[holding.log or holding.source] = _Expected(holding, mono_ns - BRIEF_NS, mono_ns)

    # -- queries --------------------------------------------------------------------------------------

    def holdings(self, mono_ns: int) -> list[PeerHolding]:
        """Return what peers are believed to have beyond this node's ledger."""
        return [expected.holding for expected in self._missing(mono_ns)]

    def missing_since_ns(self, mono_ns: int) -> int | None:
        """Return since when the oldest of the missing entries is known, or None if none is missing."""
        return min((expected.since_ns for expected in self._missing(mono_ns)), default=None)

    def rest(self, mono_ns: int) -> BacklogEstimate | None:
        """Return what is still to be fetched; None if nothing is, or only since BRIEF_NS. Cost: O(logs behind)."""
        missing = list(self._missing(mono_ns))
        if all(mono_ns - expected.since_ns < BRIEF_NS for expected in missing):
            return None
        shortfall = measure_shortfall(self._ledger, [expected.holding for expected in missing])
        is_linked = any(expected.holding.source in self._peers for expected in missing)
        seconds = self._estimate_seconds(shortfall.entries, mono_ns) if is_linked else None
        return BacklogEstimate(shortfall.entries, seconds, is_linked, shortfall.is_in_node_logs)

    def _missing(self, mono_ns: int) -> Iterator[_Expected]:
        """Yield each believed holding that goes beyond this node's ledger."""
        for expected in (*self._logs.values(), *self._totals.values()):
            if count_missing(self._ledger, expected.holding) and self._is_believed(expected, mono_ns):
                yield expected

    def _is_believed(self, expected: _Expected, mono_ns: int) -> bool:
        """Return whether the source is still a node, and has not been linked for long without sending the entries."""
        source = expected.holding.source
        if source not in self._progress_ns:
            return self._ledger.awaited or self._ledger.authority.is_node(source)
        if expected.holding.log is not None and self._sync.is_postponed(expected.holding.log):
            return True  # the source has not been asked yet
        is_finding = expected.holding.log is None and not self._sync.is_wanting(source)
        quiet_ns = mono_ns - max(expected.told_ns, self._progress_ns[source])
        return quiet_ns < (_FINDING_NS if is_finding else _STALLED_NS)

    def _estimate_seconds(self, entries: int, mono_ns: int) -> int | None:
        """Return the seconds that `entries` will take at the recent rate, or None if the rate is not known yet."""
        if len(self._samples) < 2:
            return None
        first_ns, first_count = self._samples[0]
        return entries * (mono_ns - first_ns) // ((self._arrived_count - first_count) * _SECOND_NS)
