"""`hamkor offline`: close every link until 'online' or a restart."""

from node.cli.commands.admin.links import set_links
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.session import TerminalSession


def declare(parser: Parser) -> None:
    runs(parser, offline, "hamkor offline")


def offline(session: TerminalSession) -> int:
    return set_links(session, up=False)
