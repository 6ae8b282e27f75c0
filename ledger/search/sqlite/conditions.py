"""Translates queries into SQL conditions on the records' table, `docs d`."""

import json
import sqlite3
from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import cos, isqrt, radians
from typing import Final

from ledger.records.case_words import HANDED_OVER
from ledger.records.workflow import distance_m
from ledger.search.index import MatchKind
from ledger.search.query import Query
from ledger.search.sqlite.current_words import HIDDEN_ENTRIES, IS_STEP_CURRENT
from ledger.search.sqlite.docs_table import docs_of_entries
from ledger.search.sqlite.work_rows import IS_SUPERSEDED

type Condition = tuple[str, list[object]]  # an SQL condition and its parameters
_MATCHED: Final = (  # a record, if its present fields or one of its remarks match
    "d.arrival IN (SELECT rowid FROM words WHERE words MATCH ? AND rowid NOT IN (SELECT doc FROM rewritten)"  # noqa: S608
    " UNION ALL SELECT rowid FROM current_words WHERE current_words MATCH ?"
    " UNION ALL SELECT s.doc FROM steps s CROSS JOIN docs d ON d.arrival = s.doc"
    f" WHERE s.arrival IN (SELECT rowid FROM words WHERE words MATCH ?) AND {IS_STEP_CURRENT}"
    f" AND s.arrival NOT IN ({HIDDEN_ENTRIES})"
    " UNION ALL SELECT value FROM json_each(?))"
)
# For a marked record only the time of writing is public; the time that it states is hidden.
_PUBLIC_TIME_MS: Final = "iif(d.marked_ms > 0, d.marked_ms, d.at_ms)"
_HAS_STATUS: Final = "instr(' ' || d.status || ' ', ' ' || ? || ' ') > 0"
_UNEXPIRED_ALERTS: Final = "SELECT doc FROM work w INDEXED BY work_end WHERE type = 'alert' AND end_ms > ?"
_CANDIDATES_MIN: Final = 10_000  # so many are always worth listing, since matches are seldom spread evenly
_TYPES_MAX: Final = 100  # SQLite joins at most 500 queries
_VOID: Final = "SELECT arrival FROM docs INDEXED BY docs_void WHERE NOT counts"
_OF_TYPE: Final = "SELECT arrival FROM docs INDEXED BY docs_type WHERE counts AND type >= ? AND type < ?"
_MARKED: Final = (
    "SELECT arrival FROM docs INDEXED BY docs_marked WHERE marked_ms > 0 AND marked_ms >= ? AND marked_ms < ?"
)
_DATED: Final = (
    "SELECT doc FROM seized WHERE at_ms >= ? AND at_ms < ? UNION ALL SELECT arrival FROM docs INDEXED BY docs_dated"
    " WHERE (type != 'seizure' OR retracted) AND at_ms >= ? AND at_ms < ?"
)
ENDLESS_MS: Final = 2**63 - 1


def seizure_conditions(
    query: Query, now_ms: int, authors: frozenset[bytes] | None, db: sqlite3.Connection, closed: Condition
) -> tuple[list[str], list[object]]:
    """Return the SQL conditions on `docs d`, and their parameters, for the seizures that statistics count.

    `closed` is the condition that excludes closed records. It applies only to a query with words.
    """
    where, values = build_filters(query, now_ms, authors, db)
    if query.exact:
        where.append(_MATCHED)
        stepped = docs_of_entries(db, {step.record for step in query.matched_steps if step.kind == MatchKind.EXACT})
        values += [*[f"text : ({query.exact})"] * 3, json.dumps([doc.arrival for doc in stepped])]
        if closed[0]:
            where.append(closed[0])
            values += closed[1]
    if not query.marked:
        where.append("d.marked_ms = 0")
    if query.excluded:
        db.create_function("is_excluded", 1, query.excluded.__contains__)
        where.append("NOT is_excluded(d.record)")
    return [*where, "d.counts", "d.type = 'seizure'", "d.retracted = 0"], values


def select_authors(query: Query, authors: frozenset[bytes]) -> tuple[str, list[object]]:
    """Return SQL and parameters that select the numbers under which `authors` wrote in the query's units, or in any."""
    sql = f"SELECT number FROM authors WHERE key IN ({', '.join('?' * len(authors))})"  # noqa: S608
    if query.units:
        sql += f" AND unit IN ({', '.join('?' * len(query.units))})"
    return sql, [*sorted(authors), *query.units]


def build_filters(
    query: Query, now_ms: int, authors: frozenset[bytes] | None, db: sqlite3.Connection
) -> tuple[list[str], list[object]]:
    """Return the SQL conditions on `docs d`, and their parameters, for a query's filters. Its words are left out."""
    at_ms = "d.at_ms" if query.marked else _PUBLIC_TIME_MS
    where: list[str] = []
    values: list[object] = []

    def require_any(condition: str, choices: Sequence[object]) -> None:
        """Add a filter that requires `condition` to hold for one of `choices`, unless there are none."""
        if choices:
            where.append("(" + " OR ".join([condition] * len(choices)) + ")")
            values.extend(choices)

    if query.types:
        where.append("(" + " OR ".join(["substr(d.type, 1, ?) = ?"] * len(query.types)) + ")")
        values += [part for name in query.types for part in (len(name), name)]
    if query.unexpired_alerts:
        where.append(f"+d.arrival IN ({select_unexpired_alerts(query)})")
        values.append(now_ms)
    require_any("d.region = ?", query.regions)
    require_any("EXISTS (SELECT 1 FROM items i WHERE i.doc = d.arrival AND i.substance = ?)", query.substances)
    if query.statuses:
        db.create_function("is_handed_over", 1, query.handed_over.__contains__)
        db.create_function("is_overdue", 1, query.overdue.__contains__)
    for statuses in query.statuses:
        alternatives = [_build_status_condition(status) for status in statuses.split(",") if status]
        where.append("(" + (" OR ".join(sql for sql, _values in alternatives) or "1") + ")")
        values += [value for _sql, parameters in alternatives for value in parameters]
    if query.since_ms is not None:
        where.append(f"{at_ms} >= ?")
        values.append(query.since_ms)
    if query.until_ms is not None:
        where.append(f"{at_ms} < ?")
        values.append(query.until_ms)
    if authors is not None:
        numbers, parameters = select_authors(query, authors)
        # The + keeps SQLite from using the index of authors, with which it would sort all their records before it
        # returned the newest.
        where.append(f"+d.author IN ({numbers})" if authors else "0")
        values += parameters if authors else []
    if query.near is not None:
        latitude, longitude, km = query.near
        db.create_function("metres", 4, distance_m, deterministic=True)
        latitude_span = km / 111.0 * 1.01
        longitude_span = latitude_span / max(0.01, _compute_longitude_scale(latitude))
        where.append(
            "d.arrival IN (SELECT doc FROM spots WHERE north >= ? AND south <= ? AND east >= ? AND west <= ?"
            " AND metres(?, ?, south, west) <= ?)"
        )
        values += [
            latitude - latitude_span,
            latitude + latitude_span,
            longitude - longitude_span,
            longitude + longitude_span,
        ]
        values += [latitude, longitude, km * 1000]
    return where, values


def _build_status_condition(status: str) -> Condition:
    """Return the condition for one status. As in the list of cases, a case is open unless it states otherwise."""
    if status == "overdue":
        return "is_overdue(d.record)", []
    if status == "open":
        is_not_open = f"{_HAS_STATUS} OR {_HAS_STATUS} OR d.retracted OR is_handed_over(d.record)"
        return f"iif(d.type = 'case', NOT ({is_not_open}), {_HAS_STATUS})", ["suspended", "closed", status]
    if status == HANDED_OVER:
        return f"(is_handed_over(d.record) AND NOT ({_HAS_STATUS} OR d.retracted))", ["closed"]
    if status == "suspended":
        return f"({_HAS_STATUS} AND NOT (d.retracted OR is_handed_over(d.record)))", [status]
    if status == "closed":
        return f"({_HAS_STATUS} AND NOT d.retracted)", [status]
    return _HAS_STATUS, [status]


def narrows_only_by_type(query: Query, now_ms: int) -> bool:
    """Return whether `narrow_scan` can use only the query's types."""
    return not any(_list_candidate_queries(replace(query, types=()), now_ms))


def narrow_scan(db: sqlite3.Connection, query: Query, now_ms: int, limit: int) -> Condition:
    """Return a condition that spares a search without words from reading all records, or an empty one.

    It lists the records of the query's period or types, if they are few. Otherwise it is cheaper to read all records,
    the newest first, until `limit` have matched.
    """
    (last_arrival,) = db.execute("SELECT coalesce(max(arrival), 0) FROM docs").fetchone()
    count_max = max(_CANDIDATES_MIN, isqrt(limit * last_arrival))
    best: Condition = ("", [])
    for sql, values in _list_candidate_queries(query, now_ms):
        (count,) = db.execute(f"SELECT count(*) FROM ({sql} LIMIT ?)", (*values, count_max)).fetchone()  # noqa: S608
        if count < count_max:
            count_max, best = count, (f"d.arrival IN ({sql})", values)
    return best


def _list_candidate_queries(query: Query, now_ms: int) -> Iterator[Condition]:
    """Yield SQL queries, with their parameters. Each selects the arrivals of all matching records, and of others."""
    if query.unexpired_alerts:
        yield select_unexpired_alerts(query), [now_ms]
    if query.counted_seizures:
        yield "SELECT doc FROM seized WHERE at_ms >= ? AND at_ms < ? AND seizures", [*period_of(query)]
    if query.since_ms is not None or query.until_ms is not None:
        yield " UNION ALL ".join([_DATED, _MARKED, _VOID]), [*period_of(query)] * 3
    if 0 < len(query.types) <= _TYPES_MAX:
        ranges: list[object] = [end for name in query.types for end in (name, f"{name}\U0010ffff")]
        yield " UNION ALL ".join([*[_OF_TYPE] * len(query.types), _VOID]), ranges


def select_unexpired_alerts(query: Query) -> str:
    """Return the SQL that selects the alerts to which a query is limited. Its parameter is the time."""
    return _UNEXPIRED_ALERTS if query.with_ended_alerts else f"{_UNEXPIRED_ALERTS} AND NOT {IS_SUPERSEDED}"


def period_of(query: Query) -> tuple[int, int]:
    """Return the first millisecond of a query's period, and the first after it."""
    since_ms, until_ms = query.since_ms, query.until_ms
    return -ENDLESS_MS if since_ms is None else since_ms, ENDLESS_MS if until_ms is None else until_ms


def _compute_longitude_scale(latitude: float) -> float:
    """Return the length of a degree of longitude at this latitude, relative to one at the equator."""
    return cos(radians(min(89.0, abs(latitude))))
