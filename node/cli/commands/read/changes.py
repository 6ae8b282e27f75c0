"""`hamkor changes`: print the current state of the records that have changed, for another program."""

import sys
from pathlib import Path

from node.api.incomplete import FAULTS
from node.app.feed.following import read_changes
from node.cli.parsing.arguments import Parser, add_passphrase, add_why, runs
from node.cli.terminal.output import print_json
from node.cli.terminal.session import TerminalSession
from node.cli.views.gaps import StreamDoubts
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, changes, "hamkor changes --since CURSOR --type alert --follow")
    parser.add_argument("--since", metavar="CURSOR", default="", help=_("the cursor of the last page that you stored"))
    parser.add_argument("--type", metavar="TYPE,...", default="", help=_("only records of these types"))
    parser.add_argument("--follow", action="store_true", help=_("keep running, and print new ones as they arrive"))
    parser.add_argument("--own", action="store_true", help=_("also the sealed records that need your key"))
    add_why(parser)
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))
    add_passphrase(parser)


def changes(session: TerminalSession, *, since: str, type_: str, follow: bool, own: bool) -> int:
    """Print one page of JSON on each line."""
    types, doubts = type_.replace(",", " ").split(), StreamDoubts(session.coverage, FAULTS)
    for page in read_changes(session, since, types, follow=follow, with_own=own, before_wait=doubts.print_new):
        print_json(page)
        sys.stdout.flush()
    return 0
