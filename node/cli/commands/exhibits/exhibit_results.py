"""`hamkor evidence result` and `evidence record`, and the lines that their steps have in `hamkor evidence list`."""

from argparse import ArgumentParser
from collections.abc import Mapping, Sequence
from typing import Any, Final

from keys.errors import UsageError
from ledger.records.exhibit_accounts import ACCOUNT, CAME_BACK, CLAIM_FIELDS, DRIED, HAPPENINGS, MISSING, RESULT
from node.api.calls.exhibits import ExhibitRow, StatementRow
from node.api.calls.status import StatusRequest
from node.api.request import send
from node.app.case_contents.drug_difference import load_drug_differences
from node.app.case_contents.exhibit_condition import last_condition
from node.app.core.interaction import Unranked, ask_text, can_ask, choose
from node.app.core.results import WriteResult
from node.app.exhibits.lab_results import write_statement
from node.app.forms.questions import Question, step_questions
from node.app.questions.waiting import own_agency
from node.app.reading.reader import open_reading
from node.app.writing.custody import load_exhibit
from node.app.writing.target import target_of
from node.cli.commands.exhibits.exhibit_questions import choose_held_exhibit, read_grams
from node.cli.parsing.arguments import Words, add_id_or_choice, add_why
from node.cli.terminal.output import alarm, hanging_lines, red, say_lines
from node.cli.terminal.prompt import needed
from node.cli.terminal.row_lines import warning_lines
from node.cli.terminal.session import TerminalSession
from node.text.formatting import when
from node.text.holder_statements import (
    describe_use_and_timing,
    is_timing_doubtful,
    list_statement_warnings,
    name_statement,
    quote_statement,
)
from node.text.i18n import _, noted, translate
from node.text.labels import code_label
from protocol.codec import Value

_PROMPTS: Final = {
    "substance": noted("Which drug was found? If none, write: no drug"),
    "net_mass_g": noted("How much is left? (in grams, or add kg)"),
    "seal_no": noted("Seal number?"),
}


def add_result_arguments(parser: ArgumentParser) -> None:
    """At a terminal, those that a script must give are asked for."""
    required, optional = _list_options()
    add_id_or_choice(parser)
    parser.add_argument("--substance", help=_("a drug's name, such as heroin; or 'no drug'"), **required)
    parser.add_argument("--left", metavar="GRAMS", help=_("grams that are left"), **required)
    parser.add_argument("--used", metavar="GRAMS", help=_("grams that the examination used up"), **required)
    parser.add_argument("--report", metavar="NUMBER", help=_("the number of the laboratory's report"), **required)
    parser.add_argument("--purity", metavar="PERCENT", help=_("purity, percent"))
    parser.add_argument("--seal", help=_("the new seal's number"), **optional)
    add_claims(parser, with_analysed=False)
    add_why(parser)


def add_account_arguments(parser: ArgumentParser) -> None:
    _required, optional = _list_options()
    add_id_or_choice(parser)
    parser.add_argument("--what", metavar="WHAT", required=not can_ask(), help=", ".join(HAPPENINGS))
    parser.add_argument("--seal", help=_("the seal number, as you see it"), **optional)
    parser.add_argument("--mass", metavar="GRAMS", help=_("grams that are left, or that are gone for good"), **optional)
    used_help = _("grams that were taken as a sample, or used up outside")
    parser.add_argument("--used", metavar="GRAMS", help=used_help, **optional)
    add_claims(parser)
    document_help = _("the number of the document that records it")
    parser.add_argument("--document", metavar="NUMBER", help=document_help, **optional)
    parser.add_argument("--text", help=_("remarks"), **optional)
    add_why(parser)


def add_claims(parser: ArgumentParser, *, with_analysed: bool = True) -> None:
    """Add the options that say where some grams have gone."""
    if with_analysed:
        parser.add_argument("--analysed", metavar="GRAMS", help=_("grams that were used in analysis"))
    parser.add_argument("--kept", metavar="GRAMS", help=_("grams that were kept as a sample"))
    parser.add_argument("--dried", metavar="GRAMS", help=_("grams that were lost by drying"))


def read_claims(
    session: TerminalSession, analysed: str | None, kept: str | None, dried: str | None
) -> dict[str, Value]:
    """Return the fields of `add_claims`. A person is asked what an ambiguous mass means."""
    typed = zip(CLAIM_FIELDS, (analysed, kept, dried), strict=True)
    return {name: read_grams(session, name, text) for name, text in typed if text is not None}


def _list_options() -> tuple[dict[str, Any], dict[str, Any]]:
    """Return the keywords of an option that a script must give, and of any other. A person needs no quotes."""
    words = {"nargs": "+", "action": Words}
    return (words, words) if can_ask() else ({"required": True}, {})


def evidence_result(
    session: TerminalSession,
    *,
    id_: str | None = None,
    substance: str | None = None,
    left: str | None = None,
    used: str | None = None,
    report: str | None = None,
    purity: str | None = None,
    seal: str | None = None,
    kept: str | None = None,
    dried: str | None = None,
) -> WriteResult:
    exhibit_id = _choose_exhibit(session, id_)
    typed = {"substance": substance, "net_mass_g": left, "used_g": used, "report_no": report}
    fields = _read_fields(session, RESULT, typed, {"purity_pct": purity, "seal_no": seal})
    return write_statement(session, exhibit_id, RESULT, fields | read_claims(session, None, kept, dried))


def evidence_record(
    session: TerminalSession,
    *,
    id_: str | None = None,
    what: str | None = None,
    seal: str | None = None,
    mass: str | None = None,
    used: str | None = None,
    document: str | None = None,
    text: str | None = None,
    analysed: str | None = None,
    kept: str | None = None,
    dried: str | None = None,
) -> WriteResult:
    exhibit_id = _choose_exhibit(session, id_)
    is_asking = can_ask() and (what is None or (what not in MISSING and None in (seal, mass)))
    if what is None:
        options = Unranked([code_label("what", code) for code in HAPPENINGS])
        what = HAPPENINGS[choose(_("What has happened to it?"), options)]
    typed, optional = {"seal_no": seal, "net_mass_g": mass}, {"used_g": used, "document_no": document, "text": text}
    claims = read_claims(session, analysed, kept, dried)
    if what in MISSING or not can_ask():
        typed, optional = {}, typed | optional
    elif not last_condition(load_exhibit(session, target_of(session, exhibit_id))).mass_g:
        optional["net_mass_g"] = typed.pop("net_mass_g")
    elif not claims and (what in ("sampled", DRIED) or (what == CAME_BACK and is_asking)):
        typed["used_g"] = optional.pop("used_g")
    titles = {"net_mass_g": noted("Net mass? (in grams, or add kg)")} if what != "sampled" else {}
    if what == DRIED:
        titles["used_g"] = noted("How much was lost by drying? (in grams, or add kg)")
    fields = _read_fields(session, ACCOUNT, typed, optional, titles) | claims
    for name, prompt in (("document_no", _("Number of the document, if any?")), ("text", _("Remarks, if any?"))):
        if is_asking and name not in fields and (answer := ask_text("  " + prompt)):
            fields[name] = answer
    return write_statement(session, exhibit_id, ACCOUNT, {"what": what, **fields})


def _choose_exhibit(session: TerminalSession, id_: str | None) -> str:
    exhibit_id = id_ or choose_held_exhibit(session)
    target_of(session, exhibit_id, "evidence")  # so that nobody answers four questions for a mistyped id
    return exhibit_id


def _read_fields(
    session: TerminalSession,
    step: str,
    typed: Mapping[str, str | None],
    optional: Mapping[str, str | None],
    titles: Mapping[str, str] | None = None,
) -> dict[str, Value]:
    """Return the fields of the command line. Those of `typed` that it lacks are asked for."""
    questions = {question.name: question for question in step_questions("evidence", step)}
    texts = {**typed, **{name: text for name, text in optional.items() if text is not None}}
    prompts = _PROMPTS | {"used_g": noted("How much was used up? (in grams, or add mg)"), **(titles or {})}
    return {name: _read_answer(session, questions[name], text, prompts.get(name)) for name, text in texts.items()}


def _read_answer(session: TerminalSession, question: Question, text: str | None, prompt: str | None) -> Value:
    """Return a field's value, asking for it if the command line has none. The drug keeps the officer's own words."""
    is_mass = question.name.endswith("_g")
    if text is not None:
        return read_grams(session, question.name, text) if is_mass else text
    while True:
        answer = needed(_(prompt) if prompt else question.title)
        try:
            return read_grams(session, question.name, answer) if is_mass else answer
        except UsageError as error:
            alarm("  " + translate(error.told))


def print_statements(statements: Sequence[StatementRow]) -> None:
    for statement in statements:
        start = f"    {statement['short']}  {when(statement['time_ms'])}  "
        say_lines(hanging_lines(start, f"{name_statement(statement)}  {quote_statement(statement)}", 8))
        if details := describe_use_and_timing(statement):
            say_lines(hanging_lines(" " * 8, details, 8, red if is_timing_doubtful(statement) else str))
        say_lines(warning_lines(list_statement_warnings(statement), 8))


def describe_drug_differences(session: TerminalSession, exhibits: Sequence[ExhibitRow]) -> dict[str, list[str]]:
    """Return, by the exhibit's id, the lines that say how its drug differs from its seizure's, and what to type."""
    if not any(exhibit.get("results") for exhibit in exhibits):
        return {}
    with open_reading(session) as node:
        differences = load_drug_differences(session, node, exhibits)
        agency = own_agency(session, send(node, StatusRequest())) if differences else ""
    lines: dict[str, list[str]] = {}
    for difference in differences:
        notice = difference.to_notice(agency)
        lines.setdefault(difference.exhibit["id"], []).extend((notice.text, notice.advice))
    return lines
