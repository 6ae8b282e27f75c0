"""`hamkor news`: what has arrived since you last looked."""

import re
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from keys.errors import UsageError
from node.app.core.interaction import can_ask
from node.app.core.officer_files import last_look, officer_of
from node.app.core.session import Session
from node.app.hits.news import hit_news, mark_seen
from node.app.reading.freshness import freshness
from node.app.reading.local_cleanup import drop_leftovers
from node.app.reading.reader import answer_map, answer_rows, officer_facts, open_reading
from node.app.teamwork.inbox import NewsRow, gathered, mark_read, own_unit
from node.app.teamwork.news import start_of
from node.cli.parsing.arguments import Parser, add_passphrase, add_why, list_of, runs
from node.cli.terminal.output import alarm, height, note, print_json, say
from node.cli.views.gaps import tell_cut, tell_masked, tell_unread
from node.cli.views.hit_lines import target_lines
from node.cli.views.news_lines import closed_sentence, other_blocks, pressing_sections, say_sections
from node.client import Node
from node.text.access import crossing_text, list_change_text
from node.text.formatting import when
from node.text.i18n import _

_SINCE: Final = re.compile(r"^(?:since|from|for|с|со|за) | ?(?:dan|дан)(?: (?:beri|buyon|бери|буён))?$", re.IGNORECASE)


def declare(parser: Parser) -> None:
    """The arguments of `news`."""
    runs(parser, news, "hamkor news --since yesterday")
    if can_ask():
        list_of(parser, "period", str, "TIME", nargs="*", text=_("the same as --since"))
    parser.add_argument("--since", metavar="TIME", help=_("from then on: yesterday, 22:00, 12h, 3d, 2026-03-14"))
    parser.add_argument("--limit", type=int, default=40)
    add_why(parser)
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))
    add_passphrase(parser)


def news(session: Session, *, since: str | None, limit: int, period: Sequence[str] = ()) -> int:
    """`news`: exit 1 when nothing came. What is shown is not shown again, unless it waits or `--since` asks for it."""
    if period and since:
        raise UsageError("give the time once: in words, or with --since")
    since = _SINCE.sub("", " ".join(period)) or since
    with open_reading(session) as node:
        warning = freshness(session, node).warning
        status = answer_map(node.ask("status"))
        drop_leftovers(session, node)
        inbox = gathered(session, node, status, since=since)
        changes = _list_changes(session, node, status)
        hits = hit_news(session, node, since_ms=start_of(since, inbox.now_ms) if since else None)
        written = _written(session, node, status, since) if since and sys.stdout.isatty() and not session.json else []
    if session.json:
        print_json(inbox.answer | ({"hits": [*hits]} if hits else {}))
        return 0 if inbox.answer["rows"] or hits else 1
    rows = [*inbox.questions, *inbox.answers, *inbox.mine, *(row for _name, row in inbox.watched), *inbox.others]
    alerted = any(row.get("new") or row.get("steps") for row in inbox.alerts)
    rows += [row for row in inbox.exhibits if "steps" in row]
    listed = {row["id"] for row in (*rows, *inbox.alerts, *inbox.awaited, *inbox.exhibits)}
    written = [row for row in written if row["id"] not in listed]
    rows += written
    came = bool(rows or changes or inbox.happens or inbox.lost or alerted or hits)
    began_ms = start_of(since, inbox.now_ms) if since else inbox.since_ms
    if came:
        say(_("since {time}:").format(time=when(began_ms)) if began_ms else _("all so far:"))
    else:
        say(_("nothing new since {time}").format(time=when(began_ms)) if began_ms else _("nothing new"))
    for line in changes:
        alarm(line)
    others = list(other_blocks([row for row in inbox.others if not row.get("sealed")], inbox.now_ms))
    shown = others[: max(0, limit)]
    first = [(_("hits"), [target_lines(row, inbox.now_ms) for row in hits])] if hits else []
    ours = list(other_blocks(written, inbox.now_ms))
    ours_shown = ours[: max(0, limit)]
    last = [(_("your unit wrote"), ours_shown), (_("others"), shown)]
    say_sections([*first, *pressing_sections(inbox), *(section for section in last if section[1])], height() - 3)
    if hits and not since:
        mark_seen(session, hits)
    tell_cut(len(shown) + len(ours_shown), len(others) + len(ours))
    if inbox.unlisted:
        note(_("and {count} more: {command}").format(count=inbox.unlisted, command="hamkor find"))
    if inbox.closed:
        alarm(closed_sentence(inbox))
    if inbox.answer.get("must_run") and inbox.answer["sealed"]:
        tell_unread(inbox.answer)
    elif not since and len(shown) == len(others):
        mark_read(session, status, inbox)
    tell_masked([*inbox.alerts, *rows])
    if warning:
        alarm(warning)
    return 0 if came else 1


def _written(session: Session, node: Node, status: Mapping[str, Any], since: str) -> list[NewsRow]:
    """The records that the officer's unit wrote or changed. Asked in nobody's name, the node leaves out no author."""
    unit, rows = own_unit(session, status), answer_map(node.ask("news", since=since, **session.purpose()))["rows"]
    return [row for row in answer_rows(rows) if unit and row["author"]["unit"] == unit]


def _list_changes(session: Session, node: Node, status: Mapping[str, Any]) -> list[str]:
    """The lists of readers that this officer was put on or taken off since the last look, and changes that crossed."""
    officer, facts = officer_of(session), officer_facts(session, node)
    if officer is None:
        return []
    me, seen = officer[1].public.hex(), last_look(session, (status["node"] or {}).get("key", ""))[0]
    crossed = [
        row for row in facts.get("crossed_lists", ()) if me in (row["added_by"]["key"], row["removed_by"]["key"])
    ]
    return [
        *(list_change_text(row) for row in facts.get("lists", ()) if row["arrival"] > seen),
        *map(crossing_text, crossed),
    ]
