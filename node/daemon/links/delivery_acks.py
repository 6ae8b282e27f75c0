"""Asks connected nodes whether they have stored what was written here.

A node answers a `probe` (SPEC.md 6) from its store. An `ack` is not enough, because it is also sent for
deferred entries, and only after some seconds.
"""

from collections.abc import Callable, Mapping
from itertools import count
from typing import Final

import trio

from keys.signing import PublicKey
from node.daemon.support.signal import RepeatingEvent
from node.engine.peer import Peer
from node.requests.writing.outbox import UnsentEntries
from protocol.entry import Entry
from protocol.message import Probe, encode_message

_PROBE_GAP_S: Final = 0.25  # between probes for one log on one link
_FIRST_PROBE_S: Final = 2.0  # after a write, before a node is asked even though nobody waits for the answer
_PROBE_WAIT_S_MAX: Final = 60.0
_LOGS_MAX: Final = 16  # logs that are probed at a time


class Confirmations:
    """Removes entries from the outbox once a node in `peers` confirms that it has stored them."""

    def __init__(
        self,
        outbox: UnsentEntries,
        peers: Mapping[PublicKey, Peer],
        send: Callable[[PublicKey, bytes], object],
        arrived: RepeatingEvent,
    ) -> None:
        self.outbox = outbox
        self._peers = peers
        self._send = send
        self._arrived = arrived
        self._probed_s: dict[tuple[PublicKey, PublicKey], float] = {}  # (node, log) -> when

    def holders(self, entry: Entry) -> list[PublicKey]:
        """Return the connected nodes that have confirmed an entry, and ask the others."""
        holders = [key for key, peer in self._peers.items() if peer.confirmed.get(entry.key, 0) > entry.seq]
        for key in self._peers.keys() - holders:
            self._probe(self._peers[key], entry.key, entry.seq)
        return holders

    def collect(self) -> None:
        """Apply the confirmations received so far to the outbox, and save it."""
        for peer in self._peers.values():
            for key, size in peer.confirmed.items():
                self.outbox.confirm(key, size)
        self.outbox.save()

    async def run(self) -> None:
        """While entries are unconfirmed, ask the peers in turn, less often while none confirms. Runs forever."""
        wait_s = _FIRST_PROBE_S
        for turn in count():
            while not self.outbox.unconfirmed():
                await self._arrived.next.wait()
            await trio.sleep(wait_s)
            peers, waiting = list(self._peers.values()), self.outbox.unconfirmed()
            for key, span in list(waiting.items())[:_LOGS_MAX] if peers else ():
                self._probe(peers[turn % len(peers)], key, span[-1])
            await trio.sleep(_PROBE_GAP_S)
            self.collect()
            wait_s = min(2 * wait_s, _PROBE_WAIT_S_MAX) if peers and self.outbox.unconfirmed() else _FIRST_PROBE_S

    def _probe(self, peer: Peer, log: PublicKey, seq: int) -> None:
        """Ask a peer whether it has entry `seq` of a log, unless it was just asked or the log is queued for it."""
        now_s = trio.current_time()
        self._probed_s = {pair: at_s for pair, at_s in self._probed_s.items() if now_s - at_s < _PROBE_GAP_S}
        if (peer.key, log) not in self._probed_s and log not in peer.to_send:
            self._probed_s[peer.key, log] = now_s
            peer.confirmed.setdefault(log, 0)
            self._send(peer.key, encode_message(Probe(log, (seq,))))
