"""Decides which nodes count as heard although they have no link with this one (SPEC.md 18.4).

A route is only a peer's unsigned word. So the node's own log must bear it out: some entry of it is held, and its
checkpoints are not overdue.
"""

from collections.abc import Collection, Container
from contextlib import suppress
from typing import Final, NamedTuple

import trio

from keys.errors import StorageError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.versions import versions
from node.engine.routes import RouteTable
from node.requests.core.checkpoints import CheckpointRequests
from node.requests.status.checkpoint_lines import late_from_ms
from node.system.clock import mono_ns, wall_ms
from protocol.body import time_of
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

_REFRESH_S: Final = 2.0  # between two readings of the logs, plus the same again for every 20 nodes without a link


class _OwnLog(NamedTuple):
    """What a node's own log shows."""

    written_ms: int  # the date of its last entry
    overdue_ms: int | None  # from when its next checkpoint is overdue; None if it owes none


class RelayedNodes:
    """Combines the routes of the node `me` with the logs of the nodes that are not in `linked`."""

    def __init__(
        self, me: PublicKey, ledger: Ledger, index: SearchIndex, routes: RouteTable, linked: Container[PublicKey]
    ) -> None:
        self._own_key = me
        self._ledger = ledger
        self._checkpoints = CheckpointRequests(ledger, index, me)
        self._index = index
        self._routes = routes
        self._linked = linked
        self._logs: dict[PublicKey, _OwnLog] = {}
        self._last_read: tuple[int, list[PublicKey]] = 0, []  # the index's cursor then, and the nodes

    def far(self) -> set[PublicKey]:
        """Return the nodes that are heard through other nodes."""
        return set(filter(self._is_borne_out, self._routes.steady(mono_ns())))

    def through(self, node: PublicKey) -> PublicKey | None:
        """Return the peer through which a node is heard, or None if it is not."""
        is_heard = self._routes.is_steady(node, mono_ns()) and self._is_borne_out(node)
        return self._routes.through(node) if is_heard else None

    def heard_ms(self) -> dict[PublicKey, int]:
        """Return when each node without a link was last heard of: now, or else when it wrote its last entry."""
        now_ms = wall_ms()
        written = {node: min(log.written_ms, now_ms) for node, log in self._logs.items()}
        return written | dict.fromkeys(self.far(), now_ms)

    async def follow(self) -> None:
        """Keep reading the logs of the nodes without a link. Runs forever."""
        while True:
            await self.refresh()
            await trio.sleep(_REFRESH_S * (1 + len(self._logs) / 20))

    async def refresh(self) -> None:
        """Read the logs of the nodes without a link again, if those nodes have changed or entries were indexed."""
        authority = self._ledger.authority
        others = (key for key in authority.standings if key != self._own_key and key not in self._linked)
        nodes = list(filter(authority.is_node, others))
        with suppress(StorageError):  # `status` reports a damaged store or index; the last reading stays
            if (state := (self._index.cursor() if nodes else 0, nodes)) != self._last_read:
                self._logs = await trio.to_thread.run_sync(self._read_logs, nodes)
                self._last_read = state

    def _is_borne_out(self, node: PublicKey) -> bool:
        log = self._logs.get(node)
        if log is None or log.overdue_ms is None:
            return self._ledger.heads.get(node).size > 0
        return wall_ms() < log.overdue_ms

    def _read_logs(self, nodes: Collection[PublicKey]) -> dict[PublicKey, _OwnLog]:
        """Return what the logs of these nodes show, for those that have written. Runs in a worker thread."""
        ledger, logs = self._ledger, {}
        written = {node: time_ms for node in nodes if (time_ms := self._last_written_ms(node)) is not None}
        stated = versions(ledger) if written else {}
        backlogs = self._checkpoints.lacks({node: {} for node in written})
        for node in written.keys() & stated.keys():
            # Old entries may have only just reached it, so it is not overdue soon after an entry of its own.
            late_ms = late_from_ms(backlogs[node], stated[node].checkpoint_s, not_before_ms=written[node])
            logs[node] = _OwnLog(written[node], late_ms)
        return logs

    def _last_written_ms(self, node: PublicKey) -> int | None:
        last_id = self._ledger.heads.get(node).id
        entry = None if last_id is None else self._ledger.entry(last_id)
        return None if entry is None else time_of(entry)
