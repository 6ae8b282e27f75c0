"""`hamkor stats`: count seizures and add up masses, each event once."""

from decimal import Decimal

from node.api.calls.seizures import PLAIN_GROUPINGS, StatsRow
from node.app.reading.reader import open_reading
from node.app.records.stats import count_seizures
from node.cli.parsing.arguments import Parser, add_limit, add_own_key, add_why, list_of, runs
from node.cli.terminal.output import print_json, table
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.figures import introduce_figures
from node.text.i18n import _
from node.text.labels import code_text, unit_text
from node.text.prompter import shows_codes
lazy from node.cli.views.analysis import print_analysis
lazy from node.text.summaries import label_sealed


def declare(parser: Parser) -> None:
    runs(parser, stats, "hamkor stats --by region since:2026")
    list_of(
        parser,
        "words",
        str,
        "QUERY",
        nargs="*",
        text=_("a period, drugs, regions, units, agencies, and words to search for"),
    )
    parser.add_argument(
        "--by",
        default="substance",
        metavar="A[,B]",
        help=_("any field of a seizure, unit, week, month, quarter or year; or plate, phone or person to rank those"),
    )
    parser.add_argument("--compare", action="store_true", help=_("add the period before, and sort by the change"))
    parser.add_argument("--shared", action="store_true", help=_("rank only those that several agencies have"))
    add_limit(parser)
    add_why(parser)
    add_own_key(parser)


def stats(
    session: TerminalSession,
    *,
    words: list[str],
    by: str,
    compare: bool = False,
    shared: bool = False,
    limit: int | None = None,
) -> int:
    """Print a table of seizures, or a ranking of plates, phones or persons. Exit with 1 if it is empty."""
    if by in PLAIN_GROUPINGS and not (compare or shared or limit) and (session.json or shows_codes()):
        return _print_totals(session, " ".join(words), by)
    return print_analysis(session, " ".join(words), by, compare=compare, shared=shared, limit=limit)


def _print_totals(session: TerminalSession, words: str, by: str) -> int:
    with open_reading(session) as node:
        outcome = count_seizures(session, node, words, by=by)
        rows = outcome.answer["rows"]
        if session.json:
            print_json(outcome.describe_for_programs())
            return 0 if rows else 1
        if not introduce_figures(session, node, outcome):
            return 1
    if rows:
        table((_(by), _("seizures"), _("grams"), _("other amounts")), [_format_row(row, by) for row in rows])
    print_notices(outcome.double_count_notices)
    return 0 if rows else 1


def _format_row(row: StatsRow, by: str) -> tuple[str, int, Decimal, str]:
    other_amounts = ", ".join(f"{amount} {unit_text(unit)}" for unit, amount in row["other"].items())
    other_amounts = label_sealed(other_amounts, is_sealed=bool(row.get("sealed"))).strip()  # a script reads the key
    return code_text(by, row["key"] or "?"), row["count"], Decimal(row["mass_g"]), other_amounts
