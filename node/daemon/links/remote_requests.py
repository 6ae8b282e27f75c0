"""Requests ("calls") for a checkpoint or a file, to nodes that may not be connected to this one (SPEC.md 18.5).

| a call for | goes                                        | and the receiver                            |
|------------|---------------------------------------------|---------------------------------------------|
| attest     | along the route to the node that it names   | writes its next checkpoint now              |
| file       | to everybody, but not beyond who holds that | dials the caller, and calls it for a `link` |
| link       | along the route to the node that it names   | dials the caller, if it is seeking a file   |
"""

from collections.abc import Callable, Container, Iterable
from random import Random
from typing import Final

import trio

from keys.errors import HamkorError
from keys.signing import PublicKey
from ledger.entries.versions import versions
from node.engine.engine import Engine
from node.engine.link_choice import LinkChoice
from node.engine.pace import RateLimit
from node.engine.peer import Peer
from node.files.store import FileStore
from node.system.clock import now
from protocol.message import ATTEST, FILE, LINK, NodeCall, encode_message

_SECOND_NS: Final = 10**9
_DUPLICATE_S: Final = 5  # a call that comes again this soon has travelled in a loop
_BURST: Final = 64  # calls accepted from one peer at once; after that, two a second
_POLL_S: Final = 5.0  # between checks for files that no peer has
_INTERACTIVE_GAP_S: Final = 15.0  # between calls for a file that somebody waits for
_BACKGROUND_DELAY_S: Final = (
    10.0,
    120.0,
)  # before the first call for other files; by then a node that keeps all files has it
_BACKGROUND_GAP_S_MAX: Final = 86_400.0
_ANSWER_S: Final = 60.0  # how long after our call for a file we accept a call for a link


class RemoteRequests:
    """Makes, forwards and answers the calls of one node. `attest` makes the node write a checkpoint soon."""

    def __init__(
        self,
        engine: Engine,
        choice: LinkChoice,
        files: FileStore,
        send: Callable[[PublicKey, bytes], object],
        attest: Callable[[], None],
        rng: Random,
    ) -> None:
        self._engine = engine
        self._choice = choice
        self._files = files
        self._send = send
        self._attest = attest
        self._rng = rng
        self._seen: dict[NodeCall, int] = {}  # call -> when it was seen, in monotonic ns; oldest first
        self._limits: dict[PublicKey, RateLimit] = {}
        self._sought: dict[bytes, tuple[float, float]] = {}  # file -> (time of its next call, the wait before that)
        self._called_s: dict[bytes, float] = {}  # file -> time of a recent call for it

    def for_checkpoints(self, excluded: Container[object]) -> list[str]:
        """Ask one node of each agency that is not in `excluded` for a checkpoint.

        Return the agencies that were asked.
        """
        engine, metered = self._engine, self._choice.census.metered
        authority, stated = engine.ledger.authority, versions(engine.ledger)
        reached = sorted({engine.key, *engine.peers, *engine.routes.far()} & stated.keys())
        self._rng.shuffle(reached)  # the next call may find a node that holds the record, if this one does not
        chosen: dict[str, PublicKey] = {}
        for node in sorted(reached, key=lambda node: (node != engine.key, node in metered)):
            agency, version = authority.standings[node].agency, stated[node]
            if agency not in excluded and version.checkpoint_s:
                chosen.setdefault(agency, node)
        for node in chosen.values():
            self._handle(NodeCall(ATTEST, engine.key, node), None)
        return sorted(chosen)

    def for_file(self, list_hash: bytes) -> None:
        """Ask the fleet for a file that no peer has, unless that was just done or every node is a direct peer."""
        now_s = trio.current_time()
        self._called_s = {file: at_s for file, at_s in self._called_s.items() if now_s - at_s < _ANSWER_S}
        if now_s - self._called_s.get(list_hash, -_ANSWER_S) >= _INTERACTIVE_GAP_S and self._engine.routes.far():
            self._called_s[list_hash] = now_s
            self._broadcast(NodeCall(FILE, self._engine.key, list_hash), None)

    async def seek(self, unheld: Callable[[], Iterable[bytes]]) -> None:
        """Ask the fleet for the wanted files that no peer has, at growing intervals. Runs forever."""
        while True:
            now_s = trio.current_time()
            previous, self._sought = self._sought, {}
            for list_hash in unheld():
                if list_hash not in previous:
                    previous[list_hash] = now_s + self._rng.uniform(*_BACKGROUND_DELAY_S), _BACKGROUND_DELAY_S[1]
                self._sought[list_hash] = previous[list_hash]
            if due := next((file for file, (at_s, _) in self._sought.items() if at_s <= now_s), None):
                wait_s = min(2 * self._sought[due][1], _BACKGROUND_GAP_S_MAX)
                self._sought[due] = now_s + wait_s, wait_s
                self.for_file(due)
            await trio.sleep(_POLL_S)

    def heard(self, peer: PublicKey, call: NodeCall) -> None:
        """Handle a call that a peer has forwarded. Calls beyond its rate limit are dropped; the caller repeats them."""
        mono_ns = now().mono_ns
        limit = self._limits.setdefault(peer, RateLimit(_SECOND_NS // 2, _BURST))
        while self._seen and mono_ns - next(iter(self._seen.values())) > _DUPLICATE_S * _SECOND_NS:
            del self._seen[next(iter(self._seen))]
        is_of_other = call.caller != self._engine.key and call.caller in self._choice.census.nodes
        if is_of_other and call not in self._seen and limit.due_ns() <= mono_ns:
            limit.take(mono_ns)
            self._seen[call] = mono_ns
            self._handle(call, peer)

    def _handle(self, call: NodeCall, source: PublicKey | None) -> None:
        """Answer a call or forward it. `source` is the peer that it came from, or None if it is our own."""
        me = self._engine.key
        if call.purpose == FILE:
            if not self._holds(call.subject):
                self._broadcast(call, source)
            elif call.caller not in self._engine.peers and self._choice.request_link(call.caller, now()):
                self._forward(NodeCall(LINK, me, call.caller))
        elif call.subject != me:
            self._forward(call)
        elif call.purpose == ATTEST:
            self._attest()
        elif call.purpose == LINK and any(trio.current_time() - at < _ANSWER_S for at in self._called_s.values()):
            self._choice.request_link(call.caller, now())

    def _holds(self, list_hash: bytes) -> bool:
        """Return whether the file is complete and readable here."""
        try:
            return self._files.is_whole(list_hash)
        except HamkorError:
            return False  # it cannot be read

    def _broadcast(self, call: NodeCall, source: PublicKey | None) -> None:
        """Send a call to every peer except its source and its caller."""
        for key, peer in self._engine.peers.items():
            if key not in (source, call.caller):
                self._send_call(peer, call)

    def _forward(self, call: NodeCall) -> None:
        """Send a call one hop towards the node that it names."""
        node, peers = PublicKey(call.subject), self._engine.peers
        if (nearest := node if node in peers else self._engine.routes.through(node)) is not None:
            self._send_call(peers[nearest], call)

    def _send_call(self, peer: Peer, call: NodeCall) -> None:
        """Send a call to a peer, once it has said hello."""
        if peer.runs is not None:
            self._send(peer.key, encode_message(call))
