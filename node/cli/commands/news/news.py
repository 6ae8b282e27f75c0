"""`hamkor news`: what has arrived since you last looked."""

import re
import sys
from collections.abc import Container, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final, NamedTuple

from keys.errors import UsageError
from node.api.calls.hits import HitTargetRow
from node.api.calls.news import NewsGroup, NewsRow
from node.api.calls.status import StatusAnswer, StatusRequest
from node.api.incomplete import STATUS
from node.api.request import as_value, send
from node.api.row_state import binding_successor
from node.app.alerts.alarm_cards import load_cards_to_print, load_turned_alerts
from node.app.alerts.alert_cards import AlertCard
from node.app.alerts.signal_cards import SignalCard, mark_printed
from node.app.core.interaction import can_ask
from node.app.core.kept_entries import send_kept_entries
from node.app.hits.news import HitNews, mark_seen, read_hit_news
from node.app.network.freshness import check_freshness
from node.app.news.decisions import count_reviews_due
from node.app.news.endings import Ending, list_endings, load_lapsing_alerts
from node.app.news.inbox import InboxRow, OfficerInbox, inbox_row, load_inbox, mark_read, period_start_ms
from node.app.news.news import own_unit_news, reader_list_notices
from node.app.questions.waiting import ScreenLimits, own_unit
from node.app.reading.reader import open_reading
from node.app.records.local_cleanup import forget_erased_locally
from node.cli.parsing.arguments import Parser, add_limit, add_passphrase, add_why, list_of, runs
from node.cli.terminal.output import alarm, print_json, say, say_lines, screen_height
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.endings import ending_lines
from node.cli.views.gaps import choose_limit, count_masked, print_cut_notice
from node.cli.views.hit_lines import target_lines
from node.cli.views.news_lines import (
    describe_unopened,
    first_blocks,
    list_other_news,
    pressing_sections,
    print_sections,
)
from node.cli.views.signal_card_lines import leave_out_shown_steps, select_printed_cards, turned_section, urgent_section
from node.text.cut_list import cut_by_option
from node.text.formatting import when
from node.text.i18n import _
from node.text.notices import Notice
from protocol import list_limits
from protocol.limits import SEQ_MAX

_SINCE: Final = re.compile(r"^(?:since|from|for|с|со|за) | ?(?:dan|дан)(?: (?:beri|buyon|бери|буён))?$", re.IGNORECASE)


class _News(NamedTuple):
    """All that the command has read from the node."""

    status: StatusAnswer
    inbox: OfficerInbox
    start_ms: int | None  # the time of --since, or of the officer's last look
    list_notices: Sequence[Notice]  # about changed lists of readers
    cards: Sequence[SignalCard]
    hits: HitNews
    rows: Sequence[InboxRow]  # those of the inbox that count as news, without its alerts
    unit_news: Sequence[NewsRow]  # what the officer's own unit wrote; only a person's --since lists it
    unit_groups: Sequence[NewsGroup]
    endings: Sequence[Ending]
    review_count: int
    turned: Sequence[AlertCard]  # alerts that have ended or come back, though no new entry says so


def declare(parser: Parser) -> None:
    runs(parser, news, "hamkor news --since yesterday")
    if can_ask():
        list_of(parser, "period", str, "TIME", nargs="*", text=_("the same as --since"))
    parser.add_argument("--since", metavar="TIME", help=_("start time: yesterday, 22:00, 12h, 3d, 2026-03-14"))
    add_limit(parser)
    add_why(parser)
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))
    add_passphrase(parser)


def news(session: TerminalSession, *, since: str | None, limit: int | None, period: Sequence[str] = ()) -> int:
    """Show the news, and exit with 1 if there is none. A row is shown once, unless it waits or --since asks for it."""
    since = _read_since(since, period)
    limit, is_for_person = (
        max(0, choose_limit(session, limit, list_limits.LISTED_ROWS)),
        sys.stdout.isatty() and not session.json,
    )
    loaded = _load_news(session, since, limit, is_for_person=is_for_person)
    # What a locked key hides may have been seen before. Then it is news only for --since.
    is_locked_out = loaded.inbox.closed or loaded.hits.is_locked or (since and session.coverage.locked)
    empty_status = STATUS if is_locked_out else 1
    if session.json:
        has_news = _print_as_json(loaded)
    else:
        has_news = _print_as_text(session, loaded, since, limit, is_for_person=is_for_person)
    print_notices(loaded.hits.notices)
    return 0 if has_news else empty_status


def _load_news(session: TerminalSession, since: str | None, limit: int, *, is_for_person: bool) -> _News:
    limits = _screen_limits(limit, since) if is_for_person else None
    with open_reading(session) as node:
        check_freshness(session, node)
        forget_erased_locally(session, node)
        print_notices(send_kept_entries(session, node))
        status = send(node, StatusRequest())
        # These are loaded first, so that a change which is noticed now is older than this look.
        turned = [] if session.json else load_turned_alerts(session, node, own_unit(session, status))
        inbox = load_inbox(
            session, node, status, since=since, limits=limits, news_max=max(limit, list_limits.NEWS_ROWS)
        )
        start_ms = period_start_ms(since, inbox.now_ms) if since else inbox.since_ms
        list_notices = reader_list_notices(session, node, status, inbox)
        cards = load_cards_to_print(session, node, own_unit(session, status), start_ms if since else None)
        hit_news = read_hit_news(session, node, since_ms=start_ms if since else None)
        rows = [*inbox.questions, *inbox.answers, *inbox.mine, *(row for _name, row in inbox.watched), *inbox.others]
        rows += [row for row in inbox.exhibits if "steps" in row]
        listed_ids = {row["id"] for group in (rows, inbox.alerts, inbox.awaited, inbox.exhibits) for row in group}
        unit_news, unit_groups = (
            own_unit_news(session, node, status, since, limit, listed_ids) if since and is_for_person else ([], [])
        )
        endings = list_endings(load_lapsing_alerts(session, node, session.purpose()), hit_news.ending)
        review_count = count_reviews_due(node, status)
    turned = [card for card in turned if card.told.changed_ms > (start_ms or 0) and not _is_reported(card, listed_ids)]
    return _News(
        status,
        inbox,
        start_ms,
        list_notices,
        cards,
        hit_news,
        rows,
        unit_news,
        unit_groups,
        endings,
        review_count,
        turned,
    )


def _is_reported(card: AlertCard, listed_ids: Container[str]) -> bool:
    """Return whether the news lists the alert itself, or the one that ends it."""
    successor = binding_successor(card.state)
    return card.row["id"] in listed_ids or (successor is not None and successor["id"] in listed_ids)


def _print_as_json(news: _News) -> bool:
    """Print the news for a program, and return whether there is any. Nothing is marked as read."""
    inbox, hits = news.inbox, [*news.hits.rows]
    cut = cut_by_option(inbox.answer["rows"], inbox.answer.get("total", 0)).json_keys()
    further = {"hits": hits, "cases": inbox.cases.cases, "cards": [card.as_view() for card in news.cards]}
    further["endings"] = [ending._asdict() for ending in news.endings]
    print_json(as_value({**inbox.answer, **{name: rows for name, rows in further.items() if rows}, **cut}))
    return any((inbox.answer["rows"], hits, news.cards, inbox.cases.has_news))


def _print_as_text(
    session: TerminalSession, news: _News, since: str | None, limit: int, *, is_for_person: bool
) -> bool:
    """Print the news in sections, and return whether there is any. Without `since`, remember what was shown."""
    inbox, start_ms, hits = news.inbox, news.start_ms, [*news.hits.rows]
    unit_rows = [*map(inbox_row, news.unit_news)]
    urgent_cards = select_printed_cards(news.cards)
    has_news = (
        any((news.rows, unit_rows, news.list_notices, inbox.happens, inbox.lost, news.turned))
        or inbox.has_new_alert()
        or any((hits, inbox.groups, news.unit_groups, inbox.stand_ins, urgent_cards, inbox.cases.has_news))
    )
    leave_out_shown_steps(inbox, urgent_cards)
    say(_heading(start_ms, has_news=has_news))
    print_notices(news.list_notices)

    unit_blocks, unit_count = first_blocks(unit_rows, inbox.now_ms, limit, news.unit_groups)
    rest_blocks, rest_count = first_blocks(list_other_news(inbox), inbox.now_ms, limit, inbox.groups)
    sections = [
        urgent_section(urgent_cards, inbox.now_ms),
        turned_section(news.turned),
        (_("hits"), [target_lines(row, inbox.now_ms) for row in hits]),
        *pressing_sections(inbox, awaited_max=list_limits.NEWS_AWAITED if is_for_person else None),
        (_("your unit wrote"), unit_blocks),
        (_("others"), rest_blocks),
    ]
    say_lines(ending_lines(news.endings, news.review_count, limit, f"--limit {len(news.endings)}"))
    print_sections([(title, blocks) for title, blocks in sections if blocks], screen_height() - 3)
    if not since:
        _remember_shown(session, news.cards, hits)
    listed = cut_by_option([*unit_blocks, *rest_blocks], unit_count + rest_count + inbox.unlisted)
    # Whoever has asked for very many rows does not have to read years of news to be done with it.
    is_read = not since and (not listed.is_cut or limit >= list_limits.NEWS_ROWS)
    start = when(start_ms).replace(" ", "T") if start_ms else "1971"
    print_cut_notice(replace(listed, more=f"--since {start} {listed.more}") if is_read else listed)
    if inbox.closed:
        alarm(describe_unopened(inbox))
        session.coverage.locked = 0  # that line says so
    if is_read:
        mark_read(session, news.status, inbox)
    count_masked([*inbox.alerts, *news.rows, *unit_rows, *inbox.cases.cases])
    return has_news


def _read_since(since: str | None, period: Sequence[str]) -> str | None:
    if period and since:
        raise UsageError("give the time only once: as an argument, or with --since")
    return _SINCE.sub("", " ".join(period)) or since


def _screen_limits(limit: int, since: str | None) -> ScreenLimits:
    own_max = SEQ_MAX if since else list_limits.NEWS_AWAITED  # what the unit wrote is listed without those that wait
    return ScreenLimits(news=limit, owed=max(limit, list_limits.NEWS_OWED), own=own_max)


def _remember_shown(session: TerminalSession, cards: Sequence[SignalCard], hits: Sequence[HitTargetRow]) -> None:
    if cards:
        mark_printed(session, cards)
    if hits:
        mark_seen(session, hits)


def _heading(start_ms: int | None, *, has_news: bool) -> str:
    if has_news:
        return _("since {time}:").format(time=when(start_ms)) if start_ms else _("everything so far:")
    return _("nothing new since {time}").format(time=when(start_ms)) if start_ms else _("nothing new")
