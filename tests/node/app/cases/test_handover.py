"""A case is handed over: plain, marked, sealed for units, and sealed for officers whose node cannot read it."""

import csv
import re
from pathlib import Path

import pytest

import hamkor
from keys.errors import LocalError
from node.api.calls.search import FindRequest
from node.api.calls.status import StatusRequest
from node.api.request import send
from node.app.cases.membership import add_to_case, remove_from_case
from node.app.news.inbox import load_inbox
from node.app.reading.all_matches import find_all
from node.app.reading.case_links import load_cases_of
from node.app.reading.reader import open_reading
from node.app.writing import path as write_path
from tests.support.sealed_town import PASSPHRASE, REPORT, Town, answering, town
from tests.support.writing_officers import KARIMOV, TOSHEVA, UMAROV

__all__ = ["town"]
pytestmark = pytest.mark.slow

WHY = "--why 'case 17'"
PROTECTIONS = {
    "plain": "",
    "marked": "handling.tlp=AMBER",
    "sealed": "--to scc-hq",
    "for officers": "handling.tlp=RED --to Tosheva",
}
IN_CI = {"for officers": [pytest.mark.medium]}  # in which the most can go wrong
each_protection = pytest.mark.parametrize(
    "protection", [pytest.param(words, id=name, marks=IN_CI.get(name, ())) for name, words in PROTECTIONS.items()]
)


def write(town: Town, line: str, by: str = "Karimov", at: str = "mia-hq") -> str:
    return town.json(line, by, at)["ids"][0]


def client(name: str, at: str = "mia-hq", why: str = "case 17") -> hamkor.Client:
    return hamkor.Client(at, key=f"{name}.key", passphrase=PASSPHRASE, why=why)


def read(town: Town, line: str, by: str, at: str = "mia-hq") -> str:
    return " ".join(town.run(f"{line} {WHY}", by, at)[1].split())


def find(words: str, by: str = "Karimov", at: str = "mia-hq") -> set[str]:
    return {record["id"] for record in client(by, at).find(f"type:case {words}")}


def put_report(town: Town, case: str, text: str, options: str = "", by: str = "Karimov") -> str:
    report = write(town, f"{REPORT} narrative={text} {options} --yes", by)
    add_to_case((KARIMOV if by == "Karimov" else TOSHEVA).start_session(), report, case)
    return report


def offer(town: Town, protection: str = "") -> str:
    case = write(town, f"add case title=Burgut {protection} --yes")
    put_report(town, case, "first-tip", protection)
    town.ok(f"step {case} transfer to=scc-hq reason=inquiry", "Karimov")
    return case


def take(case: str, by: str = "Tosheva", at: str = "mia-hq") -> str:
    notices = client(by, at, why="").step(case, "takeover").notices
    return next(notice.records[0] for notice in notices if notice.kind == "taken_over")


def erase(town: Town, record: str, agency: str) -> str:
    town.ok(f"certify {town.card('Eraser', agency, f'{agency}-hq', more='--role coordinator')}", agency)
    return "".join(town.ok(f"erase {record} --reason court --yes", key) for key in ("Eraser", agency))


@each_protection
def test_receiver_gets_a_case_of_its_own_which_follows_the_first(town: Town, protection: str) -> None:
    first = offer(town, protection)
    assert f"hamkor step {first[:7]} takeover" in town.ok("news", "Tosheva")
    assert f"hamkor step {first[:7]} takeover" in town.ok("handover", "Tosheva")
    assert "takeover" not in town.run("news", "Umarov")[1]

    second = take(first)
    assert take(first) == second
    put_report(town, first, "later-tip", protection)
    put_report(town, second, "own-tip", protection.replace("Tosheva", "Karimov"), by="Tosheva")
    town.ok(f"comment {first} later-remark", "Karimov")

    assert (find("status:open"), find("status:handed_over")) == ({second}, {first})
    records = [client("Tosheva").get(id_) for id_ in (first, second)]
    assert len({(record["marked"], record["sealed"], record["fields"]["title"]) for record in records}) == 1
    assert records[0]["handover"]["continued_by"] == [second]
    second_page, first_page = read(town, f"show {second}", "Tosheva"), read(town, f"show {first}", "Karimov")
    assert all(text in second_page for text in ("first-tip", "later-tip", "own-tip", "later-remark", first[:7]))
    assert f"continued as {second[:7]}" in first_page
    assert "own-tip" not in first_page
    assert "took the case over" in read(town, "news", "Karimov")
    assert "took the case over" not in read(town, "news", "Karimov")
    assert "proposal" not in town.ok(f"fix {second} status=closed {WHY}", "Tosheva")
    if "--to" in protection:  # an outsider sees no word of it
        town.carry("mia-hq", "imt-4")
        assert not re.search("Burgut|inquiry|takeover", town.ok("log --json", at="imt-4"))
        assert not client("Umarov", "imt-4").find("type:case")


@each_protection
def test_first_case_is_open_again_when_the_second_is_retracted_or_erased(town: Town, protection: str) -> None:
    first = offer(town, protection)
    second = take(first)
    assert "goes back to its own agency" in town.ok(f"retract {second} mistake", "Tosheva")
    assert find("status:open") == {first}
    assert "was retracted. This case is open again." in read(town, "news", "Karimov")
    assert "can hand it over again" in town.refused(f"step {first} takeover", "Tosheva")

    town.ok(f"step {first} transfer to=scc-hq reason=again", "Karimov")
    third = take(first)
    assert (third != second, find("status:open")) == (True, {third})
    erase(town, third, "scc")
    assert find("status:open") == {first}
    assert "was erased. This case is open again." in read(town, "news", "Karimov")


@each_protection
def test_second_case_survives_the_erasure_of_the_first(town: Town, protection: str) -> None:
    first = offer(town, protection)
    second = take(first)
    preview = town.ok(f"erase {first} --reason court --yes", "Karimov")
    assert f"Case {second[:7]} of scc continues this one" in " ".join(preview.split())
    town.ok(f"erase {first} --reason court --yes", "mia")

    assert f"Case {first[:7]}, which this one continues, was erased" in read(town, "news", "Tosheva")
    assert "first-tip" in read(town, f"show {second}", "Tosheva")
    town.ok(f"fix {second} title=Lochin {WHY}", "Tosheva")
    if "RED" in protection:
        assert "must share that with them first" in town.refused(f"tell {second} --to sss-hq --yes", "Tosheva")


@pytest.mark.medium
def test_void_takeover_leaves_the_case_with_its_agency(town: Town) -> None:
    first = offer(town)
    take(first)
    town.ok("revoke Tosheva --reason stolen --all --yes", "scc")
    assert find("status:open") == {first}
    assert "no longer counts. This case is open again." in read(town, "news", "Karimov")


@pytest.mark.parametrize("protection", [pytest.param("", marks=pytest.mark.medium), PROTECTIONS["for officers"]])
@pytest.mark.parametrize("last_step", ["link", "takeover"])
def test_takeover_that_was_cut_short_is_finished_by_repeating_it(
    town: Town, monkeypatch: pytest.MonkeyPatch, protection: str, last_step: str
) -> None:
    first, sign_changes = offer(town, protection), write_path.sign_changes

    def fail(session, changes, *more, **options):
        if any(change.step == last_step for change in changes):
            raise LocalError("the power is cut")
        return sign_changes(session, changes, *more, **options)

    with monkeypatch.context() as patch:
        patch.setattr(write_path, "sign_changes", fail)
        town.refused(f"step {first} takeover", "Tosheva")
    [begun] = find("agency:scc")
    assert "takeover" in town.ok("news", "Tosheva")
    assert take(first) == begun
    assert find("agency:scc") == {begun}
    town.ok(f"erase {first} --reason court --yes", "Karimov")  # so that only the ties are left
    assert "first-tip" in read(town, f"show {begun}", "Tosheva")


@pytest.mark.medium
def test_takeovers_made_apart_beat_a_recall_and_are_shown_as_two(town: Town) -> None:
    town.hire("Rustamov", "scc", "scc-hq")
    first = offer(town)
    town.carry("mia-hq", "scc-hq", "imt-4")
    cases = {take(first, "Tosheva", "scc-hq"), take(first, "Rustamov", "imt-4")}
    town.ok(f"step {first} recall reason=early", "Karimov")
    town.carry("scc-hq", "mia-hq")
    town.carry("imt-4", "mia-hq")

    assert find("status:open") == cases
    for name in ("Karimov", "Tosheva"):
        news = read(town, "news", name)
        assert "the takeover counts" in news
        assert "taken over more than once" in news
    assert "taken over more than once" in read(town, f"show {min(cases)}", "Tosheva")


def test_declined_case_goes_to_another_unit_and_onward(town: Town) -> None:
    first = offer(town)
    assert "already on its way" in town.refused(f"step {first} transfer to=sss-hq reason=x", "Karimov")
    UMAROV.step(first, "reject", transfer=client("Umarov").get(first)["handover"]["transfers"][0]["id"])
    town.ok(f"step {first} reject reason=not-ours", "Tosheva")
    assert "declined the case: not-ours" in read(town, "news", "Karimov")

    town.ok(f"step {first} transfer to=sss-hq reason=again", "Karimov")
    second = take(first, "Umarov")
    town.ok(f"step {second} transfer to=scc-hq reason=onward", "Umarov")
    third = take(second)
    put_report(town, first, "later-tip")
    assert find("status:open") == {third}
    assert "later-tip" in read(town, f"show {third}", "Tosheva")
    session = TOSHEVA.start_session()
    with open_reading(session) as node:
        reports = find_all(node, FindRequest(words="later-tip", links=True))["hits"]
        assert {case["id"] for case in load_cases_of(session, node, reports)} == {first, second, third}


@each_protection
def test_record_that_the_receiver_takes_out_stays_out(town: Town, protection: str) -> None:
    first = offer(town, protection)
    [tied] = [record["id"] for record in client("Karimov").find("type:intel")]
    second = take(first)
    for report in (tied, put_report(town, first, "later-tip", protection)):
        town.ok(f"link {report} {second} --relation part_of --remove", "Tosheva")
    assert "-tip" not in read(town, f"show {second}", "Tosheva")
    assert "later-tip" in read(town, f"show {first}", "Karimov")


@pytest.mark.medium
def test_giver_is_offered_to_share_and_its_limits_follow_the_case(town: Town) -> None:
    first = write(town, "add case title=Burgut handling.tlp=RED --to Saidov --yes")
    put_report(town, first, "shared-tip", "--to Saidov")
    transfer = f"step {first} transfer to=scc-hq reason=inquiry"
    assert "share it first" in town.refused(transfer, "Karimov")
    with answering("yes", "yes") as questions:
        town.ok(transfer, "Karimov")
    assert questions[0] == "Share «intelligence report: 1, shared-tip» with scc/scc-hq?"
    put_report(town, first, "kept-tip", "handling.tlp=RED --to Saidov")

    assert "sealed for others or not on this node: 1" in town.ok(f"step {first} takeover", "Tosheva")
    [second] = find("agency:scc", "Saidov")
    page = read(town, f"show {second}", "Tosheva")
    assert ("shared-tip" in page, "kept-tip" in page) == (True, False)
    assert "must share that with them first" in town.refused(f"tell {second} --to sss-hq --yes", "Tosheva")
    assert "Only mia can choose a weaker mark" in town.refused(f"fix {second} --unset handling {WHY}", "Tosheva")
    assert "link stays" in town.refused(f"link {second} {first} --relation continues_case --remove", "Tosheva")
    town.ok(f"tell {first} --to sss-hq --yes", "Karimov")
    town.ok(f"tell {second} --to sss-hq --yes", "Tosheva")


@pytest.mark.medium
def test_case_lists_its_alerts_in_force_and_the_exhibits_that_stay(town: Town) -> None:
    first = offer(town)
    tip = put_report(town, first, "truck", "vehicles=75K917MA")
    alert = {"kind": "alert", "status": "actual", "to": ["imt-4"]}
    sent = KARIMOV.add("alert", **alert, instruction="sent-from-it", links=[{"to": tip, "relation": "mentions"}])
    UMAROV.add("alert", **alert, instruction="on-its-plate", targets=["white MAN 75 K 917 MA"])
    UMAROV.add("alert", **alert, instruction="similar-plate", targets=["75K918MA"])
    KARIMOV.add("evidence", exhibit_no="E-1", object="slab", links=[{"to": first, "relation": "part_of"}])
    assert "E-1, now at mia-hq" in town.ok(f"step {first} takeover", "Tosheva")
    [second] = find("agency:scc")

    page = read(town, f"show {second}", "Tosheva")
    assert [text for text in ("sent-from-it", "on-its-plate", "similar-plate") if text in page] == [
        "sent-from-it",
        "on-its-plate",
    ]
    assert "Exhibits that have not been handed over" in page
    town.ok(f"alert cancel {sent} found --yes", "Karimov")
    assert "sent-from-it" not in read(town, f"show {second}", "Tosheva").partition("Alerts in force")[2]
    assert "An alert from sss-hq is still in force" in town.ok(
        f"fix {second} status=closed --allow open-items", "Tosheva"
    )


@each_protection
@pytest.mark.parametrize("is_erased", [False, True])
def test_chain_without_its_middle_case_is_open_in_one_place(town: Town, protection: str, is_erased: bool) -> None:
    first = offer(town, protection)
    second = take(first)
    town.ok(f"step {second} transfer to=mia-hq reason=back", "Tosheva")
    third = take(second, "Karimov")
    if is_erased:
        town.ok(f"erase {second} --reason court --yes", "scc")
    else:
        town.ok(f"retract {second} done", "Tosheva")
    assert find("status:open") == {third}
    assert client("Karimov").get(first)["handover"]["continued_by"] == [third]


@each_protection
def test_continuing_case_says_what_was_taken_back_in_the_first(town: Town, protection: str) -> None:
    first = offer(town, protection)
    wrong = put_report(town, first, "wrong-man", protection)
    second = take(first)
    remove_from_case(KARIMOV.with_options(command="link").start_session(), wrong, first)
    town.ok(f"retract {first} unfounded --keep-text", "Karimov")
    shown = read(town, f"show {second}", "Tosheva")
    assert f"{wrong[:7]} was removed from the earlier case" in shown
    assert "was retracted: unfounded" in shown
    assert "was retracted by its agency" in read(town, "news", "Tosheva")


@each_protection
def test_erasing_the_first_case_leaves_its_later_records_in_the_second(town: Town, protection: str) -> None:
    first = offer(town, protection)
    second = take(first)
    put_report(town, first, "late-tip", protection)
    if "RED" not in protection:
        assert "only an officer's key" in town.refused(f"erase {first} --reason court --yes", "mia")
    town.ok(f"erase {first} --reason court --yes", "Karimov")
    assert "late-tip" in read(town, f"show {second}", "Tosheva")


@each_protection
def test_answer_to_a_task_is_news_for_those_who_have_the_case_now(town: Town, protection: str) -> None:
    first = offer(town, protection)
    task = write(town, f"rfi task --case {first} --to sss-hq Post --yes")
    take(first)
    read(town, "news", "Tosheva")
    town.ok(f"rfi done {task}", "Umarov")
    session = TOSHEVA.with_options(why="case 17", command="news").start_session()
    with open_reading(session) as node:
        inbox = load_inbox(session, node, send(node, StatusRequest()))
    assert [row["id"] for row in inbox.answers] == [task]


@pytest.mark.medium
def test_table_says_which_case_is_handed_over_and_can_be_imported_again(town: Town) -> None:
    first = offer(town)
    second = take(first)
    town.ok("export cases.csv type:case --format csv")
    rows = csv.DictReader(Path("cases.csv").read_text("utf-8-sig").splitlines())
    states = {row["id"]: (row["handover.status"], row["handover.continued_by"]) for row in rows}
    assert states == {first: ("handed_over", second), second: ("open", "")}
    assert "handover" not in town.ok("import cases.csv --dry-run", "Aliyev", "imt-4")


@pytest.mark.medium
def test_hiding_a_middle_case_takes_no_record_out_and_reopens_nothing(town: Town) -> None:
    first = offer(town, "--to scc-hq")
    second = take(first)
    town.ok(f"step {second} transfer to=mia-hq reason=back", "Tosheva")
    third = take(second, "Karimov")
    put_report(town, first, "late-tip", "--to scc-hq")
    alert = write(town, "alert send --to scc-hq late-alert --sealed --yes")
    town.ok(f"link {alert} {first} --relation mentions", "Karimov")
    town.ok(f"retract {second} done --hide", "Tosheva")
    shown = read(town, f"show {third}", "Karimov")
    assert ("late-tip" in shown, "late-alert" in shown, "is not shown" in shown) == (True, True, True)
    assert find("status:open") == {third}
