"""What `hamkor online` and `hamkor offline` share."""

from node.api.calls.operating import LinksRequest
from node.api.request import send
from node.cli.terminal.output import print_json, say
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def set_links(session: TerminalSession, *, up: bool) -> int:
    """Have the node open or close all its links."""
    answer = send(session, LinksRequest(up=up))
    if session.json:
        print_json(answer)
    else:
        say(
            _("online: connections are allowed")
            if up
            else _("offline: all connections are closed until 'hamkor online' or a restart")
        )
    return 0
