"""The facts of `status` that only a running node knows. Rows of `node/requests/status/facts.py` name them in `live`."""

from dataclasses import dataclass
from typing import Final, cast

from keys.translatable import parted
from ledger.records.view import author_view
from node.daemon.driver import Driver
from node.daemon.health_watch import own_clock
from node.home.last_seen import cut_off_ms
from node.requests.status.node_state import NodeState
from node.system.clock import wall_ms
from protocol.codec import Value

_LOGS_MAX: Final = 20  # of those in which two nodes differ, shown


@dataclass(frozen=True, slots=True)
class LiveStatus:
    """A running node at the moment of one `status`."""

    driver: Driver
    state: NodeState
    running = True

    def peers(self) -> Value:
        """How many nodes are linked."""
        return len(self.driver.engine.peers)

    def far(self) -> Value:
        """How many nodes are reached through others only."""
        return len(self.driver.engine.routes.far())

    def failure(self) -> Value:
        """Why the node stores nothing, or None."""
        return str(self.driver.engine.failure or self.driver.ledger.damage) or None

    def crowded(self) -> Value:
        """The agencies for whose entries the disk has no room."""
        quota = self.driver.ledger.room
        return [*sorted(quota.full)] if quota is not None else []

    def unwell(self) -> Value:
        """The parts that do not work."""
        return self.state.unwell(self.driver.own.failure, self.driver.dialler.wrong)

    def failed_services(self) -> Value:
        """Why parts of the node had to begin anew lately."""
        return [cast("Value", parted(why)) for why in dict.fromkeys(self.driver.services.failures().values())]

    def files_only_here(self) -> Value:
        """How many attached files no other node is known to have."""
        return len(self.driver.traffic.copies.only_here | self.driver.sealed_copies.copies.only_here)

    def disagreements(self) -> Value:
        """See the function of this name."""
        return disagreements(self.driver)

    def clock(self) -> Value:
        """What speaks against this clock and those of peers."""
        return own_clock(self.driver)

    def cut_off_ms(self) -> Value:
        """Since when the node has had no link, if that is a day ago and it wants one; else None."""
        driver = self.driver
        if driver.engine.peers or driver.offline:
            return None
        return cut_off_ms(driver.ledger, driver.signer.public, driver.last_heard, driver.unlinked, wall_ms())

    def unlinked(self) -> Value:
        """The agencies with which the node does not link."""
        return [*sorted(self.driver.unlinked)]

    def projected(self) -> Value:
        """How many arrivals the index has."""
        return self.driver.projection.cursor() if self.state.indexed else 0

    def addresses(self) -> Value:
        """Where the node listens."""
        return [*self.driver.transport.addresses] if self.driver.transport is not None else []


def disagreements(driver: Driver) -> list[Value]:
    """The nodes that keep differing from this one, by key: since when, and in which logs."""
    authority = driver.ledger.authority
    rows: list[Value] = []
    for node, known in sorted(driver.engine.disagreements.found.items()):
        logs: list[Value] = []
        logs += [author_view(authority, key) for key in sorted(known.logs)[:_LOGS_MAX]]
        rows.append(
            author_view(authority, node)
            | {
                "since_ms": known.since_ms,
                "logs": logs,
                "differing": len(known.logs),
                "released": known.released,
            }
        )
    return rows
