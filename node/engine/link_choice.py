"""Chooses which nodes to dial when not every node links with every other (SPEC.md 18.3). No I/O, no clock.

| a node dials                                       | when                                              |
|----------------------------------------------------|---------------------------------------------------|
| the best of those that can relay its entries       | while it has fewer such links than it wants       |
| one node that no route reaches                     | now and then: so that a split network reconnects  |
| a node with which it wishes to exchange a file     | at once, and the link lasts while the file moves  |

Nodes that were linked before and failed least often come first, then those in the settings. A hash of both keys breaks
ties, so both sides agree. Nobody relies on a metered node to relay entries, and it closes the links that it can spare.
"""

from collections.abc import Collection, Container, Mapping, Sequence
from dataclasses import dataclass
from hashlib import sha256
from typing import Final

from keys.signing import PublicKey
from node.engine.engine import Engine
from node.engine.events import Now

LINKS: Final = 8  # the number of links that a node opens unless its settings say otherwise
METERED_LINKS_MAX: Final = 2  # a node that is set to so few pays for each byte
_SECOND_NS: Final = 10**9
_PROBE_S: Final = 15  # between dials to nodes that no route reaches, at least
_PROBE_S_A_NODE: Final = 2  # per node in the fleet, so that the whole fleet does not dial a returning node at once
_METERED_PROBE_S: Final = 600
_WISH_S: Final = 120  # how long a link for a file stays open after its last use
_WISHES_MAX: Final = 4
_SETTLED_MS: Final = 20_000  # a younger link may not have sent its routes yet


@dataclass(frozen=True, slots=True)
class FleetSummary:
    """The certified nodes, as their logs describe them.

    running: how many have ever written. dialable: those that publish addresses.
    """

    nodes: frozenset[PublicKey] = frozenset()
    running: int = 0
    dialable: frozenset[PublicKey] = frozenset()
    metered: frozenset[PublicKey] = frozenset()

    @property
    def is_sparse(self) -> bool:
        """Whether some nodes stay without a link although they could have one."""
        return len(self.nodes) > LINKS + 1 or bool(self.metered)


def is_metered(links: int) -> bool:
    """Return whether a node that is set to open `links` links is taken to pay for each byte."""
    return 0 < links <= METERED_LINKS_MAX


class LinkChoice:
    """Chooses the links of the node of `engine`.

    links: its setting for the number of links. given: the nodes in its settings. known: the nodes it was linked to
    before.
    """

    def __init__(self, engine: Engine, links: int, given: Sequence[PublicKey], known: Container[PublicKey]) -> None:
        self.census = FleetSummary()
        self._engine = engine
        self._links_wanted = links or LINKS
        self._is_metered = is_metered(links)
        # An invitation names all nodes in one order: if every newcomer followed it, all would dial the same few.
        self._configured_ranks = {key: at if len(given) <= LINKS else 0 for at, key in enumerate(given)}
        self._linked_before = known
        self._turns = 0
        self._wishes: dict[PublicKey, int] = {}  # node -> until mono_ns
        self._probed: dict[PublicKey, int] = {}  # node -> when, mono_ns
        self._probe_ns: int | None = None  # when the next is due

    def choose_to_dial(
        self, due: Mapping[PublicKey, int], dialling: Collection[PublicKey], now: Now
    ) -> list[PublicKey]:
        """Return the nodes to start dialling.

        `due` maps the nodes that may be dialled now to their number of failures.
        """
        if not self.census.is_sparse:
            return list(due)
        engine, metered = self._engine, self.census.metered
        wished = [key for key in due if self._is_wished(key, now)]
        full = {key for key in due if engine.turned_away.get(key, 0) > now.mono_ns}
        avoided = full | metered
        pending = set(dialling) - metered if engine.peers else dialling
        free_slots = self._links_wanted - len(self._relaying_peers()) - len(pending)
        chosen: list[PublicKey] = []
        if free_slots > 0:
            usable = due.keys() - avoided if engine.peers else due.keys()
            chosen = sorted(
                usable, key=lambda key: (key in avoided, self._dial_priority(key, due[key]), self._tie_breaker(key))
            )
            del chosen[free_slots:]
            self._turns += bool(chosen)
        return list(dict.fromkeys([*wished, *chosen, *self._choose_unreachable(due.keys() - full, now)]))

    def _dial_priority(self, node: PublicKey, failures: int) -> tuple[int, int]:
        """Return a sort key for dialling: lower is better.

        It alternates between putting earlier peers first and putting few failures first. So an earlier peer need not
        wait for hundreds of nodes that never answer, nor they for it.
        """
        is_new = node not in self._linked_before
        return (failures, is_new) if self._turns % 2 else (is_new, failures)

    def _choose_unreachable(self, due: set[PublicKey], now: Now) -> list[PublicKey]:
        """Return the node without a route that was tried longest ago, as a list of one; [] if no probe is due."""
        engine = self._engine
        is_due = self._probe_ns is not None and now.mono_ns >= self._probe_ns
        if is_due or self._probe_ns is None:
            wait_s = _METERED_PROBE_S if self._is_metered else max(_PROBE_S, _PROBE_S_A_NODE * len(self.census.nodes))
            self._probe_ns = now.mono_ns + wait_s * _SECOND_NS
        if not is_due or (self._is_metered and all(engine.routes.links_of(peer) is None for peer in engine.peers)):
            return []  # until routes have come, a metered node would dial everybody
        unreachable = due - engine.routes.far() - (self.census.metered if self._is_metered else set())
        chosen = sorted(unreachable, key=lambda key: (self._probed.get(key, 0), self._tie_breaker(key)))[:1]
        self._probed |= dict.fromkeys(chosen, now.mono_ns)
        return chosen

    def choose_to_close(self, now: Now) -> PublicKey | None:
        """Return a peer whose link can be closed, or None: any spare link of a metered node, or one made for a file."""
        engine = self._engine
        self._wishes = {key: until for key, until in self._wishes.items() if until > now.mono_ns or key in engine.peers}
        carriers = self._relaying_peers() - {key for key in self._wishes if self._is_wished(key, now)}
        closable = (key for key in engine.peers if self._is_metered or key in self._wishes)
        spare = [key for key in closable if self._is_spare(key, carriers, now)]
        return max(spare, key=lambda key: (key in self._wishes, self._tie_breaker(key)), default=None)

    def _is_spare(self, key: PublicKey, carriers: set[PublicKey], now: Now) -> bool:
        """Return whether nothing is lost if the link to this peer is closed. `carriers` relay this node's entries."""
        peer, routes = self._engine.peers[key], self._engine.routes
        if self._is_wished(key, now) or len(carriers - {key}) < self._links_wanted:
            return False
        if abs(now.wall_ms - peer.since_ms) < _SETTLED_MS:
            return False
        return not peer.to_send and routes.through(key) is not None

    def request_link(self, node: PublicKey, now: Now) -> bool:
        """Ask for a temporary link to a node, to exchange a file. Return False if there are too many such requests."""
        others = sum(self._is_wished(key, now) for key in self._wishes if key != node)
        if others >= (1 if self._is_metered else _WISHES_MAX):
            return False
        self._wishes[node] = now.mono_ns + _WISH_S * _SECOND_NS
        return True

    def used(self, peer: PublicKey, now: Now) -> None:
        """Note that part of a file went over a link. If the link was made for a file, it stays open longer."""
        if peer in self._wishes:
            self._wishes[peer] = now.mono_ns + _WISH_S * _SECOND_NS

    def _is_wished(self, node: PublicKey, now: Now) -> bool:
        """Return whether a temporary link to this node is currently wanted for a file."""
        return self._wishes.get(node, 0) > now.mono_ns

    def _relaying_peers(self) -> set[PublicKey]:
        """Return the peers that can relay this node's entries.

        Metered peers cannot, nor can those that dialled in and have no address, such as vehicles.
        """
        dialable, metered = self.census.dialable, self.census.metered
        reachable = [key for key, peer in self._engine.peers.items() if key in dialable or not peer.inbound]
        return {key for key in reachable if key not in metered}

    def _tie_breaker(self, node: PublicKey) -> tuple[int, bytes]:
        """Return a sort key: the node's position in the settings, then a hash that both nodes compute alike."""
        pair = b"".join(sorted((self._engine.key, node)))
        return self._configured_ranks.get(node, LINKS + 1), sha256(pair).digest()
