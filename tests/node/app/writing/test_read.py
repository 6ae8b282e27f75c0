"""What a step says that its writer saw, and which fields a correction signs."""

import pytest

from keys.errors import UsageError
from node.app.writing.read import read_correction, step_draft
from protocol.body import parse_step
from tests.support.write_path import CONDITION, RECORD, as_script, make_target, session_of

SAW = {bytes(32): 3}
OTHER = "cd" * 32
SLOTS = ("f:object", "f:seal_no", "f:net_mass_g", "r:", "v:", "t:convoy", f"l:related:{OTHER}", f"a:{OTHER}")
SLOTS += (f"w:{OTHER}", "e:cancelled")
STEP_IN_SLOT = {slot: bytes([number]) * 32 for number, slot in enumerate(SLOTS)}
DRUG = {"substance": "heroin", "form": "powder", "amount": "5", "unit": "tablet"}
SEIZURE = {"region": "UZ-SU", "region_as_written": "Сурхандарья", "place": "Boysun", "items": [DRUG]}


@pytest.mark.parametrize(
    ("step", "fields", "named_slots", "saw"),
    [
        ("amend", {"set": {"object": "sack"}}, ["f:object"], SAW),
        ("retract", {"reason": "Mistake"}, ["r:"], SAW),
        ("review", {"reason": "Needed", "review_at": "2086-01-01"}, ["v:"], SAW),
        ("give", {"to": "scc-hq", **CONDITION}, ["f:seal_no", "f:net_mass_g"], SAW),
        ("tag", {"remove": ["convoy"]}, ["t:convoy"], SAW),
        ("link", {"to": OTHER, "relation": "related", "remove": True}, [f"l:related:{OTHER}"], SAW),
        ("attach", {"chunks": OTHER, "detach": True}, [f"a:{OTHER}"], SAW),
        ("withdraw", {"comment": OTHER, "undo": True}, [f"w:{OTHER}"], SAW),
        ("end", {"undo": True}, ["e:cancelled"], None),
        ("tag", {"add": ["convoy"]}, [], None),
        ("comment", {"text": "Seen"}, [], None),
    ],
)
def test_step_names_what_it_replaces_and_says_what_its_writer_saw(step, fields, named_slots, saw):
    """See SPEC.md 10.1 and 11.4."""
    live = {slot: [step_id.hex()] for slot, step_id in STEP_IN_SLOT.items()}
    target = make_target("alert" if step == "end" else "evidence", live=live, saw=SAW)
    _kind, body, refs = step_draft(target, step, fields)
    assert refs == (RECORD, *(STEP_IN_SLOT[slot] for slot in named_slots))
    assert parse_step(body).saw == saw


def test_step_keeps_the_refs_that_its_caller_chose():
    refs = (RECORD, bytes.fromhex(OTHER))
    assert step_draft(make_target(), "comment", {"text": "Seen"}, refs)[2] == refs


def correct(changed, values=SEIZURE, **details):
    with as_script():
        return read_correction(session_of(), make_target("seizure", values, **details), changed).assigned


@pytest.mark.parametrize(
    ("changed", "signed"),
    [
        ({"region": "UZ-SU", "place": "Denov"}, {"place": "Denov"}),
        ({"region": "Surxondaryo"}, {}),
        ({"region": "Buxoro", "place": None}, {"region": "UZ-BU", "region_as_written": "Buxoro", "place": None}),
        ({"region_as_written": "Surxon"}, {"region_as_written": "Surxon"}),
        (
            {"region": "UZ-BU", "region_as_written": "Сурхандарья"},
            {"region": "UZ-BU", "region_as_written": "Сурхандарья"},
        ),
        ({"region": "UZ-SU", "region_as_written": "Surxon"}, {"region_as_written": "Surxon"}),
    ],
)
def test_correction_signs_only_what_differs_and_original_words_follow_their_field(shared_town, changed, signed):
    assert correct(changed) == signed


def test_correction_signs_an_unchanged_value_that_settles_a_conflict(shared_town):
    conflicting = {"place": [[OTHER, "Boysun"], [RECORD.hex(), "Denov"]]}
    assert correct({"place": "Boysun"}, conflicting=conflicting) == {"place": "Boysun"}


def test_accepted_proposal_is_signed_whole_even_if_the_record_has_its_value_already(shared_town):
    accepted = read_correction(session_of(), make_target("seizure", SEIZURE), {"place": "Boysun"}, proposal=OTHER)
    assert (accepted.step, accepted.fields) == ("accept", {"set": {"place": "Boysun"}, "proposal": OTHER})


def test_field_is_not_taken_for_a_part_of_another_one_that_has_the_same_name(shared_town):
    alert = make_target("alert", {"to": ["scc-hq"], "links": [{"to": OTHER}]})
    assert read_correction(session_of(), alert, {"to": ["imt-4"]}).assigned == {"to": ["imt-4"]}


def test_field_of_a_masked_record_can_be_removed_although_its_value_is_not_known(shared_town):
    assert correct({"place": None}, {}, is_masked=True) == {"place": None}


@pytest.mark.parametrize("name", ["tags", "links", "amount"])
def test_stray_field_that_another_program_has_set_can_be_removed(shared_town, name):
    assert correct({name: None}, SEIZURE | {name: ["stray"]}) == {name: None}


@pytest.mark.parametrize(
    ("changed", "advice"),
    [
        ({"tags": ["convoy"]}, "hamkor tag --help"),
        ({"links": None}, "hamkor link --help"),
        ({"amount": "6"}, r"did you mean items\[0\]\.amount\?"),
        ({"tlp": "AMBER"}, "hamkor types seizure"),  # the record has no `handling` of which it could be a part
        ({"palce": None}, "hamkor types seizure"),
    ],
)
def test_correction_of_what_is_no_field_says_what_to_type(shared_town, changed, advice):
    with pytest.raises(UsageError, match=advice):
        correct(changed, SEIZURE | {"tags": ["stray"]})
