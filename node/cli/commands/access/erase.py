"""`hamkor erase`: erase texts that may no longer be kept. This needs two keys of the agency."""

from node.cli.commands.access.erasing import erase
from node.cli.parsing.arguments import Parser, add_key, add_yes, list_of, runs
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """Declare the arguments of `erase`."""
    runs(parser, erase, "hamkor erase 3fa9c1d --reason 'five years have passed' --ground expired")
    list_of(parser, "ids", str, "ID", nargs="*")
    parser.add_argument("--void", metavar="NAME", help=_("erase all void entries of this revoked key"))
    parser.add_argument(
        "--reason",
        required=True,
        metavar="TEXT",
        help=_("the reason; it is stored permanently, so do not quote the erased text"),
    )
    parser.add_argument(
        "--ground",
        choices=("expired", "unfounded", "court", "person"),
        default="expired",
        help=_("the ground for erasing (default: expired)"),
    )
    parser.add_argument(
        "--undo", action="store_true", help=_("cancel this key's order to erase, if the text is not erased yet")
    )
    add_yes(parser)
    add_key(parser)
