"""`hamkor watch`: print new hits as they arrive."""

import sys
from typing import Any, cast

from node.cli.arguments import Parser, add_why, list_of, runs
from node.client import Node
from node.clock import wall_ms
from node.commands.records.searches import with_saved
from node.commands.teamwork.news_lines import news_line, news_lines
from node.i18n import _
from node.render import note, print_json, say_lines
from node.requests.index_lag import told_behind
from node.session import Session
from node.session.answers import answer_rows, open_reading


def declare(parser: Parser) -> None:
    """The arguments of `watch`."""
    runs(parser, watch, "hamkor watch plate:01A777BC")
    list_of(parser, "words", str, "QUERY")
    add_why(parser)


def watch(session: Session, *, words: list[str]) -> int:
    """`watch`: new hits as they arrive, until interrupted."""
    home = session.home
    query = with_saved(home, " ".join(words))
    with open_reading(session) as node:
        if sys.stderr.isatty() and not session.json and node.running:
            note(_("new records that match {words} are shown here; Ctrl-C stops").format(words=query))
        for hit in node.follow("watch", words=query, tell_behind=True, **session.purpose()):
            if isinstance(hit, dict) and isinstance(behind := hit.get("behind"), dict):
                note(told_behind(behind))
            elif session.json:
                print_json(hit)
            elif isinstance(hit, dict):
                _say_new(session, node, cast("dict[str, Any]", hit))
    return 0


def _say_new(session: Session, node: Node, hit: dict[str, Any]) -> None:
    """A line as in `news`: a new record, or what was added to one."""
    if hit["matched"] and not hit.get("masked"):
        whole = node.ask("show", prefix=hit["id"], **session.purpose())
        steps = answer_rows(whole.get("steps")) if isinstance(whole, dict) else []
        hit["steps"] = [step for step in steps if step["id"] in hit["matched"]]
    say_lines(news_lines(hit, wall_ms()) if sys.stdout.isatty() else [news_line(hit, wall_ms())])
