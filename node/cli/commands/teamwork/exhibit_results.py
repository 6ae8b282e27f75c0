"""`hamkor evidence result`, and the lines that results have in `hamkor evidence list`."""

from argparse import ArgumentParser
from collections.abc import Sequence
from typing import Any

from keys.errors import UsageError
from node.api.calls.status import StatusRequest
from node.api.calls.teamwork import ExhibitRow, ResultRow
from node.api.request import send
from node.app.core.interaction import can_ask
from node.app.core.results import WriteResult
from node.app.forms.questions import Question, step_questions
from node.app.reading.reader import open_reading
from node.app.teamwork.lab_results import report_result
from node.app.teamwork.waiting import own_agency
from node.app.writing.drug_difference import load_drug_differences
from node.app.writing.target import target_of
from node.cli.commands.teamwork.exhibit_questions import choose_held_exhibit
from node.cli.parsing.arguments import Words, add_id_or_choice, add_why
from node.cli.terminal.output import alarm, hanging_lines, red, say_lines
from node.cli.terminal.prompt import needed
from node.cli.terminal.row_lines import warning_lines
from node.cli.terminal.session import TerminalSession
from node.text.formatting import when
from node.text.i18n import _, translate
from node.text.lab_results import describe_use_and_timing, is_timing_doubtful, result_warnings, state_result
from node.text.labels import step_label
from protocol.codec import Value


def add_result_arguments(parser: ArgumentParser) -> None:
    """At a terminal, all of these are optional and are asked for."""
    options: dict[str, Any] = {"nargs": "+", "action": Words} if can_ask() else {"required": True}
    add_id_or_choice(parser)
    parser.add_argument("--substance", help=_("a drug's name, such as heroin, opium, hashish"), **options)
    parser.add_argument("--left", metavar="GRAMS", help=_("grams that are left"), **options)
    parser.add_argument("--used", metavar="GRAMS", help=_("grams that the examination used up"), **options)
    parser.add_argument("--report", metavar="NUMBER", help=_("the number of the laboratory's report"), **options)
    add_why(parser)


def evidence_result(
    session: TerminalSession,
    *,
    id_: str | None = None,
    substance: str | None = None,
    left: str | None = None,
    used: str | None = None,
    report: str | None = None,
) -> WriteResult:
    exhibit_id = id_ or choose_held_exhibit(session)
    target_of(session, exhibit_id, "evidence")  # so that nobody answers four questions for a mistyped id
    typed = {"substance": substance, "net_mass_g": left, "used_g": used, "report_no": report}
    fields = {
        question.name: _read_answer(question, typed[question.name]) for question in step_questions("evidence", "result")
    }
    return report_result(session, exhibit_id, fields)


def _read_answer(question: Question, text: str | None) -> Value:
    """Return a field's value, asking for it if the command line has none. The drug keeps the officer's own words."""
    is_mass = question.name.endswith("_g")
    if text is not None:
        return question.read(text) if is_mass and can_ask() else text
    title = _("How much is left? (in grams, or add kg)") if question.name == "net_mass_g" else question.title
    while True:
        answer = needed(title)
        try:
            return question.read(answer) if is_mass else answer
        except UsageError as error:
            alarm("  " + translate(error.told))


def print_results(results: Sequence[ResultRow]) -> None:
    for result in results:
        start = f"    {result['short']}  {when(result['time_ms'])}  "
        say_lines(hanging_lines(start, f"{step_label('result')}  {state_result(result)}", 8))
        say_lines(
            hanging_lines(" " * 8, describe_use_and_timing(result), 8, red if is_timing_doubtful(result) else str)
        )
        say_lines(warning_lines(result_warnings(result), 8))


def describe_drug_differences(session: TerminalSession, exhibits: Sequence[ExhibitRow]) -> dict[str, list[str]]:
    """Return, by the exhibit's id, the lines that say how its drug differs from its seizure's, and what to type."""
    if not any(exhibit.get("results") for exhibit in exhibits):
        return {}
    with open_reading(session) as node:
        differences = load_drug_differences(session, node, exhibits)
        agency = own_agency(session, send(node, StatusRequest())) if differences else ""
    notices = {id_: difference.to_notice(agency) for id_, difference in differences.items()}
    return {id_: [notice.text, notice.advice] for id_, notice in notices.items()}
