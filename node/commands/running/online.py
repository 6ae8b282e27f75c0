"""`hamkor online`: open links again."""

from node.cli.arguments import Parser, runs
from node.i18n import _
from node.render import print_json, say
from node.session import Session


def declare(parser: Parser) -> None:
    """The arguments of `online`."""
    runs(parser, online, "hamkor online")


def online(session: Session) -> int:
    """`online`."""
    return set_links(session, up=True)


def set_links(session: Session, *, up: bool) -> int:
    """Have the node open or close all its links."""
    answer = session.ask("links", up=up)
    if session.json:
        print_json(answer)
    else:
        say(_("links are open") if up else _("offline: every link is closed until 'hamkor online' or a restart"))
    return 0
