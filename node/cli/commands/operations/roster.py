"""`hamkor roster`: who serves where."""

from node.cli.commands.boards import add_typed, listing
from node.cli.parsing.arguments import Parser, add_more_fields, add_why, command, subcommands
from node.text.i18n import _


def declare(parser: Parser) -> None:
    commands = subcommands(parser)

    sub = command(commands, "add", add_typed, _("add a record"), "hamkor roster add FIELD=VALUE")
    sub.set_defaults(type="roster")
    add_more_fields(sub)

    sub = command(commands, "list", listing, _("show the list"), "hamkor roster list")
    sub.set_defaults(type="roster", columns=("unit", "officer", "agency", "from", "to"))
    add_why(sub)
