"""The first screen: what needs this unit, and what came since the officer last looked."""

from collections import Counter
from collections.abc import Sequence
from typing import Final, NamedTuple

from starlette.responses import Response

from keys.errors import UsageError
from node.api.calls.alerts import AlertRow
from node.api.calls.news import IMPORTED_ROWS_MIN, NewsGroup
from node.api.calls.questions import RfiRow
from node.api.calls.seizures import StatsRequest
from node.api.request import send
from node.app.alerts.alarm_cards import AlarmCards
from node.app.alerts.signal_cards import SignalCard, reveal_marked
from node.app.core.interaction import notify
from node.app.core.kept_entries import send_kept_entries
from node.app.core.results import WriteResult
from node.app.forms.points import describe_vicinity
from node.app.hits.summaries import target_text
from node.app.news.decisions import load_decisions
from node.app.news.endings import list_endings, load_lapsing_alerts
from node.app.news.inbox import InboxRow, OfficerInbox, is_proposed, load_inbox, mark_read, split_off_editions
from node.app.news.news import reader_list_notices
from node.app.news.overdue import count_overdue
from node.app.questions.waiting import ScreenLimits, count_unlisted_duties, own_unit
from node.app.records.local_cleanup import forget_erased_locally
from node.client import Node
from node.system.clock import wall_ms
from node.text.cut_list import CutList, cut_list
from node.text.i18n import _
from node.text.labels import type_label
from node.text.notices import Notice
from node.text.record_state import has_ended, listed_time_ms, sender_name
from node.web.core.request import PageCall, Responder
from node.web.core.unsent import TypedForm
from node.web.screens.alarms import load_cards
from node.web.screens.hit_cards import hit_cards, mark_hits_seen
from node.web.screens.picture import figures
from protocol import list_limits
from protocol.limits import SEQ_MAX
lazy from node.app.hits import decisions


class ImportLine(NamedTuple):
    unit: str
    file_name: str
    record_count: int
    time_ms: int  # 0 if the node has only counted its records


def now(call: PageCall) -> Response:
    """Show the Now screen."""
    session, status = call.session, call.status  # first, because a stopped node's store opens only once
    session.memory.alerts_first = True
    with call.reading() as node:
        _tidy_up(call, node, status["arrived"])
        limits = None if call.part("all") else _screen_limits()
        news_max = list_limits.NEWS_ROWS if call.part("all") == "1" else SEQ_MAX  # years of it take a second click
        inbox = load_inbox(session, node, status, limits=limits, news_max=news_max)
        request = StatsRequest(words="since:24h", by="substance")  # it would wait for the whole index
        seized = [] if node.coverage.is_lagging else figures(send(node, request), "substance")
        cards = load_cards(call, node)
        marked_matches = reveal_marked(session, node, own_unit(session, status), [])
        hits = hit_cards(call, node, inbox.now_ms)
        list_notices = reader_list_notices(session, node, status, inbox)
        overdue_count = count_overdue(node)
        decisions = load_decisions(node, call.shift.owner)
        shown_max = None if call.part("all") else list_limits.PAGE_DECISIONS
    # The oldest first: a new alert must not slide under the pointer of somebody who acknowledges another.
    alerts = sorted((row for row in inbox.alerts if row.get("waits")), key=lambda row: row["time_ms"])
    settled = [row for row in inbox.alerts if not row.get("waits")]
    call.shift.waiting = [inject["short"] for inject in inbox.happens] + [row["short"] for row in inbox.duties()]
    call.shift.waiting += decisions.short_ids()
    call.shift.waiting_unlisted = count_unlisted_duties(inbox.unlisted_work)
    others = _list_other_news(inbox, settled, is_brief=limits is not None)
    answers, awaited = _list_own_records(inbox, settled, cards)
    work = inbox.unlisted_work
    return call.screen(
        "now",
        alert_cards=cards,
        inbox=inbox,
        alerts=alerts,
        marked_matches=marked_matches,
        decisions=decisions,
        unsettled=cut_list(decisions.unsettled, shown_max),
        procedures=cut_list(decisions.procedures, shown_max),
        endings=cut_list(list_endings(call.shift.lapsing_alerts, hits.ending), shown_max),
        unfinished=_list_unfinished(call),
        describe_vicinity=describe_vicinity,
        seized=seized,
        hits=hits,
        list_changes=[notice.text for notice in list_notices if notice.text],
        overdue_count=overdue_count,
        review_due=status.get("review_due"),
        answers=answers,
        awaited=cut_list(
            awaited, limits.own if limits else None, unlisted=work["awaited_alerts"] + work["awaited_questions"]
        ),
        others=others,
    )


def _list_own_records(
    inbox: OfficerInbox, settled_alerts: Sequence[InboxRow], cards: AlarmCards
) -> tuple[list[InboxRow], list[AlertRow | RfiRow]]:
    """Return the records that have answers, and the others for which the unit waits. None repeats what a card says."""
    signal_cards = [card for card in cards.cards[: list_limits.PAGE_ALARMS] if isinstance(card, SignalCard)]
    steps_on_cards = {signal.entry["id"] for card in signal_cards for signal in card.latest}
    editions, others_of_mine = split_off_editions(inbox.mine)
    mine = [
        *(row for rows in editions if not is_proposed(rows[0]) for row in rows),
        *others_of_mine,
    ]  # they have a card
    answers = [
        row
        for row in (*(row for row in settled_alerts if row["steps"]), *inbox.answers, *mine)
        if not (row["steps"] and steps_on_cards.issuperset(step["id"] for step in row["steps"]))
    ]
    shown_ids = {row["id"] for row in answers} | {card.row["id"] for card in signal_cards}
    return answers, [row for row in inbox.awaited if row["id"] not in shown_ids]


def _tidy_up(call: PageCall, node: Node, arrived: int) -> None:
    """Forget erased texts, send kept entries and look for lapsing alerts, once for each arrival and minute."""
    moment = (arrived, wall_ms() // 60_000)
    if call.shift.cleaned_moment == moment:
        return
    forget_erased_locally(call.session, node)  # it reads all that the key signed last, which may be a whole import
    for notice in send_kept_entries(call.session, node):
        notify(notice)
    call.shift.lapsing_alerts = load_lapsing_alerts(call.session, node, {})  # it is kept, so nothing marked is read
    call.shift.cleaned_moment = moment


def mark_seen(call: PageCall) -> Response:
    """Mark the news as read, as far as the officer's screen showed it."""
    status = call.status
    with call.reading() as node:
        inbox = load_inbox(call.session, node, status, limits=_screen_limits())
        mark_hits_seen(call, node)
    mark_read(call.session, status, inbox, up_to=call.number("cursor"))
    return call.go("/")


def decide_watch(call: PageCall) -> Response:
    """Renew or drop the targets of a row of the list of what ends by age."""

    def decide() -> WriteResult:
        session = call.session
        with session.node() as node:
            kept_targets = decisions.find_kept_targets(session, node, [call.part("id")])
            if not kept_targets.rows:
                raise UsageError("no watched target matches these words")
            for row in kept_targets.rows:
                notify(Notice(target_text(row, kept_targets.now_ms).head))
            return (decisions.drop_targets if call.is_chosen("drop") else decisions.renew_targets)(
                session, node, kept_targets
            )

    return call.run(decide, lambda: "/")


def _list_other_news(
    inbox: OfficerInbox, settled_alerts: Sequence[InboxRow], *, is_brief: bool
) -> CutList[InboxRow | ImportLine]:
    """Return the news that needs no action. `is_brief` cuts it, but never an alert or a match of a watch."""
    rows = [row for row in settled_alerts if not row["steps"]]
    rows += [*(row for _name, row in inbox.watched), *inbox.others]
    shown_rows = rows[: len(rows) - len(inbox.others) + list_limits.PAGE_NEWS] if is_brief else rows
    lines = _list_news(shown_rows, inbox.groups, is_brief=is_brief)
    unlisted_count = len(rows) - len(shown_rows) + inbox.unlisted
    unlisted_count += sum(group["count"] for group in inbox.groups if not _is_imported(group))
    return CutList(lines, len(lines) + unlisted_count)


def _list_news(rows: Sequence[InboxRow], groups: Sequence[NewsGroup], *, is_brief: bool) -> list[InboxRow | ImportLine]:
    """Return the lines under "New", the latest first. With `is_brief`, the new records of an import are one line."""
    lines: list[tuple[int, InboxRow | ImportLine]] = []
    imported: dict[tuple[str, str], list[InboxRow]] = {}
    counts = Counter[tuple[str, str]]()
    for group in filter(_is_imported, groups):
        counts[sender_name(group), group["import_file"]] += group["count"]
    for row in rows:
        file_name = row.get("import_file") if is_brief else None
        if file_name and not (row["steps"] or has_ended(row)):
            imported.setdefault((sender_name(row), str(file_name)), []).append(row)
        else:
            lines.append((listed_time_ms(row), row))
    for origin in {**imported, **counts}:
        own_rows = imported.get(origin, [])
        if len(own_rows) < IMPORTED_ROWS_MIN and not counts[origin]:
            lines += [(listed_time_ms(row), row) for row in own_rows]
        else:
            time_ms = max((row["time_ms"] for row in own_rows), default=0)
            lines.append((time_ms, ImportLine(*origin, len(own_rows) + counts[origin], time_ms)))
    return [line for _time_ms, line in sorted(lines, key=lambda line: -line[0])]


def _is_imported(group: NewsGroup) -> bool:
    return bool(group["import_file"]) and not group["cause"]


def _screen_limits() -> ScreenLimits:
    return ScreenLimits(news=list_limits.PAGE_NEWS, owed=list_limits.PAGE_OWED, own=list_limits.PAGE_AWAITED)


def _list_unfinished(call: PageCall) -> list[tuple[str, TypedForm, str]]:
    """Return the key, form and name of what the officer has typed on other screens and not sent, the latest first."""
    rows = []
    for key, form in reversed(call.shift.typed.forms.copy().items()):
        if form.is_touched and form.screen.startswith(("/new/", "/r/")):
            new_type = form.screen.partition("?")[0].partition("/new/")[2]
            name = _("correction") if key == form.screen else _("text for a record")
            rows.append((key, form, type_label(new_type) if new_type else name))
    return rows


ADDRESSES: Final[dict[str, Responder]] = {
    "GET /": now,
    "POST /seen": mark_seen,
    "POST /watches/{id}": decide_watch,
}
