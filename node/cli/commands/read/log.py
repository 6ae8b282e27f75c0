"""`hamkor log`: entries as they came."""

from typing import Any, cast

from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows, open_reading
from node.cli.parsing.arguments import Parser, add_passphrase, add_why, runs
from node.cli.terminal.output import note, print_json
from node.cli.views.entry_page import entry_line
from node.cli.views.gaps import tell_cut, tell_masked
from node.text.i18n import _
from protocol.codec import Value
from protocol.limits import SEQ_MAX


def declare(parser: Parser) -> None:
    """The arguments of `log`."""
    runs(parser, log, "hamkor log --follow")
    parser.add_argument("--key", metavar="KEY", help=_("one log only: a key's first digits, or a name"))
    parser.add_argument("--limit", type=int, default=20)
    parser.add_argument(
        "--since",
        "--since-cursor",
        type=int,
        metavar="CURSOR",
        help=_("from this arrival on (with --key: from this seq)"),
    )
    parser.add_argument("--follow", action="store_true", help=_("go on as new ones come"))
    add_why(parser)
    add_passphrase(parser)


def log(session: Session, *, key: str | None, limit: int, since: int | None, follow: bool) -> int:
    """`log`: the newest entries, or from a cursor on; exit 1 when there is none."""
    query: dict[str, Value] = {"limit": limit, **session.purpose()}
    if key:
        query["key"] = key
    if since is not None:
        query["cursor"] = max(-1, min(since, SEQ_MAX + 1))  # the node refuses both ends; no request holds more
    elif not key:
        query["newest"] = True
    with open_reading(session) as node:
        answer = answer_map(node.ask("log", **query))
        entries = answer_rows(answer["entries"])
        if session.json and not follow:
            print_json(answer)
        else:
            for entry in entries:
                _print_entry(session, entry)
            tell_masked(entries)
            if len(entries) == limit and not follow and query.get("newest"):
                tell_cut(limit, int(str(answer["cursor"])), counted=True)
            elif len(entries) == limit and not follow:
                note(_("there may be more; go on with: --since {cursor}").format(cursor=answer["cursor"]))
        if follow:
            query |= {"cursor": answer["cursor"], "newest": False}
            for item in node.follow("log", **query):
                _print_entry(session, cast("dict[str, Any]", item))
    return 0 if entries else 1


def _print_entry(session: Session, entry: dict[str, Any]) -> None:
    if session.json:
        print_json(entry)
    else:
        entry_line(entry)
