"""Finds out, when a person asks, whether the links still work. A resting link would show its death after minutes."""

from collections.abc import Callable, Container, Mapping
from typing import Final

import trio

from keys.signing import PublicKey
from node.engine.events import Doubted
from node.engine.peer import Peer
from node.engine.settings import MS
from node.system.clock import mono_ns, wall_ms

_FRESH_NS: Final = 3000 * MS  # a link that was heard since is not asked
_WAIT_NS: Final = 1000 * MS  # for the answer to one ping, however many people ask meanwhile
_POLL_S: Final = 0.002


def heard_ms(peer: Peer) -> int:
    """The time of day at which anything last came over a link."""
    return wall_ms() - (mono_ns() - peer.heard_ns) // MS


class RollCall:
    """Pings the nodes in `peers`, each once until it answers. The engine ends a link that never does."""

    def __init__(self, peers: Mapping[PublicKey, Peer], feed: Callable[[Doubted], None]) -> None:
        self._peers = peers
        self._feed = feed
        self._asked_ns: dict[PublicKey, int] = {}

    async def call(self, spared: Container[PublicKey]) -> tuple[list[Peer], list[Peer]]:
        """(the links that do not answer, those that rest and were not asked). spared: links that are paid for."""
        began_ns = mono_ns()
        quiet = [peer for peer in self._peers.values() if began_ns - peer.heard_ns > _FRESH_NS]
        self._asked_ns = {peer.key: self._asked_ns[peer.key] for peer in self._unanswered()}
        for peer in quiet:
            if peer.key not in spared and peer.key not in self._asked_ns:
                self._asked_ns[peer.key] = began_ns
                self._feed(Doubted(peer.key))
        while any(mono_ns() < min(began_ns, self._asked_ns[peer.key]) + _WAIT_NS for peer in self._unanswered()):
            await trio.sleep(_POLL_S + (mono_ns() - began_ns) / 1e10)
        silent = [peer for peer in self._unanswered() if self._asked_ns[peer.key] <= began_ns]
        return silent, [peer for peer in quiet if peer.key in spared]

    def _unanswered(self) -> list[Peer]:
        return [peer for key, peer in self._peers.items() if self._asked_ns.get(key, peer.heard_ns) > peer.heard_ns]
