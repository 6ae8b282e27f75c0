"""Calls on nodes that may have no link with this one: for a checkpoint, and for a file (SPEC.md 18.5).

| a call for | goes                                        | and whoever is meant                        |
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
from protocol.version import FLEETS

_SECOND_NS: Final = 10**9
_SAME_S: Final = 5  # a call that comes again so soon has gone round in a circle
_BURST: Final = 64  # calls taken from one peer at once, then two a second
_LOOK_S: Final = 5.0  # between looks at the files that no peer has
_PERSON_S: Final = 15.0  # between calls for a file for which somebody waits
_UNASKED_S: Final = (10.0, 120.0)  # before the first call for another file: by then one node that keeps all has it
_UNASKED_S_MAX: Final = 86_400.0
_ANSWER_S: Final = 60.0  # that a call for a link is taken after one for a file


class Calls:
    """Makes, passes on and answers the calls of one node. attest: has it write a checkpoint soon."""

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
        self._seen: dict[NodeCall, int] = {}  # when, mono_ns; the oldest first
        self._limits: dict[PublicKey, RateLimit] = {}
        self._sought: dict[bytes, tuple[float, float]] = {}  # file -> when it is called for next, and the wait before
        self._called_s: dict[bytes, float] = {}  # file -> when it was called for, of late

    def for_checkpoints(self, but: Container[object]) -> list[str]:
        """Call on one node of each agency but these to attest what it holds; returns the agencies that were reached."""
        engine, metered = self._engine, self._choice.census.metered
        authority, stated = engine.ledger.authority, versions(engine.ledger)
        reached = sorted({engine.key, *engine.peers, *engine.routes.far()} & stated.keys())
        self._rng.shuffle(reached)  # the next call may find a node that holds the record, if this one does not
        chosen: dict[str, PublicKey] = {}
        for node in sorted(reached, key=lambda node: (node != engine.key, node in metered)):
            agency, version = authority.standings[node].agency, stated[node]
            if agency not in but and FLEETS in version.can and version.checkpoint_s:
                chosen.setdefault(agency, node)
        for node in chosen.values():
            self._act(NodeCall(ATTEST, engine.key, node), None)
        return sorted(chosen)

    def for_file(self, list_hash: bytes) -> None:
        """Call for a file that no peer has, unless that was done just now or all nodes are linked."""
        now_s = trio.current_time()
        self._called_s = {known: at_s for known, at_s in self._called_s.items() if now_s - at_s < _ANSWER_S}
        if now_s - self._called_s.get(list_hash, -_ANSWER_S) >= _PERSON_S and self._engine.routes.far():
            self._called_s[list_hash] = now_s
            self._spread(NodeCall(FILE, self._engine.key, list_hash), None)

    async def seek(self, unheld: Callable[[], Iterable[bytes]]) -> None:
        """Call for the wanted files that no peer has, ever more rarely, for ever."""
        while True:
            now_s = trio.current_time()
            before, self._sought = self._sought, {}
            for list_hash in unheld():
                if list_hash not in before:
                    before[list_hash] = now_s + self._rng.uniform(*_UNASKED_S), _UNASKED_S[1]
                self._sought[list_hash] = before[list_hash]
            if due := next((known for known, (at_s, _) in self._sought.items() if at_s <= now_s), None):
                wait_s = min(2 * self._sought[due][1], _UNASKED_S_MAX)
                self._sought[due] = now_s + wait_s, wait_s
                self.for_file(due)
            await trio.sleep(_LOOK_S)

    def heard(self, peer: PublicKey, call: NodeCall) -> None:
        """A peer has passed a call on. Calls beyond its share are dropped: the caller repeats them."""
        mono_ns = now().mono_ns
        limit = self._limits.setdefault(peer, RateLimit(_SECOND_NS // 2, _BURST))
        while self._seen and mono_ns - next(iter(self._seen.values())) > _SAME_S * _SECOND_NS:
            del self._seen[next(iter(self._seen))]
        is_of_other = call.caller != self._engine.key and call.caller in self._choice.census.nodes
        if is_of_other and call not in self._seen and limit.due_ns() <= mono_ns:
            limit.take(mono_ns)
            self._seen[call] = mono_ns
            self._act(call, peer)

    def _act(self, call: NodeCall, source: PublicKey | None) -> None:
        me = self._engine.key
        if call.purpose == FILE:
            if not self._holds(call.subject):
                self._spread(call, source)
            elif call.caller not in self._engine.peers and self._choice.wish(call.caller, now()):
                self._pass_on(NodeCall(LINK, me, call.caller))
        elif call.subject != me:
            self._pass_on(call)
        elif call.purpose == ATTEST:
            self._attest()
        elif call.purpose == LINK and any(trio.current_time() - at < _ANSWER_S for at in self._called_s.values()):
            self._choice.wish(call.caller, now())

    def _holds(self, list_hash: bytes) -> bool:
        try:
            return self._files.is_whole(list_hash)
        except HamkorError:
            return False  # it cannot be read

    def _spread(self, call: NodeCall, source: PublicKey | None) -> None:
        for key, peer in self._engine.peers.items():
            if key not in (source, call.caller):
                self._tell(peer, call)

    def _pass_on(self, call: NodeCall) -> None:
        node, peers = PublicKey(call.subject), self._engine.peers
        if (nearest := node if node in peers else self._engine.routes.through(node)) is not None:
            self._tell(peers[nearest], call)

    def _tell(self, peer: Peer, call: NodeCall) -> None:
        if peer.runs is not None and FLEETS in peer.runs.can:
            self._send(peer.key, encode_message(call))
