"""Sorts and counts the matches of a search by the index's columns. No record is read for it.

SQLite returns each column as one JSON array, because a Python row for each match would cost more than finding it.
"""

import json
import sqlite3
from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from heapq import nlargest
from typing import Final, NamedTuple

from ledger.search.index import MatchKind, MatchOrder, MatchTally, PlacedMatch
from ledger.search.query import Query
from ledger.search.sqlite.matches.finder import read_ids
from ledger.search.sqlite.seizures.rows import IS_FIRST_OF_SUBSTANCE
from protocol.zone import local

_MASS_MG_MAX: Final = 2**62  # another agency may write any number
_RETRACTED_RANK: Final = 3
_COLUMNS: Final = (
    "SELECT json_group_array(d.arrival), json_group_array(d.type), json_group_array(d.author),"
    " json_group_array(iif(d.marked_ms AND :hides, d.marked_ms, d.at_ms)),"
    " json_group_array(iif(d.marked_ms AND :hides, '', d.region)),"
    " json_group_array(d.arrival) FILTER (WHERE d.retracted AND NOT (d.marked_ms AND :hides)),"
    " json_group_array(d.arrival) FILTER (WHERE d.marked_ms)"
    " FROM json_each(:docs) j CROSS JOIN docs d ON d.arrival = j.value"
)
_ITEMS: Final = "FROM json_each(:docs) j CROSS JOIN items i ON i.doc = j.value"
_SUBSTANCES: Final = f"SELECT json_group_array(i.substance) {_ITEMS} WHERE {IS_FIRST_OF_SUBSTANCE}"
_MASSES: Final = (
    f"SELECT json_group_array(i.doc), json_group_array(i.mass_g), json_group_array(i.mass_ng) {_ITEMS}"  # noqa: S608
    " WHERE i.mass_g IS NOT NULL AND (:wanted = '[]' OR i.substance IN (SELECT value FROM json_each(:wanted)))"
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
    values = {"docs": json.dumps([*kinds]), "hides": not query.marked, "wanted": json.dumps(query.substances)}
    columns = _Columns(*map(json.loads, db.execute(_COLUMNS, values).fetchone()))
    if columns.marked and not query.marked:
        values["docs"] = json.dumps(sorted(kinds.keys() - columns.marked))
    units = list(map(dict(db.execute("SELECT number, unit FROM authors")).__getitem__, columns.authors))
    texts = {"type": columns.types, "region": columns.regions, "unit": units}
    keys: Sequence[int | str] = texts.get(order.by, columns.times_ms)
    if order.by == "amount":
        keys = _add_up_masses(columns.docs, *map(json.loads, db.execute(_MASSES, values).fetchone()))
    counts = {name: _count_texts(column) for name, column in texts.items()}
    counts["month"] = _count_months(columns.times_ms)
    counts["substance"] = _count_texts(json.loads(db.execute(_SUBSTANCES, values).fetchone()[0]))
    ranks = {doc: 2 if kind.is_earlier else 1 for doc, kind in kinds.items() if kind}
    ranks |= dict.fromkeys(columns.retracted, _RETRACTED_RANK)
    positions = _select_first(columns, ranks, keys, order)
    ids = read_ids(db, [*(columns.docs[position] for position in positions), *(columns.marked if query.marked else ())])
    first = [
        PlacedMatch(ids[doc := columns.docs[position]], ranks.get(doc, 0), keys[position], columns.times_ms[position])
        for position in positions
    ]
    return MatchTally(first, len(columns.docs), counts, [ids[doc] for doc in sorted(columns.marked) if query.marked])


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
    """Count the times in each month. Only a few are converted, to find where the months end."""
    ordered, counts, start = sorted(times_ms), {}, 0
    while start < len(ordered):
        month = _name_month(ordered[start])
        end = bisect_right(ordered, month, start, key=_name_month)
        counts[month], start = end - start, end
    return counts


def _name_month(time_ms: int) -> str:
    return local(time_ms).isoformat()[:7]
