"""How many entries peers hold that are still to come, and how long they will take. No I/O, no clock.

It says nothing of a fetch that is over in a moment, nor of entries that a peer names and never sends. It outlasts a
link that goes dark, because the entries are still missing then.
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
_BRIEF_NS: Final = 3 * _SECOND_NS  # a shorter fetch is not worth a word
_STALLED_NS: Final = 120 * _SECOND_NS  # without an entry from a peer that is there: it will not send them
_DARK_NS: Final = 3600 * _SECOND_NS  # the same where the link is gone
_FINDING_NS: Final = 30 * _SECOND_NS  # from a hello until the first want, at 2.4 kbit/s
_MANY: Final = 100  # entries: programs that count otherwise differ by fewer
_SAMPLES_MAX: Final = 100  # of progress, a second apart at least: the rate is of the last minutes


@dataclass(frozen=True, slots=True)
class StillToCome:
    """Entries that are known to be missing. seconds: until all are here; None: nothing arrives now."""

    entries: int
    seconds: int | None


class Backlog:
    """Follows the wants of `sync` over `peers`."""

    def __init__(self, ledger: Ledger, sync: Sync, peers: Mapping[PublicKey, Peer]) -> None:
        self._ledger = ledger
        self._sync = sync
        self._peers = peers
        self._ends: dict[PublicKey, tuple[int, PublicKey]] = {}  # log -> the size that was asked for, and of whom
        self._began_ns = 0
        self._hello: tuple[Peer, int] | None = None  # the last peer that said it holds many more, and when
        self._come = 0
        self._samples: deque[tuple[int, int]] = deque(maxlen=_SAMPLES_MAX)  # mono_ns, and `_come` by then

    def greeted(self, peer: Peer, mono_ns: int) -> None:
        """A link's first hello has come."""
        if (peer.entries or 0) - self._ledger.entries >= _MANY:
            self._hello = peer, mono_ns

    def asked(self, key: PublicKey, mono_ns: int) -> None:
        """Note the want for a log that is being sent."""
        wanted = self._sync.wanting.get(key)
        if wanted is None:
            return  # it is a search for a fork
        is_again = self._ends.get(key) == (wanted.end, wanted.peer) and not self._samples  # it sent none before
        if not self._ends or (mono_ns - self._last_ns() > _STALLED_NS and not is_again):
            self._began_ns = mono_ns
            self._samples.clear()  # a long pause says nothing of the rate
        self._ends[key] = wanted.end, wanted.peer

    def arrived(self, key: PublicKey, end: int, count: int, mono_ns: int) -> None:
        """A log has grown by `count` entries, to `end`."""
        if key not in self._ends:
            return
        self._come += count
        if self._samples and mono_ns - self._samples[-1][0] < _SECOND_NS:
            self._samples[-1] = self._samples[-1][0], self._come
        else:
            self._samples.append((mono_ns, self._come))
        if end >= self._ends[key][0]:
            del self._ends[key]

    def settled(self, peer: PublicKey) -> None:
        """That peer holds the same as this node: nothing more is to come from it."""
        self._ends = {key: asked for key, asked in self._ends.items() if asked[1] != peer}

    def rest(self, mono_ns: int) -> StillToCome | None:
        """What is still to come; None if nothing is, or not for long. Cost: O(logs that are behind)."""
        if not self._ends or mono_ns - self._began_ns < _BRIEF_NS:
            return self._by_hello(mono_ns)
        quiet_ns = mono_ns - self._last_ns()
        wanted = dark = 0
        for key, (end, source) in self._ends.items():
            lacking, peer = max(0, end - self._ledger.heads.get(key).size), self._peers.get(source)
            if key in self._sync.wanting:
                wanted += lacking
            elif peer is None or peer.life.asked_ns is not None:
                dark += lacking
        firsts = [peer for peer in self._peers.values() if peer.same_ms is None and not peer.compared]
        said = max((peer.entries or 0 for peer in firsts if self._sync.is_wanting(peer.key)), default=0)
        wanted = max(wanted, said - self._ledger.entries - dark)  # of logs whose certificates are still to come, too
        if wanted and quiet_ns < _STALLED_NS:
            seconds = self._seconds(wanted + dark, mono_ns)  # a busy network always has a few entries on their way
            return StillToCome(wanted + dark, seconds) if seconds is None or seconds * _SECOND_NS >= _BRIEF_NS else None
        return StillToCome(dark, None) if dark and self._samples and quiet_ns < _DARK_NS else None

    def _by_hello(self, mono_ns: int) -> StillToCome | None:
        """What a new peer has said that it holds beyond this node: on a slow link, finding the logs takes seconds."""
        peer, hello_ns = self._hello or (None, 0)
        if peer is None or self._peers.get(peer.key) is not peer or peer.same_ms is not None or peer.compared:
            return None
        more, room = (peer.entries or 0) - self._ledger.entries, self._ledger.room
        is_due = _SECOND_NS <= mono_ns - hello_ns < _FINDING_NS and not (room is not None and room.full)
        return StillToCome(more, None) if is_due and more >= _MANY else None

    def _last_ns(self) -> int:
        """When an entry last came, or the fetch began."""
        return self._samples[-1][0] if self._samples else self._began_ns

    def _seconds(self, entries: int, mono_ns: int) -> int | None:
        if len(self._samples) < 2:
            return None
        first_ns, first = self._samples[0]
        return entries * (mono_ns - first_ns) // ((self._come - first) * _SECOND_NS)
