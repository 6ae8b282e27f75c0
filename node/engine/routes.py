"""Tracks which peer leads to each node that has no link with this one (SPEC.md 18.4). No I/O, no clock.

Each node tells its peers how many links away every other node is, and later only what changed. It never tells a peer
that peer's own word back. Where links form a ring, a node that is gone still seems to move further away with each
round, until it is beyond HOPS_MAX; so a route that has just become longer is not steady. Entries do not follow these
routes: they say whom to dial, whom to report as missing, and where a call goes.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from keys.signing import PublicKey
from node.engine.pace import RateLimit
from node.engine.peer import Peer
from node.engine.settings import MS, EngineSettings
from protocol.limits import HEADS_MAX, HOPS_MAX
from protocol.message import Routes
from protocol.reconcile import TAG_BYTES

_ROUTES_MAX: Final = 16_384  # routes stored per peer
_METERED_BURST: Final = 4  # messages that a metered peer gets without the long wait
_STEADY_ROUNDS: Final = 4  # of `routes_wait_ms`; the route to a node that is gone grows at least every second round


class _Distance(NamedTuple):
    """The hops from this node to another; 0 if it is not reached."""

    hops: int
    nearest: PublicKey | None = None  # the peer whose word that is; None for a linked node
    hops_without_nearest: int = 0


@dataclass(slots=True)
class _LinkRoutes:
    """The routes received and sent over one link, as hops by the node's tag."""

    pace: RateLimit
    unsent: set[bytes]
    received: dict[bytes, int] = field(default_factory=dict)
    sent: dict[bytes, int] = field(default_factory=dict)
    received_links: int | None = None  # None: the peer has said nothing
    sent_links: int | None = None


class RouteTable:
    """The routes of the node `me` over `peers`, which the engine owns. It is silent until `survey` names nodes."""

    def __init__(self, me: PublicKey, peers: Mapping[PublicKey, Peer], settings: EngineSettings) -> None:
        self._own_key = me
        self._peers = peers
        self._settings = settings
        self._nodes: dict[bytes, PublicKey] = {}  # by tag
        self._metered: frozenset[PublicKey] = frozenset()
        self._links: dict[PublicKey, _LinkRoutes] = {}
        self._hops: dict[bytes, _Distance] = {}  # of the reached nodes, as they are sent to peers
        self._longer_ns: dict[bytes, int] = {}  # when the route to a node last became longer, or was lost
        self._stale: set[bytes] = set()  # tags whose hops may have changed

    def size(self) -> int:
        """Return the number of items held in memory."""
        return len(self._hops) + sum(len(link.received) + len(link.sent) for link in self._links.values())

    @property
    def is_silent(self) -> bool:
        """Whether no other node is known, so that no routes are sent."""
        return not self._nodes

    # -- events ---------------------------------------------------------------------------------------

    def survey(self, nodes: frozenset[PublicKey], metered: frozenset[PublicKey]) -> None:
        """Set the nodes to which routes are exchanged from now on. `metered` are those that pay for each byte."""
        previous_nodes, self._nodes = self._nodes, {key[:TAG_BYTES]: key for key in nodes if key != self._own_key}
        self._metered = metered
        self._longer_ns = {tag: at_ns for tag, at_ns in self._longer_ns.items() if tag in self._nodes}
        self._stale |= previous_nodes.keys() | self._nodes.keys()
        for link in self._links.values():
            link.unsent |= self._stale

    def linked(self, peer: PublicKey) -> None:
        """Start exchanging routes over a new link."""
        self._links[peer] = _LinkRoutes(RateLimit(self._settings.metered_wait_ms * MS, _METERED_BURST), set(self._hops))
        self._stale.add(peer[:TAG_BYTES])

    def forget(self, peer: PublicKey, mono_ns: int) -> None:
        """Drop the routes that were learned over a closed link."""
        for tag, hops in {**self._links.pop(peer).received, peer[:TAG_BYTES]: 0}.items():
            self._note_change(tag, hops, mono_ns)

    def hear(self, peer: PublicKey, routes: Routes, mono_ns: int) -> None:
        """Record the route changes and the number of links that a peer has sent."""
        link = self._links[peer]
        link.received_links = routes.links
        for tag, hops in routes.changes:
            previous_hops = link.received.get(tag)
            if not hops:
                link.received.pop(tag, None)
            elif tag in link.received or len(link.received) < _ROUTES_MAX:
                link.received[tag] = hops
            self._note_change(tag, previous_hops, mono_ns)

    def _note_change(self, tag: bytes, previous_hops: int | None, mono_ns: int) -> None:
        """Note that a peer's distance to a node has changed from `previous_hops`, and whether the route is longer."""
        if tag not in self._nodes:
            return
        self._stale.add(tag)
        remaining = (link.received[tag] for link in self._links.values() if tag in link.received)
        if previous_hops is not None and all(hops > previous_hops for hops in remaining):
            self._longer_ns[tag] = mono_ns

    # -- queries --------------------------------------------------------------------------------------

    def through(self, node: PublicKey) -> PublicKey | None:
        """Return the peer that is nearest to `node`, other than the node itself; None if no peer has a route to it."""
        tag = node[:TAG_BYTES]
        candidates = [
            (link.received[tag], peer) for peer, link in self._links.items() if tag in link.received and peer != node
        ]
        return min(candidates)[1] if candidates else None

    def far(self) -> set[PublicKey]:
        """Return the nodes that have no link with this one but are reachable through its peers."""
        tags = set[bytes]().union(*(link.received for link in self._links.values()))
        return {self._nodes[tag] for tag in tags & self._nodes.keys()} - self._peers.keys()

    def steady(self, mono_ns: int) -> set[PublicKey]:
        """Return the nodes in `far` whose routes are steady."""
        return {node for node in self.far() if self.is_steady(node, mono_ns)}

    def is_steady(self, node: PublicKey, mono_ns: int) -> bool:
        """Return False if the route to a node has just become longer, as it keeps doing when the node is gone."""
        longer_ns = self._longer_ns.get(node[:TAG_BYTES])
        return longer_ns is None or mono_ns - longer_ns >= _STEADY_ROUNDS * self._settings.routes_wait_ms * MS

    def is_metered_link(self, peer: PublicKey) -> bool:
        """Return whether either end of the link to a peer is metered."""
        return peer in self._metered or self._own_key in self._metered

    def links_of(self, peer: PublicKey) -> int | None:
        """Return the number of links that a peer says it has, or None if it has not said."""
        link = self._links.get(peer)
        return None if link is None else link.received_links

    # -- sending --------------------------------------------------------------------------------------

    def due(self, mono_ns: int) -> Iterator[tuple[Peer, Routes]]:
        """Yield each peer with its route changes.

        A metered peer gets them rarely, and only reachability, not distances.
        """
        self._update_hops()
        links = len(self._peers)
        for key, link in self._links.items():
            peer, is_metered = self._peers[key], key in self._metered
            if peer.runs is None or (is_metered and link.pace.due_ns() > mono_ns):
                continue
            changes = self._take_changes(link, key, is_metered=is_metered)
            if changes or link.sent_links is None or (link.sent_links != links and not is_metered):
                link.sent_links = links
                if is_metered:
                    link.pace.take(mono_ns)
                for start in range(0, max(len(changes), 1), HEADS_MAX):
                    yield peer, Routes(links, tuple(changes[start : start + HEADS_MAX]))

    def next_metered_ns(self, mono_ns: int) -> int | None:
        """Return when the first metered peer may be sent what `due` has held back, or None if nothing waits."""
        times = (link.pace.due_ns() for link in self._links.values() if link.unsent)
        return min((at_ns for at_ns in times if at_ns > mono_ns), default=None)

    def _update_hops(self) -> None:
        """Recompute the distances to the stale nodes, and mark changes as unsent.

        A metered node offers no routes, so that others do not rely on it.
        """
        for tag in self._stale:
            previous = self._hops.pop(tag, None)
            if tag in self._nodes and self._own_key not in self._metered and (distance := self._measure(tag)).hops:
                self._hops[tag] = distance
            if previous != self._hops.get(tag):
                for link in self._links.values():
                    link.unsent.add(tag)
        self._stale.clear()

    def _measure(self, tag: bytes) -> _Distance:
        """Return the distance to a node: 1 if it is linked, and otherwise one hop more than the nearest peer says."""
        if self._nodes[tag] in self._peers:
            return _Distance(1)
        reported_hops = ((link.received.get(tag, HOPS_MAX), peer) for peer, link in self._links.items())
        offers = sorted((hops + 1, peer) for hops, peer in reported_hops if hops < HOPS_MAX)
        return _Distance(*offers[0], offers[1][0] if len(offers) > 1 else 0) if offers else _Distance(0)

    def _take_changes(self, link: _LinkRoutes, peer: PublicKey, *, is_metered: bool) -> list[tuple[bytes, int]]:
        """Return the (tag, hops) that differ from what the peer was last sent, and record them as sent."""
        changes = []
        for tag in sorted(link.unsent - {peer[:TAG_BYTES]}):
            distance = self._hops.get(tag, _Distance(0))
            hops = distance.hops_without_nearest if distance.nearest == peer else distance.hops
            hops = HOPS_MAX if is_metered and hops else hops
            if hops != link.sent.get(tag, 0):
                link.sent[tag] = hops
                changes.append((tag, hops))
        link.unsent.clear()
        return changes
