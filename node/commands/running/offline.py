"""`hamkor offline`: close every link until 'online' or a restart."""

from node.cli.arguments import Parser, runs
from node.commands.running.online import set_links
from node.session import Session


def declare(parser: Parser) -> None:
    """The arguments of `offline`."""
    runs(parser, offline, "hamkor offline")


def offline(session: Session) -> int:
    """`offline`."""
    return set_links(session, up=False)
