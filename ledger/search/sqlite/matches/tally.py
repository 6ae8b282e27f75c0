"""Counts the matches of a search by the index's columns, and lists the first. No record is read for it.

SQLite returns each column as one JSON array, because a Python row for each match would cost more than finding it.
"""

import json
import sqlite3
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Mapping
from datetime import MAXYEAR, datetime, time
from typing import Final

from ledger.search.index import MatchKind, MatchOrder, MatchTally
from ledger.search.language.periods import month_start
from ledger.search.query import Query
from ledger.search.sqlite.matches.order import IS_HIDDEN, REGION, TIME_MS, select_first
from ledger.search.sqlite.seizures.rows import IS_FIRST_OF_SUBSTANCE
from protocol.zone import ZONE, local

_DOCS: Final = "FROM json_each(:docs) j CROSS JOIN docs d ON d.arrival = j.value"
_COLUMNS: Final = (
    f"SELECT json_group_array(d.type), json_group_array({REGION}), json_group_array(d.author),"
    f" json_group_array({TIME_MS}), json_group_array(d.arrival) FILTER (WHERE NOT {IS_HIDDEN}) {_DOCS}"
)
_SUBSTANCES: Final = (
    "SELECT json_group_array(i.substance) FROM json_each(?) j CROSS JOIN items i ON i.doc = j.value"  # noqa: S608
    f" WHERE {IS_FIRST_OF_SUBSTANCE}"
)
_MARKED_IDS: Final = f"SELECT d.record {_DOCS} WHERE d.marked_ms ORDER BY d.arrival"
_HAS_STEPS: Final = (  # that a marked record has remarks is hidden like its content
    f"SELECT 1 {_DOCS} CROSS JOIN steps s ON s.record = d.record"
    f" WHERE s.type NOT IN ('receipt', 'read') AND NOT {IS_HIDDEN} LIMIT 1"
)


def tally_matches(
    db: sqlite3.Connection, kinds: Mapping[int, MatchKind], query: Query, order: MatchOrder
) -> MatchTally:
    """Do what `SearchIndex.tally` describes."""
    lone_count = sum(map({MatchKind.LONE_STEP, MatchKind.LONE_STEP_ALIKE}.__contains__, filter(None, kinds.values())))
    first = select_first(db, kinds, query, order)
    stepped = db.execute(_HAS_STEPS, _build_values(first, query)).fetchone()
    return MatchTally(
        first=[*first.values()],
        total=len(kinds) - lone_count,
        counts=_count_values(db, kinds, query),
        marked=[row[0] for row in db.execute(_MARKED_IDS, _build_values(kinds, query))] if query.marked else [],
        has_steps=bool(lone_count or stepped),
    )


def _build_values(docs: Iterable[int], query: Query) -> dict[str, object]:
    return {"docs": json.dumps([*docs]), "hides": not query.marked}


def _count_values(db: sqlite3.Connection, docs: Iterable[int], query: Query) -> dict[str, dict[str, int]]:
    *columns, unhidden_docs = db.execute(_COLUMNS, _build_values(docs, query)).fetchone()
    types, regions, authors, times_ms = map(json.loads, columns)
    units = dict(db.execute("SELECT number, unit FROM authors"))
    (substances,) = db.execute(_SUBSTANCES, (unhidden_docs,)).fetchone()
    return {
        "type": _count_texts(types),
        "region": _count_texts(regions),
        "unit": _count_texts(map(units.__getitem__, authors)),
        "month": _count_months(times_ms),
        "substance": _count_texts(json.loads(substances)),
    }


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
            next_month = datetime.combine(month_start(day, 1), time(), ZONE)
            end = bisect_left(ordered, int(next_month.timestamp()) * 1000, start)
        counts[f"{day.year}-{day.month:02}"], start = end - start, end
    return counts
