"""Checks on request whether the connections still work. An idle one would take minutes to show that it is dead."""

from collections.abc import Callable, Container, Mapping
from typing import Final

import trio

from keys.signing import PublicKey
from node.engine.events import LinkCheckRequested
from node.engine.peer import Peer
from node.engine.settings import MS
from node.system.clock import mono_ns, wall_ms

_FRESH_NS: Final = 3000 * MS  # a link that was heard within this time is not pinged
_WAIT_NS: Final = 1000 * MS  # for the answer to one ping, however many people ask meanwhile
_POLL_S: Final = 0.002


def heard_ms(peer: Peer) -> int:
    """Return the wall-clock time, in milliseconds, at which anything last arrived from a peer."""
    return wall_ms() - (mono_ns() - peer.heard_ns) // MS


class LivenessCheck:
    """Pings the nodes in `peers`, each only once until it answers. The engine closes a link that never answers."""

    def __init__(self, peers: Mapping[PublicKey, Peer], feed: Callable[[LinkCheckRequested], None]) -> None:
        self._peers = peers
        self._feed = feed
        self._asked_ns: dict[PublicKey, int] = {}

    async def call(self, spared: Container[PublicKey]) -> tuple[list[Peer], list[Peer]]:
        """Ping the idle peers, and return (those that did not answer, the idle ones that were not pinged).

        Peers in `spared` are not pinged, because their traffic is paid for.
        """
        began_ns = mono_ns()
        quiet = [peer for peer in self._peers.values() if began_ns - peer.heard_ns > _FRESH_NS]
        self._asked_ns = {peer.key: self._asked_ns[peer.key] for peer in self._unanswered()}
        for peer in quiet:
            if peer.key not in spared and peer.key not in self._asked_ns:
                self._asked_ns[peer.key] = began_ns
                self._feed(LinkCheckRequested(peer.key))
        while any(mono_ns() < min(began_ns, self._asked_ns[peer.key]) + _WAIT_NS for peer in self._unanswered()):
            await trio.sleep(_POLL_S + (mono_ns() - began_ns) / 1e10)
        silent = [peer for peer in self._unanswered() if self._asked_ns[peer.key] <= began_ns]
        return silent, [peer for peer in quiet if peer.key in spared]

    def _unanswered(self) -> list[Peer]:
        """Return the peers that have not been heard since they were pinged."""
        return [peer for key, peer in self._peers.items() if self._asked_ns.get(key, peer.heard_ns) > peer.heard_ns]
