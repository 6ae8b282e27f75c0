"""Estimates how many entries are still to be fetched from peers, and how long that will take. No I/O, no clock.

It does not report a fetch that is over in a moment, or entries that a peer announces and never sends. It keeps
reporting after a link is lost, because the entries are still missing then.
"""

from collections import deque
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from node.engine.peer import Peer
from node.engine.sync import Sync

_SECOND_NS: Final = 10**9
_BRIEF_NS: Final = 3 * _SECOND_NS  # a shorter fetch is not worth reporting
_STALLED_NS: Final = 120 * _SECOND_NS  # a connected peer that sends no entry for this long will not send them
_DISCONNECTED_NS: Final = 3600 * _SECOND_NS  # the same limit for a peer whose link is lost
_FINDING_NS: Final = 30 * _SECOND_NS  # from a hello until the first want, at 2.4 kbit/s
_MANY_ENTRIES: Final = 100  # programs that count entries differently differ by fewer than this
_SAMPLES_MAX: Final = 100  # progress samples, at least a second apart, so the rate covers the last minutes


@dataclass(frozen=True, slots=True)
class BacklogEstimate:
    """The number of entries known to be missing, and the seconds until all are here (None if nothing is arriving)."""

    entries: int
    seconds: int | None


class Backlog:
    """Follows the requests that `sync` makes to `peers`, and the entries that arrive for them."""

    def __init__(self, ledger: Ledger, sync: Sync, peers: Mapping[PublicKey, Peer]) -> None:
        self._ledger = ledger
        self._sync = sync
        self._peers = peers
        # log -> the size that was requested, and from which peer
        self._requested: dict[PublicKey, tuple[int, PublicKey]] = {}
        self._began_ns = 0
        self._hello: tuple[Peer, int] | None = None  # the last peer that said it holds many more, and when
        self._arrived_count = 0
        self._samples: deque[tuple[int, int]] = deque(maxlen=_SAMPLES_MAX)  # (mono_ns, entries arrived by then)

    def greeted(self, peer: Peer, mono_ns: int) -> None:
        """Note a link's first hello, if the peer says that it holds many more entries than this node."""
        if (peer.entries or 0) - self._ledger.entries >= _MANY_ENTRIES:
            self._hello = peer, mono_ns

    def asked(self, key: PublicKey, mono_ns: int) -> None:
        """Note that a want for the log `key` is being sent."""
        wanted = self._sync.wanting.get(key)
        if wanted is None:
            return  # it is a search for a fork
        # the peer sent nothing the last time
        is_repeat = self._requested.get(key) == (wanted.end, wanted.peer) and not self._samples
        if not self._requested or (mono_ns - self._last_progress_ns() > _STALLED_NS and not is_repeat):
            self._began_ns = mono_ns
            self._samples.clear()  # a long pause says nothing of the rate
        self._requested[key] = wanted.end, wanted.peer

    def arrived(self, key: PublicKey, end: int, count: int, mono_ns: int) -> None:
        """Note that a log has grown by `count` entries, to the size `end`."""
        if key not in self._requested:
            return
        self._arrived_count += count
        if self._samples and mono_ns - self._samples[-1][0] < _SECOND_NS:
            self._samples[-1] = self._samples[-1][0], self._arrived_count
        else:
            self._samples.append((mono_ns, self._arrived_count))
        if end >= self._requested[key][0]:
            del self._requested[key]

    def settled(self, peer: PublicKey) -> None:
        """Stop expecting entries from a peer, because it holds the same as this node."""
        self._requested = {key: request for key, request in self._requested.items() if request[1] != peer}

    def rest(self, mono_ns: int) -> BacklogEstimate | None:
        """Return what is still to be fetched; None if nothing is, or it will take only a moment.

        Cost: O(logs behind).
        """
        if not self._requested or mono_ns - self._began_ns < _BRIEF_NS:
            return self._estimate_from_hello(mono_ns)
        quiet_ns = mono_ns - self._last_progress_ns()
        arriving = unreachable = 0
        for key, (end, source) in self._requested.items():
            missing, peer = max(0, end - self._ledger.heads.get(key).size), self._peers.get(source)
            if key in self._sync.wanting:
                arriving += missing
            elif peer is None or peer.life.asked_ns is not None:
                unreachable += missing
        new_peers = [peer for peer in self._peers.values() if peer.same_ms is None and not peer.compared]
        claimed = max((peer.entries or 0 for peer in new_peers if self._sync.is_wanting(peer.key)), default=0)
        # also count the logs whose certificates have not arrived yet
        arriving = max(arriving, claimed - self._ledger.entries - unreachable)
        if arriving and quiet_ns < _STALLED_NS:
            # A busy network always has a few entries on their way.
            seconds = self._estimate_seconds(arriving + unreachable, mono_ns)
            return (
                BacklogEstimate(arriving + unreachable, seconds)
                if seconds is None or seconds * _SECOND_NS >= _BRIEF_NS
                else None
            )
        return (
            BacklogEstimate(unreachable, None)
            if unreachable and self._samples and quiet_ns < _DISCONNECTED_NS
            else None
        )

    def _estimate_from_hello(self, mono_ns: int) -> BacklogEstimate | None:
        """Return how many more entries a new peer claimed in its hello; None if that is few or no longer current.

        This covers the seconds that finding the logs takes on a slow link.
        """
        peer, hello_ns = self._hello or (None, 0)
        if peer is None or self._peers.get(peer.key) is not peer or peer.same_ms is not None or peer.compared:
            return None
        extra_entries, room = (peer.entries or 0) - self._ledger.entries, self._ledger.room
        is_due = _SECOND_NS <= mono_ns - hello_ns < _FINDING_NS and not (room is not None and room.full)
        return BacklogEstimate(extra_entries, None) if is_due and extra_entries >= _MANY_ENTRIES else None

    def _last_progress_ns(self) -> int:
        """Return when an entry last arrived, or else when the fetch began."""
        return self._samples[-1][0] if self._samples else self._began_ns

    def _estimate_seconds(self, entries: int, mono_ns: int) -> int | None:
        """Return the seconds that `entries` will take at the recent rate, or None if the rate is not known yet."""
        if len(self._samples) < 2:
            return None
        first_ns, first_count = self._samples[0]
        return entries * (mono_ns - first_ns) // ((self._arrived_count - first_count) * _SECOND_NS)
