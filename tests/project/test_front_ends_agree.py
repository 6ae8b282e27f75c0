"""The terminal and the page sign the same entries and give the same warnings for each everyday task.

Two networks start out alike. One officer works at the terminal in the first, and on the page in the second.
"""

import io
import json
import re
from collections.abc import Iterator, Sequence
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass, field, replace
from html import unescape
from typing import Any

import pytest

from keys.errors import UsageError
from node.app.core.plain_notice import tell_plain
from node.cli.parsing.adapter import session_of
from node.cli.toplevel.dispatch import dispatch
from node.cli.toplevel.parser import parse
from node.text.notices import Notice, notice_of
from node.text.prompter import Prompter, prompting
from node.text.review import Review
from tests.support.cluster import seeded
from tests.support.page_world import OFFICERS, Units, Window, buttons, running_units, serving, with_ids

pytestmark = pytest.mark.live


@dataclass
class Task:
    """One task in both front ends. `{0}`, `{1}` and so on are the ids that the commands in `given` wrote."""

    command: Sequence[str]
    address: str
    form: dict[str, str] = field(default_factory=dict)
    given: Sequence[Sequence[str]] = ()  # each is an officer and their command
    typed: Sequence[str] = ()  # the lines for the terminal's form; Enter is pressed at all further ones
    answers: Sequence[str] = ()  # the beginning of the option to pick at each question
    warns: str = ""  # part of a warning that must be among those given
    signs: bool = True


SEND_BUTTON = "Send it?"  # where the terminal asks this, the page has the button of its form
SUMMARY_QUESTION = "Is this right?"
SEAL_QUESTION = "Send it sealed, for these units only?"  # the page has that choice in its form
DECLINED = "(the officer said no)"
SEIZURE = {"seized_at": "14.03.2025 22:40", "place": "Termiz", "items": "geroin 2 kg kukun"}
INTEL = {"narrative": "Lochin says Friday", "report_no": "7", "source_grade": "A", "info_grade": "1"}
OPERATION = {
    "kind": "search",
    "window.from": "01.05.2099 10:00",
    "window.to": "01.05.2099 12:00",
    "area.point.latitude": "38.41",
    "area.point.longitude": "67.96",
    "area.radius_m": "2000",
}
OPERATION_OPTIONS = ("--kind=search", "--from=01.05.2099 10:00", "--to=01.05.2099 12:00", "--at=38.41,67.96")
CASE = ("tosheva", "add", "case", "title=Burgut")
OTHERS_CASE = ("karimov", "add", "case", "title=Lochin")
SEALED_CASE = (*CASE, "--to=oct", "--yes")
ALERT = ("karimov", "alert", "send", "--to=imt-4", "Stop the grey Cobalt")
OWN_ALERT = ("tosheva", "alert", "send", "--to=oct", "Stop the white Nexia")
QUESTION = ("karimov", "ask", "imt-4", "Who owns the lorry?")
OWN_EXHIBIT = ("tosheva", "add", "evidence", "exhibit_no=E-1", "object=bag")
OWN_SEIZURE = ("tosheva", "add", "seizure", "seized_at=01.02.2025 10:00", "region=UZ-SU", "items=geroin 1 kg kukun")
OTHERS_SEIZURE = ("karimov", *OWN_SEIZURE[1:])
OTHERS_EXHIBIT = ("karimov", "add", "evidence", "exhibit_no=E-2", "object=packets")
HANDOVER = ("karimov", "evidence", "give", "{0}", "--to=imt-4", "--seal=A1", "--mass=100")
TASKS = {
    "write a seizure": Task(
        ["seizure"], "/new/seizure", SEIZURE, typed=[SEIZURE["seized_at"], "Termiz", "", "", SEIZURE["items"]]
    ),
    "seal a case": Task(
        ("add", "case", "title=Oq", "--to=oct"),
        "/new/case",
        {"title": "Oq", ":readers": "oct"},
        answers=["Yes"],
        warns="A. Karimov",
    ),
    "decline to seal": Task(
        ("add", "case", "title=Qora", "--to=mia"),
        "/new/case",
        {"title": "Qora", ":readers": "mia"},
        answers=["No"],
        signs=False,
    ),
    "write intelligence for every agency": Task(
        ("new", "intel", "report_no=7", "source_grade=A", "info_grade=1"),
        "/new/intel",
        INTEL,
        typed=[INTEL["narrative"]],
        answers=["every agency"],
        warns="Who may read it",
    ),
    "plan an operation that overlaps another": Task(
        ("op", "add", *OPERATION_OPTIONS, "--radius=2000"),
        "/new/operation",
        OPERATION,
        given=[("karimov", "op", "add", *OPERATION_OPTIONS, "--radius=500")],
        warns="overlaps",
    ),
    "ask a unit": Task(
        ("new", "rfi", "to=oct", "urgency=urgent"),
        "/new/rfi",
        {"to": "oct", "question": "Whose is the Damas?", "urgency": "urgent"},
        typed=["Whose is the Damas?"],
    ),
    "comment": Task(("comment", "{0}", "Seen again"), "/r/{0}/step/comment", {"text": "Seen again"}, [OTHERS_CASE]),
    "comment on a sealed record": Task(
        ("comment", "{0}", "Seen again"), "/r/{0}/step/comment", {"text": "Seen again"}, [SEALED_CASE]
    ),
    "tag": Task(("tag", "{0}", "konvoy", "north"), "/r/{0}/tag", {"tags": "konvoy, north"}, [OTHERS_CASE]),
    "link": Task(
        ("link", "{0}", "{1}", "--relation=paid_by"),
        "/r/{0}/link",
        {"words": "{1}", "relation": "Paid by"},
        [CASE, OTHERS_CASE],
    ),
    "retract": Task(("retract", "{0}", "Mistaken"), "/r/{0}/step/retract", {"reason": "Mistaken"}, [CASE]),
    "retract another agency's record": Task(
        ("retract", "{0}", "Mistaken"), "/r/{0}/step/retract", {"reason": "Mistaken"}, [OTHERS_CASE]
    ),
    "restore": Task(
        ("retract", "{0}", "--undo"), "/r/{0}/step/restore", given=[CASE, ("tosheva", "retract", "{0}", "Mistaken")]
    ),
    "call two records the same": Task(
        ("same", "{0}", "{1}"), "/r/{0}/step/same", {"other": "{1}", "no": "0"}, [OWN_SEIZURE, OTHERS_SEIZURE]
    ),
    "call two persons the same": Task(
        ("same", "{0}", "{1}"),
        "/r/{0}/step/same",
        {"other": "{1}", "no": "0"},
        [("tosheva", "add", "person", "names=Ortiqov Bek"), ("karimov", "add", "person", "names=Halimov Said")],
        warns="Halimov Said",
    ),
    "accept a correction": Task(
        ("accept", "{1}"),
        "/r/{1}/step/accept",
        {":back": "/r/{0}", "no": "0"},
        given=[CASE, ("karimov", "fix", "{0}", "title=Burgut-2")],
    ),
    "share a sealed record": Task(
        ("tell", "{0}", "--to=oct"),
        "/r/{0}/step/tell",
        {"recipients": "oct"},
        [(*CASE, "--to=imt-4", "--yes")],
        answers=["Yes"],
        warns="A. Karimov",
    ),
    "acknowledge an alert": Task(("alert", "ack", "{0}"), "/r/{0}/step/ack", given=[ALERT]),
    "acknowledge a cancelled alert": Task(
        ("alert", "ack", "{0}"), "/r/{0}/step/ack", given=[ALERT, ("karimov", "alert", "cancel", "{0}", "Found")]
    ),
    "cancel an alert": Task(
        ("alert", "cancel", "{0}", "Found"), "/r/{0}/step/cancel", {"reason": "Found"}, [OWN_ALERT]
    ),
    "answer a request": Task(
        ("reply", "{0}", "Nobody"), "/r/{0}/step/reply", {"answer": "Nobody", "sealed": "0"}, [QUESTION]
    ),
    "refuse a request": Task(
        ("rfi", "refuse", "{0}", "Not ours"), "/r/{0}/step/refuse", {"reason": "Not ours"}, [QUESTION]
    ),
    "hand over an exhibit": Task(
        ("evidence", "give", "{0}", "--to=oct", "--seal=A1", "--mass=5"),
        "/r/{0}/step/give",
        {"to": "oct", "seal_no": "A1", "net_mass_g": "5"},
        [OWN_EXHIBIT],
    ),
    "take an exhibit that has lost weight": Task(
        ("evidence", "take", "{0}", "--seal=A1", "--mass=80"),
        "/r/{0}/step/take",
        {"seal_no": "A1", "net_mass_g": "80"},
        [OTHERS_EXHIBIT, HANDOVER],
        answers=["Yes"],
        warns="20 g LESS",
    ),
    "withdraw a handover": Task(
        ("evidence", "withdraw", "{0}", "--reason=Wrong unit"),
        "/r/{0}/step/recall",
        {"reason": "Wrong unit"},
        [OWN_EXHIBIT, ("tosheva", "evidence", "give", "{0}", "--to=oct", "--seal=A1", "--mass=5")],
    ),
    "give a task to an officer who is not there": Task(
        ("rfi", "task", "--case={0}", "--to=oct", "--officer=Nobody", "Search the yard"),
        "/r/{0}/step/task",
        {"to": "oct", "officers": "Nobody", "question": "Search the yard"},
        [CASE],
        answers=["No"],
        warns="No officer of oct",
        signs=False,
    ),
    "do a task": Task(
        ("rfi", "done", "{0}", "Two cars"),
        "/r/{0}/step/done",
        {"remark": "Two cars"},
        [("karimov", "rfi", "task", "--to=imt-4", "Set up a post")],
    ),
    "decline an exhibit": Task(
        ("evidence", "decline", "{0}", "--reason=Torn"),
        "/r/{0}/step/reject",
        {"reason": "Torn"},
        [OTHERS_EXHIBIT, HANDOVER],
    ),
}


@dataclass
class Outcome:
    signed: list[str]
    warnings: list[str]  # the notices, the questions and any refusal
    result: str  # what the command printed itself


class Officer(Prompter):
    """A person at the terminal who gives prepared answers, and remembers what they were shown."""

    def __init__(self, answers: Sequence[str]) -> None:
        self.answers = list(answers)
        self.shown: list[str] = []

    def is_present(self) -> bool:
        return True

    def notify(self, notice: Notice) -> None:
        self.shown += [] if notice.kind == "summary" else notice.text.splitlines()

    def review(self, review: Review) -> bool:
        """The page draws the rows before a question as its summary, and `signed` compares what they describe."""
        return super().review(replace(review, rows=None) if review.questions else review)

    def choose(self, question: str, options: Sequence[str]) -> int:
        self.shown.append(question)
        return options.index(self.pick(options))

    def agree(self, question: str, *, default: bool) -> bool:
        if question == SEAL_QUESTION:
            return False
        return question in (SEND_BUTTON, SUMMARY_QUESTION) or self.choose(question, ("Yes", "No")) == 0

    def pick(self, options: Sequence[str]) -> str:
        assert self.answers, f"an unexpected question: {self.shown} {options}"
        answer = self.answers.pop(0)
        self.shown += [DECLINED] if answer == "No" else []
        return next(option for option in options if option.startswith(answer))


def at_the_terminal(units: Units, task: Task, ids: list[str], officer: Officer) -> str:
    args = parse(["--home", str(units.nodes["tosheva"].home.path), *(word.format(*ids) for word in task.command)])
    session = session_of(args)
    session.key_option = units.key("tosheva")
    session.memory.unlocked[session.key_option] = seeded("tosheva"), OFFICERS["tosheva"]
    with prompting(officer), redirect_stdout(io.StringIO()) as output, redirect_stderr(output):
        try:
            dispatch(args, session)
        except UsageError as error:
            if officer.shown[-1:] != [DECLINED]:  # the page just closes its dialog then
                officer.notify(notice_of(error))
    return output.getvalue()


def on_the_page(window: Window, task: Task, ids: list[str], officer: Officer) -> None:
    form: dict[str, Any] = {name: text.format(*ids) for name, text in task.form.items()} | {":answer": []}
    while "dialog" in (reply := window.post(task.address.format(*ids), form).json):
        shown = paragraphs(reply["dialog"], r'<p (?:id="asked"|class="text(?! summary))')
        if shown[-1:] == [SUMMARY_QUESTION]:
            officer.shown += shown[:-1]
            form[":answer"] += buttons(reply["dialog"]).values()
            continue
        officer.shown += shown
        if not (tokens := buttons(reply["dialog"])):
            return
        options = [*tokens]
        is_yes_or_no = officer.answers[:1] in (["Yes"], ["No"])
        index = (
            ("Yes", "No").index(officer.pick(("Yes", "No"))) if is_yes_or_no else options.index(officer.pick(options))
        )
        if index == len(options):  # the officer closes the dialog
            return
        form[":answer"].append(tokens[options[index]])
    assert "line" not in reply, reply
    if "go" in reply:
        officer.shown += paragraphs(window.get(reply["go"]), '<p class="sentence')


def paragraphs(html: str, start: str) -> list[str]:
    texts = re.findall(f"{start}[^>]*>(.*?)</p>", with_ids(html), re.DOTALL)
    return [unescape(re.sub("<[^>]*>", "", text)) for text in texts]


def perform(units: Units, task: Task, window: Window | None) -> Outcome:
    ids: list[str] = []
    for author, *words in task.given:
        ids.append(units.write(author, *(word.format(*ids) for word in words)))
    earlier, officer = own_entries(units), Officer(task.answers)
    result = ""
    if window is None:
        result = at_the_terminal(units, task, ids, officer)
    else:
        on_the_page(window, task, ids, officer)
    assert not officer.answers, "a question was not asked"
    signed = [describe(units, entry) for entry in own_entries(units)[len(earlier) :]]
    shown = (
        officer.shown[: officer.shown.index(DECLINED) + 1]
        if DECLINED in officer.shown and not signed
        else officer.shown
    )
    warnings = [comparable(line.strip()) for line in shown if line.strip() and not is_about_delivery(line)]
    return Outcome(signed, warnings, comparable(result))


def own_entries(units: Units) -> list[Any]:
    """Return the officer's records and steps. Who signs a compartment's keys, officer or node, depends on timing."""
    log = units.run("tosheva", "log", "--key", OFFICERS["tosheva"].public.hex(), "--limit=1000")
    return [entry for entry in log["entries"] if entry["kind"] in ("record", "step")]


def describe(units: Units, entry: Any) -> str:
    readers = units.run("tosheva", "show", entry["id"]).get("sealed") if entry.get("sealed") else None
    content = [entry["kind"], entry["type"], entry["fields"], readers and readers["readers"]]
    return comparable(json.dumps(content, sort_keys=True))


def comparable(text: str) -> str:
    """Blank out what differs between the two networks: ids, and the time at which the test runs."""
    text = re.sub(r"\b(?=[0-9a-f]*[0-9])[0-9a-f]{7,64}\b|\b[a-f]{7,64}\b", "ID", text)
    return re.sub(r"(?<!2025-03-14.)(?<!2099-05-01.)(?<![\d:+])\d\d:\d\d(:\d\d)?", "TIME", text)


def is_about_delivery(line: str) -> bool:
    """Commands print this only if standard error is a terminal, and after the other notices."""
    return line.startswith("Saved on this node")


@pytest.fixture(scope="module")
def networks(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Units, Units, Window]]:
    with (
        pytest.MonkeyPatch.context() as patch,
        running_units(tmp_path_factory.mktemp("terminal"), 1) as terminal_units,
        running_units(tmp_path_factory.mktemp("page"), 1) as page_units,
        serving(page_units) as served,
    ):
        patch.setenv("HOME", str(terminal_units.folder))
        for units in (terminal_units, page_units):
            tell_plain(units.nodes["tosheva"].home, OFFICERS["tosheva"].public)  # it is told only once
        served.window.enter()
        yield terminal_units, page_units, served.window


@pytest.mark.medium
@pytest.mark.parametrize("name", TASKS)
def test_terminal_and_page_sign_and_warn_alike(
    name: str, networks: tuple[Units, Units, Window], monkeypatch: pytest.MonkeyPatch
) -> None:
    task, (terminal_units, page_units, window) = TASKS[name], networks
    monkeypatch.setattr("sys.stdin", io.StringIO("\n".join(task.typed) + "\n" * 50))
    terminal, page = perform(terminal_units, task, None), perform(page_units, task, window)
    assert page.signed == terminal.signed
    page_warnings = [line for line in page.warnings if line not in terminal.result and not line.startswith("Signed: ")]
    assert {*page_warnings} == {*terminal.warnings}  # the banner after a review repeats some, in another order
    assert bool(page.signed) == task.signs
    assert task.warns in "\n".join(page.warnings)
