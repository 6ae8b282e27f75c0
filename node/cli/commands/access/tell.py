"""`hamkor tell`: hand sealed records on to more readers, with all that was said on them (SPEC.md 13.8)."""

from node.app.sealing.share import tell
from node.cli.parsing.arguments import Parser, add_key, list_of, runs
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """The arguments of `tell`."""
    runs(parser, tell, "hamkor tell 3fa9c1d --to scc-hq")
    list_of(parser, "ids", str, "ID")
    parser.add_argument(
        "--to", action="append", required=True, metavar="NAME,...", help=_("units, agencies, persons or lists")
    )
    parser.add_argument("--yes", action="store_true", help=_("do not ask whether these are the right readers"))
    add_key(parser)
