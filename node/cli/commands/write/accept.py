"""`hamkor accept`: accept or decline another agency's proposal."""

from node.app.records.proposals import accept
from node.cli.parsing.arguments import Parser, add_key, runs
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, accept, "hamkor accept 3fa9c1d")
    parser.add_argument("id", help=_("the id of the proposal, or of a record that has only one proposal"))
    parser.add_argument("--decline", nargs="?", const="", metavar="REASON", help=_("decline the proposal"))
    add_key(parser)
