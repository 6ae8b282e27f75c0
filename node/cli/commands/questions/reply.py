"""`hamkor reply`, which is also `hamkor rfi reply`: answer a question that another unit asked."""

from node.cli.commands.questions.asking import add_answer, reply
from node.cli.parsing.arguments import Parser, runs


def declare(parser: Parser) -> None:
    runs(parser, reply, "hamkor reply 3fa9c1d 'A. Rahimov, Denov; crossed twice in January'")
    add_answer(parser)
