"""`hamkor fetch`: get a record's files from the nodes that have them, and write them."""

from pathlib import Path

from node.app.records.attachments import fetch
from node.cli.parsing.arguments import Parser, add_id, add_own_key, add_why, runs
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """The arguments of `fetch`."""
    runs(parser, fetch, "hamkor fetch 3fa9c1d -o .")
    add_id(parser)
    parser.add_argument(
        "-o", "--output", type=Path, metavar="DIR", help=_("write them there (default: only fetch them)")
    )
    parser.add_argument("--name", help=_("only the file of this name"))
    parser.add_argument("--wait", type=int, default=60, metavar="SECONDS", help=_("how long to wait (default: 60)"))
    add_why(parser)
    add_own_key(parser)
