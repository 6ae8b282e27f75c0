"""`hamkor tag`: add words to find a record by, or take them away."""

from keys.errors import UsageError
from ledger.records.document import TAG
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.records.write import target_of, write_step
from node.cli.parsing.arguments import Parser, add_id, add_key, list_of, runs
from node.text.i18n import _
from protocol.codec import Value


def declare(parser: Parser) -> None:
    runs(parser, tag, "hamkor tag 3fa9c1d konvoy sariosiyo --remove unclear")
    add_id(parser)
    list_of(parser, "tags", str, "WORD", nargs="*")
    parser.add_argument("--remove", action="append", metavar="WORD", help=_("may be repeated"))
    add_key(parser)


def tag(session: Session, *, id_: str, tags: list[str], remove: list[str] | None) -> WriteResult:
    """Add or remove a record's tags."""
    removed: list[str] = remove or []
    target = target_of(session, id_, content=bool(removed))
    if not tags and not removed:
        raise UsageError("no tags; give words to add, or --remove WORD")
    fields: dict[str, Value] = {}
    if tags:
        fields["add"] = list(tags)
    if removed:
        fields["remove"] = list(removed)
    return write_step(session, target, "tag", fields, target.refs([TAG + name for name in removed]))
