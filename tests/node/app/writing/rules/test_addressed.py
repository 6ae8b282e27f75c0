"""Whom a question, a procedure or an alert must reach, and which addressees are checked."""

import pytest

from tests.support.writing_officers import KARIMOV, MARKED, TOSHEVA

pytestmark = pytest.mark.usefixtures("town")

QUESTION = {"urgency": "urgent", "question": "Who?"}


def test_only_the_units_that_a_change_brings_in_must_exist():
    unknown = "refusal: there is no unit 'imt-{}'; the nearest are: imt-4"
    procedure = KARIMOV.draft_record("sop", title="Searches", version="1", to=["imt-5", "scc-hq", "imt-6"])
    assert KARIMOV.check(procedure) == [unknown.format(5), unknown.format(6)]
    question = KARIMOV.add("rfi", **QUESTION, to=["imt-5"])
    assert KARIMOV.check_fix(question, to=["imt-5", "imt-7"]) == [unknown.format(7)]


def test_senders_step_must_reach_the_addressees_and_theirs_the_sender():
    def list_awaited(officer, change):
        return [*officer.rules("rfi").list_addressees(change)]

    new = KARIMOV.draft_record("rfi", **QUESTION, to=["scc-hq", "imt-4"], handling=MARKED)
    masked = KARIMOV.load(KARIMOV.sign(new))
    assert list_awaited(KARIMOV, new) == ["scc-hq", "imt-4"]
    assert list_awaited(KARIMOV, KARIMOV.draft_step(masked, "comment", text="Soon")) == ["scc-hq", "imt-4"]
    assert list_awaited(KARIMOV, KARIMOV.draft_fix(masked, to=["sss-hq"])) == ["sss-hq"]
    assert list_awaited(TOSHEVA, TOSHEVA.draft_step(masked, "reply", answer="Nobody")) == ["mia-hq"]


def test_new_addressee_who_cannot_read_a_sealed_question_is_named_unless_it_is_only_proposed():
    question = KARIMOV.add("rfi", ["mia-hq", "scc-hq"], **QUESTION, to=["imt-4"])
    for officer, shut_out in ((KARIMOV, ["sss-hq"]), (TOSHEVA, [])):
        correction = officer.draft_fix(question, to=["imt-4", "scc-hq", "sss-hq"])
        assert [*officer.rules("rfi").list_shut_out(correction)] == shut_out
