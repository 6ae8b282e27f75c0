"""`hamkor retract`: take a record back; it stays and is shown as retracted."""

from node.app.records.steps import retract
from node.cli.parsing.arguments import Parser, add_id, add_key, list_of, runs
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, retract, "hamkor retract 3fa9c1d 'entered twice'")
    add_id(parser)
    list_of(parser, "reason", str, "WORD", nargs="*")
    parser.add_argument("--undo", action="store_true", help=_("let it stand again"))
    text = parser.add_mutually_exclusive_group()
    text.add_argument(
        "--hide", action="store_true", help=_("of a sealed record: hide it from other agencies, from a script too")
    )
    text.add_argument("--keep-text", action="store_true", help=_("of a sealed record: other agencies go on seeing it"))
    add_key(parser)
