"""`hamkor tag`: add words to find a record by, or take them away."""

from keys.errors import UsageError
from node.app.core.results import WriteResult
from node.app.records.steps import change_tags
from node.cli.parsing.arguments import Parser, add_id, add_key, list_of, runs
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, tag, "hamkor tag 3fa9c1d konvoy sariosiyo --remove unclear")
    add_id(parser)
    list_of(parser, "tags", str, "WORD", nargs="*")
    parser.add_argument("--remove", action="append", metavar="WORD", help=_("remove this tag; may be repeated"))
    add_key(parser)


def tag(session: TerminalSession, *, id_: str, tags: list[str], remove: list[str] | None) -> WriteResult:
    """Add or remove a record's tags."""
    if not tags and not remove:
        raise UsageError("no tags; give words to add, or --remove WORD")
    return change_tags(session, id_, add=tags, remove=remove or ())
