"""An acknowledgement or an answer counts only for the text that its writer saw (SPEC.md 11.2)."""

import pytest

from ledger.records.amendments import current_amendments, outdated_responses
from protocol.limits import REFS_MAX
from tests.support.numbered_steps import amend, id_of, step

CONTENT = {
    "alert": {"kind", "status", "headline", "instruction", "targets", "region", "precedence", "valid_until"},
    "rfi": {"question", "purpose"},
    "sop": {"title", "version", "in_force_from", "narrative"},
    "seizure": set(),
}


@pytest.mark.parametrize("type_name", CONTENT)
def test_only_a_change_of_content_asks_for_a_new_response(type_name):
    names = {"to", "handling", "due_at"}.union(*CONTENT.values())
    ack = step(1, "ack", by="scc-bek")
    outdating = {name for name in names if outdated_responses(type_name, "mia", [ack, amend(2, **{name: "new"})])}
    assert outdating == CONTENT[type_name]


def test_current_amendments_are_the_originators_steps_whose_content_still_stands():
    replaced, proposal = amend(1, headline="a"), amend(2, by="scc-bek", region="b")
    steps = [
        replaced,
        proposal,
        amend(3, naming=[replaced], headline="c"),
        step(4, "accept", naming=[proposal], proposal=proposal.id.hex(), set={"region": "b"}),
        amend(5, instruction=None),
        amend(6, to=["scc-hq"]),
        amend(7, by="scc-bek", targets=["only proposed"]),
        step(8, "comment", set={"headline": "d"}),
    ]
    assert [op.seq for op in current_amendments("alert", "mia", steps[::-1])] == [3, 4, 5]


def test_response_need_not_name_more_amendments_than_it_has_room_for():
    steps = [amend(number, headline=str(number)) for number in range(1, REFS_MAX + 5)]
    assert current_amendments("alert", "mia", steps) == steps[: REFS_MAX - 1]


@pytest.mark.parametrize("kind", ["ack", "reply", "refuse"])
def test_response_is_outdated_unless_it_saw_every_amendment_and_nothing_that_is_missing(kind):
    first, second, missing = amend(1, question="a"), amend(2, by="mia-vali", purpose="b"), amend(3, question="c")
    current = [
        step(10, kind, by="scc-bek", naming=[first, second]),
        step(11, kind, by="scc-bek", seeing=[first, second]),
        step(12, kind, by="scc-bek", naming=[first], seeing=[second]),
        step(13, "comment", by="scc-bek"),
    ]
    outdated = [
        step(20, kind, by="scc-bek"),
        step(21, kind, by="scc-bek", naming=[first]),
        step(22, kind, by="scc-bek", seeing=[second]),
        step(23, kind, by="scc-bek", naming=[first, second, missing]),
    ]
    assert outdated_responses("rfi", "mia", [first, second, *current, *outdated]) == {op.id for op in outdated}


def test_response_to_a_record_without_content_fields_is_never_outdated():
    ack = step(2, "ack", naming=[amend(1, place="missing")])
    assert outdated_responses("alert", "mia", [ack]) == {id_of(2)}
    assert outdated_responses("seizure", "mia", [ack]) == set()
