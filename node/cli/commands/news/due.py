"""`hamkor due`: one list of everything that is overdue."""

from node.api.request import as_value
from node.app.news.overdue import describe_overdue, load_overdue
from node.app.reading.reader import open_reading
from node.cli.parsing.arguments import Parser, add_limit, add_own_key, add_why, runs
from node.cli.terminal.output import note, print_json, say_lines
from node.cli.terminal.row_lines import row_lines
from node.cli.terminal.session import TerminalSession
from node.cli.views.gaps import choose_limit, print_cut_notice
from node.system.clock import wall_ms
from node.text.cut_list import cut_by_option
from node.text.i18n import _
from node.text.summaries import row_text
from node.text.tasks import kind_label
from protocol import list_limits


def declare(parser: Parser) -> None:
    runs(parser, due, "hamkor due")
    add_limit(parser)
    add_why(parser)
    add_own_key(parser)


def due(session: TerminalSession, *, limit: int | None) -> int:
    """List overdue questions, tasks, cases, handovers and reviews. Exit with 1 if there is none."""
    with open_reading(session) as node:
        answer = load_overdue(session, node, max(1, choose_limit(session, limit, list_limits.LISTED_ROWS)))
    listed = cut_by_option(answer["rows"], answer["total"])
    if session.json:
        print_json(as_value({**answer, **listed.json_keys()}))
        return 0 if listed.rows else 1
    for row in listed.rows:
        say_lines(row_lines(row, row_text(row), wall_ms(), head=f"{kind_label(row)}  {describe_overdue(row)}\n"))
    if not listed.rows:
        note(
            _("nothing is overdue among the records that were searched")
            if session.coverage.has_gaps
            else _("nothing is overdue")
        )
    print_cut_notice(listed)
    return 0 if listed.rows else 1
