"""Which nodes are reached through which peer, where not all are linked with all (SPEC.md 18.4). No I/O, no clock.

Each node tells its peers how many links away every other node is, and later only what changed. A node that is gone
seems to move further away with each round, until it is beyond HOPS_MAX. Entries do not follow these routes: they say
whom to dial, whom to report as missing, and where a call goes.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final

from keys.signing import PublicKey
from node.engine.pace import RateLimit
from node.engine.peer import Peer
from node.engine.settings import MS, EngineSettings
from protocol.limits import HEADS_MAX, HOPS_MAX
from protocol.message import Routes
from protocol.reconcile import TAG_BYTES
from protocol.version import FLEETS

_ROUTES_MAX: Final = 16_384  # kept of one peer
_METERED_BURST: Final = 4  # messages that a metered peer gets without the long wait


@dataclass(slots=True)
class _Talk:
    """The routes that went over one link, by tag."""

    pace: RateLimit
    unsent: set[bytes]
    heard: dict[bytes, int] = field(default_factory=dict)
    told: dict[bytes, int] = field(default_factory=dict)
    heard_links: int | None = None  # None: the peer has said nothing
    told_links: int | None = None


class RouteTable:
    """The routes of the node `me` over `peers`, which the engine owns. It is silent until `survey` names nodes."""

    def __init__(self, me: PublicKey, peers: Mapping[PublicKey, Peer], settings: EngineSettings) -> None:
        self._me = me
        self._peers = peers
        self._settings = settings
        self._nodes: dict[bytes, PublicKey] = {}  # by tag
        self._metered: frozenset[PublicKey] = frozenset()
        self._talks: dict[PublicKey, _Talk] = {}
        self._hops: dict[bytes, int] = {}  # from here, as they are told
        self._stale: set[bytes] = set()  # tags whose hops may have changed

    def size(self) -> int:
        """How many things are held."""
        return len(self._hops) + sum(len(talk.heard) + len(talk.told) for talk in self._talks.values())

    @property
    def is_silent(self) -> bool:
        """Whether all nodes link with all, so that nothing is told."""
        return not self._nodes

    # -- what happens -----------------------------------------------------------------------------

    def survey(self, nodes: frozenset[PublicKey], metered: frozenset[PublicKey]) -> None:
        """Tell routes to these nodes from now on. metered: those that pay for each byte."""
        before, self._nodes = self._nodes, {key[:TAG_BYTES]: key for key in nodes if key != self._me}
        self._metered = metered
        self._stale |= before.keys() | self._nodes.keys()
        for talk in self._talks.values():
            talk.unsent |= self._stale

    def linked(self, peer: PublicKey) -> None:
        """A link is up."""
        self._talks[peer] = _Talk(RateLimit(self._settings.metered_wait_ms * MS, _METERED_BURST), set(self._hops))
        self._stale.add(peer[:TAG_BYTES])

    def forget(self, peer: PublicKey) -> None:
        """A link is gone."""
        self._stale |= {peer[:TAG_BYTES], *self._talks.pop(peer).heard}

    def hear(self, peer: PublicKey, routes: Routes) -> None:
        """Take what a peer says."""
        talk = self._talks[peer]
        talk.heard_links = routes.links
        for tag, hops in routes.changes:
            if not hops:
                talk.heard.pop(tag, None)
            elif tag in talk.heard or len(talk.heard) < _ROUTES_MAX:
                talk.heard[tag] = hops
            if tag in self._nodes:
                self._stale.add(tag)

    # -- what is known ----------------------------------------------------------------------------

    def through(self, node: PublicKey) -> PublicKey | None:
        """The peer, other than that node itself, that is nearest to it; None: no peer reaches it."""
        tag = node[:TAG_BYTES]
        ways = [(talk.heard[tag], peer) for peer, talk in self._talks.items() if tag in talk.heard and peer != node]
        return min(ways)[1] if ways else None

    def far(self) -> set[PublicKey]:
        """The nodes that have no link with this one, and are reached through others."""
        tags = set[bytes]().union(*(talk.heard for talk in self._talks.values()))
        return {self._nodes[tag] for tag in tags & self._nodes.keys()} - self._peers.keys()

    def is_paid_for(self, peer: PublicKey) -> bool:
        """Whether either end of the link to a peer is metered."""
        return peer in self._metered or self._me in self._metered

    def links_of(self, peer: PublicKey) -> int | None:
        """How many links a peer says that it has; None: it has not said."""
        talk = self._talks.get(peer)
        return None if talk is None else talk.heard_links

    # -- what is told -----------------------------------------------------------------------------

    def due(self, mono_ns: int) -> Iterator[tuple[Peer, Routes]]:
        """Yield each peer with what has changed for it. A metered one is told rarely, and only who is reached."""
        self._measure()
        links = len(self._peers)
        for key, talk in self._talks.items():
            peer, is_metered = self._peers[key], key in self._metered
            if peer.runs is None or FLEETS not in peer.runs.can or (is_metered and talk.pace.due_ns() > mono_ns):
                continue
            changes = self._changes(talk, key, is_metered=is_metered)
            if changes or talk.told_links is None or (talk.told_links != links and not is_metered):
                talk.told_links = links
                if is_metered:
                    talk.pace.take(mono_ns)
                for start in range(0, max(len(changes), 1), HEADS_MAX):
                    yield peer, Routes(links, tuple(changes[start : start + HEADS_MAX]))

    def later_ns(self, mono_ns: int) -> int | None:
        """When the first metered peer may be told what `due` has just held back; None: nothing waits."""
        times = (talk.pace.due_ns() for talk in self._talks.values() if talk.unsent)
        return min((at_ns for at_ns in times if at_ns > mono_ns), default=None)

    def _measure(self) -> None:
        """Count the hops to the stale nodes anew. A metered node offers no way: others shall not rely on it."""
        for tag in self._stale:
            hops = 0
            if tag in self._nodes and self._me not in self._metered:
                heard = (talk.heard.get(tag, HOPS_MAX) for talk in self._talks.values())
                hops = 1 if self._nodes[tag] in self._peers else 1 + min(heard, default=HOPS_MAX)
            before = self._hops.pop(tag, 0)
            if 0 < hops <= HOPS_MAX:
                self._hops[tag] = hops
            if before != self._hops.get(tag, 0):
                for talk in self._talks.values():
                    talk.unsent.add(tag)
        self._stale.clear()

    def _changes(self, talk: _Talk, peer: PublicKey, *, is_metered: bool) -> list[tuple[bytes, int]]:
        changes = []
        for tag in sorted(talk.unsent - {peer[:TAG_BYTES]}):
            hops = HOPS_MAX if is_metered and tag in self._hops else self._hops.get(tag, 0)
            if hops != talk.told.get(tag, 0):
                talk.told[tag] = hops
                changes.append((tag, hops))
        talk.unsent.clear()
        return changes
