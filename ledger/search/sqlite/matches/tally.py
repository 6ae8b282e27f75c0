"""Sorts and counts the matches of a search by the index's columns. No record is read for it.

SQLite returns each column as one JSON array, because a Python row for each match would cost more than finding it.
"""

import json
import sqlite3
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from datetime import MAXYEAR, datetime
from heapq import nlargest
from itertools import islice
from typing import Final, NamedTuple

from ledger.search.index import MatchKind, MatchOrder, MatchTally, PlacedMatch
from ledger.search.query import Query
from ledger.search.sqlite.conditions import ENDLESS_MS
from ledger.search.sqlite.matches.finder import read_ids
from ledger.search.sqlite.seizures.rows import IS_FIRST_OF_SUBSTANCE
from protocol.zone import ZONE, local

_MASS_MG_MAX: Final = 2**62  # another agency may write any number
_RETRACTED_RANK: Final = 3
_ANY_TIME_MS: Final = (-ENDLESS_MS, ENDLESS_MS)
_TIME_MS: Final = "iif(d.marked_ms AND :hides, d.marked_ms, d.at_ms)"
_COLUMNS: Final = (
    "SELECT json_group_array(d.arrival), json_group_array(d.type), json_group_array(d.author),"  # noqa: S608
    f" json_group_array({_TIME_MS}),"
    " json_group_array(iif(d.marked_ms AND :hides, '', d.region)),"
    " json_group_array(d.arrival) FILTER (WHERE d.retracted AND NOT (d.marked_ms AND :hides)),"
    " json_group_array(d.arrival) FILTER (WHERE d.marked_ms)"
    f" FROM json_each(:docs) j CROSS JOIN docs d ON d.arrival = j.value WHERE {_TIME_MS} BETWEEN :first AND :last"
)
_ITEMS: Final = "FROM json_each(:docs) j CROSS JOIN items i ON i.doc = j.value"
_SUBSTANCES: Final = f"SELECT json_group_array(i.substance) {_ITEMS} WHERE {IS_FIRST_OF_SUBSTANCE}"
_MASSES: Final = (
    f"SELECT json_group_array(i.doc), json_group_array(i.mass_g), json_group_array(i.mass_ng) {_ITEMS}"  # noqa: S608
    " WHERE i.mass_g IS NOT NULL AND (:wanted = '[]' OR i.substance IN (SELECT value FROM json_each(:wanted)))"
)
_HAS_STEPS: Final = (  # that a marked record has remarks is hidden like its content
    "SELECT 1 FROM json_each(:docs) j CROSS JOIN docs d ON d.arrival = j.value CROSS JOIN steps s"
    " ON s.record = d.record WHERE s.type NOT IN ('receipt', 'read') AND NOT (d.marked_ms AND :hides) LIMIT 1"
)


class _Columns(NamedTuple):
    """The first five have a value for each record. The last two list arrival numbers."""

    docs: list[int]
    types: list[str]
    authors: list[int]
    times_ms: list[int]
    regions: list[str]
    retracted: list[int]
    marked: list[int]


def tally_matches(
    db: sqlite3.Connection, kinds: Mapping[int, MatchKind], query: Query, order: MatchOrder
) -> MatchTally:
    """Do what `Index.tally` describes."""
    lone_count = sum(map({MatchKind.LONE_STEP, MatchKind.LONE_STEP_ALIKE}.__contains__, filter(None, kinds.values())))
    counted = _read_columns(db, islice(kinds, order.counts_max), query)
    has_all_counts = order.counts_max is None or len(kinds) <= order.counts_max
    columns = counted if has_all_counts else _read_columns(db, kinds, query, _bound_dates(counted, kinds, query, order))
    keys: Sequence[int | str]
    if order.by == "amount":
        masses = db.execute(_MASSES, _build_item_values(columns, query)).fetchone()
        keys = _add_up_masses(columns.docs, *map(json.loads, masses))
    else:
        keys = columns.times_ms if order.by == "date" else _list_texts(db, columns)[order.by]
    ranks = _rank(columns, kinds)
    positions = _select_first(columns, ranks, keys, order)
    first_docs = [columns.docs[position] for position in positions]
    marked_docs = sorted(columns.marked) if query.marked else []
    ids = read_ids(db, [*first_docs, *marked_docs])
    stepped = db.execute(_HAS_STEPS, {"docs": json.dumps(first_docs), "hides": not query.marked}).fetchone()
    return MatchTally(
        first=[
            PlacedMatch(ids[doc], ranks.get(doc, 0), keys[position], columns.times_ms[position])
            for doc, position in zip(first_docs, positions, strict=True)
        ],
        total=len(kinds) - lone_count,
        counts=_count_values(db, counted, query),
        marked=[ids[doc] for doc in marked_docs],
        has_all_counts=has_all_counts,
        has_steps=bool(lone_count or stepped),
    )


def _read_columns(
    db: sqlite3.Connection, docs: Iterable[int], query: Query, period_ms: tuple[int, int] = _ANY_TIME_MS
) -> _Columns:
    """Return the columns of those of the records whose dates lie in the period, which includes both its ends."""
    values = {"docs": json.dumps([*docs]), "hides": not query.marked, "first": period_ms[0], "last": period_ms[1]}
    return _Columns(*map(json.loads, db.execute(_COLUMNS, values).fetchone()))


def _bound_dates(sample: _Columns, kinds: Mapping[int, MatchKind], query: Query, order: MatchOrder) -> tuple[int, int]:
    """Return a period in which all the first matches lie: a match that a sample already outranks is not among them."""
    ranks = _rank(sample, kinds)
    times_ms = sorted(at_ms for doc, at_ms in zip(sample.docs, sample.times_ms, strict=True) if doc not in ranks)
    if order.by != "date" or query.marked or not 0 < order.limit <= len(times_ms):
        return _ANY_TIME_MS  # with a purpose, all the marked matches must be listed for the log
    return (-ENDLESS_MS, times_ms[order.limit - 1]) if order.ascending else (times_ms[-order.limit], ENDLESS_MS)


def _rank(columns: _Columns, kinds: Mapping[int, MatchKind]) -> dict[int, int]:
    """Return the `PlacedMatch.rank` of those records for which it is not 0."""
    ranks = {doc: 2 if kinds[doc].is_earlier else 1 for doc in filter(kinds.__getitem__, columns.docs)}
    return ranks | dict.fromkeys(columns.retracted, _RETRACTED_RANK)


def _list_texts(db: sqlite3.Connection, columns: _Columns) -> dict[str, list[str]]:
    units = list(map(dict(db.execute("SELECT number, unit FROM authors")).__getitem__, columns.authors))
    return {"type": columns.types, "region": columns.regions, "unit": units}


def _build_item_values(columns: _Columns, query: Query) -> dict[str, str]:
    """Return the parameters of a query on the items of these records, except on those that are hidden."""
    docs = columns.docs if query.marked or not columns.marked else sorted({*columns.docs} - {*columns.marked})
    return {"docs": json.dumps(docs), "wanted": json.dumps(query.substances)}


def _count_values(db: sqlite3.Connection, columns: _Columns, query: Query) -> dict[str, dict[str, int]]:
    counts = {name: _count_texts(column) for name, column in _list_texts(db, columns).items()}
    (substances,) = db.execute(_SUBSTANCES, _build_item_values(columns, query)).fetchone()
    return counts | {"month": _count_months(columns.times_ms), "substance": _count_texts(json.loads(substances))}


def _select_first(
    columns: _Columns, ranks: Mapping[int, int], keys: Sequence[int | str], order: MatchOrder
) -> list[int]:
    """Return the positions of the first matches, and of those that only their ids would tell from the last of them."""
    sort_keys = keys
    if order.ascending:
        descending = sorted(dict.fromkeys(keys), reverse=True)
        sort_keys = list(map({key: number for number, key in enumerate(descending)}.__getitem__, keys))
    places = list(zip([-ranks.get(doc, 0) for doc in columns.docs], sort_keys, columns.times_ms, strict=True))
    first_places = set(nlargest(order.limit, places))
    return [position for position, place in enumerate(places) if place in first_places]


def _add_up_masses(docs: list[int], item_docs: list[int], grams: list[int], nanograms: list[int]) -> list[int]:
    """Return the mass of each record in milligrams, from the masses of their items."""
    sums_mg = dict.fromkeys(docs, 0.0)
    for doc, whole_g, rest_ng in zip(item_docs, grams, nanograms, strict=True):
        sums_mg[doc] += whole_g * 1e3 + rest_ng / 1e6
    return [min(round(sum_mg), _MASS_MG_MAX) for sum_mg in sums_mg.values()]


def _count_texts(texts: Iterable[str]) -> dict[str, int]:
    return {text: count for text, count in Counter(texts).items() if text}


def _count_months(times_ms: Iterable[int]) -> dict[str, int]:
    """Count the times in each month. Only the first of each month is converted."""
    ordered, counts, start = sorted(times_ms), {}, 0
    while start < len(ordered):
        day = local(ordered[start])
        if (day.year, day.month) == (MAXYEAR, 12):  # any later time is shown as this month
            end = len(ordered)
        else:
            next_month = datetime(day.year + day.month // 12, day.month % 12 + 1, 1, tzinfo=ZONE)
            end = bisect_left(ordered, int(next_month.timestamp()) * 1000, start)
        counts[f"{day.year}-{day.month:02}"], start = end - start, end
    return counts
