"""How the correction of a joint seizure's second report is carried over to the report that counts."""

from dataclasses import replace

import pytest

from node.app.writing.change import apply_step
from node.app.writing.second_reports import not_counted_notice, offer_proposal
from protocol.body import encode_step
from tests.support.raw_writing import sign
from tests.support.write_path import RECORD, add, as_person, make_target, session_of

HEROIN = {"substance": "heroin", "form": "powder", "amount": "5", "unit": "kg"}
OPIUM = {**HEROIN, "substance": "opium", "amount": "2"}
SEIZURE = {"seized_at": "2021-05-01T10:00:00+05:00", "region": "UZ-SU", "items": [HEROIN, OPIUM]}
COUNTED = {"short": "abcdef0", "author": {"agency": "scc"}, "marked": "", "fields": SEIZURE}
PROPOSE = "To propose the same correction there: hamkor fix abcdef0 "


def correct(values, **details):
    """Return a correction of our own report, with exactly these values."""
    draft = "step", encode_step(RECORD, "amend", {"set": values}), (RECORD,)
    return apply_step(make_target("seizure", SEIZURE, **details), draft, "mia")


@pytest.mark.parametrize(
    ("values", "their_items", "advice"),
    [
        ({"region": "UZ-BU"}, [HEROIN], PROPOSE + "region=UZ-BU"),
        ({"items": [HEROIN, {**OPIUM, "amount": "3"}]}, [OPIUM, HEROIN], PROPOSE + "'items[0].amount=3'"),
        ({"items": [HEROIN, {**OPIUM, "amount": "3"}]}, [HEROIN, {**OPIUM, "amount": "3"}], ""),
        ({"items": [OPIUM]}, [HEROIN], ""),  # their report would be left without a drug
    ],
)
def test_advice_sets_in_the_counted_report_only_what_the_correction_changes(values, their_items, advice):
    counted = {**COUNTED, "fields": {**SEIZURE, "items": their_items}}
    assert not_counted_notice(correct(values), counted).advice == advice


def test_correction_is_not_carried_over_if_either_report_or_the_step_is_protected():
    values = {"region": "UZ-BU"}
    for change, counted in (
        (correct(values, marked="AMBER"), COUNTED),
        (replace(correct(values), readers=["mia-hq"]), COUNTED),
        (correct(values), {**COUNTED, "marked": "AMBER"}),
        (correct(values), {**COUNTED, "sealed": True}),
    ):
        notice = not_counted_notice(change, counted)
        assert notice.text.startswith("The figures do not change: this joint seizure is counted from report abcdef0")
        assert notice.advice == ""


@pytest.fixture(scope="module")
def counted(shared_town):
    """Another agency's report, whose time is in conflict."""
    record = bytes.fromhex(add("seizure", SEIZURE, "Tosheva"))
    for officer, time in (("Tosheva", "2021-05-01T11:00:00+05:00"), ("Aliyev", "2021-05-01T12:00:00+05:00")):
        sign(officer, "step", encode_step(record, "amend", {"set": {"seized_at": time}}), (record,))
    return {"id": record.hex(), "short": record.hex()[:7]}


@pytest.mark.parametrize(("answer", "proposed"), [("yes", [{"region": "UZ-BU"}]), ("no", [])])
def test_proposal_is_shown_and_made_only_if_the_officer_agrees(counted, answer, proposed):
    with as_person(answer) as seen:
        proposals = offer_proposal(session_of(), correct({"region": "UZ-BU", "place": "Denov"}), counted)
    assert [proposal.assigned for proposal in proposals] == proposed
    assert seen.texts == [f"{counted['short']}: region: UZ-SU → UZ-BU"]
    assert seen.questions == ["Propose this correction to scc?"]


@pytest.mark.parametrize(
    "values", [{"place": "Denov"}, {"region": "Surxondaryo"}, {"seized_at": "2021-05-01T13:00:00+05:00"}]
)
def test_nothing_is_offered_that_would_change_no_figure_or_settle_the_other_agencys_conflict(counted, values):
    with as_person() as seen:
        assert offer_proposal(session_of(), correct(values), counted) == []
    assert seen.texts == []
