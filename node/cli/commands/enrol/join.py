"""`hamkor join`: import an invitation."""

from pathlib import Path

from node.app.core.file_input import handed
from node.app.enrolment.new_home import take_in
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say
from node.cli.terminal.session import TerminalSession
from node.cli.views.bundles import print_admitted
from node.home.layout import SETTINGS, is_alive
from node.text.i18n import _
from protocol.invitation import decode_invitation


def declare(parser: Parser) -> None:
    runs(parser, join, "hamkor --home /srv/hamkor join scc.invitation")
    parser.add_argument("invitation", type=Path)


def join(session: TerminalSession, *, invitation: Path) -> int:
    """Run `hamkor join`, which imports an invitation's entries and adds its addresses to the settings."""
    home = session.home
    answer, peers = take_in(home, decode_invitation(handed(invitation, "invitation")))
    if session.json:
        print_json({"imported": answer, "peers": list(peers)})
    else:
        print_admitted(answer)
        say(_("{count} peer addresses are saved in {path}").format(count=len(peers), path=home.path / SETTINGS))
        if is_alive(home):
            say(_("restart the running node to use them"))
    return 0
