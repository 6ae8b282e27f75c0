"""What a running node knows about other nodes: their versions, their faults, and how much of each log they hold."""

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
_ACK_NS: Final = 5 * 10**9  # a frame that is not acknowledged by then may be lost; acks are batched for 2 s
type Sizes = Mapping[PublicKey, int]  # log -> entries


class Fleet:
    """Tracks the version and the log sizes of every other node. `peers` are the engine's current connections."""

    def __init__(self, home: Home, ledger: Ledger, peers: Mapping[PublicKey, Peer]) -> None:
        self._home = home
        self._ledger = ledger
        self._peers = peers
        self._hellos = load_hellos(home)
        self._log_sizes: dict[PublicKey, Sizes] = {}  # as of when it last matched this node, or disconnected
        self._same_ms: dict[PublicKey, int | None] = {}
        self._own_sizes: tuple[bytes, Sizes] = b"", {}  # cached by digest, so that nodes that agree share one copy

    def programs(self) -> dict[PublicKey, Version]:
        """Return the version that each certified node runs, from its last hello if that is newer than its log."""
        logged = programs(self._ledger, self._hellos)
        return logged | {key: peer.runs for key, peer in self._peers.items() if peer.runs is not None and key in logged}

    def held(self, node: PublicKey) -> Sizes:
        """Return how much of each log a node was seen to hold or has just been sent.

        Its checkpoints may attest more.
        """
        peer = self._peers.get(node)
        if peer is None or (peer.unacked and mono_ns() - peer.unacked[0][2] > _ACK_NS):
            return self._log_sizes.get(node, {})
        return self._with_sent(peer)

    def _with_sent(self, peer: Peer) -> Sizes:
        """Return the log sizes that a peer was seen to hold, raised by what was sent to it since."""
        sizes = self._log_sizes.get(peer.key, {})
        if peer.runs is None or "disk" in (troubles_of(peer.runs) or ()):
            return sizes  # it cannot store what it is sent
        return {**sizes, **{key: size for key, size in peer.known.items() if size > sizes.get(key, 0)}}

    def linked(self, node: PublicKey) -> None:
        """Forget a node's log sizes when it connects, since it may have lost its store meanwhile."""
        self._log_sizes.pop(node, None)

    def heard(self, node: PublicKey) -> None:
        """Update a node's log sizes after a message from it.

        Costs O(1), or O(logs) if it says that both hold the same.
        """
        peer = self._peers.get(node)
        if peer is None or peer.same_ms in (None, self._same_ms.get(node)):
            return
        if (digest := self._ledger.heads.fingerprint()) != self._own_sizes[0]:
            self._own_sizes = digest, {head.key: head.size for head in self._ledger.heads}
        self._same_ms[node], self._log_sizes[node] = peer.same_ms, self._own_sizes[1]

    def leaving(self, node: PublicKey) -> None:
        """Remember a node's log sizes and its hello before its connection closes."""
        peer = self._peers.get(node)
        if peer is not None and not peer.unacked:
            self._log_sizes[node] = self._with_sent(peer)
        self.keep_hellos()

    def keep_hellos(self) -> None:
        """Save the hellos of the connected nodes in the home, if they have changed."""
        current = {key: peer.runs for key, peer in self._peers.items() if peer.runs is not None}
        try:
            logged = versions(self._ledger) if current else {}
            hellos = self._hellos | {
                key: LastHello(runs, logged[key]) for key, runs in current.items() if key in logged
            }
            if hellos != self._hellos:
                self._hellos = hellos
                save_hellos(self._home, hellos)
        except (OSError, StorageError) as error:
            log.warning("not kept what nodes last said", extra={"error": str(error)})
