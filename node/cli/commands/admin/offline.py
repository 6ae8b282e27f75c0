"""`hamkor offline`: close every link until 'online' or a restart."""

from node.app.core.session import Session
from node.cli.commands.admin.links import set_links
from node.cli.parsing.arguments import Parser, runs


def declare(parser: Parser) -> None:
    runs(parser, offline, "hamkor offline")


def offline(session: Session) -> int:
    return set_links(session, up=False)
