"""What a running node knows of the others: their programs, their troubles, and how much of each log they hold."""

import logging
from collections.abc import Mapping
from typing import Final

from keys.errors import StorageError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.versions import versions
from node.engine.peer import Peer
from node.home import Home
from node.home.peer_versions import LastHello, load_hellos, programs, save_hellos
from node.system.clock import mono_ns
from protocol.version import Version, troubles_of

log = logging.getLogger("hamkor")
_ACK_NS: Final = 5 * 10**9  # a frame that is not acknowledged by then may not have arrived; acks gather for 2 s
Sizes = Mapping[PublicKey, int]  # log -> entries


class Fleet:
    """peers: the engine's links."""

    def __init__(self, home: Home, ledger: Ledger, peers: Mapping[PublicKey, Peer]) -> None:
        self._home = home
        self._ledger = ledger
        self._peers = peers
        self._hellos = load_hellos(home)
        self._held: dict[PublicKey, Sizes] = {}  # when it last held the same as this node, or when its link ended
        self._same_ms: dict[PublicKey, int | None] = {}
        self._own: tuple[bytes, Sizes] = b"", {}  # by digest: nodes that agree share one copy

    def programs(self) -> dict[PublicKey, Version]:
        """What each certified node runs, with the words of its last hello if that is newer than its log."""
        found = programs(self._ledger, self._hellos)
        return found | {key: peer.runs for key, peer in self._peers.items() if peer.runs is not None and key in found}

    def held(self, node: PublicKey) -> Sizes:
        """How much of each log a node was seen to hold, or has just been sent. Its checkpoints may attest more."""
        peer = self._peers.get(node)
        if peer is None or (peer.unacked and mono_ns() - peer.unacked[0][2] > _ACK_NS):
            return self._held.get(node, {})
        return self._with_sent(peer)

    def _with_sent(self, peer: Peer) -> Sizes:
        held = self._held.get(peer.key, {})
        if peer.runs is None or "disk" in (troubles_of(peer.runs) or ()):
            return held  # it drops what it is sent
        return {**held, **{key: size for key, size in peer.known.items() if size > held.get(key, 0)}}

    def linked(self, node: PublicKey) -> None:
        """A link has opened. The node may have lost its store meanwhile."""
        self._held.pop(node, None)

    def heard(self, node: PublicKey) -> None:
        """The engine has taken a message from a node. Cost: O(1), or O(logs) if it says that both hold the same."""
        peer = self._peers.get(node)
        if peer is None or peer.same_ms in (None, self._same_ms.get(node)):
            return
        if (digest := self._ledger.heads.fingerprint()) != self._own[0]:
            self._own = digest, {head.key: head.size for head in self._ledger.heads}
        self._same_ms[node], self._held[node] = peer.same_ms, self._own[1]

    def leaving(self, node: PublicKey) -> None:
        """A link is about to end."""
        peer = self._peers.get(node)
        if peer is not None and not peer.unacked:
            self._held[node] = self._with_sent(peer)
        self.keep_hellos()

    def keep_hellos(self) -> None:
        """Write down what the linked nodes say, if that has changed."""
        said = {key: peer.runs for key, peer in self._peers.items() if peer.runs is not None}
        try:
            logged = versions(self._ledger) if said else {}
            hellos = self._hellos | {key: LastHello(runs, logged[key]) for key, runs in said.items() if key in logged}
            if hellos != self._hellos:
                self._hellos = hellos
                save_hellos(self._home, hellos)
        except (OSError, StorageError) as error:
            log.warning("not kept what nodes last said", extra={"error": str(error)})
