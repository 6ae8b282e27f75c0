"""`hamkor comment`: add a remark to a record."""

from node.app.records.steps import comment
from node.cli.parsing.arguments import Parser, add_id, add_key, list_of, runs
from node.cli.parsing.options import add_readers
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """The arguments of `comment`."""
    runs(parser, comment, "hamkor comment 3fa9c1d 'Two more packages in the spare wheel'")
    add_id(parser)
    list_of(parser, "text", str, "WORD", nargs="*")
    parser.add_argument("--edit", action="store_true", help=_("write it in $EDITOR"))
    add_readers(parser)
    parser.add_argument("--yes", action="store_true", help=_("do not ask whether these are the right readers"))
    add_key(parser)
