"""A task waits for its officer and for their unit, has a deadline on both sides, and belongs to its case."""

import re
from pathlib import Path

import pytest

import hamkor
from node.api.calls.questions import WaitingRequest
from node.api.request import send
from tests.support.purposes import set_agreed_purpose
from tests.support.sealed_town import PASSPHRASE, Town, first_screen
from tests.support.sealed_town import town as town
from tests.support.writing_officers import KARIMOV, MARKED, PAST, TOSHEVA, Officer

WHY = "--why 'case 7'"
SOON = "2095-01-01 10:00"


def give(officer: Officer = TOSHEVA, /, **fields: object) -> str:
    return officer.add("rfi", **{"to": ["mia-hq"], "kind": "task", "urgency": "normal", "question": "Post"} | fields)


def list_requests(town: Town, at: str = "mia-hq") -> dict[str, dict]:
    return {row["id"]: row for row in town.json(f"rfi list {WHY}", at=at)["rows"]}


@pytest.mark.medium
def test_task_comes_first_for_its_officer_and_the_rest_of_the_unit_may_do_it(town, monkeypatch):
    give(question="Sooner", due_at=SOON)
    task = give(question="Set up a post", officer="Саидов", due_at="2096-01-01 10:00")

    own, colleagues = (first_screen(town, monkeypatch, name) for name in ("Saidov", "Karimov"))
    assert own.index("[FOR YOU] task: Set up a post") < own.index("Sooner")
    assert colleagues.index("Sooner") < colleagues.index("[for Саидов] task: Set up a post")
    assert "due 2096-01-01 10:00" in own

    assert "only mia-hq can report" in town.refused(f"rfi done {task}", "Umarov")
    town.ok(f"rfi done {task}", "Karimov")
    assert "already" in town.ok(f"rfi done {task}", "Saidov")
    assert not list_requests(town)[task]["open"]
    assert "to mia-hq  done" in town.ok("rfi list")


@pytest.mark.medium
def test_both_sides_see_that_a_task_is_overdue_until_a_later_time_is_named(town, monkeypatch):
    task = give(due_at=PAST)
    assert "OVERDUE" in first_screen(town, monkeypatch, "Karimov")
    assert "not done yet by mia-hq (due 2020-01-01 10:00, OVERDUE" in first_screen(town, monkeypatch, "Tosheva")
    town.ok(f"rfi delay {task} --until '{SOON}' 'no car'", "Karimov")
    assert f"not done yet by mia-hq (due {SOON}" in first_screen(town, monkeypatch, "Tosheva")


def test_officer_finds_their_task_behind_more_urgent_ones_unless_that_would_tell_of_a_marked_one(town):
    urgent = give(due_at=SOON)
    own, marked = give(officer="Saidov"), give(officer="Saidov", handling=MARKED)
    give(officer="Karimov")
    session = Officer("Saidov").start_session()

    answer = send(session, WaitingRequest(unit="mia-hq", by=session.officer.public, owed_max=1))

    assert [row["id"] for row in answer["rows"]] == [urgent, own], marked
    assert answer["unlisted"]["owed_questions"] == 2


@pytest.mark.medium
def test_writer_is_told_whom_the_name_calls(town):
    def check(name: str) -> str:
        task = KARIMOV.draft_record("rfi", to=["scc-hq"], urgency="normal", question="Who?", officer=name)
        return " ".join(KARIMOV.check(task))

    assert check("тошева") == ""
    assert check("Aliyev").startswith("doubt: No officer of scc-hq answers to «Aliyev»")
    assert "Aliyev (imt-4)" in check("Aliyev")
    question = KARIMOV.add("rfi", to=["scc-hq"], urgency="normal", question="Who?", officer="Tosheva")
    assert "No officer of imt-4" in KARIMOV.check_fix(question, to=["imt-4"])[0]
    assert "is a question" in town.refused(f"rfi done {question}", "Tosheva")


@pytest.mark.medium
def test_sealed_task_is_refused_if_only_a_colleague_of_its_officer_could_read_it(town):
    line = "add rfi to=imt-4 kind=task urgency=normal question=Post officer={} --to Yusupov --yes"
    assert "scc Aliyev cannot read it" in town.refused(line.format("Aliyev"), "Karimov")
    task = town.json(line.format("Yusupov"), "Karimov")["ids"][0]
    assert "scc Aliyev cannot read it" in town.refused(f"fix {task} officer=Aliyev", "Karimov")


@pytest.mark.parametrize("protection", ["", "handling.tlp=AMBER", "handling.tlp=RED --to Umarov"])
def test_case_sends_each_unit_its_own_task_and_lists_those_that_are_open(town, monkeypatch, protection):
    case = town.json(f"add case title=Burgut {protection} --yes", "Karimov")["ids"][0]
    line = f"rfi task --case {case} --to scc-hq,imt-4 --officer Aliyev --officer Tosheva Zupost --yes"
    first, second = town.json(line, "Karimov")["ids"]
    town.carry("mia-hq", "scc-hq")
    set_agreed_purpose(monkeypatch, "case 7")

    news = town.ok("news", "Tosheva", "scc-hq")
    assert "[FOR YOU]" in news
    assert "Zupost" in news
    assert ("Burgut" in news) == ("--to" not in protection)
    town.ok(f"rfi done {first}", "Tosheva", "scc-hq")
    town.carry("scc-hq", "mia-hq")
    open_tasks = town.page(case, "Umarov").partition("Open tasks")[2].partition("Still open")[0]
    assert (first[:7] in open_tasks, second[:7] in open_tasks, "for Aliyev" in open_tasks) == (False, True, True)
    monkeypatch.delenv("HAMKOR_WHY")
    assert ("Zupost" in town.run(f"show {second}", at="scc-hq")[1]) == (not protection)


def test_program_gives_a_task_from_a_sealed_case_once(town):
    case = KARIMOV.add("case", ["mia-hq"], title="Burgut")
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    fields = {"to": ["scc-hq"], "officer": "Tosheva", "question": "Zupost"}
    first, again = (client.task(fields, case=case, once="post") for _attempt in range(2))
    assert (again.id, again.is_new) == (first.id, False)
    assert first.id[:7] in town.page(case, "Karimov").partition("Open tasks")[2]
    with pytest.raises(hamkor.RefusedError, match="one unit"):
        client.task(fields | {"to": ["scc-hq", "imt-4"]})


def state_of(town: Town, task: str) -> str:
    return list_requests(town)[task]["units"][0]["state"]


def test_teammate_of_another_agency_replaces_done_and_its_return_is_shown_first(town):
    task = give(to=["imt-4"])
    done = town.json(f"rfi done {task}", "Aliyev")["ids"][0]
    assert "only officers of scc" in town.refused(f"retract {done} slip", "Yusupov")
    refusal = town.json(f"rfi refuse {task} 'No warrant'", "Yusupov")["ids"][0]
    assert state_of(town, task) == "refused"
    assert "[REPLACED by a later answer] reply: Done" in town.page(task)
    assert f"would say again: the withdrawn statement {done[:7]}" in town.ok(
        f"erase {refusal} --reason slip --yes", "mia"
    )


def test_each_reader_sees_done_in_their_own_language(town):
    task = give()
    town.ok(f"--lang uz rfi done {task} Qarshida", "Karimov")
    assert "Выполнено: Qarshida" in town.ok(f"--lang ru show {task}")
    assert "already" in town.ok(f"--lang en rfi done {task} Qarshida", "Saidov")


def test_reply_in_other_words_is_said_to_report_the_task_as_done(town):
    [finding] = KARIMOV.check_step(give(), "reply", answer="Which warehouse?")
    assert "reports the task as done" in finding


@pytest.mark.parametrize("is_sealed", [True, False])
@pytest.mark.medium
def test_sealed_answer_and_the_reply_that_points_to_it_are_withdrawn_together(town, is_sealed):
    task = give()
    town.ok(f"reply {task} Lochin --sealed --yes --allow task-done", "Karimov")
    replies = [step for step in town.json(f"show {task}", "Karimov")["steps"] if step["type"] == "reply"]
    [named] = (step["id"] for step in replies if bool(step.get("sealed")) == is_sealed)
    town.ok(f"retract {named} Burgut", "Karimov")
    assert (state_of(town, task), town.page(task, "Karimov").count("[WITHDRAWN]")) == ("open", 2)
    town.carry("mia-hq", "imt-4")
    assert ("Burgut" in town.page(task, "Karimov"), "Burgut" in town.page(task, at="imt-4")) == (True, False)


@pytest.mark.medium
def test_later_time_replaces_a_sealed_answer_too(town):
    task = give()
    town.ok(f"reply {task} Lochin --sealed --yes --allow task-done", "Karimov")
    town.ok(f"rfi delay {task} --until '{SOON}' later", "Karimov")
    assert (state_of(town, task), town.page(task, "Karimov").count("[REPLACED")) == ("delayed", 2)


@pytest.mark.medium
def test_done_and_a_refusal_that_were_written_apart_are_both_shown(town):
    task = give()
    town.carry("mia-hq", "imt-4")
    town.ok(f"rfi done {task}", "Karimov")
    town.ok(f"rfi refuse {task} cannot", "Saidov", "imt-4")
    town.carry("imt-4", "mia-hq")
    assert "done, but ALSO REFUSED" in town.ok("rfi list")


def test_proof_labels_an_answer_that_was_withdrawn_or_replaced(town):
    task = give()
    done = town.json(f"rfi done {task} first", "Karimov")["ids"][0]
    for line in (f"retract {done} 'wrong task'", f"rfi done {task} second", f"rfi refuse {task} cannot"):
        town.ok(line, "Karimov")
    town.ok(f"prove {task} -o proof.html --partial")
    page = Path("proof.html").read_text()
    assert re.search(r"WITHDRAWN by mia on [^\n]*wrong task[^\n]*\sanswer: Done: first", page)
    assert re.search(r"DECLARED REPLACED by mia on [^\n]*cannot[^\n]*\sanswer: Done: second", page)
