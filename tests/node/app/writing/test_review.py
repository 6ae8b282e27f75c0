"""A person gets one review, which still holds when it is signed, and no question follows a signature."""

from pathlib import Path
from unittest.mock import Mock, patch

import pytest

from keys.errors import LocalError
from node.app.core.interaction import (
    QuestionKind,
    QuestionOrderError,
    accepts,
    agreed,
    ask_text,
    choose,
    confirmed,
    insist,
    new_action,
    planning,
    protects,
)
from node.app.questions.rfi import reply_to
from node.app.writing.large_plan import LargePlan
from node.app.writing.path import WriteBatch, write_record
from node.app.writing.read import read_record
from node.app.writing.signing import sign_changes
from node.text.notices import Notice
from node.text.prompter import Prompter, prompting
from tests.support.sealed_town import Person, prompted
from tests.support.sealed_town import town as town
from tests.support.write_path import as_person, as_script, session_of

A, B = "01A111AA", "01A222AA"


class Reviewer(Person):
    """Keeps the reviews. `meanwhile` is what a colleague does while the first one is read."""

    def __init__(self, *answers, meanwhile=None):
        self.answers, self.questions, self.reviews, self._meanwhile = [*answers], [], [], meanwhile

    def review(self, review):
        self.reviews.append(review)
        if self._meanwhile is not None and len(self.reviews) == 1:
            with prompting(Prompter()):
                self._meanwhile()
        return super().review(review)

    def agree(self, question, *, default):
        self.questions.append(question)
        return self.answers.pop(0)

    def choose(self, question, options):
        return self.agree(question, default=True)

    def ask_text(self, question, initial=""):
        return self.agree(question, default=True)


def write(town, line, by="Karimov"):
    return town.json(f"{line} --yes", by)["ids"][0]


@pytest.mark.parametrize(
    "ask",
    [
        lambda _session: agreed("Yes?"),
        lambda _session: choose("Which?", ["one"]),
        lambda _session: ask_text("What?"),
        lambda _session: confirmed(yes=True),
        lambda session: accepts(session, QuestionKind.OFFER, "Yes?"),
        lambda session: protects(session, QuestionKind.PUBLISH, "Yes?"),
        lambda session: insist(session, QuestionKind.FACT, Notice("Wet"), "Yes?"),
    ],
)
def test_question_after_a_signature_is_a_fault_even_in_a_script(town, ask):
    session = session_of()
    with as_script(), new_action():
        write_record(session, "case", {"title": "One"})
        with pytest.raises(QuestionOrderError):
            ask(session)


def test_command_may_run_several_actions_and_what_goes_with_one_does_not_count(town):
    session = session_of()
    with as_person("yes", "yes"), new_action():
        with new_action():
            write_record(session, "case", {"title": "One"})
        assert agreed("Another?")
        with session.writing.signed.leaving_out():
            write_record(session, "case", {"title": "Two"})
        assert agreed("Another?")


def test_nothing_is_signed_while_a_risk_waits_for_the_review(town):
    session = session_of()
    with as_person(), planning(session):
        insist(session, QuestionKind.PUBLISH, Notice("Public"), "Yes?")
        with pytest.raises(QuestionOrderError):
            sign_changes(session, [read_record(session, "case", {"title": "One"})])
    assert town.json("find type:case")["hits"] == []


def test_counts_readers_and_searches_come_first_and_equal_changes_share_a_row(town):
    ids = [write(town, f"alert send --to scc-hq --target {plate} Stop") for plate in (A, B)]
    ids.append(write(town, "add case title=Qora --to mia"))
    with prompted(person := Reviewer(True, False)):
        town.refused(f"retract {' '.join(ids)} found", "Karimov")
    [review] = person.reviews
    assert [notice.text.partition(":")[0] for notice in review.head] == [
        "retraction",
        "records that change",
        "who will be able to read it",
        "Every agency will read what goes on the records that are not sealed.",
        "Will no longer be wanted",
    ]
    assert [row.records.total for row in review.rows.rows] == [3]
    assert person.questions == ["Publish it?", "Sign this for all these records (3)?"]


def test_review_names_a_link_and_counts_the_changes_that_it_has_no_room_for(town, monkeypatch):
    first, *others = (write(town, f"add case title=Case{number}") for number in range(4))
    monkeypatch.setattr("protocol.list_limits.DETAIL_ROWS", 2)
    with prompted(person := Reviewer(False, False)):
        town.refused(f"link {' '.join(others)} {first}", "Karimov")
        town.refused(f"fix {' '.join(others)} title=Burgut", "Karimov")
    linking, fixing = (review.rows for review in person.reviews)
    assert [(first[:7] in row.text, row.records.total) for row in linking.rows] == [(True, 3)]
    assert [*person.reviews[0].list_lines()][-1].text.strip() == linking.rows[0].records.sentence
    assert (len(fixing.rows), fixing.total) == (2, 3)


@pytest.mark.parametrize(("size", "reading_count"), [(10_000, 1), (10_001, 2)])
def test_only_a_plan_of_ordinary_size_is_kept_in_memory(town, size, reading_count):
    read_parts = Mock(return_value=[])
    plan = LargePlan(session_of(), read_parts, size, WriteBatch())
    plan.review()
    plan.sign()
    assert read_parts.call_count == reading_count


def test_tasks_with_the_same_readers_are_read_as_one(town):
    case = write(town, "add case title=Qora --to mia,scc")
    with prompted(person := Reviewer(False)):
        town.run(f"rfi task --case {case} --to scc-hq,mia-hq Watch", "Karimov")
    lines = [notice.text.partition(":")[0] for notice in person.reviews[0].list_lines()]
    assert lines.count("who will be able to read it") == 1
    assert lines[lines.index("to") + 1] == "to"


def test_erasure_needs_a_yes_and_is_not_stopped_by_a_broken_index(town):
    car = write(town, f"add vehicle plate={A}")
    with prompted(Reviewer(False)):
        town.refused(f"erase {car} --reason expired", "Karimov")
    with patch("node.app.records.erasure_review.load_targets", side_effect=LocalError("the index is damaged")):
        assert "not checked for what hangs on it" in town.ok(f"erase {car} --reason expired --yes", "Karimov")


def test_plan_is_shown_again_if_a_colleague_adds_a_target_meanwhile(town):
    alert = write(town, f"alert send --to scc-hq --target {A} Stop")
    person = Reviewer(True, False, meanwhile=lambda: write(town, f"fix {alert} targets+={B}", "Saidov"))
    with prompted(person):
        town.refused(f"retract --where {A} found", "Karimov")
    assert [len(review.risks) for review in person.reviews] == [0, 1]
    assert B in town.ok("wanted")


def test_cancellation_finds_an_update_and_a_retraction_an_exhibit_that_arrive_meanwhile(town):
    alert = write(town, f"alert send --to scc-hq --target {A} --target 01A333AA Stop")
    seizure = write(town, "add seizure seized_at=2026-03-01 region=UZ-SU items='opium 70 g powder'")
    for line, colleagues, question in [
        (f"alert cancel {alert} Found", f"alert send --update {alert} --target {B}", "End these searches?"),
        (
            "retract --where type:seizure twice",
            f"add evidence exhibit_no=1 object=bag record={seizure}",
            "End it all the same?",
        ),
    ]:
        with prompted(person := Reviewer(True, False, meanwhile=lambda line=colleagues: write(town, line, "Saidov"))):
            town.refused(line, "Karimov")
        assert person.questions[-1] == question


def test_plan_is_not_shown_again_for_what_does_not_concern_it(town):
    write(town, f"alert send --to scc-hq --target {A} Stop")
    with prompted(person := Reviewer(True, meanwhile=lambda: write(town, "add case title=Qora", "Saidov"))):
        town.ok(f"retract --where {A} found", "Karimov")
    assert len(person.reviews) == 1


def test_undo_is_planned_again_if_an_officer_works_on_a_record_meanwhile(town):
    Path("cars.csv").write_text(f"plate,make\n{A},MAN\n{B},DAF\n")
    town.ok("import cars.csv --yes", "Karimov")
    car = town.json(f"find {A}")["hits"][0]["id"]
    with prompted(person := Reviewer(True, True, meanwhile=lambda: write(town, f"fix {car} colour=red"))):
        assert "not taken back: 1" in town.ok("import --undo cars.csv", "Karimov")
    assert [review.head[0].text for review in person.reviews] == ["records to retract: 2", "records to retract: 1"]


def test_dialogue_asks_for_the_urgency_and_an_end_in_the_future_and_ends_with_the_review(town):
    with prompted(person := Reviewer("Who drives it?", 1, "01.01.2020", "soon", "+2d", True)):
        town.ok("ask scc-hq", "Karimov")
    assert person.questions[-1] == "Send it?"
    assert [notice.text for notice in person.reviews[0].head] == ["To scc-hq.", "Every agency will read it."]
    fields = town.json("find type:rfi")["hits"][0]["fields"]
    assert (fields["urgency"], "due_at" in fields) == ("urgent", True)


def test_reply_advises_sealing_only_where_that_can_be_followed(town):
    question = write(town, "ask mia-hq Who", "Tosheva")
    with prompted(Reviewer()):
        assert "--sealed" not in town.ok(f"reply {question} Nobody", "Karimov")
    with as_person("no", "yes", "yes") as seen:
        written = reply_to(session_of(), question, "Olimov")
    assert seen.questions == ["Send it?", "Send it sealed, for these units only?", "Sign this?"]
    assert "The answer is sealed" in town.json(f"show {written.ids[0].hex()}")["fields"]["answer"]
