"""Laws 2 and 3 hold after random histories, and the checks find each known fault when it is put back."""

import pytest

from tests.histories.laws import LONG_RUN_SEEDS, play_laws
from tests.support.paths import ROOT
from tests.support.planting import expect_failure, plant

FAULTS = {
    "an update drops the targets": (
        "node/app/alerts/alert_updates.py",
        "for version in versions for text in names(version.get(name))",
        'for version in versions for text in names(version.get(name)) if name == "to"',
    ),
    "an update drops the precedence": (
        "node/app/alerts/alert_updates.py",
        'max((version.get("precedence") for version in versions), key=_rank_precedence)',
        "None",
    ),
    "a sealed cancellation leaves the plate wanted": (
        "node/app/alerts/alerts.py",
        "(alert, cause) for alert in sequel.ended]",
        "(alert, cause) for alert in sequel.ended if self._is_update]",
    ),
    "erasing a cancellation revives its alert": (
        "node/app/records/erase.py",
        'ends = plan_ends(session, answer["alerts"])',
        "ends = []",
    ),
    "retracting an update revives its alert": (
        "node/app/writing/path.py",
        "sign_changes(session, [step for change in changes for step in change.earlier])",
        "pass",
    ),
    "a step replaces only what it names": (
        "ledger/records/document.py",
        "return not slot.startswith(_SET_PREFIXES) or (is_removal and not slot.startswith(ENDED))",
        "return False",
    ),
    "a step sees only its own log": (
        "node/app/writing/read.py",
        "target.saw if replaces else None",
        "None",
    ),
    "erase does not show what returns": ("node/app/records/erase.py", "*describe_returning_values(answer), ", ""),
    "retracting a comment retracts its record": (
        "node/app/records/steps.py",
        "if target.names_step:\n            return withdraw(session, target, text)",
        "if False:\n            return withdraw(session, target, text)",
    ),
    "an item that both kept is lost": (
        "ledger/records/merge.py",
        "if copies_lacking[self._likeness(_first_value(versions))] < 0:",
        "if True:",
    ),
    "one parcel counts twice": (
        "ledger/records/merge.py",
        "(value and substance_and_amount(self.decoded[value])) or value",
        "value",
    ),
    "the handover waits for all addressees": (
        "node/app/news/shift_handover.py",
        'unit in alert["to"] and unit not in owing_units',
        "not owing_units",
    ),
    "a list shows one side of a conflict": (
        "node/requests/core/alert_chain.py",
        "with_all_sides(alert.fields(), values)",
        "alert.fields()",
    ),
    "cameras get one side of a conflict": (
        "node/api/wanted_alerts.py",
        'alert.get("conflicts", {}).get(field, ())',
        "()",
    ),
}
FINDING_SEEDS = {  # for the faults that seed 1 does not find
    "a sealed cancellation leaves the plate wanted": 2,
    "erasing a cancellation revives its alert": 3,
    "retracting an update revives its alert": 3,
    "a step replaces only what it names": 5,
    "a step sees only its own log": 9,
    "the handover waits for all addressees": 9,
    "a list shows one side of a conflict": 2,
    "cameras get one side of a conflict": 2,
}


@pytest.mark.parametrize("fault", FAULTS)
def test_the_fault_quotes_a_line_that_exists(fault):
    file, right, _wrong = FAULTS[fault]
    assert right in (ROOT / file).read_text()


@pytest.mark.medium
def test_a_short_history_keeps_the_laws():
    play_laws(0, steps=8)


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.parametrize(
    "seed", [pytest.param(seed, marks=[pytest.mark.medium] * (seed == 1)) for seed in LONG_RUN_SEEDS]
)
def test_nothing_returns_and_nothing_else_changes(seed):
    play_laws(seed)


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.parametrize("fault", FAULTS)
def test_the_laws_find_the_fault(fault, monkeypatch):
    plant(*FAULTS[fault], monkeypatch)
    failure = expect_failure(play_laws, FINDING_SEEDS.get(fault, 1), LONG_RUN_SEEDS)
    assert failure.traceback[-1].path.name == "laws.py", "a check must find it, and not the set-up"
    assert "may_refuse" not in str(failure.traceback[-1].statement), "a check must find it, and not a refused command"
