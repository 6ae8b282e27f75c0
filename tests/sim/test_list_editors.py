"""Officers correct the same lists while everything goes wrong; the simulator finds a merge that loses a change."""

from dataclasses import replace
from typing import Final

import pytest

from ledger.records.document import Document
from sim.machines.stage import Weather
from sim.scenario import play

pytestmark = pytest.mark.sim

EDITED: Final = Weather(
    officers=6,
    write_every_s=120,
    edit_every_s=1,
    delay_ms=1500,
    cut_every_s=10,
    crash_every_s=120,
    away_every_s=90,
)


@pytest.mark.medium
def test_every_node_shows_what_the_writers_meant() -> None:
    worlds = [play(seed, 5, 0, weather=EDITED, minutes=5) for seed in (1, 2)]
    assert [world.violations for world in worlds] == [[], []]
    assert all(sum(world.faults.get(event, 0) for world in worlds) for event in ("merged", "settled", "cut", "crash"))


@pytest.mark.medium
def test_nodes_agree_on_lists_although_keys_are_revoked() -> None:
    assert play(3, 5, 0, weather=replace(EDITED, revoke_every_s=40), minutes=5).violations == []


@pytest.mark.medium
def test_node_that_takes_one_side_of_a_list_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Document, "merge", lambda _self, *_readers: None)
    monkeypatch.setattr(Document, "conflicts", lambda _self: {})
    worlds = (play(seed, 5, 0, weather=EDITED, minutes=3) for seed in range(1, 10))
    assert any("invariant 11" in violation for world in worlds for violation in world.violations)
