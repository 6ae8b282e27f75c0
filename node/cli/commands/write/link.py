"""`hamkor link`: say how a record relates to another."""

from node.app.cases.membership import link_records
from node.app.core.results import WriteResult
from node.cli.parsing.arguments import Parser, add_id, add_key, runs
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, link, "hamkor link 3fa9c1d 77be012 --relation part_of")
    add_id(parser)
    add_id(parser, "to")
    parser.add_argument(
        "--relation", default="related", metavar="WORD", help=_("the kind of link, such as part_of, mentions")
    )
    parser.add_argument("--remove", action="store_true", help=_("remove the link"))
    add_key(parser)


def link(session: TerminalSession, *, id_: str, to: str, relation: str, remove: bool) -> WriteResult:
    """Link a record to another, or remove that link."""
    return link_records(session, id_, to, relation, remove=remove)
