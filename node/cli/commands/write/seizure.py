"""`hamkor seizure`: write a seizure, question by question."""

from node.cli.commands.write.form import add_form_arguments, new
from node.cli.parsing.arguments import Parser, runs


def declare(parser: Parser) -> None:
    runs(parser, new, "hamkor seizure")
    parser.set_defaults(type="seizure")
    add_form_arguments(parser)
