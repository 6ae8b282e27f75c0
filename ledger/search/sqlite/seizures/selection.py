"""Reads statistics from the tables that `rows.py` keeps. `SearchIndex` specifies the results.

Totals by period, region, drug and author come from the months' sums. Only the days that do not fill a month are added
up from single items, or subtracted from their month if that is less work. A query with words costs what it matches.

A joint seizure is selected with all its reports if any of them matches. Only the period and the drugs are judged report
by report, so that the figures of two months never share a seizure.
"""

import json
import sqlite3
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from decimal import Decimal
from functools import cached_property
from itertools import groupby
from typing import Final, NamedTuple

from ledger.search.analysed_values import SeizedItem
from ledger.search.index import DoubleReports, PlacedMatch, Total
from ledger.search.likeness import SeizureFacts, select_by_amount, select_by_plate, sum_amounts
from ledger.search.query import Query
from ledger.search.same_event import SeizureGroups, group_events
from ledger.search.sqlite.conditions import (
    ENDLESS_MS,
    Condition,
    build_filters,
    period_of,
    seizure_conditions,
    select_authors,
)
from ledger.search.sqlite.docs_table import docs_of_entries
from ledger.search.sqlite.seizures.rows import FULL_VIEW, MONTH_START, POSSIBLE, REPEATED_WITH_MORE, UNMARKED_VIEW
from protocol.entry import EntryId
from protocol.zone import ZONE_OFFSET_S

_LONGEST_MONTH_MS: Final = 31 * 86_400_000
_MONTH: Final = f"coalesce(strftime('%Y-%m', s.at_ms / 1000.0 + {ZONE_OFFSET_S}, 'unixepoch'), '')"
# The groupings of each set are added up in one query, from the sums by the two columns. These have few combinations.
_FAMILIES: Final = (
    ({"region", "substance"}, "s.region, s.substance"),
    ({"agency", "unit", "credit"}, "s.counting, s.author"),
    ({"month"}, f"{_MONTH}, 0"),
)
_AMOUNT: Final = "(s.billions * 1e9 + s.ones + s.billionths / 1e9)"
_FACTS: Final = (
    "SELECT record, agency, a.unit, at_ms, region, plates, substance, i.unit, amount, mass_g, mass_ng"
    " FROM json_each(?) j CROSS JOIN docs ON arrival = j.value JOIN authors a ON number = author"
    " JOIN items i ON doc = arrival ORDER BY at_ms DESC, record, n"
)


class _Span(NamedTuple):
    """The rows of a table from one time to before another, which are added if `sign` is 1 and subtracted if -1."""

    table: str
    since_ms: int
    until_ms: int
    sign: int = 1
    is_joined_only: bool = False  # only the rows of reports that are selected through another report


class _Sum(NamedTuple):
    """The sums of the rows that agree in the two columns of a family, and in their unit as it is in `seized`."""

    first: str
    second: str | int
    unit: str
    qualifiers: str  # with spaces between them
    seizures: int
    with_substance: int
    items: int
    billionths: int


class SeizureSelection:
    """The seizures that match one query. All its methods must be called within one read transaction.

    `closed` is the condition that excludes closed records, or an empty one. The records in `hidden` are treated as
    absent; then the kept groups and totals do not apply, and all reports that are linked or that match are read.
    """

    def __init__(
        self,
        db: sqlite3.Connection,
        query: Query,
        now_ms: int,
        authors: frozenset[bytes] | None,
        closed: Condition,
        hidden: Collection[bytes] = (),
    ) -> None:
        self._db = db
        self._query = query
        self._now_ms = now_ms
        self._authors = authors
        self._closed = closed
        self._hidden = hidden
        self._view = FULL_VIEW if query.marked else UNMARKED_VIEW
        self._period = _Span("seized", *period_of(query))
        self._is_selective = bool(query.exact or query.near)  # then its matches are found first, and not the period
        self._needs_records = bool(self._is_selective or query.statuses or query.excluded or hidden)

    def ids(self, *, marked_only: bool) -> list[EntryId]:
        """Return the ids of the seizures, including second reports."""
        where, values = self._record_conditions()
        index = "INDEXED BY docs_marked" if marked_only and not self._is_selective else ""
        conditions = " AND ".join([*where, "d.marked_ms > 0"] if marked_only else where)
        sql = f"SELECT d.record FROM docs d {index} WHERE {conditions}"  # noqa: S608
        return [EntryId(row[0]) for row in self._db.execute(sql, values)]

    # -- totals -----------------------------------------------------------------------------------

    def totals(self, groupings: Collection[str]) -> dict[str, list[Total]]:
        """Sum up the seizures by each of the groupings, each event once."""
        totals: dict[str, list[Total]] = {}
        for family, columns in _FAMILIES:
            if wanted := family.intersection(groupings):
                sums = list(self._read_sums(columns))
                totals |= {by: self._add_up(by, sums) for by in wanted}
        return totals

    def _read_sums(self, columns: str) -> Iterator[_Sum]:
        """Yield the parts of the totals. Those of the days that are subtracted from their month are negative."""
        substances = set(self._query.substances)
        count = "s.with_substance" if substances else "s.seizures"
        counts_any = len(substances) > 1  # the months' sums cannot tell how many seizures have any of several drugs
        if counts_any:
            count = (
                "NOT EXISTS (SELECT 1 FROM seized e WHERE e.at_ms = s.at_ms AND e.doc = s.doc AND e.n < s.n"
                " AND e.substance IN (SELECT value FROM json_each(?)))"
            )
        for span in [self._period] if self._needs_records or counts_any else self._split_period():
            source, values = self._source(span, self._is_counted, self._has_substance, joins=self._needs_records)
            sql = (
                f"SELECT {columns}, s.unit, s.qualifiers, sum({count}), sum(s.with_substance),"
                f" {'count(*)' if span.table == 'seized' else 'sum(s.items)'},"
                f" sum(s.billions), sum(s.ones), sum(s.billionths) {source} GROUP BY 1, 2, 3, 4"
            )
            values, sign = [json.dumps(sorted(substances)), *values] if counts_any else values, span.sign
            for *key, seizures, with_substance, items, billions, ones, rest in self._db.execute(sql, values):
                amount = (billions * 10**9 + ones) * 10**9 + rest
                yield _Sum._make((*key, sign * seizures, sign * with_substance, sign * items, sign * amount))

    def _add_up(self, by: str, sums: Sequence[_Sum]) -> list[Total]:
        counts, item_counts = defaultdict[str, int](int), defaultdict[tuple[str, str], int](int)
        billionths = defaultdict[tuple[str, str], int](int)
        for part in sums:
            key = self._name_key(by, part)
            counts[key] += part.with_substance if by == "substance" else part.seizures
            item_counts[key, part.unit] += part.items
            billionths[key, part.unit] += part.billionths
        amounts: dict[str, dict[str, Decimal]] = defaultdict(dict)
        for (key, unit), item_count in item_counts.items():
            if item_count > 0:
                amounts[key][unit] = Decimal(billionths[key, unit]).scaleb(-9)
        qualified, totals = self._add_up_qualified(by, sums), []
        for key, units in amounts.items():
            other = {unit[1:]: units[unit] for unit in units if unit}
            totals.append(Total(key, counts[key], units.get("", Decimal(0)), other, qualified.get(key, {})))
        return sorted(
            totals, key=lambda total: total.key if by == "month" else (-total.mass_g, -total.count, total.key)
        )

    def _add_up_qualified(self, by: str, sums: Iterable[_Sum]) -> dict[str, dict[str, dict[str, Decimal]]]:
        """Return `Total.qualified` for each key that has such amounts."""
        billionths = defaultdict[tuple[str, str, str], int](int)
        for part in sums:
            for qualifier in part.qualifiers.split():
                billionths[self._name_key(by, part), qualifier, part.unit[1:] or "g"] += part.billionths
        qualified: dict[str, dict[str, dict[str, Decimal]]] = {}
        for (key, qualifier, unit), amount in sorted(billionths.items()):
            if amount:  # days that were subtracted from their month leave nothing
                qualified.setdefault(key, {}).setdefault(qualifier, {})[unit] = Decimal(amount).scaleb(-9)
        return qualified

    def _name_key(self, by: str, part: _Sum) -> str:
        if by == "substance":
            return str(part.second)
        if by in ("unit", "credit"):
            agency, unit = self._workplaces[int(part.second)]
            return unit if by == "unit" else f"{part.first} {agency}"
        return part.first

    def _split_period(self) -> list[_Span]:
        """Return whole months and as few days as possible that add up to the period."""
        since_ms, until_ms = period_of(self._query)
        first_ms, end_ms = self._round_to_month(since_ms), self._round_to_month(until_ms)
        if until_ms - since_ms <= abs(first_ms - since_ms) + abs(until_ms - end_ms):
            return [self._period]
        spans = [_Span("month_totals", first_ms, end_ms)]
        if self._joined:  # the months' sums have them under a region or an author that does not match
            spans.append(_Span("seized", first_ms, end_ms, is_joined_only=True))
        for start_ms, stop_ms in ((since_ms, first_ms), (end_ms, until_ms)):
            if start_ms != stop_ms:
                sign = 1 if start_ms < stop_ms else -1
                spans.append(_Span("seized", min(start_ms, stop_ms), max(start_ms, stop_ms), sign))
        return spans

    def _round_to_month(self, time_ms: int) -> int:
        """Return the nearest start of a month."""
        if abs(time_ms) == ENDLESS_MS:
            return time_ms
        sql = f"SELECT {MONTH_START.format('?1')}"
        (start_ms,) = self._db.execute(sql, (time_ms,)).fetchone()
        (next_ms,) = self._db.execute(sql, (start_ms + _LONGEST_MONTH_MS,)).fetchone()
        return int(start_ms if time_ms - start_ms <= next_ms - time_ms else next_ms)

    def heaviest(self, most: int) -> list[PlacedMatch]:
        """Return the counted seizures that have the largest mass and are not closed, the latest first among equals."""
        conditions = self._is_counted, self._has_substance, self._closed, ("s.unit = ''", list[object]())
        source, values = self._source(self._period, *conditions, joins=self._needs_records or bool(self._closed[0]))
        sql = (
            f"SELECT (SELECT record FROM docs WHERE arrival = doc), grams, time_ms FROM (SELECT s.doc, s.at_ms time_ms,"  # noqa: S608
            f" total({_AMOUNT}) grams {source} GROUP BY s.at_ms, s.doc ORDER BY grams DESC, s.at_ms DESC LIMIT ?)"
        )
        rows = self._db.execute(sql, (*values, most))
        return [PlacedMatch(record, 0, round(grams * 1000), at_ms) for record, grams, at_ms in rows]

    def items(self, is_open: Condition) -> list[SeizedItem]:
        """Return the items that `totals` adds up. `is_open` is the condition that excludes closed records."""
        source, values = self._source(self._period, self._is_counted, self._has_substance, joins=True)
        sql = (
            "SELECT d.record, s.at_ms, s.region, s.counting, (SELECT unit FROM authors WHERE number = s.author),"  # noqa: S608
            f" s.is_marked, NOT {is_open[0] or 1}, s.n, s.substance, s.unit, s.billions * 1000000000 + s.ones,"
            f" s.billionths, (SELECT packed FROM seizure_values WHERE doc = s.doc) {source}"
        )
        return [*map(SeizedItem._make, self._db.execute(sql, [*is_open[1], *values]))]

    # -- reports of one event ---------------------------------------------------------------------

    def doubles(self) -> DoubleReports:
        """Return the second reports among the seizures, and the pairs that only one side calls the same."""
        if self._hidden:
            matching, groups = set[bytes](self.ids(marked_only=False)), self._groups
            counted_as = {record: first for record, first in self._repeated.items() if record in matching}
            possible = [pair for pair in groups.possible if matching.issuperset(pair)]
            return DoubleReports(counted_as, frozenset(counted_as), possible)
        query = self._query
        span = self._period._replace(table="double_reports")
        is_filtered = bool(query.asks_content or query.excluded or self._authors is not None)
        source, values = self._source(span, ("s.view = ?", [self._view]), joins=is_filtered)
        rows = self._db.execute(f"SELECT s.record, s.other, s.kind {source}", values).fetchall()
        sides = {(record, other) for record, other, kind in rows if kind == POSSIBLE}
        counted_as = {record: other for record, other, kind in rows if kind != POSSIBLE}
        to_compare = frozenset(record for record, _other, kind in rows if kind == REPEATED_WITH_MORE)
        possible = sorted((record, other) for record, other in sides if record < other and (other, record) in sides)
        return DoubleReports(counted_as, to_compare, possible)

    def facts(self, limit: int) -> list[SeizureFacts]:
        """Return the facts of the latest seizures that are not closed, including second reports."""
        source, values = self._comparable_source()
        sql = f"SELECT s.doc {source} AND s.plates IS NOT NULL ORDER BY s.at_ms DESC, s.doc DESC LIMIT ?"
        return self._read_facts([doc for (doc,) in self._db.execute(sql, (*values, limit))])

    def possibly_alike(self) -> list[SeizureFacts]:
        """Return the facts of the counted seizures that may resemble another."""
        source, values = self._comparable_source()
        is_counted, more_values = self._is_counted
        return self._read_facts([*self._select_possibly_alike(f"{source} AND {is_counted}", [*values, *more_values])])

    def _select_possibly_alike(self, source: str, values: Sequence[object]) -> set[int]:
        """Return the arrivals of the reports in a `_source` that are alike to another, and of a few more.

        Reading rows into Python costs several times as much as reading whole columns. So the plates are read as a
        column, and items only in the regions where a report names no plate. Elsewhere amounts make no reports alike.
        """
        sql = (
            "SELECT json_group_array(s.doc), json_group_array(s.at_ms), json_group_array(s.plates),"
            f" json_group_array(DISTINCT s.region) FILTER (WHERE s.plates = '') {source} AND s.plates IS NOT NULL"
        )
        *columns, regions = self._db.execute(sql, values).fetchone()
        docs = select_by_plate(*map(json.loads, columns))
        if regions != "[]":
            sql = (
                "SELECT s.doc, s.at_ms, s.plates != '', s.region || s.substance,"  # noqa: S608
                f" iif(s.with_substance, {_AMOUNT}, NULL) {source}"
                " AND s.region IN (SELECT value FROM json_each(?)) ORDER BY s.at_ms, s.doc, s.n"
            )
            docs |= select_by_amount(self._db.execute(sql, (*values, regions)))
        return docs

    def _read_facts(self, docs: list[int]) -> list[SeizureFacts]:
        return [
            SeizureFacts(record, agency, unit, at_ms, region, plates.split(), sum_amounts(row[6:] for row in rows))
            for (record, agency, unit, at_ms, region, plates), rows in groupby(
                self._db.execute(_FACTS, (json.dumps(docs),)), key=lambda row: row[:6]
            )
        ]

    # -- conditions -------------------------------------------------------------------------------

    def _comparable_source(self) -> Condition:
        """Return the `_source` of all items of the seizures that are compared."""
        is_visible: Condition = ("1" if self._query.marked else "NOT s.is_marked", [])
        joins = bool(self._needs_records or self._query.substances or self._closed[0])
        return self._source(self._period, is_visible, self._closed, joins=joins)

    def _source(self, span: _Span, *conditions: Condition, joins: bool) -> Condition:
        """Return FROM and WHERE for the matching rows `s` of a span that meet the conditions, and the parameters.

        With `joins`, each row has its record as `d`, and the whole query applies. Otherwise only its types, regions
        and authors do, which needs no record.
        """
        tables, query = f"{span.table} s", self._query
        parts: list[Condition] = [("s.at_ms >= ? AND s.at_ms < ?", [span.since_ms, span.until_ms]), *conditions]
        if span.is_joined_only:
            tables = f"docs d CROSS JOIN {tables} ON s.at_ms = d.at_ms AND s.doc = d.arrival"
            parts.append(self._is_joined("d.arrival"))
        elif joins:
            where, values = self._record_conditions()
            parts.append((" AND ".join(where), values))
            if self._is_selective:
                tables = f"docs d CROSS JOIN {tables} ON s.at_ms = d.at_ms AND s.doc = d.arrival"
            else:
                tables += " CROSS JOIN docs d ON d.arrival = s.doc"
        else:
            filters: list[Condition] = [("0" if query.types and not "seizure".startswith(query.types) else "1", [])]
            if query.regions:
                filters.append(_is_one_of("s.region", query.regions))
            if self._authors is not None:
                numbers, parameters = select_authors(query, self._authors)
                filters.append((f"s.author IN ({numbers})", parameters))
            matches = _join_conditions(filters, "AND")
            may_be_joined = self._joined and span.table != "month_totals"
            parts.append(_join_conditions([matches, self._is_joined("s.doc")], "OR") if may_be_joined else matches)
        where_sql, values = _join_conditions(parts, "AND")
        return f"FROM {tables} WHERE {where_sql}", values

    def _record_conditions(self) -> tuple[list[str], list[object]]:
        """Return the conditions on `docs d` for the selected reports, and their parameters."""
        query = self._query
        if not self._joined:
            return seizure_conditions(query, self._now_ms, self._authors, self._db, self._closed)
        own_part = Query(since_ms=query.since_ms, until_ms=query.until_ms, substances=query.substances)
        where, values = build_filters(own_part, self._now_ms, None, self._db)
        sql, more_values = _join_conditions([self._speaks_for_event, self._is_joined("d.arrival")], "OR")
        return [*where, sql], [*values, *more_values]

    @cached_property
    def _speaks_for_event(self) -> Condition:
        """The condition that the report `d` matches in everything but the period and the drugs."""
        query = replace(self._query, since_ms=None, until_ms=None, substances=())
        where, values = seizure_conditions(query, self._now_ms, self._authors, self._db, self._closed)
        return " AND ".join(where), values

    @cached_property
    def _joined(self) -> dict[bytes, int]:
        """The reports that do not match, although another report of their seizure does, with their arrivals."""
        query = self._query
        if not (self._is_selective or query.regions or query.statuses or self._authors is not None):
            return {}
        sql = f"SELECT record, other FROM double_reports WHERE view = ? AND kind != {POSSIBLE}"  # noqa: S608
        counted_as = self._repeated if self._hidden else dict(self._db.execute(sql, (self._view,)))
        if not counted_as and not query.matched_elsewhere:
            return {}
        matches, values = self._speaks_for_event
        sql = f"SELECT d.record FROM linked_reports l CROSS JOIN docs d ON d.arrival = l.doc WHERE {matches}"  # noqa: S608
        matching = {record for (record,) in self._db.execute(sql, values)}
        outside = {bytes(doc.entry.id): doc.arrival for doc in docs_of_entries(self._db, query.matched_elsewhere)}
        events = {counted_as.get(record, record) for record in matching | outside.keys()}
        joined = (events | {record for record, first in counted_as.items() if first in events}) - matching
        sql = (
            "SELECT record, arrival FROM docs d"
            " WHERE arrival = coalesce(?, (SELECT doc FROM linked_reports WHERE record = ?))"
            " AND d.type = 'seizure' AND d.counts AND NOT d.retracted AND (? OR NOT d.marked_ms)"
        )
        return dict(
            row for record in joined for row in self._db.execute(sql, (outside.get(record), record, query.marked))
        )

    def _is_joined(self, column: str) -> Condition:
        return f"{column} IN (SELECT value FROM json_each(?))", [json.dumps([*self._joined.values()])]  # noqa: S608

    @cached_property
    def _is_counted(self) -> Condition:
        """The condition that a row's report is not hidden, and that no other counts in its place."""
        if not self._hidden:
            return "s.views & ?", [self._view]
        self._db.create_function("is_left_out", 1, {*self._repeated, *self._hidden}.__contains__)
        return "NOT is_left_out(d.record)", []

    @cached_property
    def _has_substance(self) -> Condition:
        return _is_one_of("s.substance", self._query.substances) if self._query.substances else ("", [])

    @cached_property
    def _groups(self) -> SeizureGroups:
        return group_events(self._db, self._hidden, marked=self._query.marked)

    @cached_property
    def _repeated(self) -> dict[bytes, bytes]:
        return {record: first for record, first in self._groups.counted_as.items() if record != first}

    @cached_property
    def _workplaces(self) -> dict[int, tuple[str, str]]:
        """The agency and unit of each author, by number."""
        return {row[0]: row[1:] for row in self._db.execute("SELECT number, agency, unit FROM authors")}


def _is_one_of(column: str, choices: Collection[object]) -> Condition:
    return f"{column} IN ({', '.join('?' * len(choices))})", list(choices)


def _join_conditions(conditions: Sequence[Condition], operator: str) -> Condition:
    """Join the conditions that are not empty with AND or OR."""
    sql = f" {operator} ".join(f"({condition})" for condition, _values in conditions if condition)
    return f"({sql})", [value for _condition, values in conditions for value in values]
