"""`hamkor retract`: take a record back; it stays and is shown as retracted."""

from node.app.records.steps import retract
from node.cli.parsing.arguments import Parser, add_id, add_key, add_text, runs
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, retract, "hamkor retract 3fa9c1d 'entered twice'")
    add_id(parser)
    add_text(parser, "reason", is_optional=True)
    parser.add_argument("--undo", action="store_true", help=_("undo the retraction"))
    text = parser.add_mutually_exclusive_group()
    text.add_argument("--hide", action="store_true", help=_("hide a sealed record from other agencies (the default)"))
    text.add_argument(
        "--keep-text", action="store_true", help=_("let other agencies still see the text of a sealed record")
    )
    add_key(parser)
