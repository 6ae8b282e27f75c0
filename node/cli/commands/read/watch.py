"""`hamkor watch`: print new matches as they arrive; without a query, print what arrives for the officer."""

import sys
import time
from typing import Final

from keys.errors import LocalError
from node.api.calls.news import NewsRequest
from node.api.calls.records import ShowRequest
from node.api.calls.search import IndexLagItem, SearchMatch
from node.api.calls.status import StatusRequest
from node.api.incomplete import REASONS, Claim, Coverage
from node.api.request import send
from node.app.alerts.alarm_cards import load_cards_to_print
from node.app.core.interaction import can_ask
from node.app.network.freshness import check_freshness
from node.app.news.inbox import inbox_row, load_inbox
from node.app.questions.waiting import own_unit
from node.app.reading.reader import open_reading
from node.app.records.find import read_search
from node.app.subjects.linked_records import LinkedRecord
from node.app.subjects.name_watch import watch_query
from node.app.subjects.other_names import describe_hit
from node.cli.parsing.arguments import Parser, add_why, list_of, runs
from node.cli.terminal.output import alarm, bold, hanging_lines, note, print_json, say_lines, screen_height
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.change_lines import change_lines
from node.cli.views.gaps import StreamDoubts, doubt_lines
from node.cli.views.news_lines import describe_unopened, news_line, news_lines, print_sections
from node.cli.views.printed_news import PrintedNews
from node.client import Node
from node.home.command_lines import start_command
from node.system.clock import wall_ms
from node.text.i18n import _

_POLL_S: Final = 1


def declare(parser: Parser) -> None:
    runs(parser, watch, "hamkor watch plate:01A777BC")
    text = _("a search; if omitted at a terminal, watch for alerts, questions and answers for you")
    list_of(parser, "words", str, "QUERY", nargs="*" if can_ask() else "+", text=text)
    add_why(parser)


def watch(session: TerminalSession, *, words: list[str]) -> int:
    """Print new matches as they arrive, and later changes to them, until interrupted."""
    if not words and not session.json:
        return _watch_inbox(session)
    with open_reading(session) as node:
        query = read_search(session, node, " ".join(words), is_standing=True)
        if sys.stderr.isatty() and not session.json and node.running:
            note(_("new records that match {words} are shown here; Ctrl-C stops").format(words=query))
        if node.running and check_freshness(session, node)[0]:
            print_notices(doubt_lines(session.coverage, ["stale"]))
        for event in watch_query(session, node, query):
            if isinstance(event, LinkedRecord):
                _print_linked(session, event)
            elif "behind" in event:
                _print_doubts(session.coverage, event)
            elif session.json:
                print_json(event)
            elif "change" in event:
                say_lines(change_lines(event))
            else:
                _print_match(session, node, event)
    return 0


def _print_linked(session: TerminalSession, record: LinkedRecord[SearchMatch]) -> None:
    """Print a record that another name of the watched person leads to."""
    row = inbox_row(record.row)
    if session.json:
        print_json(describe_hit(record))
    elif sys.stdout.isatty():
        heading = record.title if row["type"] == "alert" else _("Under another name")
        say_lines([*hanging_lines("", f"{heading}: {record.label}", 2, bold), *news_lines(row, wall_ms())])
    else:
        say_lines([f"{news_line(row, wall_ms())}  [{record.label}]"])


def _print_doubts(coverage: Coverage, warning: IndexLagItem) -> None:
    coverage.clear()
    coverage.claims(Claim.MATCHES)
    coverage.add_notes({**warning, "behind": warning["behind"] if warning["behind"]["missing"] else None})
    coverage.marked, coverage.locked = warning.get("marked_left_out", 0), warning.get("locked", 0)
    print_notices(doubt_lines(coverage))


def _watch_inbox(session: TerminalSession) -> int:
    """Print what concerns the officer as it arrives, and ring the bell.

    It is not marked as read: nobody may be looking.
    """
    session.memory.asks_to_open = False
    printed = PrintedNews()
    cursor: int | None = None
    closed, doubts = 0, StreamDoubts(session.coverage, REASONS.keys() - {"locked"})  # `closed` counts the new ones
    with open_reading(session) as node:
        if not node.running:
            raise LocalError(
                "the node is stopped, so nothing can arrive; start it: {command}",
                command=start_command(session.home_path),
            )
        note(_("Leave this window open: it beeps when something arrives for you. Ctrl-C stops."))
        check_freshness(session, node)
        status = send(node, StatusRequest())
        while True:
            news = None if cursor is None else send(node, NewsRequest(after=cursor, limit=1))
            if news is None or news["cursor"] != cursor or news["rows"]:  # an alert may be indexed out of turn
                inbox = load_inbox(session, node, status)
                cards = load_cards_to_print(session, node, own_unit(session, status))
                sections = printed.lay_out_new(inbox, cards)
                print_sections(sections, screen_height())
                if inbox.closed > closed:
                    alarm(f"{describe_unopened(inbox)} → hamkor news")
                sys.stdout.flush()
                if sections or inbox.closed > closed:
                    sys.stderr.write("\a")
                    sys.stderr.flush()
                cursor, closed = inbox.answer["cursor"], inbox.closed
            doubts.print_new()
            time.sleep(_POLL_S)


def _print_match(session: TerminalSession, node: Node, match: SearchMatch) -> None:
    """Print a new record, or the matching steps that were added to a record, as `news` does."""
    row = inbox_row(match)
    if match["matched"] and not match.get("masked"):
        record = send(node, ShowRequest(prefix=match["id"], **session.purpose()))
        steps = record["steps"] if record else []
        row = inbox_row(match, steps=[step for step in steps if step["id"] in match["matched"]])
    say_lines(news_lines(row, wall_ms()) if sys.stdout.isatty() else [news_line(row, wall_ms())])
