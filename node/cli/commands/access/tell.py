"""`hamkor tell`: share sealed records, with all their steps, with more readers (SPEC.md 13.8)."""

from node.app.writing.exhibit_protection import share_records
from node.cli.parsing.arguments import Parser, add_key, add_yes, list_of, runs
from node.cli.terminal.output import print_json, say
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.written import print_delivery
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """Declare the arguments of `tell`."""
    runs(parser, tell, "hamkor tell 3fa9c1d --to scc-hq")
    list_of(parser, "ids", str, "ID")
    parser.add_argument(
        "--to", action="append", required=True, metavar="NAME,...", help=_("units, agencies, people or reader lists")
    )
    add_yes(parser)
    add_key(parser)


def tell(session: TerminalSession, *, ids: list[str], to: list[str]) -> int:
    """Share the records. Exits with 1 if the person declines."""
    shared = share_records(session, ids=ids, to=to)
    if not shared.records:
        print_notices(shared.notices)
    if shared.is_declined:
        return 1
    if session.json:
        print_json({"records": shared.records, "readers": shared.readers})
    elif shared.records:
        for notice in shared.notices:
            say(notice.text)
    print_delivery(session, shared)
    return 0
