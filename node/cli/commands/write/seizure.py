"""`hamkor seizure`: write a seizure, question by question."""

from pathlib import Path

from node.cli.commands.write.new import new
from node.cli.parsing.arguments import Parser, add_key, list_of, runs
from node.cli.parsing.options import add_hit, add_readers
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, new, "hamkor seizure")
    parser.set_defaults(type="seizure")
    list_of(
        parser,
        "fields",
        str,
        "FIELD=VALUE",
        nargs="*",
        text=_("fields to fill in without being asked, as for hamkor add"),
    )
    parser.add_argument("--photo", action="append", default=[], type=Path, metavar="FILE", help=_("attach this file"))
    parser.add_argument("--yes", action="store_true", help=_("sign without asking for confirmation"))
    add_readers(parser)
    add_hit(parser)
    add_key(parser)
