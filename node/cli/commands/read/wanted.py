"""`hamkor wanted`: list the plates, phones and names of all alerts in force."""

import sys
from collections.abc import Sequence
from itertools import groupby
from operator import itemgetter
from pathlib import Path

from keys.errors import UsageError
from node.api.calls.changes import Wanted, WantedTarget
from node.api.incomplete import FAULTS, REASONS
from node.app.feed.following import read_wanted
from node.cli.parsing.arguments import Parser, add_passphrase, add_why, list_of, runs
from node.cli.terminal.output import bold, hanging_lines, note, print_json, say, say_lines
from node.cli.terminal.session import TerminalSession
from node.cli.views.gaps import StreamDoubts
from node.system.clock import wall_ms
from node.text.formatting import when
from node.text.i18n import _
lazy from node.cli.commands.read.looking_up import find


def declare(parser: Parser) -> None:
    runs(parser, wanted, 'hamkor wanted --follow --json --why "camera 3"')
    list_of(parser, "words", str, "PLATE", nargs="*", text=_("look up this plate, phone or name, as hamkor find does"))
    parser.add_argument("--follow", action="store_true", help=_("print the whole list again whenever it changes"))
    add_why(parser)
    text = _("your key file; only with this option are the alerts that need your key included")
    parser.add_argument("--key", metavar="FILE", type=Path, help=text)
    add_passphrase(parser)


def wanted(session: TerminalSession, *, follow: bool, words: list[str]) -> int:
    """Print the list, or look up the words. Exit with 1 if nothing is wanted."""
    if words and follow:
        raise UsageError("--follow prints the whole list; to follow one search: hamkor watch")
    if words:
        return find(session, words=words, limit=None, format_="text", save=None, asks_if_wanted=True)
    is_empty, doubts = True, StreamDoubts(session.coverage, FAULTS if session.json else REASONS)
    for listed in read_wanted(session, follow=follow, before_wait=doubts.print_new):
        is_empty = not listed["targets"]
        if session.json:
            print_json(listed)
        else:
            _print_list(listed, has_time=follow, has_gaps=session.coverage.has_gaps)
        sys.stdout.flush()
    return 1 if is_empty else 0


def _print_list(listed: Wanted, *, has_time: bool, has_gaps: bool) -> None:
    if has_time:
        say(when(wall_ms()))
    for _alert, targets in groupby(listed["targets"], key=itemgetter("alert")):
        _print_alert(list(targets))
    if not listed["targets"] and has_gaps:
        note(_("nothing found in the records that could be searched"))
    elif not listed["targets"]:
        note(_("no alert in force that this node can read has a target"))


def _print_alert(targets: Sequence[WantedTarget]) -> None:
    """Print an alert's whole instruction, and its targets below it."""
    alert = targets[0]
    mark = "".join(f"[{word}] " for word in (_("sealed") * alert["sealed"], alert["marked"]) if word)
    until = "" if alert["until_ms"] is None else " ({}: {})".format(_("until"), when(alert["until_ms"]))
    say_lines(hanging_lines(f"{alert['alert'][:7]}  ", f"{mark}{alert['instruction']}{until}", 9))
    kinds = {"plate": _("plate"), "phone": _("phone"), "name": _("person"), "other": _("other")}
    texts = ((target["kind"], target["written"] if target["kind"] == "name" else target["value"]) for target in targets)
    for kind, text in dict.fromkeys(texts):
        say_lines(hanging_lines(" " * 4, f"{kinds[kind]}: {text}", 9, bold))
