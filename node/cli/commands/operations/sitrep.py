"""`hamkor sitrep`: situation reports of units."""

from node.cli.commands.boards import add_typed, listing
from node.cli.parsing.arguments import Parser, add_more_fields, add_why, command, subcommands
from node.text.i18n import _


def declare(parser: Parser) -> None:
    commands = subcommands(parser)

    sub = command(commands, "add", add_typed, _("add a record"), "hamkor sitrep add FIELD=VALUE")
    sub.set_defaults(type="sitrep")
    add_more_fields(sub)

    sub = command(commands, "list", listing, _("show the list"), "hamkor sitrep list")
    sub.set_defaults(type="sitrep", columns=("unit", "period", "counts", "issues"))
    add_why(sub)
