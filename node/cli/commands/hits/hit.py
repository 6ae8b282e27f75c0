"""`hamkor hit`: ask whether another agency is after a plate, a phone, a paper, a device or a person."""

from pathlib import Path

from node.app.hits.ask import hit
from node.cli.parsing.arguments import Parser, add_key, list_of, runs
from node.text.i18n import _
from protocol.hit import KEEP, ONCE, SILENT


def declare(parser: Parser) -> None:
    """The arguments of `hit`."""
    runs(parser, hit, "hamkor hit 01A777BC --why 'stop at Sariosiyo, papers do not fit'")
    what = _("a plate, phone, paper or device, or a name with the year of birth")
    list_of(parser, "what", str, "WHAT", nargs="*", text=what)
    parser.add_argument("--why", metavar="TEXT", help=_("your desk reads it, and whoever keeps the same target"))
    parser.add_argument("--file", type=Path, help=_("a list or table, one in each row; - is standard input"))
    parser.add_argument("--column", metavar="NAME", help=_("of a table with several: its heading or number"))
    modes = parser.add_mutually_exclusive_group()
    for flag, mode, text in (
        ("--keep", KEEP, _("for 180 days: who asks is told to call you, and you are told of them")),
        ("--silent", SILENT, _("the same, but who asks about them is told nothing")),
    ):
        modes.add_argument(flag, dest="mode", action="store_const", const=mode, default=ONCE, help=text)
    parser.add_argument("--phone", metavar="NUMBER", help=_("where they can call you; it is remembered"))
    parser.add_argument("--wait", type=int, default=5, metavar="S", help=_("seconds to wait for answers (default: 5)"))
    add_key(parser)
