"""`hamkor erase`: erase texts that may no longer be kept; needs two keys of the agency."""

from node.app.records.erase import erase
from node.cli.parsing.arguments import Parser, add_key, list_of, runs
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """The arguments of `erase`."""
    runs(parser, erase, "hamkor erase 3fa9c1d --reason 'five years have passed' --ground expired")
    list_of(parser, "ids", str, "ID", nargs="*")
    parser.add_argument("--void", metavar="NAME", help=_("all void entries of a revoked key"))
    parser.add_argument(
        "--reason", required=True, metavar="TEXT", help=_("the reason; it is kept for ever, so do not quote the text")
    )
    parser.add_argument(
        "--ground",
        choices=("expired", "unfounded", "court", "person"),
        default="expired",
        help=_("on what ground (default: expired)"),
    )
    parser.add_argument(
        "--undo", action="store_true", help=_("cancel this key's order to erase, while the text is still here")
    )
    parser.add_argument("--yes", action="store_true", help=_("do not ask"))
    add_key(parser)
