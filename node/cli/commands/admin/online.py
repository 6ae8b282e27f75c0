"""`hamkor online`: open links again."""

from node.cli.commands.admin.links import set_links
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.session import TerminalSession


def declare(parser: Parser) -> None:
    runs(parser, online, "hamkor online")


def online(session: TerminalSession) -> int:
    return set_links(session, up=True)
