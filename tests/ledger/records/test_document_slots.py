"""What each kind of step puts into a record, and whose values it replaces (SPEC.md 10.1 and 11.5)."""

from dataclasses import replace

import pytest

from ledger.records.document import ENDED, FIELD, FILE, LINK, REVIEWED, TAG, WITHDRAWN, Document, changes, fold
from tests.support.numbered_steps import amend, creation, fold_in_every_order, id_of, step

OTHER = id_of(99).hex()
RECORD = creation(place="Denov", note="first")
ASSET = creation(serial="RX-1", holder_unit="imt-1", condition="working", next_service="2026-01-01")

# For each slot that anybody can fill: the step, its fields to add, and its fields to remove.
ADDITIONS = {
    TAG + "hot": ("tag", {"add": ["hot"]}, {"remove": ["hot"]}),
    LINK + "related:" + OTHER: ("link", {"to": OTHER}, {"to": OTHER, "remove": True}),
    FILE + OTHER: ("attach", {"chunks": OTHER}, {"chunks": OTHER, "detach": True}),
    WITHDRAWN + OTHER: ("withdraw", {"comment": OTHER}, {"comment": OTHER, "undo": True}),
    ENDED + "cancelled": ("end", {"cause": "cancelled"}, {"undo": True}),
}
EACH_SLOT = pytest.mark.parametrize("slot", ADDITIONS, ids=[kind for kind, _add, _remove in ADDITIONS.values()])


def add(number, slot, **options):
    kind, fields, _ = ADDITIONS[slot]
    return step(number, kind, **options, **fields)


def remove(number, slot, **options):
    kind, _, fields = ADDITIONS[slot]
    return step(number, kind, **options, **fields)


def standing(slot, *steps):
    """Return the numbers of the steps whose values stand in a slot, whatever the order of arrival."""
    return [op_id[0] for op_id in fold_in_every_order(RECORD, *steps).live([slot])]


# -- what a step sets ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("kind", "fields", "expected"),
    [
        ("amend", {"set": {"place": "Termiz", "note": None}}, {"f:place": "Termiz", "f:note": None}),
        ("accept", {"set": {"place": "Termiz"}, "proposal": OTHER}, {"f:place": "Termiz"}),
        ("amend", {"set": ["place"]}, {}),
        ("decline", {"set": {"place": "Termiz"}, "proposal": OTHER}, {}),
        ("tag", {"add": ["a", 5, "b"], "remove": ["c", "d"]}, {"t:a": True, "t:b": True, "t:c": None, "t:d": None}),
        ("tag", {"add": "hot"}, {}),
        ("link", {"to": OTHER, "relation": "same_event"}, {f"l:same_event:{OTHER}": True}),
        ("link", {"to": OTHER, "relation": 5, "remove": True}, {f"l:related:{OTHER}": None}),
        ("link", {"to": OTHER[:-2]}, {}),
        ("attach", {"chunks": OTHER, "size": 3, "detach": False}, {f"a:{OTHER}": {"chunks": OTHER, "size": 3}}),
        ("attach", {"chunks": "no id"}, {}),
        ("retract", {"reason": "entered twice"}, {"r:": "entered twice"}),
        ("retract", {"reason": ""}, {"r:": "-"}),
        ("retract", {"reason": "a mistake", "undo": True}, {"r:": None}),
        ("review", {"reason": "trial", "review_at": "2030", "x": 1}, {"v:": {"reason": "trial", "review_at": "2030"}}),
        ("withdraw", {"comment": OTHER}, {f"w:{OTHER}": True}),
        ("withdraw", {"comment": "no id"}, {}),
        ("end", {"cause": "cancelled"}, {"e:cancelled": True}),
        ("end", {"cause": "replaced"}, {"e:replaced": True}),
        ("end", {"cause": "expired"}, {}),
        ("end", {"undo": True}, {"e:cancelled": None, "e:replaced": None}),
        ("comment", {"comment": OTHER, "cause": "cancelled"}, {}),
    ],
)
def test_step_sets_the_slots_that_the_specification_lists_and_no_others(kind, fields, expected):
    assert dict(changes(step(1, kind, **fields))) == expected


def test_only_well_formed_tags_and_links_of_a_new_record_become_tags_and_links():
    link, misplaced_link = {"to": OTHER, "relation": "same_event"}, {"to": id_of(98).hex()}
    record = creation(tags=["a", misplaced_link, "b"], links=["c", {"to": "no id"}, link], names=["d"], note=None)
    assert dict(changes(record)) == {"t:a": True, "t:b": True, f"l:same_event:{OTHER}": True, "f:names": ["d"]}
    assert dict(changes(creation(tags="ab", links=link))) == {"f:tags": "ab", "f:links": link}


def test_only_the_originator_corrects_retracts_or_reviews_a_record():
    steps = [
        amend(1, by="scc-bek", place="Termiz"),
        step(2, "retract", by="scc-bek", reason="entered twice"),
        step(3, "review", by="scc-bek", reason="trial"),
    ]
    document = fold(RECORD, steps)
    assert (document.slots, list(document.proposals)) == (fold(RECORD, []).slots, [id_of(1), id_of(2)])
    assert [document.state_of(op) for op in steps] == ["proposed", "proposed", ""]
    assert [document.sets_fields(op) for op in steps] == [False, False, False]

    own_steps = [replace(op, agency="mia") for op in steps]
    document = fold(RECORD, own_steps)
    assert (document.fields()["place"], document.retracted) == ("Termiz", "entered twice")
    assert (document.live([REVIEWED]), document.proposals) == ([id_of(3)], {})
    assert [document.sets_fields(op) for op in own_steps] == [True, False, False]


def test_steps_that_are_sealed_for_other_readers_change_nothing():
    steps = [
        amend(1, condition="lost"),
        amend(2, by="scc-bek", condition="lost"),
        step(3, "move", holder_unit="imt-2"),
        step(4, "retract", reason="entered twice"),
        step(5, "tag", add=["hot"]),
    ]
    apart = [replace(op, apart=True) for op in steps]
    document = fold(ASSET, apart)
    assert document == Document.created(ASSET)
    assert {document.state_of(op) for op in apart} == {"apart"}


@pytest.mark.parametrize("reasons", [("entered twice", "wrong place"), (["entered twice"], ["wrong place"])])
def test_concurrent_retractions_with_different_reasons_are_shown_as_a_conflict(reasons):
    first, second = step(1, "retract", reason=reasons[0]), step(2, "retract", by="mia-vali", reason=reasons[1])
    document = fold_in_every_order(RECORD, first, second)
    assert tuple(version.value for version in document.conflicts()[""]) == reasons
    assert document.retracted == str(reasons[0])


# -- tags, links, files, withdrawals and ends ---------------------------------------------------------


@EACH_SLOT
def test_addition_replaces_only_those_of_its_own_agency_that_it_names(slot):
    theirs = add(1, slot, by="scc-bek")
    assert standing(slot, theirs, add(2, slot, naming=[theirs], seeing=[theirs])) == [1, 2]
    assert standing(slot, theirs, add(2, slot, by="scc-nur", seeing=[theirs])) == [1, 2]
    assert standing(slot, theirs, add(2, slot, by="scc-nur", naming=[theirs])) == [2]


@EACH_SLOT
def test_agency_removes_its_own_additions_and_not_those_of_a_third(slot):
    own, third = add(1, slot, by="scc-bek"), add(2, slot, by="sss-jon")
    removal = remove(3, slot, by="scc-nur", naming=[own, third], seeing=[own, third])
    assert standing(slot, own, third, removal) == [2]
    assert slot not in fold(RECORD, [own, removal]).slots


@EACH_SLOT
def test_originator_removes_any_addition_except_another_agencys_withdrawal(slot):
    theirs = add(1, slot, by="scc-bek")
    expected = [1] if slot.startswith(WITHDRAWN) else []
    assert standing(slot, theirs, remove(2, slot, naming=[theirs], seeing=[theirs])) == expected


@EACH_SLOT
def test_removal_takes_what_it_saw_by_position_except_the_end_of_an_alert(slot):
    seen, unseen = add(1, slot), add(2, slot)
    expected = [1, 2] if slot.startswith(ENDED) else [2]
    assert standing(slot, seen, unseen, remove(3, slot, by="mia-vali", seeing=[seen])) == expected


# -- what a step saw ----------------------------------------------------------------------------------


def test_correction_replaces_every_value_that_it_saw_by_position_and_no_later_one():
    first, second, unseen = (amend(number, place=f"place {number}") for number in (1, 2, 3))
    by_vali = amend(4, by="mia-vali", place="Boysun")
    settling = amend(5, by="mia-nur", seeing=[second, by_vali], place="Termiz")
    assert standing(FIELD + "place", first, second, unseen, by_vali, settling) == [3, 5]


def test_step_of_an_older_program_replaces_the_earlier_values_of_its_own_log_only():
    steps = amend(1, place="a"), amend(2, by="mia-vali", place="b"), amend(3, seeing=None, place="c")
    assert standing(FIELD + "place", *steps) == [2, 3]


def test_two_corrections_that_each_claim_to_have_seen_the_other_both_stay():
    first = amend(1, place="Boysun")
    second = amend(2, by="mia-vali", seeing=[first], place="Termiz")
    assert standing(FIELD + "place", replace(first, saw={second.author: second.seq}), second) == [1, 2]


def test_late_correction_loses_exactly_the_fields_that_later_steps_replaced():
    late = amend(1, place="Boysun", note="late", amount=1)
    tagging = step(2, "tag", naming=[late], add=["a", "b", "c"])
    later = amend(3, naming=[late], place="Termiz"), amend(4, naming=[late], note="last")
    document = fold_in_every_order(RECORD, late, tagging, *later)
    assert (document.fields(), document.conflicts()) == ({"place": "Termiz", "note": "last", "amount": 1}, {})


def test_proposal_stays_open_when_the_originator_corrects_the_field_without_answering_it():
    proposal = amend(1, by="scc-bek", place="Boysun")
    correction = amend(2, naming=[proposal], seeing=[proposal], place="Termiz")
    assert list(fold_in_every_order(RECORD, proposal, correction).proposals) == [proposal.id]


def test_proposal_replaces_no_value_that_it_saw():
    correction = amend(1, place="Termiz")
    proposal = amend(2, by="scc-bek", naming=[correction], seeing=[correction], place="Boysun")
    assert standing(FIELD + "place", correction, proposal) == [1]


def test_replaced_values_that_arrive_after_a_restart_stay_replaced():
    late = [amend(1, place="late", note="late"), amend(2, by="mia-vali", amount=2)]
    applied = [
        amend(3, by="mia-nur", seeing=late, place="Termiz"),
        amend(4, by="mia-nur", seeing=late, note="last"),
        amend(5, by="scc-bek", seeing=late, amount=5),
    ]
    document = Document.from_bytes(fold(RECORD, applied).to_bytes())
    sightings = document.recall(applied)
    for op in late:
        document.apply(op, sightings=sightings)
    assert (document.fields(), document.conflicts()) == ({"place": "Termiz", "note": "last", "amount": 2}, {})


# -- reports on an asset ------------------------------------------------------------------------------


def test_latest_report_of_each_field_of_an_asset_counts():
    document = fold_in_every_order(
        ASSET,
        step(1, "move", holder_unit="imt-2", condition="damaged"),
        step(2, "service", by="scc-bek", condition="repaired", next_service="2027-01-01", serial="RX-2"),
        step(3, "move", holder_unit="imt-3", condition=5),
        step(4, "comment", holder_unit="imt-4"),
    )
    expected = {"serial": "RX-1", "holder_unit": "imt-3", "condition": "repaired", "next_service": "2027-01-01"}
    assert document.fields() == expected
    assert Document.from_bytes(document.to_bytes()).fields() == expected


def test_of_two_reports_with_one_time_the_greater_id_counts():
    moves = [replace(step(number, "move", holder_unit=f"imt-{number}"), time_ms=7) for number in (2, 3)]
    assert fold_in_every_order(ASSET, *moves).fields()["holder_unit"] == "imt-3"


@pytest.mark.parametrize(
    ("moved_ms", "holder", "conflicts"), [(2, "first", ["holder_unit"]), (3, "moved", []), (4, "moved", [])]
)
def test_move_settles_the_corrections_of_the_holder_unless_one_is_later(moved_ms, holder, conflicts):
    corrections = amend(1, holder_unit="first"), amend(3, by="mia-vali", holder_unit="second")
    move = replace(step(9, "move", holder_unit="moved"), time_ms=moved_ms)
    document = fold_in_every_order(ASSET, *corrections, move)
    assert (document.fields()["holder_unit"], list(document.conflicts())) == (holder, conflicts)


def test_report_cannot_change_a_record_that_is_no_asset():
    document = fold(creation(condition="sealed"), [step(1, "service", by="scc-bek", condition="opened")])
    assert document.fields() == {"condition": "sealed"}
