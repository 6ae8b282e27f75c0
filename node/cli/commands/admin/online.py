"""`hamkor online`: open links again."""

from node.app.core.session import Session
from node.cli.commands.admin.links import set_links
from node.cli.parsing.arguments import Parser, runs


def declare(parser: Parser) -> None:
    runs(parser, online, "hamkor online")


def online(session: Session) -> int:
    return set_links(session, up=True)
