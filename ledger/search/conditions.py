"""Queries as SQL conditions on the records' rows, `docs d`."""

import sqlite3
from collections.abc import Iterator, Sequence
from math import cos, radians
from typing import Final, TypeAlias

from ledger.records.workflow import distance_m
from ledger.search.index import Hit
from ledger.search.query import Query
from protocol.entry import EntryId

Condition: TypeAlias = tuple[str, list[object]]  # and its values
_MATCHED: Final = (  # a record of which an entry matches
    "d.arrival IN (SELECT rowid FROM words WHERE words MATCH ? UNION ALL"
    " SELECT doc FROM steps WHERE arrival IN (SELECT rowid FROM words WHERE words MATCH ?))"
)
_TOLD_MS: Final = "iif(marked_ms > 0, marked_ms, at_ms)"  # when a marked record was written; what it says is hidden


def matching(
    db: sqlite3.Connection,
    query: Query,
    expression: str,
    now_ms: int,
    authors: frozenset[bytes] | None,
    after: int,
    closed: Condition,
) -> Iterator[tuple[Hit, bytes]]:
    """(hit, record) of each matching entry, newest first. closed: the condition that excludes closed records."""
    where, values = _conditions(query, now_ms, authors, db)
    if not query.marked and query.asks_content:
        where.append("coalesce(d.marked_ms, 0) = 0")
    if not expression and not where:
        return
    if closed[0]:
        where.append(closed[0])
        values += closed[1]
    if not expression:
        conditions = " AND ".join([*where, "d.arrival > ?"])
        sql = f"SELECT d.arrival, d.record FROM docs d WHERE {conditions}"  # noqa: S608  # values are bound
        for arrival, record in db.execute(f"{sql} ORDER BY d.arrival DESC", (*values, after)):
            yield Hit(arrival, EntryId(record)), record
        return
    column = "text" if expression == query.exact else "{text coarse}"
    sql = (
        "SELECT words.rowid, s.id, s.record, d.arrival, d.record FROM words"  # noqa: S608
        " LEFT JOIN steps s ON s.arrival = words.rowid"
        " LEFT JOIN docs d ON d.arrival = CASE WHEN s.id IS NULL THEN words.rowid ELSE s.doc END"
        " WHERE words MATCH ? AND words.rowid > ?"
        + "".join(f" AND {condition}" for condition in where)
        + " ORDER BY words.rowid DESC"
    )
    for arrival, step, on, doc, record in db.execute(sql, (f"{column} : ({expression})", after, *values)):
        if step is None:
            yield Hit(arrival, EntryId(record)), record
        elif doc is None:
            yield Hit(arrival, EntryId(step)), step  # its record is not here
        else:
            yield Hit(doc, EntryId(record), (EntryId(step),)), on


def seizure_conditions(
    query: Query, now_ms: int, authors: frozenset[bytes] | None, db: sqlite3.Connection, closed: Condition
) -> tuple[list[str], list[object]]:
    """SQL conditions on `docs d`, and their values, for the seizures that are counted.

    closed: the condition that excludes closed records; it applies only to a query with words.
    """
    where, values = _conditions(query, now_ms, authors, db)
    if query.exact:
        where.append(_MATCHED)
        values += [f"text : ({query.exact})"] * 2
        if closed[0]:
            where.append(closed[0])
            values += closed[1]
    where += [] if query.marked else ["d.marked_ms = 0"]
    return [*where, "d.counts", "d.type = 'seizure'", "d.retracted = 0"], values


def _conditions(
    query: Query, now_ms: int, authors: frozenset[bytes] | None, db: sqlite3.Connection
) -> tuple[list[str], list[object]]:
    """SQL conditions on `docs d`, and their values."""
    at_ms = "at_ms" if query.marked else _TOLD_MS
    where: list[str] = []
    values: list[object] = []

    def either(condition: str, items: Sequence[object]) -> None:
        if items:
            where.append("(" + " OR ".join([condition] * len(items)) + ")")
            values.extend(items)

    if query.types:
        where.append("(" + " OR ".join(["substr(d.type, 1, ?) = ?"] * len(query.types)) + ")")
        values += [part for name in query.types for part in (len(name), name)]
    either("d.region = ?", query.regions)
    either("EXISTS (SELECT 1 FROM items i WHERE i.doc = d.arrival AND i.substance = ?)", query.substances)
    for status in query.statuses:
        if status == "overdue":
            where.append("d.due_ms < ?")
            values.append(now_ms)
        else:
            where.append("instr(' ' || d.status || ' ', ' ' || ? || ' ') > 0")
            values.append(status)
    if query.since_ms is not None:
        where.append(f"{at_ms} >= ?")
        values.append(query.since_ms)
    if query.until_ms is not None:
        where.append(f"{at_ms} < ?")
        values.append(query.until_ms)
    if authors is not None:
        keys = ", ".join(["?"] * len(authors))
        # the +: not by the index of authors, which would have all that they wrote sorted before the newest is known
        where.append(f"+d.author IN (SELECT number FROM authors WHERE key IN ({keys}))" if authors else "0")  # noqa: S608
        values += sorted(authors)
    if query.near is not None:
        latitude, longitude, km = query.near
        db.create_function("metres", 4, distance_m, deterministic=True)
        around = km / 111.0 * 1.01
        wide = around / max(0.01, _cosine(latitude))
        where.append(
            "d.arrival IN (SELECT doc FROM spots WHERE north >= ? AND south <= ? AND east >= ? AND west <= ?"
            " AND metres(?, ?, south, west) <= ?)"
        )
        values += [latitude - around, latitude + around, longitude - wide, longitude + wide]
        values += [latitude, longitude, km * 1000]
    return where, values


def _cosine(latitude: float) -> float:
    return cos(radians(min(89.0, abs(latitude))))
