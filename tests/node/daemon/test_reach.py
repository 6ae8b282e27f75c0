"""A node counts as heard through another only while its own log bears the route out."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from node.daemon.links import reach
from node.engine.routes import RouteTable
from node.engine.settings import EngineSettings
from node.home.layout import write_settings
from node.requests.status.checkpoint_lines import BEHIND_MS
from protocol.message import Routes
from protocol.reconcile import TAG_BYTES
from tests.support.attesting import NODES, OFFICERS, START_MS, Witness, record
from tests.support.cluster import until
from tests.support.office import Office

OFFICE, ONE, OTHER, UNUSED = range(4)


async def test_a_route_counts_only_while_the_node_has_entries_and_is_not_overdue(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    here, team = Witness.found(tmp_path, 0), Witness.found(tmp_path, 2)
    me, relay, far = (node.public for node in NODES[:3])
    routes = RouteTable(me, {}, EngineSettings())
    routes.survey(frozenset((me, relay, far)), frozenset())
    routes.linked(relay)
    routes.hear(relay, Routes(2, ((far[:TAG_BYTES], 1),)), 0)  # and the relay never takes this back

    async def is_heard(after_ms: int) -> bool:
        monkeypatch.setattr(reach, "wall_ms", lambda: START_MS + after_ms)
        here.compare()
        relayed = reach.RelayedNodes(me, here.ledger, here.projection, routes, {relay})
        await relayed.refresh()
        assert (relayed.far(), relayed.through(far)) in (({far}, relay), (set(), None))
        return bool(relayed.far())

    assert not await is_heard(0)
    here.admit(team.attest())
    assert await is_heard(100 * BEHIND_MS)  # nothing was written, so it owes no checkpoint
    here.now_ms += 100 * BEHIND_MS
    run = here.write(OFFICERS[0], [("record", record("one"))])
    assert await is_heard(101 * BEHIND_MS - 1)
    assert not await is_heard(101 * BEHIND_MS)
    team.now_ms += 102 * BEHIND_MS
    here.admit(team.attest(full=True))  # it is back, and has yet to get the record
    assert await is_heard(102 * BEHIND_MS)
    assert not await is_heard(103 * BEHIND_MS)
    team.admit(run)
    here.admit(team.attest())
    assert await is_heard(200 * BEHIND_MS)


@pytest.fixture
def office(tmp_path: Path) -> Iterator[Office]:
    made = Office(tmp_path, 4)
    for node in made.nodes[ONE:]:
        write_settings(replace(node.home, settings=replace(node.home.settings, listen=())))
    try:
        made.cluster.start(made.nodes[:UNUSED], linked=False)
        yield made
    finally:
        made.cluster.stop()


@pytest.mark.medium
@pytest.mark.live
def test_teams_that_only_dial_out_hear_each_other_until_one_stops(office: Office) -> None:
    def missed() -> list[str]:
        return sorted(node["name"] for node in office.json(ONE, "status")["not_heard"])

    until(lambda: missed() == ["node-3"], "the other team is heard")
    assert "via node-0" in office.ok(ONE, "peers")
    assert "linked to 1 of 3, and reaches 1 more through them" in " ".join(office.ok(ONE, "status").split())
    status, _, told = office.run(ONE, "find", "nothing")
    assert (status, "node-2" in told, "node-3: not heard from yet" in told) == (1, False, True)
    assert office.nodes[OTHER].stop() == 0
    until(lambda: missed() == ["node-2", "node-3"], "the other team is missed")
    assert "via" not in office.ok(ONE, "peers")
    assert "node-2: not heard from yet" not in office.run(ONE, "find", "nothing")[2]
