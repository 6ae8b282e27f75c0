"""`hamkor new`: write any record, question by question."""

from node.app.core.interaction import can_ask
from node.cli.commands.write.form import add_form_arguments, new
from node.cli.parsing.arguments import Parser, runs
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, new, "hamkor new person")
    nargs = "?" if can_ask() else None
    parser.add_argument("type", nargs=nargs, help=_("such as person, vehicle, intel; see: hamkor types"))
    add_form_arguments(parser)
