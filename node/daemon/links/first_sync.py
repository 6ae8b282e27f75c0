"""Makes a new or restored home sure once it has synced, and has the node tell its peers until then (SPEC.md 6)."""

from collections.abc import Callable

from keys.signing import PublicKey
from node.engine.engine import Engine
from node.engine.events import SurenessChanged
from node.home import Home
from node.home.sureness import is_unsure, mark_sure, may_assure_others
from node.system.clock import mono_ns
from protocol.version import UNSURE


class FirstSync:
    """The daemon's side of `node/home/sureness.py`. `feed` passes an event to the engine."""

    def __init__(self, home: Home, engine: Engine, feed: Callable[[SurenessChanged], None]) -> None:
        self._home = home
        self._engine = engine
        self._feed = feed
        self._is_waiting = False
        self._synced: set[PublicKey] = set()  # the unsure peers of which this node has had everything

    def read_marker(self) -> None:
        """Tell the engine what to say. Call it before each link, and when the home may have become whole."""
        self._is_waiting = is_unsure(self._home)
        self._feed(SurenessChanged(self._engine.ledger.awaited or not may_assure_others(self._home)))

    def check_peers(self) -> None:
        """Make the home sure if it has all that a sure peer has, or all that every other node has."""
        if not self._is_waiting:
            return
        sources = {holding.source for holding in self._engine.backlog.holdings(mono_ns())}
        is_assured = False
        for key, peer in self._engine.peers.items():
            if peer.runs is not None and (peer.compared or peer.same_ms is not None) and key not in sources:
                self._synced.add(key)
                is_assured = is_assured or UNSURE not in peer.runs.can
        if is_assured or self._has_synced_with_all():
            mark_sure(self._home)
            self.read_marker()

    def _has_synced_with_all(self) -> bool:
        """Without this, a network in which every node was restored would stay unsure."""
        authority = self._engine.ledger.authority
        others = (key for key in authority.standings if authority.is_node(key) and key != self._engine.key)
        return bool(self._synced) and self._synced.issuperset(others)
