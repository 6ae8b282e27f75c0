"""`hamkor consultations`: show who read marked records, when and why; or who knew about a plate, phone or person."""

from keys.errors import UsageError
from node.api.arguments import MATCHES_MAX
from node.api.incomplete import Claim
from node.app.auditing.questions import TimeLimits, ask_who_knew, list_readings
from node.cli.parsing.arguments import Parser, Words, add_limit, add_own_key, add_why, runs
from node.cli.parsing.options import add_cursor, add_period
from node.cli.terminal.output import note, print_json
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.gaps import choose_limit, print_cut_notice, print_page_notice
from node.cli.views.readings import print_knowledge, print_readings
from node.text.cut_list import cut_by_option
from node.text.i18n import _
from protocol import list_limits


def declare(parser: Parser) -> None:
    """Declare the arguments of `consultations`."""
    runs(parser, consultations, "hamkor consultations tosheva --since 7d")
    parser.add_argument(
        "about",
        nargs="?",
        metavar="ID_OR_OFFICER",
        help=_("a record (the start of its id), an officer or an account (default: all)"),
    )
    parser.add_argument(
        "--about",
        dest="target",
        nargs="+",
        action=Words,
        metavar="TARGET",
        help=_("a plate, phone, name or record: list who wrote, received, acknowledged and read what names it"),
    )
    add_period(parser)
    add_limit(parser)
    add_cursor(parser)
    add_why(parser)
    add_own_key(parser)


def consultations(
    session: TerminalSession,
    *,
    about: str | None,
    since: str | None,
    until: str | None,
    limit: int | None,
    target: str | None = None,
    cursor: int = 0,
) -> int:
    """List the readings, newest first; or for a target, who knew about it. Exits with 1 if nothing is known here."""
    period, limit = TimeLimits(since, until), choose_limit(session, limit, list_limits.AUDITED_ROWS)
    if about and target is not None:
        raise UsageError("give either {word} or --about, not both", word=about)
    answer = (
        list_readings(session, about, period, limit=limit, groups_exports=not session.json) if target is None else None
    )
    if answer is None:
        return _print_who_knew(session, target or about or "", period, limit, cursor)
    if cursor:
        raise UsageError("--since-cursor needs --about; here, continue with --until TIME")
    session.coverage.claims(Claim.MATCHES)
    status = 0 if answer["rows"] or answer["pending"] else 1
    if session.json:
        print_json(answer)
        return status
    print_readings(answer)
    total = answer.get("total", 0) + answer.get("pending_total", len(answer["pending"]))
    print_cut_notice(cut_by_option([*answer["pending"], *answer["rows"]], total, MATCHES_MAX))
    if answer.get("sealed_unread") and (status or about):
        note(_("Sealed readings may be missing: only those for whom a record was first sealed see who has read it."))
    if status:
        note(_("this node knows of no consultations"))
    return status


def _print_who_knew(session: TerminalSession, target: str, period: TimeLimits, limit: int, cursor: int) -> int:
    who_knew = ask_who_knew(session, target, period, limit=limit, cursor=cursor)
    answer = who_knew.answer
    if session.json:
        readings = [event["reading"] for event in reversed(answer["events"]) if "reading" in event]
        rows, pending = ([row for row in readings if ("id" in row) == is_entry] for is_entry in (True, False))
        print_json({**answer, "rows": rows, "pending": pending, "unknown": who_knew.unknown})
    else:
        print_knowledge(target, answer)
        print_page_notice(answer["events"], answer["total"], answer["cursor"])
        print_notices(who_knew.list_notices())
    return 0 if answer["total"] else 1
