"""`hamkor unlink`: block links with an agency's nodes, even after a restart."""

from node.api.calls.operating import UnlinkRequest
from node.api.request import send
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, unlink, "hamkor unlink scc")
    parser.add_argument("agency")
    parser.add_argument("--undo", action="store_true", help=_("allow connections with this agency again"))


def unlink(session: TerminalSession, *, agency: str, undo: bool) -> int:
    answer = send(session, UnlinkRequest(agency=agency, undo=undo))
    if session.json:
        print_json(answer)
    elif undo:
        say(_("connections with the nodes of {agency} are allowed again, in both directions").format(agency=agency))
    else:
        message = _(
            "connections with the nodes of {agency} are blocked; to allow them: hamkor unlink {agency} --undo\n"
            "Its entries still arrive through other nodes; to stop a key, use hamkor revoke."
        )
        say(message.format(agency=agency))
    return 0
