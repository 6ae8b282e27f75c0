"""`hamkor copy`: copy this home as it is now, without its key; the node may run."""

from pathlib import Path

from node.app.admin.copy import make_copy
from node.cli.parsing.arguments import Parser, add_why, runs
from node.cli.terminal.session import TerminalSession
from node.cli.views.bundles import print_copy
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, copy, "hamkor copy /media/stick/hq-copy")
    parser.add_argument("folder", type=Path, help=_("a new folder for the copy, which you can audit, search or keep"))
    add_why(parser)


def copy(session: TerminalSession, *, folder: Path) -> int:
    return print_copy(session, make_copy(session, folder))
