"""How a list merges when a step of its history is missing or cannot be trusted (SPEC.md 10.1.1, "History")."""

from dataclasses import replace

import pytest

from ledger.records.document import fold, fold_steps
from tests.support.numbered_steps import RECORD_ID, amend, creation, fold_in_every_order, id_of, step

RECORD = creation(cars=["S"])
MISSING = amend(1, by="mia-gone", cars=["S", "M"])
CONCURRENT = amend(9, by="mia-vali", cars=["S", "Z"])


def merged_cars(*steps):
    """Return the merged list, or None if the field stays in conflict as a whole."""
    document = fold_in_every_order(RECORD, *steps)
    assert bool(document.conflicts()) != bool(document.merged)
    return document.fields()["cars"] if document.merged else None


@pytest.mark.parametrize("held", [[], [replace(MISSING, apart=True)]], ids=["missing", "sealed apart"])
def test_step_after_a_gap_merges_only_if_it_says_what_it_saw(held):
    after_gap = amend(2, naming=[MISSING], seeing=[MISSING], cars=["S", "M", "A"])
    assert merged_cars(*held, after_gap, CONCURRENT) == ["S", "M", "A", "Z"]
    assert merged_cars(*held, replace(after_gap, saw=None), CONCURRENT) is None


def test_two_steps_with_gaps_do_not_merge():
    removing = amend(2, naming=[MISSING], seeing=[MISSING], cars=["S"])
    keeping = amend(3, by="mia-vali", naming=[MISSING], seeing=[MISSING], cars=["S", "M", "A"])
    assert merged_cars(removing, keeping) is None


def test_gap_before_the_values_parted_does_no_harm():
    base = amend(2, naming=[MISSING], seeing=None, cars=["S", "M"])
    sides = amend(3, naming=[base], cars=["M", "A"]), amend(4, by="mia-vali", naming=[base], cars=["S", "M", "B"])
    assert merged_cars(base, *sides) == ["M", "A", "B"]


def test_value_that_was_removed_across_a_gap_does_not_return():
    earlier = amend(2, by="mia-nur", cars=["S", "A"])
    seen = amend(3, by="mia-nur", naming=[earlier], cars=["S", "A", "B"])
    named = amend(4, by="mia-jon", cars=["S", "C"])
    removing = amend(5, naming=[MISSING, named], seeing=[seen], cars=["S"])
    keeping = amend(6, by="mia-vali", naming=[seen, named], cars=["S", "A", "B", "C", "D"])
    assert merged_cars(earlier, seen, named, removing, keeping) == ["S", "D"]


def test_step_that_was_named_for_another_field_removed_nothing_from_this_one():
    other_field = amend(2, place="Denov")
    both_fields = amend(3, naming=[other_field], cars=["S", "A"], place="Termiz")
    assert merged_cars(other_field, both_fields, amend(4, by="mia-vali", cars=None)) == ["A"]


def test_accepted_proposal_that_is_not_held_is_no_gap():
    proposal = amend(2, by="scc-bek", cars=["S", "A"])
    accept = step(3, "accept", naming=[proposal], seeing=None, proposal=proposal.id.hex(), set={"cars": ["S", "A"]})
    assert merged_cars(accept, CONCURRENT) == ["S", "A", "Z"]


def test_steps_that_claim_to_have_seen_each_other_in_a_circle_do_not_merge():
    first = amend(2, by="mia-nur", naming=[MISSING], cars=["S", "A"])
    second = amend(3, by="mia-jon", naming=[first], cars=["S", "B"])
    first = replace(first, saw={second.author: second.seq})
    last = amend(4, naming=[first, second], cars=["S", "C"])
    document = fold(RECORD, [first, second, last, CONCURRENT])
    assert [side.value for side in document.conflicts()["cars"]] == [["S", "C"], ["S", "Z"]]


@pytest.mark.parametrize("unreadable", [RECORD_ID, id_of(2)], ids=["creation", "side"])
def test_list_stays_in_conflict_if_its_creation_or_a_side_can_no_longer_be_read(unreadable):
    sides = [amend(2, cars=["S", "A"]), CONCURRENT]
    document = fold_steps("mia", sides)
    document.record = RECORD_ID
    document.merge({op.id: op for op in (RECORD, *sides) if op.id != unreadable}.get)
    assert [side.value for side in document.conflicts()["cars"]] == [["S", "A"], ["S", "Z"]]
