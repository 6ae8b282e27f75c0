"""`hamkor stats`: count seizures and add up masses, each event once."""

from decimal import Decimal

from node.api.calls.seizures import StatsRow
from node.app.reading.gaps import no_match_notice
from node.app.reading.reader import open_reading
from node.app.records.stats import count_seizures
from node.app.subjects.unfollowed_names import describe_unfollowed
from node.cli.parsing.arguments import Parser, add_own_key, add_why, list_of, runs
from node.cli.terminal.output import print_json, table
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.labels import code_text, unit_text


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
    parser.add_argument("--by", choices=("substance", "region", "month", "agency", "unit"), default="substance")
    add_why(parser)
    add_own_key(parser)


def stats(session: TerminalSession, *, words: list[str], by: str) -> int:
    """Print a table of seizures by substance, region, month, agency or unit. Exit with 1 if there are none."""
    with open_reading(session) as node:
        outcome = count_seizures(session, node, " ".join(words), by=by)
        answer, rows = outcome.answer, outcome.answer["rows"]
        if session.json:
            contradicted = {"contradicted": outcome.contradicted_count} if outcome.contradicted_count else {}
            print_json({**answer, "query": outcome.query, **contradicted, **describe_unfollowed(outcome.gap_notices)})
            return 0 if rows else 1
        if outcome.query:
            from node.text.queries import query_notice  # imported late: it loads the search code

            print_notices([query_notice(outcome.query, wall_ms())])
        print_notices(outcome.gap_notices)
        if outcome.is_empty:
            from node.app.records.empty_answer import explain_empty_figures  # imported late: as above

            print_notices([no_match_notice(node, outcome.query), *explain_empty_figures(session, node, outcome.query)])
            return 1
    if rows:
        table((_(by), _("seizures"), _("grams"), _("other amounts")), [_format_row(row, by) for row in rows])
    print_notices(outcome.double_count_notices)
    return 0 if rows else 1


def _format_row(row: StatsRow, by: str) -> tuple[str, int, Decimal, str]:
    other_amounts = ", ".join(f"{amount} {unit_text(unit)}" for unit, amount in row["other"].items())
    return code_text(by, row["key"] or "?"), row["count"], Decimal(row["mass_g"]), other_amounts
