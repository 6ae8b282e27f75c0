"""Texts are erased while everything goes wrong; the simulator finds a node that keeps one."""

from collections.abc import Iterable
from typing import Final

import pytest

from ledger.entries.eraser import Eraser
from protocol.entry import EntryId
from sim.machines.stage import Weather
from sim.scenario import play

pytestmark = pytest.mark.sim

ERASED: Final = Weather(
    write_every_s=15,
    erase_every_s=20,
    cut_every_s=60,
    restore_every_s=90,
    replace_every_s=120,
    crash_every_s=120,
    away_every_s=120,
)


def test_no_disk_holds_what_was_erased_and_all_roots_are_equal() -> None:
    worlds = [play(seed, 5, 0, weather=ERASED, minutes=5) for seed in (1, 2, 3)]
    assert [world.violations for world in worlds] == [[], [], []]
    assert all(sum(world.faults[fault] for world in worlds) for fault in ("restore", "replace", "cut", "crash", "away"))


@pytest.mark.medium
def test_node_that_takes_an_erased_text_in_again_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    def forgetful(_self: Eraser, _ids: Iterable[EntryId], *_rest: object) -> set[int]:
        return set()

    monkeypatch.setattr(Eraser, "gone", forgetful)
    worlds = (play(seed, 5, 0, weather=ERASED, minutes=5) for seed in range(1, 31))
    assert any("invariant 10" in violation for world in worlds for violation in world.violations)
