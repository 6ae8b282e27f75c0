"""Translates queries into SQL conditions on the records' table, `docs d`."""

import sqlite3
from collections import deque
from collections.abc import Iterator, Sequence
from math import cos, radians
from typing import Final, TypeAlias

from ledger.records.workflow import distance_m
from ledger.search.index import Hit
from ledger.search.query import Query
from ledger.search.sqlite.current_words import IS_STEP_CURRENT
from protocol.entry import EntryId

Condition: TypeAlias = tuple[str, list[object]]  # an SQL condition and its parameters
_MATCHED: Final = (  # a record, if its present fields or one of its remarks match
    "d.arrival IN (SELECT rowid FROM words WHERE words MATCH ? AND rowid NOT IN (SELECT doc FROM rewritten)"  # noqa: S608
    " UNION ALL SELECT rowid FROM current_words WHERE current_words MATCH ?"
    " UNION ALL SELECT s.doc FROM steps s CROSS JOIN docs d ON d.arrival = s.doc"
    f" WHERE s.arrival IN (SELECT rowid FROM words WHERE words MATCH ?) AND {IS_STEP_CURRENT})"
)
_IS_ENTRY_CURRENT: Final = (
    f"iif(s.id IS NULL, NOT EXISTS (SELECT 1 FROM rewritten WHERE doc = d.arrival), {IS_STEP_CURRENT})"  # noqa: S608
)
# For a marked record only the time of writing is public; the time that it states is hidden.
_PUBLIC_TIME_MS: Final = "iif(marked_ms > 0, marked_ms, at_ms)"


def find_matching_entries(
    db: sqlite3.Connection,
    query: Query,
    expression: str,
    now_ms: int,
    authors: frozenset[bytes] | None,
    after: int,
    closed: Condition,
) -> Iterator[tuple[Hit, bytes]]:
    """Yield (hit, record id) for each entry that matches the FTS5 `expression` and the query's filters, newest first.

    Only entries that arrived after `after` are searched. `closed` is the condition that excludes closed records.
    """
    where, values = _build_filters(query, now_ms, authors, db)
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
    match = f"{'text' if expression == query.exact else '{text coarse}'} : ({expression})"
    filters = "".join(f" AND {condition}" for condition in where)
    corrected = _CorrectedMatches(db, match, filters, values, after)
    sql = (
        f"SELECT words.rowid, s.id, s.record, d.arrival, d.record, {_IS_ENTRY_CURRENT} FROM words"  # noqa: S608
        " LEFT JOIN steps s ON s.arrival = words.rowid"
        " LEFT JOIN docs d ON d.arrival = CASE WHEN s.id IS NULL THEN words.rowid ELSE s.doc END"
        f" WHERE words MATCH ? AND words.rowid > ?{filters} ORDER BY words.rowid DESC"
    )
    for arrival, step, step_record, doc, record, is_current in db.execute(sql, (match, after, *values)):
        yield from corrected.take_hits_from(arrival)
        if step is not None and doc is None:
            yield Hit(arrival, EntryId(step)), step  # its record is not here
            continue
        is_earlier = not is_current and not corrected.includes(doc)
        if step is None:
            yield Hit(arrival, EntryId(record), is_earlier=is_earlier), record
        else:
            yield Hit(doc, EntryId(record), (EntryId(step),), is_earlier=is_earlier), step_record
    yield from corrected.take_hits_from(0)


class _CorrectedMatches:
    """The corrected records whose present words match, newest first. They are read only as far as they are needed.

    Such a record may match although none of its entries does: one word is from its creation, and one from a correction.
    """

    def __init__(self, db: sqlite3.Connection, match: str, filters: str, values: Sequence[object], after: int) -> None:
        sql = (
            "SELECT d.arrival, d.record, r.step FROM current_words CROSS JOIN docs d ON d.arrival = current_words.rowid"  # noqa: S608
            " CROSS JOIN rewritten r ON r.doc = d.arrival"
            f" WHERE current_words MATCH ?{filters} ORDER BY current_words.rowid DESC"
        )
        self._db, self._match, self._after = db, match, after
        self._rows = db.execute(sql, (match, *values))
        self._docs: set[int] = set()
        self._oldest_read = float("inf")
        self._untaken: deque[Hit] = deque()

    def includes(self, doc: int) -> bool:
        """Return whether the record with this arrival number is among them."""
        self._read_down_to(doc)
        return doc in self._docs

    def take_hits_from(self, arrival: int) -> Iterator[tuple[Hit, bytes]]:
        """Yield (hit, record id) for those that arrived at or after `arrival`, each only once."""
        while True:
            if not self._untaken and self._oldest_read > arrival:
                self._read_one()
            elif self._untaken and self._untaken[0].arrival >= arrival:
                hit = self._untaken.popleft()
                yield hit, hit.id
            else:
                return

    def _read_down_to(self, doc: int) -> None:
        while self._oldest_read > doc:
            self._read_one()

    def _read_one(self) -> None:
        row = self._rows.fetchone()
        if row is None:
            self._oldest_read = -1
            return
        doc, record, last_step = row
        self._oldest_read = doc
        self._docs.add(doc)
        if doc > self._after or (last_step > self._after and not self._has_always_matched(doc)):
            self._untaken.append(Hit(doc, EntryId(record)))

    def _has_always_matched(self, doc: int) -> bool:
        """Return whether a record matched when it was created, so that a later step does not make it a new match."""
        sql = "SELECT 1 FROM words WHERE words MATCH ? AND rowid = ?"
        return self._db.execute(sql, (self._match, doc)).fetchone() is not None


def seizure_conditions(
    query: Query, now_ms: int, authors: frozenset[bytes] | None, db: sqlite3.Connection, closed: Condition
) -> tuple[list[str], list[object]]:
    """Return the SQL conditions on `docs d`, and their parameters, for the seizures that statistics count.

    `closed` is the condition that excludes closed records. It applies only to a query with words.
    """
    where, values = _build_filters(query, now_ms, authors, db)
    if query.exact:
        where.append(_MATCHED)
        values += [f"text : ({query.exact})"] * 3
        if closed[0]:
            where.append(closed[0])
            values += closed[1]
    if not query.marked:
        where.append("d.marked_ms = 0")
    if query.excluded:
        db.create_function("is_excluded", 1, query.excluded.__contains__)
        where.append("NOT is_excluded(d.record)")
    return [*where, "d.counts", "d.type = 'seizure'", "d.retracted = 0"], values


def _build_filters(
    query: Query, now_ms: int, authors: frozenset[bytes] | None, db: sqlite3.Connection
) -> tuple[list[str], list[object]]:
    """Return the SQL conditions on `docs d`, and their parameters, for a query's filters. Its words are left out."""
    at_ms = "at_ms" if query.marked else _PUBLIC_TIME_MS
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
    require_any("d.region = ?", query.regions)
    require_any("EXISTS (SELECT 1 FROM items i WHERE i.doc = d.arrival AND i.substance = ?)", query.substances)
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
        # The + keeps SQLite from using the index of authors, with which it would sort all their records before it
        # returned the newest.
        where.append(f"+d.author IN (SELECT number FROM authors WHERE key IN ({keys}))" if authors else "0")  # noqa: S608
        values += sorted(authors)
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


def _compute_longitude_scale(latitude: float) -> float:
    """Return the length of a degree of longitude at this latitude, relative to one at the equator."""
    return cos(radians(min(89.0, abs(latitude))))
