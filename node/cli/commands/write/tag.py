"""`hamkor tag`: add words to find records by, or take them away."""

from keys.errors import UsageError
from node.app.core.results import WriteResult
from node.app.records.steps import change_tags
from node.cli.parsing.arguments import Parser, add_key, add_why, list_of, runs
from node.cli.parsing.many_records import NamedRecords, add_records
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _
lazy from node.app.many.actions import tagging


def declare(parser: Parser) -> None:
    runs(parser, tag, "hamkor tag 3fa9c1d 77be012 konvoy sariosiyo --remove unclear")
    add_records(parser)
    list_of(parser, "tags", str, "WORD", nargs="*")
    parser.add_argument("--add", action="append", metavar="WORD", help=_("add this tag, even if it looks like an id"))
    parser.add_argument("--remove", action="append", metavar="WORD", help=_("remove this tag; may be repeated"))
    add_why(parser)
    add_key(parser)


def tag(
    session: TerminalSession,
    *,
    id_: str | None,
    tags: list[str],
    add: list[str] | None,
    remove: list[str] | None,
    where: str | None,
    expect: int | None,
) -> WriteResult | int:
    """Add or remove the tags of records."""
    named = NamedRecords(session, id_, tags, where, expect)
    if not (added := [*named.words, *(add or ())]) and not remove:
        raise UsageError("no tags; give words to add, or --remove WORD. One that looks like an id needs --add")
    if not named.is_many:
        return change_tags(session, named.ids[0], add=added, remove=remove or ())
    return named.change(tagging(session, added, remove or ()))
