"""Asks linked nodes whether they hold what was written here.

A `probe` (SPEC.md 6) is answered from the other node's store, by every released version. An `ack` would not do: it also
comes for entries that were set aside, and only after seconds.
"""

from collections.abc import Callable, Mapping
from itertools import count
from typing import Final

import trio

from keys.signing import PublicKey
from node.daemon.support.signal import Bell
from node.engine.peer import Peer
from node.requests.handlers.outbox import UnsentEntries
from protocol.entry import Entry
from protocol.message import Probe, encode_message

_AGAIN_S: Final = 0.25  # between probes for one log on one link
_FIRST_S: Final = 2.0  # after a writing, until a node is asked though nobody waits for the answer
_LAST_S: Final = 60.0
_LOGS_MAX: Final = 16  # asked about at a time


class Confirmations:
    """Empties an outbox by what the nodes in `peers` answer."""

    def __init__(
        self,
        outbox: UnsentEntries,
        peers: Mapping[PublicKey, Peer],
        send: Callable[[PublicKey, bytes], object],
        arrived: Bell,
    ) -> None:
        self.outbox = outbox
        self._peers = peers
        self._send = send
        self._arrived = arrived
        self._asked_s: dict[tuple[PublicKey, PublicKey], float] = {}  # (node, log) -> when

    def holders(self, entry: Entry) -> list[PublicKey]:
        """The linked nodes that have confirmed an entry. The others are asked."""
        holders = [key for key, peer in self._peers.items() if peer.confirmed.get(entry.key, 0) > entry.seq]
        for key in self._peers.keys() - holders:
            self._ask(self._peers[key], entry.key, entry.seq)
        return holders

    def collect(self) -> None:
        """Take the answers that have come into the outbox."""
        for peer in self._peers.values():
            for key, size in peer.confirmed.items():
                self.outbox.confirm(key, size)
        self.outbox.save()

    async def run(self) -> None:
        """While entries wait, ask one node after the other, ever more rarely while none confirms."""
        wait_s = _FIRST_S
        for turn in count():
            while not self.outbox.unconfirmed():
                await self._arrived.next.wait()
            await trio.sleep(wait_s)
            peers, waiting = list(self._peers.values()), self.outbox.unconfirmed()
            for key, span in list(waiting.items())[:_LOGS_MAX] if peers else ():
                self._ask(peers[turn % len(peers)], key, span[-1])
            await trio.sleep(_AGAIN_S)
            self.collect()
            wait_s = min(2 * wait_s, _LAST_S) if peers and self.outbox.unconfirmed() else _FIRST_S

    def _ask(self, peer: Peer, log: PublicKey, seq: int) -> None:
        now_s = trio.current_time()
        self._asked_s = {pair: at_s for pair, at_s in self._asked_s.items() if now_s - at_s < _AGAIN_S}
        if (peer.key, log) not in self._asked_s and log not in peer.to_send:
            self._asked_s[peer.key, log] = now_s
            peer.confirmed.setdefault(log, 0)
            self._send(peer.key, encode_message(Probe(log, (seq,))))
