"""Every step of the schemas, written carelessly, meets the same refusals and notices whichever way it comes in.

The ways are the step's own command, `hamkor step`, the page and the library. A check that one of them has to itself
belongs in `node/app/writing/rules/`.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from dataclasses import dataclass, field
from functools import cache, partial
from html import unescape
from pathlib import Path
from shlex import quote
from typing import Any

import pytest

import hamkor
from keys.errors import UsageError
from node.api.calls.records import ShowRequest
from node.api.request import send
from node.app.core.plain_notice import tell_plain
from node.app.records.steps import check_has_no_command
from node.web.screens.steps import _TITLES, _build_questions
from protocol.field_meanings import kind_of
from protocol.schema import step_schemas, type_names
from tests.support.page_world import button, buttons, serving_officer, with_ids, without_socket_table
from tests.support.sealed_town import PASSPHRASE, Town
from tests.support.write_path import add_step
from tests.support.writing_officers import FUTURE, KARIMOV, MARKED, PAST, TOSHEVA, Officer, listening

Ids = dict[str, str]
SAME = {"seal_no": "A1", "net_mass_g": "100"}
LIGHTER = {"seal_no": "B7", "net_mass_g": "30"}
RESULT = {"substance": "heroin", "net_mass_g": "95", "used_g": "5", "report_no": "X-17"}
UNKNOWN = "ab" * 32
WAYS_MAX = 5
# What a way in says about itself, and not about the step: where the entry is now, and the text that is being answered.
NOT_ABOUT_THE_STEP = re.compile("Signed: |Saved|NOT SENT|To .*, in reply to: |To [a-z-]+[.]$|earlier text: ")


@dataclass
class Case:
    """One careless step. `{id}` is its record, and the other names are those that `given` returns.

    A step that `hamkor step` leaves to its own command has `page` or `library` wherever those can write it.
    """

    step: str  # such as "evidence give"; without a type for a step that all types have
    given: Callable[[], Ids]
    fields: dict[str, str]
    command: str = ""
    by: str = "Karimov"
    refusal: str = ""  # part of the error
    says: str = ""  # part of a notice
    kinds: set[str] = field(default_factory=set)
    signs: bool = True  # unless it is refused
    page: tuple[str, dict[str, str]] | None = None  # the address and the form
    library: Callable[[hamkor.Client, Ids], Any] | None = None

    @property
    def name(self) -> str:
        return self.step.split()[-1]


def record(type_name: str, by: Officer = KARIMOV, **fields: Any) -> Callable[[], Ids]:
    return lambda: {"id": by.add(type_name, **fields)}


def then(given: Callable[[], Ids], by: Officer, step: str, **fields: Any) -> Callable[[], Ids]:
    """Return the set-up with one more step, whose id has the step's name."""

    def write() -> Ids:
        ids = given()
        return ids | {step: by.step(ids["id"], step, **fill(fields, ids))}

    return write


def fill(fields: Mapping[str, Any], ids: Ids) -> dict[str, Any]:
    return {name: value.format(**ids) if isinstance(value, str) else value for name, value in fields.items()}


def proposed(**fields: Any) -> Ids:
    case = KARIMOV.add("case", title="Burgut", **fields)
    return {"id": case, "proposal": TOSHEVA.fix(case, title="Lochin")}


@cache
def list_handed_on() -> list[Ids]:
    """Return exhibits that a coordinator gave away for imt-7, in which Newcomer serves after all."""
    town = Town()
    town.hire("Last", "mia", "imt-7")
    exhibits = [Officer("Last").add("evidence", exhibit_no="1", object="bag") for _way in range(WAYS_MAX)]
    town.ok("revoke Last --reason left --yes", "mia")
    gives = [add_step(exhibit, "give", {"to": "scc-hq", **SAME}) for exhibit in exhibits]
    town.hire("Newcomer", "mia", "imt-7")
    return [{"id": exhibit, "give": give} for exhibit, give in zip(exhibits, gives, strict=True)]


CASE = record("case", title="Burgut")
OTHERS_CASE = record("case", TOSHEVA, title="Lochin")
COMMENTED = then(CASE, TOSHEVA, "comment", text="Seen")
TRANSFERRED = then(CASE, KARIMOV, "transfer", to="scc-hq", reason="inquiry")
WITHDRAWN_CASE = then(TRANSFERRED, KARIMOV, "recall", transfer="{transfer}")
EXHIBIT = record("evidence", exhibit_no="1", object="bag", **SAME)
GIVEN = then(EXHIBIT, KARIMOV, "give", to="scc-hq", **SAME)
TAKEN = then(GIVEN, TOSHEVA, "take", give="{give}", **SAME)
RECALLED = then(GIVEN, KARIMOV, "recall", give="{give}", reason="early")
ALERT = record("alert", TOSHEVA, kind="alert", status="actual", to=["mia-hq"], instruction="Stop it")
QUESTION = record("rfi", TOSHEVA, to=["mia-hq"], question="Whose?", urgency="normal")
WITHDRAWN_QUESTION = then(QUESTION, TOSHEVA, "retract", reason="found")
PROCEDURE = record("sop", TOSHEVA, title="Seals", version="1")
ASSET = record("asset", serial="7", kind="scanner", holder_unit="mia-hq")
INTEL = record("intel", report_no="1", reporting_unit="mia-hq", source_grade="B", info_grade="2", narrative="Friday")
INJECT = record("inject", exercise="Drill", at=FUTURE, synopsis="A lorry turns round")
GIVE, TAKE = "evidence give {id} --to", "evidence take {give}"
REPORT = "evidence result {id} --substance heroin --used 5 --report X-17"
SAMPLE = {"what": "sampled", "seal_no": "B2", "net_mass_g": "95", "used_g": "5", "document_no": "7", "text": "x"}
SAMPLING = "evidence record {id} --what sampled --seal B2 --mass 95 --used 5 --document 7 --text x"
CLAIMS, CLAIMING = {"analysed_g": "1", "kept_g": "1", "dried_g": "1"}, "--analysed 1 --kept 1 --dried 1"
ENDED = {"says": "RETRACTED", "kinds": {"not_in_force"}}

# fmt: off
CASES = {
    "give with another seal and less": Case(
        "evidence give", EXHIBIT, {"to": "scc-hq", **LIGHTER, "reason": "tests"},
        f"{GIVE} scc-hq --seal B7 --mass 30 --reason tests", says="the mass differs", kinds={"differs"}),
    "give and say where grams have gone": Case(
        "evidence give", EXHIBIT, {"to": "scc-hq", "seal_no": "B2", "net_mass_g": "97", "reason": "tests", **CLAIMS},
        f"{GIVE} scc-hq --seal B2 --mass 97 --reason tests {CLAIMING}"),
    "take from outside and say where grams have gone": Case(
        "evidence take", then(EXHIBIT, KARIMOV, "give", to="Zzz", outside=True, **SAME),
        {"give": "{give}", "seal_no": "B2", "net_mass_g": "97", "remark": "dry", **CLAIMS},
        f"{TAKE} --seal B2 --mass 97 --remark dry {CLAIMING}", "Tosheva"),
    "give twice": Case(
        "evidence give", GIVEN, {"to": "sss-hq", **SAME}, f"{GIVE} sss-hq --seal A1 --mass 100",
        says="already given to scc-hq", kinds={"custody"}),
    "give what another unit holds": Case(
        "evidence give", TAKEN, {"to": "sss-hq", **SAME}, f"{GIVE} sss-hq --seal A1 --mass 100",
        refusal="holds this exhibit"),
    "give in the name of a unit that has officers": Case(
        "evidence give", EXHIBIT, {"to": "sss-hq", **SAME, "for_unit": "scc-hq"}, refusal="is filled in by hamkor"),
    "take less": Case(
        "evidence take", GIVEN, {"give": "{give}", **LIGHTER, "remark": "wet"},
        f"{TAKE} --seal B7 --mass 30 --remark wet", "Tosheva", says="70 g LESS", kinds={"differs"}),
    "take what was withdrawn": Case(
        "evidence take", RECALLED, {"give": "{give}", **SAME}, f"{TAKE} --seal A1 --mass 100", "Tosheva",
        says="WITHDRAWN", kinds={"custody"}),
    "take twice": Case(
        "evidence take", TAKEN, {"give": "{give}", **SAME}, f"{TAKE} --seal A1 --mass 100", "Tosheva",
        refusal="no handover is pending"),
    "take what nobody gave": Case(
        "evidence take", EXHIBIT, {"give": UNKNOWN, **SAME}, "evidence take {id} --seal A1 --mass 100", "Tosheva",
        refusal="no handover is pending"),
    "take what is for another unit": Case(
        "evidence take", GIVEN, {"give": "{give}", **SAME}, f"{TAKE} --seal A1 --mass 100",
        refusal="Only the receiver"),
    "reclaim": Case(
        "evidence reclaim", lambda: list_handed_on().pop(), {"give": "{give}", **SAME, "remark": "here"},
        f"{TAKE} --reclaim --seal A1 --mass 100 --remark here", "Newcomer", says="This undoes", kinds={"custody"}),
    "reclaim an ordinary handover": Case(
        "evidence reclaim", GIVEN, {"give": "{give}", **SAME}, f"{TAKE} --reclaim --seal A1 --mass 100",
        refusal="no handover of this exhibit"),
    "recall": Case(
        "evidence recall", GIVEN, {"give": "{give}", "reason": "x"}, "evidence withdraw {give} --reason x",
        says="stays with mia-hq"),
    "recall twice": Case(
        "evidence recall", RECALLED, {"give": "{give}", "reason": "x"}, "evidence withdraw {give} --reason x",
        says="already withdrawn", signs=False),
    "recall what was taken": Case(
        "evidence recall", TAKEN, {"give": "{give}", "reason": "x"}, "evidence withdraw {give} --reason x",
        refusal="has already signed"),
    "reject": Case(
        "evidence reject", GIVEN, {"give": "{give}", "reason": "x"}, "evidence decline {give} --reason x", "Tosheva",
        says="stays with mia-hq"),
    "reject one's own handover": Case(
        "evidence reject", GIVEN, {"give": "{give}", "reason": "x"}, "evidence decline {give} --reason x",
        refusal="only the receiver can decline"),
    "report a result that does not add up": Case(
        "evidence result", TAKEN, {**RESULT, "net_mass_g": "90"}, f"{REPORT} --left 90", "Tosheva",
        says="accounts for 95 g", kinds={"differs"}),
    "report a result on what one has never held": Case(
        "evidence result", GIVEN, RESULT, f"{REPORT} --left 95", "Tosheva", says="has not signed", kinds={"custody"}),
    "report a result twice": Case(
        "evidence result", then(TAKEN, TOSHEVA, "result", **RESULT), RESULT, f"{REPORT} --left 95", "Tosheva",
        says="already", signs=False),
    "report a result with a purity and a new seal": Case(
        "evidence result", TAKEN, {**RESULT, "purity_pct": "40", "seal_no": "B2", "kept_g": "0", "dried_g": "0"},
        f"{REPORT} --left 95 --purity 40 --seal B2 --kept 0 --dried 0", "Tosheva"),
    "record all that has left it": Case(
        "evidence account", TAKEN, {**SAMPLE, **CLAIMS, "net_mass_g": "92"},
        f"{SAMPLING.replace('95', '92')} {CLAIMING}", "Tosheva"),
    "record a sample": Case("evidence account", TAKEN, SAMPLE, SAMPLING, "Tosheva"),
    "record a sample of what one does not hold": Case(
        "evidence account", TAKEN, SAMPLE, SAMPLING, refusal="only its holder"),
    "hand a case over": Case("case transfer", CASE, {"to": "scc-hq", "reason": "x"}, says="stays yours"),
    "hand another agency's case over": Case(
        "case transfer", OTHERS_CASE, {"to": "sss-hq", "reason": "x"}, refusal="only officers of scc"),
    "hand a case over to no unit": Case("case transfer", CASE, {"to": "scc-9", "reason": "x"}, refusal="no unit"),
    "take a case over": Case("case takeover", TRANSFERRED, {}, by="Tosheva", says="its own", kinds={"taken_over"}),
    "take a case over in the receiver's place": Case(
        "case takeover", TRANSFERRED, {}, by="Umarov", refusal="only officers of scc-hq"),
    "take a withdrawn case over": Case("case takeover", WITHDRAWN_CASE, {}, by="Tosheva", refusal="has withdrawn"),
    "withdraw a case": Case("case recall", TRANSFERRED, {"reason": "x"}),
    "withdraw a case twice": Case("case recall", WITHDRAWN_CASE, {"reason": "x"}, says="already", signs=False),
    "decline a case": Case("case reject", TRANSFERRED, {"reason": "x"}, by="Tosheva"),
    "acknowledge a retracted alert": Case(
        "alert ack", then(ALERT, TOSHEVA, "retract", reason="wrong"), {"text": "Seen"}, "alert ack {id} text=Seen",
        **ENDED),
    "stop a target of a retracted alert": Case(
        "alert sighting", then(ALERT, TOSHEVA, "retract", reason="wrong"),
        {"outcome": "stopped", "target": "01A777BC", "place": "Boysun", "seen_at": PAST, "text": "Empty"},
        f"alert sighting {{id}} stopped Empty --target 01A777BC --place Boysun --at '{PAST}'",
        says="is not in force", kinds={"not_in_force"}),
    "see a target in the future": Case(
        "alert sighting", ALERT, {"outcome": "seen", "seen_at": FUTURE}, f"alert sighting {{id}} seen --at '{FUTURE}'",
        refusal="is in the future"),
    "flag a comment on another agency's alert as urgent": Case(
        "comment", ALERT, {"text": "Armed", "urgent": "yes"}, "comment {id} Armed --urgent",
        refusal="only scc, which sent the alert", page=("/r/{id}/step/comment", {"text": "Armed", "urgent": "1"})),
    "acknowledge a retracted question": Case(
        "rfi ack", WITHDRAWN_QUESTION, {"text": "Seen"}, "rfi ack {id} text=Seen", **ENDED),
    "acknowledge a procedure": Case("sop ack", PROCEDURE, {"text": "Read"}, "sop ack {id} text=Read"),
    "acknowledge twice": Case(
        "sop ack", then(PROCEDURE, KARIMOV, "ack"), {}, "sop ack {id}", says="already", signs=False),
    "answer a retracted question": Case("rfi reply", WITHDRAWN_QUESTION, {"answer": "Ali"}, "reply {id} Ali", **ENDED),
    "refuse a retracted question": Case(
        "rfi refuse", WITHDRAWN_QUESTION, {"reason": "No"}, "rfi refuse {id} No", **ENDED),
    "delay into the past": Case(
        "rfi delay", QUESTION, {"until": PAST, "reason": "Shut"}, f"rfi delay {{id}} Shut --until '{PAST}'",
        says="has already passed"),
    "move an asset": Case(
        "asset move", ASSET, {"holder_unit": "scc-hq", "reason": "lent"},
        "asset move {id} --unit scc-hq --reason lent"),
    "move an asset to where it is": Case(
        "asset move", ASSET, {"holder_unit": "mia-hq"}, "asset move {id} --unit mia-hq", says="already", signs=False),
    "service": Case(
        "asset service", ASSET, {"condition": "worn", "next_service": "2096-01-01", "remark": "oiled"},
        "asset service {id} --condition worn --next 2096-01-01 --remark oiled"),
    "grade": Case("intel grade", INTEL, {"source_grade": "A", "info_grade": "1", "reason": "two sources"}),
    "grade off the scale": Case(
        "intel grade", INTEL, {"source_grade": "Q", "info_grade": "1", "reason": "x"}, refusal="invalid"),
    "score": Case("inject score", INJECT, {"score": "5", "remark": "quick"}),
    "comment through the id of a step": Case("comment", COMMENTED, {"text": "Again"}, "comment {comment} Again"),
    "review until a day that is over": Case(
        "review", CASE, {"reason": "x", "review_at": "2020-01-01"}, "review keep {id} --reason x --until 2020-01-01",
        refusal="is not in the future", page=("", {})),
    "review": Case(
        "review", CASE, {"reason": "x", "review_at": "2096-01-01"}, "review keep {id} --reason x --until 2096-01-01",
        says="next review on 2096-01-01", page=("", {})),
    "review another agency's record": Case(
        "review", OTHERS_CASE, {"reason": "x", "review_at": "2096-01-01"}, "review keep {id} --reason x",
        refusal="only that agency can review it", page=("/r/{id}/step/review", {"reason": "x", "erase": "0"})),
    "withdraw a proposal": Case(
        "decline", proposed, {"proposal": "{proposal}"}, "accept {proposal} --decline", "Tosheva",
        page=("/r/{proposal}/step/accept", {"no": "1"})),
    "decline what is no proposal on a marked record": Case(
        "decline", then(partial(proposed, handling=MARKED), TOSHEVA, "comment", text="Seen"), {"proposal": "{comment}"},
        "accept {comment} --decline", refusal="is not an open proposal",
        page=("/r/{comment}/step/accept", {"no": "1"})),
    "say that another unit has read it": Case("read", ALERT, {"unit": "scc-hq"}),
    "say that another unit has received it": Case("receipt", ALERT, {"unit": "scc-hq"}),
    # `hamkor step` leaves the rest to their own commands.
    "correct another agency's record": Case(
        "amend", OTHERS_CASE, {}, "fix {id} title=Oq", says="this is a proposal", kinds={"proposal"},
        library=lambda client, ids: client.fix(ids["id"], {"title": "Oq"})),
    "accept in the owner's place": Case(
        "accept", proposed, {}, "accept {proposal}", "Tosheva", refusal="which owns the record",
        page=("/r/{proposal}/step/accept", {"no": "0"})),
    "remove another agency's tag": Case(
        "tag", then(OTHERS_CASE, TOSHEVA, "tag", add=["north"]), {}, "tag {id} --remove north",
        refusal="only scc can remove", page=("/r/{id}/tag", {"remove": "north"})),
    "call a record the same as itself": Case(
        "link", record("person", names=[{"name": "Olimov Bek"}]), {}, "same {id} {id}", refusal="linked to itself",
        page=("/r/{id}/step/same", {"other": "{id}", "no": "0"}),
        library=lambda client, ids: client.same(ids["id"], ids["id"])),
    "retract twice": Case(
        "retract", then(CASE, KARIMOV, "retract", reason="x"), {}, "retract {id} x", says="retracted already",
        signs=False, page=("/r/{id}/step/retract", {"reason": "x"}),
        library=lambda client, ids: client.retract(ids["id"], "x")),
    "withdraw another agency's comment": Case(
        "withdraw", COMMENTED, {}, "retract {comment} x", refusal="only officers of scc",
        page=("/r/{comment}/step/retract", {"reason": "x"}),
        library=lambda client, ids: client.retract(ids["comment"], "x")),
    "withdraw another agency's file": Case(
        "attach", then(OTHERS_CASE, TOSHEVA, "attach", chunks=UNKNOWN, name="a.jpg"), {}, "retract {attach} x",
        refusal="only officers of scc", page=("/r/{attach}/step/retract", {"reason": "x"}),
        library=lambda client, ids: client.retract(ids["attach"], "x")),
    "share a plain record": Case(
        "tell", CASE, {}, "tell {id} --to scc-hq", refusal="is unencrypted",
        page=("/r/{id}/step/tell", {"recipients": "scc-hq"})),
    "put another agency's alert back in force": Case(
        "alert end", then(ALERT, TOSHEVA, "end", cause="cancelled"), {}, "alert cancel {id} --undo",
        refusal="only scc, which sent the alert", page=("/r/{id}/step/reinstate", {})),
}
# fmt: on


@dataclass
class Outcome:
    refusal: str = ""
    notices: set[tuple[str, str]] = field(default_factory=set)  # the kind, if the way in shows it, and the text
    signed: list[tuple[str, dict[str, Any]]] = field(default_factory=list)

    @property
    def texts(self) -> set[str]:
        lines = (line.strip() for _kind, text in self.notices for line in text.splitlines())
        return {comparable(line) for line in lines if line and not NOT_ABOUT_THE_STEP.match(line)}

    @property
    def kinds(self) -> set[str]:
        return {kind for kind, _text in self.notices if kind}


def comparable(text: str) -> str:
    return re.sub(r"\b[0-9a-f]{7,64}\b|\d\d:\d\d", "…", text)


def has_own_command(step: str) -> bool:
    try:
        check_has_no_command(step)
    except UsageError:
        return True
    return False


def by_command(case: Case, ids: Ids, *, line: str, answer: bool | None = None) -> Outcome:
    with listening(answer=answer) as listener:
        status, _out, err = Town().run(line.format(**ids), case.by)
    return Outcome(" ".join(err.split()) if status else "", {(notice.kind, notice.text) for notice in listener.notices})


def by_library(case: Case, ids: Ids) -> Outcome:
    client = hamkor.Client("mia-hq", key=f"{case.by}.key", passphrase=PASSPHRASE)
    try:
        written = (
            case.library(client, ids) if case.library else client.step(ids["id"], case.name, fill(case.fields, ids))
        )
    except hamkor.RefusedError as error:
        return Outcome(str(error))
    return Outcome("", {(notice.kind, str(notice)) for notice in written.notices})


def by_page(case: Case, ids: Ids, *, page_of: Callable[[str], Any]) -> Outcome:
    """Send the form, and answer every question with yes. The page names a handover in the address."""
    served = page_of(case.by)
    on = "{give}" if "give" in case.fields and "give" in ids else "{id}"
    address, form = case.page or (f"/r/{on}/step/{case.name}", {"sealed": "0", **case.fields})
    form = {name: text for name, text in fill(form, ids).items() if name != "give"} | {":answer": []}
    shown: list[str] = []
    while "dialog" in (reply := served.window.post(address.format(**ids), form).json):
        if not buttons(reply["dialog"]):
            return Outcome(" ".join(unescape(re.sub("<[^>]*>", "", with_ids(reply["dialog"]))).split()))
        shown += map(unescape, re.findall('<p class="text[^>]*>([^<]*)</p>', with_ids(reply["dialog"])))
        form[":answer"].append(button(reply["dialog"]))
    shown += (text for text, _is_alarm in served.workplace.shift.notices)
    shown += served.workplace.shift.notice_details
    return Outcome("", {("", text) for text in shown})


def list_steps(record_id: str) -> dict[str, tuple[str, dict[str, Any]]]:
    shown = send(KARIMOV.start_session(), ShowRequest(prefix=record_id))
    return {step["id"]: (step["type"], step["fields"]) for step in shown["steps"]}


def list_ways(case: Case, page_of: Callable[[str], Any]) -> dict[str, Callable[[Case, Ids], Outcome]]:
    """Return the ways in by name. In those that end with "person", somebody answers questions."""
    is_general = not has_own_command(case.name)
    step_line = f"step {{id}} {case.name} " + " ".join(quote(f"{name}={text}") for name, text in case.fields.items())
    ways: dict[str, Callable[[Case, Ids], Outcome]] = {}
    if case.command:
        ways["command"] = partial(by_command, line=case.command)
    if is_general:
        ways["step"] = partial(by_command, line=step_line)
    if is_general or case.library:
        ways["library"] = by_library
    if case.page[0] if case.page else is_general:
        ways["terminal, person"] = partial(by_command, line=step_line if is_general else case.command, answer=True)
        ways["page, person"] = partial(by_page, page_of=page_of)
    return ways


@pytest.fixture(scope="module")
def page_of(town_folder: Path) -> Iterator[Callable[[str], Any]]:
    """Gives the page that an officer has entered."""
    with ExitStack() as stack, pytest.MonkeyPatch.context() as patch:
        patch.chdir(town_folder)
        stack.enter_context(without_socket_table())
        list_handed_on.cache_clear()
        yield cache(lambda name: stack.enter_context(serving_officer("mia-hq", name, PASSPHRASE.encode())))


@pytest.mark.medium
@pytest.mark.parametrize("title", CASES)
def test_careless_step_is_refused_or_warned_of_alike_in_every_way(title: str, page_of: Callable[[str], Any]) -> None:
    case, outcomes, ids = CASES[title], {}, {}
    for name, way in list_ways(case, page_of).items():
        if not ids or (case.signs and not case.refusal):
            ids = case.given()
        session = Officer(case.by).start_session()
        tell_plain(session.home, session.key[1].public)  # an officer is told that only once
        earlier = list_steps(ids["id"])
        outcomes[name] = way(case, ids)
        outcomes[name].signed = [step for id_, step in list_steps(ids["id"]).items() if id_ not in earlier]

    assert len(outcomes) > 1
    for name, outcome in outcomes.items():
        assert case.refusal in outcome.refusal, name
        assert bool(outcome.refusal) == bool(case.refusal), (name, outcome.refusal)
        assert [step for step, _fields in outcome.signed] == [case.name] * (case.signs and not case.refusal), name
        assert all(case.fields.keys() <= fields.keys() for _step, fields in outcome.signed), name
        if case.refusal:
            continue
        assert case.says in "\n".join(outcome.texts), name
        assert name.startswith("page") or outcome.kinds - {"summary"} == case.kinds, name
        first_alike = next(other for other in outcomes if other.endswith("person") == name.endswith("person"))
        assert outcome.texts == outcomes[first_alike].texts, (name, first_alike)


def list_schema_steps() -> set[str]:
    """Return each step as a `Case` names it."""
    common = set.intersection(*(set(step_schemas(type_name)) for type_name in type_names()))
    return common | {f"{name} {step}" for name in type_names() for step in step_schemas(name) if step not in common}


def test_every_step_of_the_schemas_has_a_case() -> None:
    assert {case.step for case in CASES.values()} == list_schema_steps()


def test_every_form_of_a_step_has_a_case_that_signs_all_its_answers_and_asks_for_nothing_that_is_filled_in() -> None:
    for type_name, step in (name.split() for name in list_schema_steps() if " " in name):
        if step in _TITLES:
            asked = {question.name for question in _build_questions(type_name, step)}
            signing = [case for case in CASES.values() if case.step == f"{type_name} {step}" and not case.refusal]
            assert any(asked <= case.fields.keys() for case in signing if case.signs), (type_name, step)
            assert "filled" not in {kind_of(type_name, name, step) for name in asked}
