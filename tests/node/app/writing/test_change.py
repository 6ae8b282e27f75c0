"""What a step will do to its record, as the rules see it before it is signed."""

import pytest

from ledger.records.document import RETRACTED
from node.app.writing.change import apply_step, is_retraction_settled
from node.app.writing.read import step_draft
from tests.support.write_path import make_target

OURS, THEIRS, OTHER_RECORD = "01" * 32, "02" * 32, "03" * 32


@pytest.mark.parametrize(
    ("is_masked", "slots", "is_settled"), [(True, [RETRACTED], False), (True, [], True), (False, [RETRACTED], True)]
)
def test_retraction_is_unknown_only_if_a_masked_record_has_a_step_about_it(is_masked, slots, is_settled):
    target = make_target(is_masked=is_masked, live={slot: [OURS] for slot in slots})
    assert is_retraction_settled(target) == is_settled


@pytest.mark.parametrize("saw", [None, {bytes(32): 3}], ids=["earlier node", "present node"])
@pytest.mark.parametrize(("remover", "remaining"), [("mia", set()), ("scc", {"sss"})])
@pytest.mark.parametrize(
    ("step", "fields", "slot"),
    [
        ("tag", {"remove": ["convoy"]}, "t:convoy"),
        ("link", {"to": OTHER_RECORD, "relation": "related", "remove": True}, f"l:related:{OTHER_RECORD}"),
    ],
)
def test_owner_removes_every_agencys_tag_or_link_and_others_only_their_own(step, fields, slot, remover, remaining, saw):
    target = make_target(live={slot: [OURS, THEIRS]}, members={slot: {OURS: "scc", THEIRS: "sss"}}, saw=saw)
    change = apply_step(target, step_draft(target, step, fields), remover)
    assert change.members == {slot: ({"scc", "sss"}, remaining)}


@pytest.mark.parametrize("agency", ["mia", "scc"])
def test_correction_and_proposal_are_judged_by_the_record_that_they_ask_for(agency):
    target = make_target(values={"title": "Old", "narrative": "Stays"}, members={})
    change = apply_step(target, step_draft(target, "amend", {"set": {"title": "New"}}), agency)
    assert (change.after, change.members) == ({"title": "New", "narrative": "Stays"}, {})
