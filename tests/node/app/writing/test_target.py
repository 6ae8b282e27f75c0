"""What a step knows of its record, and which entries it names."""

import pytest

from keys.errors import UsageError
from node.app.writing.target import target_of, to_target
from protocol.limits import REFS_MAX
from tests.support.write_path import RECORD, add, add_step, make_target, session_of


def test_refs_are_the_record_then_what_is_answered_then_what_is_replaced_each_once_and_within_the_limit():
    answered, *replaced = (bytes([number]) * 32 for number in range(REFS_MAX + 1))
    target = make_target(live={"f:title": [step.hex() for step in (*replaced, answered)], "r:": [replaced[0].hex()]})
    assert target.refs(["r:", "f:title", "f:place"], answered.hex()) == (RECORD, answered, *replaced[: REFS_MAX - 2])


def test_alert_is_a_chain_by_itself_if_an_earlier_node_lists_none():
    answer = {"record": RECORD, "type": "alert", "agency": "mia", "marked": "", "named": RECORD.hex()}
    answer |= {"live": {}, "values": {}, "conflicting": {}, "proposals": {}, "retracted": "Mistake"}
    target = to_target(answer)
    assert target.chain == [{"id": RECORD.hex(), "relation": "", "is_retracted": True, "cause": "", "follows": []}]
    assert (target.cause, target.retraction) == ("retracted", "Mistake")


def test_record_is_found_by_a_step_only_of_an_allowed_kind_and_only_if_its_own_type_is_allowed(shared_town):
    case = add("case", {"title": "Burgut"})
    comment, session = add_step(case, "comment", {"text": "Seen"}), session_of()
    assert target_of(session, comment, "alert", "case", steps=["comment"]).record.hex() == case
    assert target_of(session, case, steps=["amend"]).record.hex() == case
    with pytest.raises(UsageError, match="is a step"):
        target_of(session, comment, steps=["amend"])
    with pytest.raises(UsageError, match="this works only for alert, rfi"):
        target_of(session, case, "alert", "rfi")


@pytest.mark.parametrize(("tlp", "reading_count"), [("GREEN", 0), ("AMBER", 1)])
def test_sealed_record_is_logged_as_read_only_if_it_is_marked_and_its_content_is_asked_for(
    shared_town, tlp, reading_count
):
    case = add("case", {"title": "Burgut", "handling": {"tlp": tlp}}, readers=["mia-hq"])

    def count_entries():
        return session_of().ask("status")["entries"]

    earlier_count = count_entries()
    target_of(session_of(), case)
    assert count_entries() == earlier_count
    target_of(session_of(), case, content=True)
    assert count_entries() == earlier_count + reading_count
