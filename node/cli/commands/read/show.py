"""`hamkor show`: show a record's current state, and what happened to it."""

from node.api.calls.records import ShowAnswer
from node.api.request import send
from node.app.reading.reader import open_reading
from node.app.records.show import load_entry
from node.cli.parsing.arguments import Parser, add_id, add_own_key, add_why, runs
from node.cli.terminal.output import hanging_lines, print_json, red, say_lines
from node.cli.terminal.session import TerminalSession
from node.cli.views.entry_page import entry_page
from node.cli.views.gaps import print_not_found
from node.client import Node
from node.system.clock import wall_ms
from node.text.i18n import _
lazy from node.api.calls.questions import RfisRequest
lazy from node.app.case_contents.drug_difference import find_contradictions, warning_of_marked_exhibits
lazy from node.app.subjects.likely_pairs import describe_tie
lazy from node.app.subjects.person_ties import load_stated_ties
lazy from node.cli.views.case_page import case_page
lazy from node.cli.views.erasure_page import gone_page
lazy from node.cli.views.record_page import record_page
lazy from node.text.tasks import describe_progress, is_task


def declare(parser: Parser) -> None:
    runs(parser, show, "hamkor show 3fa9c1d")
    add_id(parser)
    parser.add_argument("--all", action="store_true", help=_("do not shorten the lists of a case"))
    add_why(parser)
    add_own_key(parser)


def show(session: TerminalSession, *, id_: str, all_: bool = False) -> int:
    """Print a record or any other entry. Exit with 1 if it is not here."""
    with open_reading(session) as node:
        outcome = load_entry(session, node, id_)
        entry = outcome.entry
        ties = _describe_ties(session, node, entry) if entry and entry["type"] == "person" and not session.json else []
        if entry and entry["type"] == "rfi" and not session.json:
            ties = _describe_task(node, entry)
        alarms = _describe_contradictions(session, node, entry) if entry and entry["type"] == "seizure" else []
    if entry is None:
        return print_not_found(outcome.notices, as_json=session.json)
    if session.json:
        print_json({**entry, "contradicted": alarms} if alarms else entry)
    elif "gone" in entry:
        gone_page(entry)
    elif (
        entry["kind"] == "record" and (entry.get("fields") or entry.get("withdrawn")) and entry["status"] != "malformed"
    ):
        if entry["type"] == "case":
            case_page(session, entry, wall_ms(), all_=all_)
        else:
            record_page(entry, wall_ms())
            say_lines(line for tie in ties for line in hanging_lines("  ", tie, 4))
            say_lines(line for alarm in alarms for line in hanging_lines("  ", alarm, 4, red))
    else:
        entry_page(entry)
    return 0


def _describe_contradictions(session: TerminalSession, node: Node, seizure: ShowAnswer) -> list[str]:
    with warning_of_marked_exhibits(node):
        return [difference.text for difference in find_contradictions(session, node, seizure)]


def _describe_task(node: Node, request: ShowAnswer) -> list[str]:
    """Return a line for each unit that has a task, with its deadline. A question has none."""
    if not is_task(request):
        return []
    # Without a purpose, a marked task is not read a second time. Its masked row has the deadlines too.
    rows = send(node, RfisRequest(only=[bytes.fromhex(request["id"])]))["rows"]
    units = (unit for row in rows if row["id"] == request["id"] for unit in row["units"])
    return [describe_progress(request, unit, wall_ms()) for unit in units]


def _describe_ties(session: TerminalSession, node: Node, person: ShowAnswer) -> list[str]:
    """Return a line for each other record of a person, with the agencies that say so."""
    if not (person.get("links") or person.get("linked_from")):
        return []
    return [*map(describe_tie, load_stated_ties(session, node, person))]
