"""`hamkor handover`: a page for the next shift: open questions, operations now, exhibits in hand, what changed."""

import sys
from contextlib import suppress
from pathlib import Path
from shlex import quote
from typing import Final

from keys.unlocked_key import find_unlocked_key
from node.api.calls.alerts import AlertRow
from node.api.calls.news import NewsGroup, NewsRow
from node.api.calls.questions import RfiRow
from node.api.calls.status import StatusRequest
from node.api.incomplete import Claim
from node.api.request import as_value, send
from node.api.row_duties import pending_gives, units_owing
from node.app.core.interaction import agreed, can_ask
from node.app.core.kept_entries import send_kept_entries
from node.app.core.officer_files import officer_of
from node.app.network.freshness import check_freshness
from node.app.news.inbox import InboxRow, describe_owing_units, inbox_row
from node.app.news.shift_handover import ShiftSummary, load_shift_summary, standing_alerts
from node.app.questions.waiting import ScreenLimits
from node.app.reading.reader import open_reading
from node.cli.parsing.arguments import Parser, add_passphrase, add_why, runs
from node.cli.terminal.output import alarm, bold, hanging_lines, note, print_json, say, say_lines, screen_height
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.case_handover_lines import awaited_case_lines, to_take_lines
from node.cli.views.gaps import count_masked
from node.cli.views.news_lines import (
    exhibit_lines,
    first_blocks,
    news_lines,
    operation_lines,
    print_sections,
    with_remainder,
)
from node.client.delivery import unsent_sentence
from node.text.cut_list import CutList, cut_list
from node.text.formatting import when
from node.text.i18n import _
from node.text.record_state import has_ended
from protocol import list_limits

_FRAME_LINES: Final = 5  # the heading, and the lines below the list


def declare(parser: Parser) -> None:
    runs(parser, handover, "hamkor handover --since 12h")
    parser.add_argument("--since", metavar="TIME", help=_("when your shift began (default: 12h)"), default="12h")
    add_why(parser)
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))
    add_passphrase(parser)


def handover(session: TerminalSession, *, since: str) -> int:
    """Print one page for the next shift, and offer to lock the officer's key."""
    with open_reading(session) as node:
        check_freshness(session, node)
        print_notices(send_kept_entries(session, node))
        status = send(node, StatusRequest())
        is_for_person = sys.stdout.isatty() and not session.json
        # Some of the news is in the other sections, so more is loaded than is shown.
        limits = ScreenLimits(
            news=list_limits.NEWS_OWED, owed=list_limits.NEWS_OWED, own=list_limits.SHIFT_HANDOVER_OWN
        )
        summary = load_shift_summary(session, node, status, since, limits if is_for_person else None)
        warnings = [*filter(None, [unsent_sentence(node)])]
        standing = standing_alerts(
            session, node, summary.unit, list_limits.SHIFT_HANDOVER_OWN if is_for_person else None
        )
    session.coverage.not_heard = status.get("not_heard") or []
    session.coverage.claims(Claim.LIST)
    if session.json:
        page = {
            "unit": summary.unit,
            "alerts": summary.alerts,
            "alerts_in_force": standing.rows,
            "questions": summary.questions,
            "operations": summary.operations,
            "exhibits": summary.exhibits,
            "cases": [waiting.case for waiting in summary.cases.waiting],
            "changed": summary.changed,
            "now_ms": summary.now_ms,
            "not_heard": status.get("not_heard"),
        }
        print_json(as_value(page))
        return 0
    officer = officer_of(session)
    title = _("{unit}, end of shift, {time}").format(unit=summary.unit or "-", time=when(summary.now_ms))
    heading = bold(f"{title}, {officer[1].name}" if officer else title)
    say(heading)
    warning_lines = sum(len(hanging_lines("", text, 2)) for text in [*warnings, session.coverage.stale] if text)
    sections = _build_sections(summary, standing, since)
    fits = print_sections(sections, screen_height() - _FRAME_LINES - warning_lines)
    for sentence in summary.cuts:
        note(sentence)
    count_masked([*summary.alerts, *standing.rows, *summary.questions, *summary.exhibits, *summary.changed])
    if not fits:
        counts = (
            (_("open alerts"), len(summary.open_alerts) + summary.unlisted_alerts),
            (_("open questions"), summary.question_count),
            (_("exhibits to take"), len(summary.to_take)),
            (_("handovers of cases"), len(summary.cases.waiting)),
            (_("alerts acknowledged and still in force"), standing.total),
            (_("exhibits held"), summary.held_count),
        )
        say(heading)
        text = ", ".join(f"{title}: {count}" for title, count in counts if count)
        say_lines(hanging_lines("", "; ".join(filter(None, (text, _("scroll up to see them all")))), 0))
    if sys.stdout.isatty():
        say(_("Go through this list with the next shift."))
    for text in warnings:
        alarm(text)
    _offer_lock()
    return 0


def _build_sections(
    summary: ShiftSummary, standing: CutList[AlertRow], since: str
) -> list[tuple[str, list[list[str]]]]:
    """Return each section's title with the lines of each of its rows. Rare sections are left out if they are empty."""
    now_ms = summary.now_ms
    alerts = [_open_row_lines(row, summary) for row in summary.open_alerts]
    alerts = with_remainder(cut_list(alerts, None, "hamkor alert list --all", unlisted=summary.unlisted_alerts))
    cancellations = [_open_row_lines(row, summary) for row in summary.cancellations]
    in_force = [news_lines(inbox_row(row), now_ms, named=False) for row in standing.rows]
    in_force = with_remainder(CutList(in_force, standing.total, standing.more))
    to_take = [exhibit_lines(row, now_ms) for row in summary.to_take]
    cases = [*map(to_take_lines, summary.cases.to_take), *map(awaited_case_lines, summary.cases.awaited)]
    changed_rows, changed_groups = _select_changes(summary, standing)
    # On paper there is room for all.
    changes, change_count = first_blocks(
        changed_rows, now_ms, list_limits.SHIFT_HANDOVER_CHANGES if sys.stdout.isatty() else None, changed_groups
    )
    change_count += summary.unlisted
    changes = with_remainder(
        CutList(changes, change_count, f"hamkor news --since {quote(since)} --limit {change_count}")
    )
    rows_max = list_limits.SHIFT_HANDOVER_OWN if sys.stdout.isatty() else None
    questions = _question_blocks(summary, rows_max)
    exhibits = _held_exhibit_blocks(summary, rows_max)
    return [
        (_("open alerts"), alerts),
        *_unless_empty(_("cancellations not acknowledged"), cancellations),
        (_("open questions"), questions),
        *_unless_empty(_("exhibits to take"), to_take),
        *_unless_empty(_("handovers of cases"), cases),
        (_("operations now"), [operation_lines(row, now_ms, 2) for row in summary.operations]),
        *_unless_empty(_("alerts acknowledged and still in force"), in_force),
        (_("exhibits held"), exhibits),
        (_("what changed since {time}").format(time=when(summary.since_ms)), changes),
    ]


def _unless_empty(title: str, blocks: list[list[str]]) -> list[tuple[str, list[list[str]]]]:
    return [(title, blocks)] if blocks else []


def _question_blocks(summary: ShiftSummary, awaited_max: int | None) -> list[list[str]]:
    """Return the lines of every question that the unit must answer, and of the first that others must."""
    to_answer = [row for row in summary.questions if summary.unit in units_owing(row)]
    awaited = [row for row in summary.questions if summary.unit not in units_owing(row)]
    shown_ids = {row["id"] for row in (*to_answer, *awaited[:awaited_max])}
    blocks = [_open_row_lines(row, summary) for row in summary.questions if row["id"] in shown_ids]
    return with_remainder(CutList(blocks, summary.question_count, "hamkor rfi due --all"))


def _held_exhibit_blocks(summary: ShiftSummary, rows_max: int | None) -> list[list[str]]:
    """Return the lines of the first exhibits that the unit holds, and of every further one that it is giving away."""
    blocks = []
    for number, row in enumerate(summary.exhibits):
        is_among_first = rows_max is None or number < rows_max
        if is_among_first or pending_gives(row):
            blocks.append(exhibit_lines(inbox_row(row), summary.now_ms, summary.unit))
    return with_remainder(CutList(blocks, summary.held_count, "hamkor evidence list --all"))


def _select_changes(summary: ShiftSummary, standing: CutList[AlertRow]) -> tuple[list[InboxRow], list[NewsGroup]]:
    """Return the changes, except the new alerts and questions that the other sections list or count."""
    listed_ids = {row["id"] for rows in (summary.alerts, summary.questions, standing.rows) for row in rows}
    unlisted_counts = {"alert": summary.unlisted_alerts, "rfi": summary.unlisted_questions}

    def is_counted(row: NewsRow) -> bool:
        return bool(unlisted_counts.get(row["type"])) and (row["ours"] or row["for_us"]) and not has_ended(row)

    def is_in_other_section(row: NewsRow) -> bool:
        return row["id"] in listed_ids or is_counted(row)

    def is_open_work(group: NewsGroup) -> bool:
        is_own = group["type"] in unlisted_counts and group["author"]["unit"] == summary.unit
        return group["owed"] or (is_own and not group["cause"])

    rows = [inbox_row(row) for row in summary.changed if row["steps"] or not is_in_other_section(row)]
    return rows, [group for group in summary.groups if not is_open_work(group)]


def _open_row_lines(row: AlertRow | RfiRow, summary: ShiftSummary) -> list[str]:
    """Return the lines of an open alert or question, ending with the command that answers it or with who must."""
    if summary.unit in units_owing(row):
        return news_lines(inbox_row(row, waits=True), summary.now_ms, named=False)
    lines = news_lines(inbox_row(row), summary.now_ms, named=False)
    return lines + hanging_lines(" " * 6, describe_owing_units(row, summary.now_ms), 6)


def _offer_lock() -> None:
    """Offer to lock an unlocked key, with which the next shift could sign in this officer's name."""
    if sys.stdout.isatty() and can_ask() and (key := find_unlocked_key()) is not None:
        with suppress(EOFError):
            if agreed(_("The key of {name} is unlocked. Lock it?").format(name=key.owner.name)):
                key.forget()
                say(_("the key of {name} is locked").format(name=key.owner.name))
