"""A handover is compared with the seal and mass that its giver had recorded before it (SPEC.md 11.4)."""

import pytest

from ledger.records.conditions import ConditionComparison, ConditionHistory
from ledger.records.custody_order import order_exhibit_handovers
from ledger.records.exhibits import custody
from tests.support.record_steps import Record, Writer

GIVER, COLLEAGUE, CHIEF = (Writer(key, "mia", "hq") for key in (b"giver", b"colleague", b"chief"))
ANALYST, STRANGER = Writer(b"analyst", "scc", "lab"), Writer(b"stranger", "scc", "post")


def condition(seal="A1", mass="100"):
    return {"seal_no": seal, "net_mass_g": mass}


@pytest.fixture
def exhibit():
    return Record(GIVER, **condition())


def compare(exhibit):
    history = ConditionHistory(exhibit.creation, exhibit.steps)
    order = order_exhibit_handovers(exhibit.creation, custody(exhibit.steps), lambda step: step.unit)
    return history.compare((handover.give for handover in order.handovers), order.sources)


def hand_over(exhibit, giver, taker, *, given, taken, taken_ms=None):
    give = exhibit.step(giver, "give", **given)
    return give, exhibit.step(taker, "take", at_ms=taken_ms, give=give.id.hex(), **taken)


@pytest.mark.parametrize(
    ("registered", "given", "last_recorded"),
    [
        (condition(), condition("a-1", "100.0"), None),
        (condition(), condition(seal="B2"), condition()),
        (condition(), condition(mass="90"), condition()),
        (condition(), {"net_mass_g": "100"}, condition()),
        (condition(), {"seal_no": "A1"}, None),
        ({}, condition(), None),
        ({"net_mass_g": "100"}, condition(mass="90"), condition(seal="")),
    ],
)
def test_changed_seal_or_mass_is_shown_but_another_spelling_or_a_first_value_is_not(registered, given, last_recorded):
    exhibit = Record(GIVER, **registered)
    give = exhibit.step(GIVER, "give", **given)
    expected = {give.id: ConditionComparison(exhibit.creation, last_recorded, {})} if last_recorded else {}
    assert compare(exhibit) == expected


def test_each_handover_is_compared_with_its_givers_last_receipt_before_it(exhibit):
    first, first_take = hand_over(exhibit, GIVER, ANALYST, given=condition(mass="99"), taken=condition(mass="98"))
    second, second_take = hand_over(exhibit, ANALYST, GIVER, given=condition(mass="97"), taken=condition(mass="96"))
    third, third_take = hand_over(exhibit, GIVER, ANALYST, given=condition(mass="95"), taken=condition("B2", "94"))
    fourth = exhibit.step(ANALYST, "give", **condition("C3", "94"))
    exhibit.step(STRANGER, "give", **condition("D4", "1"))  # this place has recorded nothing
    assert compare(exhibit) == {
        first.id: ConditionComparison(exhibit.creation, condition(), {}),
        second.id: ConditionComparison(first_take, condition(mass="98"), {}),
        third.id: ConditionComparison(second_take, condition(mass="96"), {}),
        fourth.id: ConditionComparison(third_take, condition("B2", "94"), {}),
    }


def test_backdated_receipt_by_a_colleague_does_not_hide_a_loss_in_the_handover_that_it_completes(exhibit):
    give, _take = hand_over(exhibit, GIVER, COLLEAGUE, given=condition(mass="9"), taken=condition(mass="9"), taken_ms=0)
    assert compare(exhibit) == {give.id: ConditionComparison(exhibit.creation, condition(), {})}


def test_handover_whose_own_receipt_is_the_first_of_its_place_is_not_compared_with_a_later_one(exhibit):
    assistant = Writer(b"assistant", "scc", "lab")
    hand_over(exhibit, ANALYST, assistant, given=condition(mass="9"), taken=condition(mass="9"))
    hand_over(exhibit, GIVER, ANALYST, given=condition(), taken=condition())
    assert compare(exhibit) == {}


@pytest.mark.parametrize(("again", "expected"), [("90", None), ("100", None), ("80", "100")])
def test_loss_in_a_withdrawn_handover_is_not_shown_again_in_the_next(exhibit, again, expected):
    first = exhibit.step(GIVER, "give", **condition(mass="90"))
    exhibit.step(GIVER, "recall", give=first.id.hex())
    second = exhibit.step(COLLEAGUE, "give", **condition(mass=again))
    earlier = {give: comparison.stated_by for give, comparison in compare(exhibit).items()}
    assert earlier.pop(first.id) == {"net_mass_g": [("100", exhibit.creation)]}
    assert earlier == ({second.id: {"net_mass_g": [(expected, exhibit.creation)]}} if expected else {})


@pytest.mark.parametrize("known_by", ["own log", "name", "position"])
def test_correction_that_the_giver_knew_is_what_the_handover_is_compared_with(exhibit, known_by):
    correction = exhibit.step(GIVER if known_by == "own log" else COLLEAGUE, "amend", set={"net_mass_g": "90"})
    names = [correction] if known_by == "name" else []
    saw = {COLLEAGUE.key: correction.seq} if known_by == "position" else {}
    give = exhibit.step(GIVER, "give", names=names, saw=saw, **condition())
    assert compare(exhibit) == {give.id: ConditionComparison(exhibit.creation, condition(mass="90"), {})}


@pytest.mark.parametrize("corrector", [GIVER, COLLEAGUE], ids=["giver", "colleague"])
def test_backdated_correction_hides_no_loss_but_counts_for_the_next_handover(exhibit, corrector):
    give = exhibit.step(GIVER, "give", saw={}, **condition(mass="90"))
    correction = exhibit.step(corrector, "amend", at_ms=0, set={"net_mass_g": "90"})
    exhibit.step(GIVER, "give", names=[correction], saw={}, **condition(mass="90"))
    assert compare(exhibit) == {give.id: ConditionComparison(exhibit.creation, condition(), {})}


@pytest.mark.parametrize(("mass", "last_recorded"), [("100", {}), ("90", {}), ("80", {}), ("70", condition())])
def test_old_handover_shows_all_values_of_unknown_order_and_differs_only_if_it_has_none(exhibit, mass, last_recorded):
    exhibit.step(COLLEAGUE, "amend", set={"net_mass_g": "90"})
    give = exhibit.step(GIVER, "give", **condition(mass=mass))
    exhibit.step(CHIEF, "amend", set={"net_mass_g": "80"})
    alternatives = {"net_mass_g": ["100", "90", "80"]}
    assert compare(exhibit) == {give.id: ConditionComparison(exhibit.creation, last_recorded, alternatives)}


def test_values_of_unknown_order_are_not_shown_if_the_handover_agrees_with_all_of_them(exhibit):
    exhibit.step(COLLEAGUE, "amend", set=condition("a 1", "100.0"))
    exhibit.step(GIVER, "give", **condition())
    assert compare(exhibit) == {}


@pytest.mark.parametrize("named_in", ["refs", "give"])
def test_correction_is_later_than_an_old_handover_from_the_first_step_of_its_log_that_names_it(exhibit, named_in):
    give = exhibit.step(GIVER, "give", **condition(mass="70"))
    naming = {"names": [give]} if named_in == "refs" else {"give": give.id.hex()}
    exhibit.step(COLLEAGUE, "amend", set={"net_mass_g": "90"})
    exhibit.step(COLLEAGUE, "comment", **naming)
    exhibit.step(COLLEAGUE, "amend", set={"net_mass_g": "70"})
    exhibit.step(COLLEAGUE, "comment", **naming)
    exhibit.step(GIVER, "amend", set={"net_mass_g": "70"})
    exhibit.step(CHIEF, "amend", names=[give], set={"net_mass_g": "70"})
    assert compare(exhibit) == {
        give.id: ConditionComparison(exhibit.creation, condition(), {"net_mass_g": ["100", "90"]})
    }


def test_corrections_list_each_change_of_what_identifies_it_but_no_proposal_and_no_other_field(exhibit):
    both = exhibit.step(GIVER, "amend", set={**condition("B2", "90"), "place": "a bag"})
    exhibit.step(GIVER, "amend", set={"place": "a box"})
    proposal = exhibit.step(ANALYST, "amend", set={"net_mass_g": "80"})
    accepted = exhibit.step(GIVER, "accept", names=[proposal], proposal=proposal.id.hex(), set={"net_mass_g": "80"})
    removal = exhibit.step(GIVER, "amend", set={"seal_no": None})
    assert ConditionHistory(exhibit.creation, exhibit.steps).corrections == [
        (both, {"seal_no": ["A1"], "net_mass_g": ["100"]}, condition("B2", "90")),
        (accepted, {"net_mass_g": ["90"]}, {"net_mass_g": "80"}),
        (removal, {"seal_no": ["B2"]}, {"seal_no": None}),
    ]
