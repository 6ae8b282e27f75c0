"""`hamkor searches`: list or delete saved searches."""

from node.app.core.officer_files import saved_searches
from node.app.records.find import forget_search
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, table
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, searches, "hamkor searches")
    parser.add_argument("--forget", metavar="NAME")


def searches(session: TerminalSession, *, forget: str | None) -> int:
    """List the saved searches and exit with 1 if there are none; or delete the one named `forget`."""
    if forget:
        forget_search(session.home, forget)
        return 0
    queries = saved_searches(session.home)
    if session.json:
        print_json(queries)
    else:
        table((_("name"), _("search")), [(f"@{name}", words) for name, words in sorted(queries.items())])
    return 0 if queries else 1
