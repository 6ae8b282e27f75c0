"""`hamkor ask`, which is also `hamkor rfi new`: ask another unit; its answer comes as news."""

from node.cli.commands.questions.asking import add_question, ask
from node.cli.parsing.arguments import Parser, runs


def declare(parser: Parser) -> None:
    runs(parser, ask, "hamkor ask scc-hq 'Owner of 01A777BC?' --urgent")
    add_question(parser)
