"""Figures of seizures by any one or two things, and against the period before. They count what `stats` counts."""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from datetime import date
from decimal import Decimal
from functools import cache, partial
from typing import Any, Final, NamedTuple

from keys.errors import UsageError
from ledger.search.language.text_groups import MEANINGS, find_meaning
from ledger.search.query import split_query
from node.api.calls.seizures import StatsRequest
from node.api.request import send
from node.app.analysis.figures import SeizedAmounts
from node.app.analysis.groupings import (
    CLOSED,
    COLUMNS,
    GROUPINGS,
    NO_VALUE,
    PERIODS,
    find_own_field,
    is_free_text,
    name_key,
    title_of,
    to_period_key,
    to_text_key,
)
from node.app.analysis.periods import words_for_period_before
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.reading.reader import agency_titles
from node.app.records.stats import StatsResult, count_seizures
from node.client import Node
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.notices import Notice
from node.text.summaries import label_sealed
from protocol.zone import ZONE_OFFSET_S

type _Item = Sequence[Any]  # a row of `StatsAnswer["items"]`
_RECORD, _AT_MS, _IS_SEALED, _MEASURE, _WHOLE, _BILLIONTHS, _FIRST_FIELD = 0, 1, 5, 7, 8, 9, 10
_DAY_MS: Final = 86_400_000
_EPOCH: Final = date(1970, 1, 1).toordinal()
ALL: Final = "(all)"  # the key of a row or a column of totals


@dataclass(slots=True)
class SeizureTally:
    """Some seizures, and what was seized in them."""

    times_ms: dict[bytes, int] = field(default_factory=dict)  # by record
    billionths: dict[str, int] = field(default_factory=dict)  # by measure
    has_plain: bool = False  # not all of them are sealed

    @property
    def count(self) -> int:
        return len(self.times_ms)

    @property
    def mass_g(self) -> Decimal:
        return _to_decimal(self.billionths.get("", 0))

    @property
    def amounts(self) -> SeizedAmounts:
        other = {measure[1:]: _to_decimal(amount) for measure, amount in sorted(self.billionths.items()) if measure}
        return SeizedAmounts(self.count, self.mass_g, other)


class Group(NamedTuple):
    """A row or a column."""

    key: str
    code: str  # for programs: the key, or the commonest form of a free text
    name: str  # for people
    is_sealed: bool = False  # only sealed records support it

    @property
    def title(self) -> str:
        return label_sealed(self.name, is_sealed=self.is_sealed)


@dataclass(frozen=True, slots=True)
class Breakdown:
    by: tuple[str, ...]
    rows: Sequence[Group]  # by time; or the largest first, or with `before` those that have risen most
    columns: Sequence[Group]
    cells: Mapping[tuple[str, str], SeizureTally]
    before: Mapping[tuple[str, str], SeizureTally] | None

    def tally(self, row: str = ALL, column: str = ALL, *, is_before: bool = False) -> SeizureTally:
        return ((self.before or {}) if is_before else self.cells).get((row, column)) or SeizureTally()

    def change(self, row: str = ALL) -> int:
        """Return by how many seizures a row has risen."""
        return self.tally(row).count - self.tally(row, is_before=True).count

    def is_sealed(self, row: str = ALL, column: str = ALL) -> bool:
        """Return whether only sealed records support a row, a column or a cell, in both periods."""
        return not (self.tally(row, column).has_plain or self.tally(row, column, is_before=True).has_plain)

    @property
    def has_overlap(self) -> bool:
        """Whether some seizure is in several rows or columns, so that their numbers add up to more than the total."""
        in_rows, in_columns = (
            (self.tally(row.key) for row in self.rows),
            (self.tally(ALL, one.key) for one in self.columns),
        )
        return any(sum(tally.count for tally in side) > self.tally().count for side in (in_rows, in_columns))


@dataclass(frozen=True, slots=True)
class CountedItems:
    """All that the tables of one question are made from."""

    stats: StatsResult
    by: tuple[str, ...]
    items_before: Sequence[_Item] | None
    query_before: str
    agency_titles: Mapping[str, str]

    def tabulate(self, by: Sequence[str] = ()) -> Breakdown:
        """Return the table, or another one by a period and one of the same groupings."""
        by, fields = tuple(by or self.by), _list_fields(self.by)
        readers = [_KeyReader(grouping, fields) for grouping in by]
        cells = _add_up(self.stats.answer["items"], readers)
        before = None if self.items_before is None or PERIODS.keys() & by[:1] else _add_up(self.items_before, readers)
        table = Breakdown(by, (), (), cells, before)
        row_keys, column_keys = {row for row, _column in (*cells, *(before or ()))}, {column for _row, column in cells}
        rows = readers[0].list_groups(row_keys, table.tally, self.agency_titles)
        if before is not None:
            rows.sort(
                key=lambda row: (
                    _is_rest(row),
                    -table.change(row.key),
                    table.tally(row.key, is_before=True).mass_g - table.tally(row.key).mass_g,
                )
            )
        columns = readers[-1].list_groups(column_keys, lambda key: table.tally(ALL, key), self.agency_titles)
        rows = [row._replace(is_sealed=table.is_sealed(row.key)) for row in rows]
        columns = [column._replace(is_sealed=table.is_sealed(ALL, column.key)) for column in columns]
        return replace(table, rows=rows, columns=columns)


def load_counted_items(session: Session, node: Node, words: str, by: Sequence[str], *, compares: bool) -> CountedItems:
    """Load what a table needs. `by` is a result of `read_groupings`. Raises UsageError."""
    if compares and by[0] in PERIODS:
        raise UsageError("rows of time cannot be compared with the period before; group them by something else first")
    stats = count_seizures(session, node, words, by=_doubts_by(by), values_of=_list_fields(by))
    own_fields = {*stats.answer["own_fields"]}
    if (meant := [name if name in GROUPINGS else find_own_field(name, own_fields) for name in by]) != [*by]:
        return load_counted_items(session, node, words, meant, compares=compares)
    _warn_of_group_names(stats.query)
    items_before, query_before = None, words_for_period_before(stats.query, wall_ms()) if compares else ""
    if compares and not query_before:
        raise UsageError("a comparison needs a period that has begun, such as since:2026-07 or 'this quarter'")
    if compares:
        request = StatsRequest(words=query_before, by="substance", values_of=_list_fields(by), **session.purpose())
        items_before = send(node, request)["items"]
    return CountedItems(stats, tuple(by), items_before, query_before, agency_titles(node))


def list_totals(table: Breakdown) -> list[dict[str, Any]]:
    """Return the rows for programs: one for each row, or with two groupings for each cell that has a seizure."""
    totals = []
    for row in table.rows:
        for column in table.columns or [Group(ALL, "", "")]:
            now, before = (table.tally(row.key, column.key, is_before=is_before) for is_before in (False, True))
            total: dict[str, Any] = {"key": row.code, "name": row.name, **asdict(now.amounts)}
            total |= {"column": column.code, "column_name": column.name} if table.columns else {}
            total |= {} if table.before is None else {"before": asdict(before.amounts)}
            total |= {"sealed": True} if table.is_sealed(row.key, column.key) else {}
            totals += [total] if now.count or before.count else []
    return totals


def _warn_of_group_names(query: str) -> None:
    """Words select by text, so those of a group such as "fuel tank" do not find its other spellings."""
    words = " ".join(term for term, _is_phrase in split_query(query)[0])
    for grouping in MEANINGS if words else ():
        if key := find_meaning(grouping, words):
            text = _("Only seizures with these very words are counted. For all of «{group}», group by: {field}")
            notify(Notice(text.format(group=name_key(grouping, key, {}), field=title_of(grouping)), is_alarm=True))


def _doubts_by(by: Sequence[str]) -> str:
    """Figures by agency also say what one agency has reported in another's name."""
    return "agency" if "agency" in by else "substance"


def _list_fields(by: Iterable[str]) -> list[str]:
    return [name for name in by if name not in COLUMNS and name not in PERIODS]


class _KeyReader:
    """Gives items their keys for one grouping, and counts how each free text is spelt."""

    def __init__(self, grouping: str, fields: Sequence[str]) -> None:
        self._grouping = grouping
        self._position = _FIRST_FIELD + fields.index(grouping) if grouping in fields else COLUMNS.get(grouping, _AT_MS)
        self._text_key, self._day_key = cache(partial(to_text_key, grouping)), cache(self._find_day_key)
        self._spellings = Counter[str]()

    def keys_of(self, item: _Item) -> Iterable[str]:
        value = item[self._position]
        if self._position == _AT_MS:
            return (self._day_key((value + ZONE_OFFSET_S * 1000) // _DAY_MS),)
        if self._position < _FIRST_FIELD:
            return (value,)
        if value is None:
            return (CLOSED,)
        for text in value:
            self._spellings[text] += 1
        return {*map(self._text_key, value)} or (NO_VALUE,)

    def _find_day_key(self, day: int) -> str:
        is_in_calendar = 0 < _EPOCH + day <= date.max.toordinal()
        return to_period_key(self._grouping, date.fromordinal(_EPOCH + day)) if is_in_calendar else NO_VALUE

    def list_groups(
        self, keys: Iterable[str], tally_of: Callable[[str], SeizureTally], titles: Mapping[str, str]
    ) -> list[Group]:
        rarest_first = sorted(self._spellings, key=lambda text: (self._spellings[text], text))
        commonest = {self._text_key(text): text for text in rarest_first}
        groups = [
            Group(key, commonest[key], commonest[key])
            if is_free_text(self._grouping, key)
            else Group(key, key, name_key(self._grouping, key, titles))
            for key in sorted({*keys} - {ALL})
        ]
        if self._grouping in COLUMNS:  # as the index orders its sums
            groups.sort(key=lambda group: (-tally_of(group.key).mass_g, -tally_of(group.key).count))
        elif self._grouping not in PERIODS:
            groups.sort(key=lambda group: (_is_rest(group), -tally_of(group.key).count, -tally_of(group.key).mass_g))
        return groups


def _is_rest(group: Group) -> bool:
    return group.key in (NO_VALUE, CLOSED)


def _add_up(items: Iterable[_Item], readers: Sequence[_KeyReader]) -> dict[tuple[str, str], SeizureTally]:
    cells = defaultdict[tuple[str, str], SeizureTally](SeizureTally)
    for item in items:
        record, at_ms, measure = item[_RECORD], item[_AT_MS], item[_MEASURE]
        amount, columns = item[_WHOLE] * 10**9 + item[_BILLIONTHS], readers[1].keys_of(item) if readers[1:] else ()
        for row in (ALL, *readers[0].keys_of(item)):
            for column in (ALL, *columns):
                tally = cells[row, column]
                tally.times_ms[record] = at_ms
                tally.has_plain |= not item[_IS_SEALED]
                tally.billionths[measure] = tally.billionths.get(measure, 0) + amount
    return dict(cells)


def _to_decimal(billionths: int) -> Decimal:
    return Decimal(f"{Decimal(billionths).scaleb(-9).normalize():f}")
