"""`hamkor same`: say that two seizures are one event; it counts once when both agencies agree."""

from node.app.records.links import same
from node.cli.parsing.arguments import Parser, add_key, runs
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """The arguments of `same`."""
    runs(parser, same, "hamkor same 3fa9c1d 77be012")
    parser.add_argument("id", nargs="?", help=_("without ids it asks about each open pair of your agency"))
    parser.add_argument("other", nargs="?", help=_("the first digits of its id"))
    parser.add_argument("--no", action="store_true", help=_("they are two seizures: do not ask again"))
    parser.add_argument("--remove", action="store_true", help=_("take it back"))
    add_key(parser)
