"""Desks in a bad world miss no hit and invent none, and the model finds a desk that does."""

from collections.abc import Iterator
from typing import Any

import pytest

from ledger.hits.answers import Answerer
from ledger.hits.clerk import DeskWorker
from ledger.hits.keeping import TargetChanges
from ledger.hits.matching import Matcher
from ledger.hits.papers import HitMessages, OwnTarget
from ledger.hits.reports import Reporter
from tests.sim.hits.records import StoryRecord
from tests.sim.hits.seeds import play_hits

pytestmark = pytest.mark.sim


@pytest.mark.medium
def test_no_hit_is_missed_and_none_invented() -> None:
    runs = [play_hits(seed) for seed in range(1, 7)]
    assert [run.violations for run in runs] == [[]] * 6
    wanted = {"hits", "cut", "crash", "skew", "lost node", "agree", "drop", "correct", "retract"}
    assert wanted <= {x for run in runs for x in run.counts}


@pytest.mark.medium
def test_a_seed_gives_the_same_world_again() -> None:
    assert play_hits(3) == play_hits(3)


@pytest.mark.slow
def test_the_same_holds_over_sealing_and_engines() -> None:
    run = play_hits(1, engine=True)
    assert run.violations == []
    assert run.counts["hits"] > 0


def nothing(*_: object) -> Iterator[Any]:
    return iter(())


DUE = DeskWorker.due
FAULTS: dict[str, tuple[type, str, object, str]] = {
    "a new node says done before it has its keys": (DeskWorker, "due", lambda *given, **_: DUE(*given), "missed"),
    "targets do not follow their record": (StoryRecord, "plan", lambda *_: TargetChanges(), "missed"),
    "a desk says done without its code names": (Answerer, "_find_targets_awaiting_names", lambda *_: [], "missed"),
    "rounds between desks are left out": (Answerer, "_draft_round", nothing, "missed"),
    "holders are told nothing": (Reporter, "inquiries", lambda *_: [], "missed"),
    "units of one agency never meet": (Matcher, "_match_within_agency", lambda *_: None, "missed"),
    "time does not matter": (HitMessages, "overlaps_in_time", lambda *_: True, "invented"),
    "nothing is silent": (OwnTarget, "is_silent", property(lambda _: False), "invented"),
    "other desks have no measure": (Answerer, "_try_admit", lambda *_: True, "measure"),
}
QUICK = ("rounds between desks are left out", "time does not matter")


@pytest.mark.parametrize("fault", [x if x in QUICK else pytest.param(x, marks=pytest.mark.slow) for x in FAULTS])
def test_a_planted_fault_is_found(fault: str, monkeypatch: pytest.MonkeyPatch) -> None:
    owner, name, wrong, verdict = FAULTS[fault]
    monkeypatch.setattr(owner, name, wrong)
    seeds = (3, 1, 2, *range(4, 61))  # the third is a short world that shows both quick faults
    assert any(found.startswith(verdict) for seed in seeds for found in play_hits(seed).violations)
