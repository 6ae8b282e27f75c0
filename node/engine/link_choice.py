"""Whom a node dials, where not all link with all (SPEC.md 18.3). No I/O, no clock.

| a node dials                                       | when                                              |
|----------------------------------------------------|---------------------------------------------------|
| the best of those that can carry its entries on    | while it has fewer links with such than it wants  |
| one node that no route reaches                     | now and then: so parts of a network find together |
| a node with which it wishes to exchange a file     | at once, and the link lasts while the file moves  |

Best is who was linked before and who failed least often, then who is in the settings; chance decides the rest, alike on
both sides. Nobody counts on a metered node to carry entries, and a metered node ends the links that it can spare.
"""

from collections.abc import Collection, Container, Mapping, Sequence
from dataclasses import dataclass
from hashlib import sha256
from typing import Final

from keys.signing import PublicKey
from node.engine.engine import Engine
from node.engine.events import Now

LINKS: Final = 8  # that a node opens unless its settings say otherwise
METERED_LINKS_MAX: Final = 2  # a node that is set to so few pays for each byte
_SECOND_NS: Final = 10**9
_PROBE_S: Final = 15  # between dials to nodes that no route reaches, at least
_PROBE_S_A_NODE: Final = 2  # so that a whole fleet does not fall upon a node that comes back
_METERED_PROBE_S: Final = 600
_WISH_S: Final = 120  # that a link for a file outlasts its last use
_WISHES_MAX: Final = 4
_SETTLED_MS: Final = 20_000  # a younger link may not have told its routes


@dataclass(frozen=True, slots=True)
class Census:
    """The certified nodes, by what their logs say.

    running: how many have ever written. dialable: those that publish addresses. has_older: one of those that have
    written does not know large fleets.
    """

    nodes: frozenset[PublicKey] = frozenset()
    running: int = 0
    dialable: frozenset[PublicKey] = frozenset()
    metered: frozenset[PublicKey] = frozenset()
    has_older: bool = False

    @property
    def is_sparse(self) -> bool:
        """Whether some nodes stay without a link although they could have one."""
        return len(self.nodes) > LINKS + 1 or bool(self.metered)


def is_metered(links: int) -> bool:
    """Whether a node with this setting pays for each byte."""
    return 0 < links <= METERED_LINKS_MAX


class LinkChoice:
    """Chooses for the node of `engine`. links: its setting; given: the nodes in its settings; known: linked before."""

    def __init__(self, engine: Engine, links: int, given: Sequence[PublicKey], known: Container[PublicKey]) -> None:
        self.census = Census()
        self._engine = engine
        self._most = links or LINKS
        self._is_metered = is_metered(links)
        # An invitation names all nodes in one order: if every newcomer followed it, all would dial the same few.
        self._given = {key: at if len(given) <= LINKS else 0 for at, key in enumerate(given)}
        self._known = known
        self._turns = 0
        self._wishes: dict[PublicKey, int] = {}  # node -> until mono_ns
        self._probed: dict[PublicKey, int] = {}  # node -> when, mono_ns
        self._probe_ns: int | None = None  # when the next is due

    def to_dial(self, due: Mapping[PublicKey, int], dialling: Collection[PublicKey], now: Now) -> list[PublicKey]:
        """Whom to begin to dial. due: the nodes that may be dialled now, with how often that has failed."""
        if not self.census.is_sparse:
            return list(due)
        engine, metered = self._engine, self.census.metered
        wished = [key for key in due if self._is_wished(key, now)]
        full = {key for key in due if engine.turned_away.get(key, 0) > now.mono_ns}
        shunned = full | metered
        room = self._most - len(self._carriers()) - len(set(dialling) - metered if engine.peers else dialling)
        chosen: list[PublicKey] = []
        if room > 0:
            usable = due.keys() - shunned if engine.peers else due.keys()
            chosen = sorted(usable, key=lambda key: (key in shunned, self._merit(key, due[key]), self._rank(key)))
            del chosen[room:]
            self._turns += bool(chosen)
        return list(dict.fromkeys([*wished, *chosen, *self._probe(due.keys() - full, now)]))

    def _merit(self, node: PublicKey, failures: int) -> tuple[int, int]:
        """By turns: a node that was linked before must not wait for hundreds that never answer, nor they for it."""
        is_new = node not in self._known
        return (failures, is_new) if self._turns % 2 else (is_new, failures)

    def _probe(self, due: set[PublicKey], now: Now) -> list[PublicKey]:
        """One node that no route reaches, if it is time: the one that was tried longest ago."""
        engine = self._engine
        is_due = self._probe_ns is not None and now.mono_ns >= self._probe_ns
        if is_due or self._probe_ns is None:
            wait_s = _METERED_PROBE_S if self._is_metered else max(_PROBE_S, _PROBE_S_A_NODE * len(self.census.nodes))
            self._probe_ns = now.mono_ns + wait_s * _SECOND_NS
        if not is_due or (self._is_metered and all(engine.routes.links_of(peer) is None for peer in engine.peers)):
            return []  # older peers tell no routes: a metered node would end up with a link to everybody
        apart = due - engine.routes.far() - (self.census.metered if self._is_metered else set())
        chosen = sorted(apart, key=lambda key: (self._probed.get(key, 0), self._rank(key)))[:1]
        self._probed |= dict.fromkeys(chosen, now.mono_ns)
        return chosen

    def to_end(self, now: Now) -> PublicKey | None:
        """A link that can be spared: any of a metered node's, or one that was made for a file."""
        engine = self._engine
        self._wishes = {key: until for key, until in self._wishes.items() if until > now.mono_ns or key in engine.peers}
        carriers = self._carriers() - {key for key in self._wishes if self._is_wished(key, now)}
        spare = [
            key
            for key, peer in engine.peers.items()
            if (self._is_metered or key in self._wishes)
            and not self._is_wished(key, now)
            and len(carriers - {key}) >= self._most
            and abs(now.wall_ms - peer.since_ms) >= _SETTLED_MS
            and not (peer.inbound and engine.routes.links_of(key) is None)  # an older node would dial again at once
            and not peer.to_send
            and engine.routes.through(key) is not None
        ]
        return max(spare, key=lambda key: (key in self._wishes, self._rank(key)), default=None)

    def wish(self, node: PublicKey, now: Now) -> bool:
        """Want a link with that node for a while; False: there are too many such wishes."""
        others = sum(self._is_wished(key, now) for key in self._wishes if key != node)
        if others >= (1 if self._is_metered else _WISHES_MAX):
            return False
        self._wishes[node] = now.mono_ns + _WISH_S * _SECOND_NS
        return True

    def used(self, peer: PublicKey, now: Now) -> None:
        """Part of a file went over that link: if it was made for one, it stays."""
        if peer in self._wishes:
            self._wishes[peer] = now.mono_ns + _WISH_S * _SECOND_NS

    def _is_wished(self, node: PublicKey, now: Now) -> bool:
        return self._wishes.get(node, 0) > now.mono_ns

    def _carriers(self) -> set[PublicKey]:
        """The peers that count as this node's links: vehicles that dialled it lead nowhere."""
        dialable, metered = self.census.dialable, self.census.metered
        peers = self._engine.peers.items()
        return {key for key, peer in peers if (key in dialable or not peer.inbound) and key not in metered}

    def _rank(self, node: PublicKey) -> tuple[int, bytes]:
        pair = b"".join(sorted((self._engine.key, node)))
        return self._given.get(node, LINKS + 1), sha256(pair).digest()
