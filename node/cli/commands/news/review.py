"""`hamkor review`: records that are due for review: keep them for a reason, or erase them."""

from keys.errors import UsageError
from ledger.search.reviews import CLOSED_DAYS
from node.api.calls.reviews import ReviewRequest, ReviewRow
from node.api.incomplete import Claim
from node.api.request import as_value, send
from node.app.core.results import WriteResult
from node.app.news.reviews import keep_records, load_due_records, set_review_term
from node.app.reading.reader import open_reading
from node.cli.parsing.arguments import Parser, add_key, add_limit, add_own_key, add_why, add_yes, command, list_of, runs
from node.cli.terminal.output import format_type, note, print_json, table
from node.cli.terminal.session import TerminalSession
from node.cli.views.gaps import choose_limit, count_masked, print_cut_notice
from node.text.cut_list import cut_by_option
from node.text.formatting import masked_text, when, who_of
from node.text.i18n import _
from node.text.labels import in_words
from node.text.record_state import state_word
from protocol import list_limits
lazy from node.cli.commands.access import erasing


def declare(parser: Parser) -> None:
    runs(parser, due, "hamkor review")
    parser.add_argument("--all", action="store_true", help=_("include the records of all agencies"))
    add_limit(parser)
    add_why(parser)
    add_own_key(parser)
    commands = parser.add_subparsers(metavar="COMMAND", required=False)

    sub = command(
        commands, "due", due, _("list the records due for review, the longest overdue first"), "hamkor review due"
    )
    sub.add_argument("--all", action="store_true", help=_("include the records of all agencies"))
    add_limit(sub)
    add_why(sub)
    add_own_key(sub)

    sub = command(
        commands,
        "keep",
        keep,
        _("keep records until their next review"),
        "hamkor review keep 3fa9c1d --reason 'the case is open'",
    )
    sub.add_argument(
        "--until", metavar="DAY", help=_("the next review, such as 2031-05 (default: the type's review period)")
    )
    list_of(sub, "ids", str, "ID")
    sub.add_argument("--reason", required=True, metavar="TEXT", help=_("why"))
    add_key(sub)

    sub = command(
        commands,
        "erase",
        erase,
        _("erase records, like hamkor erase; a second key of the agency must confirm"),
        "hamkor review erase 3fa9c1d --reason 'no ground is left'",
    )
    add_yes(sub)
    list_of(sub, "ids", str, "ID")
    sub.add_argument("--reason", required=True, metavar="TEXT", help=_("why"))
    add_key(sub)

    sub = command(
        commands,
        "terms",
        terms,
        _("show the review period of each record type, or set it for your agency"),
        "hamkor review terms person --months 36 --reason 'order 114'",
    )
    sub.add_argument("type", nargs="?", help=_("a record type, such as person; see: hamkor types"))
    sub.add_argument("--months", type=int, metavar="N", help=_("the review period, in months"))
    sub.add_argument(
        "--closed-days",
        type=int,
        metavar="N",
        help=_("days until an overdue record is left out of searches (default: 90)"),
    )
    sub.add_argument("--reason", metavar="TEXT")
    add_key(sub)


def due(session: TerminalSession, *, all_: bool, limit: int | None) -> int:
    """List the records that are due for review. Exit with 1 if there is none."""
    rows_max = max(1, choose_limit(session, limit, list_limits.LISTED_ROWS))
    with open_reading(session) as node:
        answer = load_due_records(session, node, of_all_agencies=all_, limit=rows_max)
    session.coverage.claims(Claim.LIST if answer["rows"] else Claim.ALL)
    listed = cut_by_option(answer["rows"], answer["count"])
    if session.json:
        print_json(as_value({**answer, **listed.json_keys()}))
        return 0 if answer["rows"] else 1
    if not answer["rows"]:
        note(_("no record is due for review"))
        return 1
    rows = listed.rows
    table((_("id"), _("due since"), _("type"), _("who"), _("what")), [_table_cells(row) for row in rows])
    count_masked(rows)
    print_cut_notice(listed)
    note(_("to keep a record: {command}").format(command="hamkor review keep ID --reason TEXT"))
    note(_("to erase a record: {command}").format(command="hamkor review erase ID --reason TEXT"))
    return 0


def _table_cells(row: ReviewRow) -> tuple[str, ...]:
    due_since = when(row["due_ms"])[:10] + (f" [{_('closed')}]" if row["closed"] else "")
    summary = f"{state_word(row)} {masked_text(row) or in_words(row['summary'])}".strip()
    return row["short"], due_since, format_type(row), who_of(row), summary


def keep(session: TerminalSession, *, until: str | None, ids: list[str], reason: str) -> WriteResult:
    return keep_records(session, ids, reason, until=until)


def erase(session: TerminalSession, *, ids: list[str], reason: str) -> int:
    """Erase records as `hamkor erase` does, on the ground that their time is over."""
    return erasing.erase(session, ids=ids, reason=reason, ground="expired")


def terms(
    session: TerminalSession, *, type_: str | None, months: int | None, closed_days: int | None, reason: str | None
) -> int | WriteResult:
    """Show the review term of each type. With a type and --months, set it for the officer's agency."""
    if type_ is None and months is None:
        return _print_terms(session)
    if type_ is None or months is None:
        raise UsageError("give a type and --months, such as: hamkor review terms person --months 36")
    return set_review_term(session, type_, months=months, closed_days=closed_days, reason=reason)


def _print_terms(session: TerminalSession) -> int:
    answer = send(session, ReviewRequest())
    if session.json:
        print_json(as_value({"months": answer["months"], "said": answer["said"]}))
        return 0
    default_terms = sorted(answer["months"].items(), reverse=True)  # the last is "", for all other types
    rows = [(_("every agency"), name or _("all others"), months, CLOSED_DAYS) for name, months in default_terms]
    rows += [(row["agency"], row["type"], row["months"], row["closed_days"]) for row in answer["said"]]
    table((_("agency"), _("type"), _("months to review"), _("days to closing")), rows)
    return 0
