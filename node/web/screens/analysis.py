"""The analyst's screen: figures by anything, their trend, what has risen most, and what connects the agencies."""

import json
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import date, timedelta
from decimal import Decimal
from hashlib import sha256
from typing import Any, Final, NamedTuple
from urllib.parse import urlencode

from starlette.responses import Response

from keys.errors import UsageError
from ledger.search.analysed_values import SUBJECT_KINDS
from ledger.search.language.periods import month_start
from node.app.analysis.analysis_tables import Lines, describe_overlap, list_ranking_lines, list_remarks, list_tables
from node.app.analysis.breakdown import ALL, CountedItems, Group, load_counted_items
from node.app.analysis.figure_file import save_lines
from node.app.analysis.groupings import CLOSED, GROUPINGS, NO_VALUE, PERIODS, read_groupings, title_of, to_period_key
from node.app.analysis.periods import Period
from node.app.analysis.rankings import Ranking, rank_subjects
from node.app.reading.linked import load_linked
from node.app.subjects.events import describe_event
from node.app.tables.workbooks.writer import SheetLine
from node.client import Node
from node.system.clock import wall_ms
from node.text.coverage import explain_doubts
from node.text.cut_list import CutList, cut_list
from node.text.formatting import exercise_banner
from node.text.i18n import _
from node.text.labels import amount_text
from node.text.mass_column import mass_column
from node.text.notices import notice_of
from node.text.prompter import notice_text
from node.text.queries import describe_query
from node.web.core.request import PageCall, Responder
from node.web.screens.files import saving
from node.web.screens.picture import parameters_of, read_period
from protocol import list_limits
from protocol.zone import local

_SHOWN_OPTIONS: Final = ("of", "shared", "mass", "paper", "all")
_DAYS_OF_STEP: Final = {"day": 21, "week": 100, "month": 1100, "year": 10**6}  # up to which a trend has such steps


class AnalystQuestion(NamedTuple):
    """What the analyst has chosen. It stays out of the address, which has a token for it."""

    rows: str = "route"
    columns: str = ""
    words: str = ""


class Trend(NamedTuple):
    steps: Sequence[str]
    lines: Sequence[tuple[Group, Sequence[Decimal]]]  # of the largest rows
    highest: Decimal


class _Screen:
    """Reads one request's question and period, and makes the addresses that keep them."""

    def __init__(self, call: PageCall) -> None:
        if call.part("paper"):
            call.bind_to_paper()
        self.call, self.today = call, local(wall_ms()).date()
        kept = call.shift.questions.get(call.part("q"))
        self.question = AnalystQuestion(*json.loads(kept)) if kept else AnalystQuestion()
        self.period = read_period(call, self.today) if call.part("kind") else half_year_to(self.today)
        self.words = f"{self.question.words} {self.period.query}".strip()

    def address(self, path: str = "", period: Period | None = None, **options: object) -> str:
        kept = {name: self.call.part(name) for name in ("q", *_SHOWN_OPTIONS)} | options
        query = urlencode({name: value for name, value in kept.items() if value})
        return f"/analysis{path}?{parameters_of(period or self.period)}{'&' if query else ''}{query}"

    def digest(self, key: str) -> str:
        return sha256(f"{self.call.part('q')} {key}".encode()).hexdigest()[:12]

    def load_items(self, node: Node) -> CountedItems:
        by = read_groupings([name for name in (self.question.rows, self.question.columns) if name])
        items = load_counted_items(self.call.session, node, self.words, by, compares=by[0] not in PERIODS)
        # She has chosen it from the screen's menu, which has the labels of protected records too.
        if self.call.session.omits_sealed and not {*items.by} <= {*GROUPINGS, *items.stats.answer["own_fields"]}:
            raise UsageError("only sealed or marked seizures have this field, so it cannot go on paper or into a file")
        return items

    def load_ranking(self, node: Node, limit: int | None) -> Ranking:
        kind, shared = (
            self.call.part("of") if self.call.part("of") in SUBJECT_KINDS else "phone",
            bool(self.call.part("shared")),
        )
        return rank_subjects(self.call.session, node, kind, self.words, shared=shared, limit=limit)


def half_year_to(day: date) -> Period:
    return Period("dates", month_start(day, -6) + timedelta(days=day.day), day)


def analysis(call: PageCall) -> Response:
    """Show the table, its trend and the connections. The version for paper is made without protected records."""
    screen, is_whole = _Screen(call), bool(call.part("all"))
    chosen: dict[str, Any] = {
        "screen": screen,
        "title_of": title_of,
        "half_year": half_year_to(screen.today),
        "groupings": GROUPINGS,
    }
    try:
        with call.reading() as node:
            ranking = screen.load_ranking(node, list_limits.REPORT_ROWS if is_whole else list_limits.PAGE_CONNECTIONS)
            items = screen.load_items(node)  # last, so that the screen's count of marked records is that of seizures
    except UsageError as error:
        if call.part("paper"):
            screen.question = AnalystQuestion()
        return call.screen("analysis", **chosen, problem=notice_text(notice_of(error)))
    table, stats = items.tabulate(), items.stats
    rows = cut_list(table.rows, list_limits.REPORT_ROWS if is_whole else list_limits.PAGE_GROUPS)
    named_rows = [row for row in table.rows if row.key not in (NO_VALUE, CLOSED)]
    risen = [row for row in named_rows if table.before is not None and table.change(row.key) > 0]
    chosen["groupings"] = dict.fromkeys([*GROUPINGS, *stats.answer["own_fields"]])
    return call.screen(
        "analysis",
        **chosen,
        table=table,
        rows=rows,
        columns=cut_list(table.columns, list_limits.PAGE_GROUP_COLUMNS),
        everything=ALL,
        risen=risen[: list_limits.PAGE_TREND_LINES],
        trend=_draw_trend(screen, items, named_rows),
        ranking=ranking,
        is_printable=not (call.session.purpose() or call.quotes_sealed_text()),
        title=describe_query(stats.query, wall_ms()),
        title_before=items.query_before and describe_query(items.query_before, wall_ms()),
        doubts=[
            *describe_overlap(table),
            *(notice.text for notice in (*stats.double_count_notices, *stats.gap_notices)),
        ],
        format_mass=mass_column(table.tally(row.key).mass_g for row in rows.rows),
        format_amount=amount_text,
        list_remarks=list_remarks,
        subject_kinds=SUBJECT_KINDS,
    )


def _draw_trend(screen: _Screen, items: CountedItems, rows: Sequence[Group]) -> Trend:
    """Return the largest rows over time, or the total if the rows are periods themselves."""
    days, grouping = screen.period.up_to(screen.today), items.by[0]
    day_count = (days.last - days.first).days + 1
    step = next(name for name, most in _DAYS_OF_STEP.items() if day_count <= most)
    steps = [*dict.fromkeys(to_period_key(step, days.first + timedelta(days=number)) for number in range(day_count))]
    table = replace(items, items_before=None).tabulate((grouping, step))
    largest = [] if grouping in PERIODS else sorted(rows, key=lambda row: -table.tally(row.key).count)
    shown = [row for row in largest[: list_limits.PAGE_TREND_LINES] if table.tally(row.key).count] or [
        Group(ALL, "", _("Total"))
    ]
    tallies = [(row, [table.tally(row.key, key) for key in steps]) for row in shown]
    lines = [
        (row, [one.mass_g if screen.call.part("mass") else Decimal(one.count) for one in own]) for row, own in tallies
    ]
    return Trend(steps, lines, max(size for _row, sizes in lines for size in sizes))


def ask(call: PageCall) -> Response:
    """Keep the choices of the form, and show their answer."""
    screen, question = _Screen(call), AnalystQuestion(*map(call.field, AnalystQuestion._fields))
    question = question._replace(columns="") if question.columns == question.rows else question
    period = read_period(call, screen.today, call.field)
    shown = screen.period.up_to(screen.today)
    if (period.first, period.last) == (shown.first, shown.last):  # a running quarter is compared as a quarter
        period = screen.period
    return call.go(screen.address("", period, q=call.shift.questions.add(json.dumps(question)), paper="", all=""))


def records(call: PageCall) -> Response:
    """List the seizures behind one number of the table, the latest first."""
    screen, is_before = _Screen(call), bool(call.part("before"))
    with call.reading() as node:
        items = screen.load_items(node)
        table = items.tabulate()
        row, column = (
            _find_group(screen, groups, name) for groups, name in ((table.rows, "row"), (table.columns, "column"))
        )
        times_ms = table.tally(row.key, column.key, is_before=is_before).times_ms
        ids = sorted(times_ms, key=lambda record: (-times_ms[record], record))
        rows_max = list_limits.REPORT_ROWS if call.part("more") else list_limits.PAGE_LINKED
        rows = load_linked(call.session, node, [record.hex() for record in ids[:rows_max]])
    query = describe_query(items.query_before if is_before else items.stats.query, wall_ms())
    return call.screen(
        "analysis_records",
        screen=screen,
        title=" · ".join(filter(None, (row.title, column.title, query))),
        listed=CutList(rows, len(ids)),
        describe_event=describe_event,
    )


def _find_group(screen: _Screen, groups: Sequence[Group], name: str) -> Group:
    """Return the row or column that the address names. One that has gone since has no records."""
    if not (digest := screen.call.part(name)):
        return Group(ALL, "", "")
    return next((group for group in groups if screen.digest(group.key) == digest), Group(digest, "", "?"))


def export(call: PageCall) -> Response:
    """Save the whole table, or the whole list of connections, as a workbook."""
    call.bind_to_paper()
    screen, warnings = _Screen(call), [_("Sealed and marked records are left out.")]
    with call.reading() as node:
        if call.field("table") == "connections":
            ranking = screen.load_ranking(node, None)
            tables, titles, notes = (
                [list_ranking_lines(ranking)],
                [ranking.query],
                [notice.text for notice in ranking.notices],
            )
        else:
            items = screen.load_items(node)
            table, stats = items.tabulate(), items.stats
            tables, titles = [*list_tables(table, lambda grams: grams, _("grams"))], [stats.query, items.query_before]
            notes = [
                *describe_overlap(table),
                *(notice.text for notice in (*stats.double_count_notices, *stats.gap_notices)),
            ]
    banners = [
        exercise_banner(call.workplace.exercise),
        *warnings,
        *(notice.text for notice in explain_doubts(call.session.coverage)),
    ]
    banners.append(describe_query(titles[0], wall_ms()))
    banners += (_("before: {amount}").format(amount=describe_query(query, wall_ms())) for query in titles[1:] if query)
    with saving(call, "connections" if call.field("table") == "connections" else "figures", ".xlsx") as (path, name):
        save_lines(
            path,
            [*_to_sheet_lines(tables), SheetLine([]), *(SheetLine([note]) for note in notes)],
            [*filter(None, banners)],
        )
    call.shift.announce([(_("Saved as {path}.").format(path=name), False), *((text, False) for text in warnings)])
    return call.go(screen.address())


def _to_sheet_lines(tables: Sequence[Lines]) -> Iterator[SheetLine]:
    for head, *lines in tables:
        yield from (SheetLine([]), SheetLine(head, is_heading=True), *map(SheetLine, lines))


ADDRESSES: Final[dict[str, Responder]] = {
    "GET /analysis": analysis,
    "POST /analysis": ask,
    "GET /analysis/records": records,
    "POST /analysis/export": export,
}
