"""Finds the records that match a query, as arrival numbers. Their ids are read only for those that are shown."""

import json
import sqlite3
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from typing import Final

from ledger.search.index import MATCHED_MAX, Hit, MatchKind
from ledger.search.query import Query
from ledger.search.sqlite.conditions import UNEXPIRED_ALERTS, Condition, build_filters, narrow_scan
from ledger.search.sqlite.current_words import IS_STEP_CURRENT
from protocol.entry import EntryId

_ALL_READ: Final = -1
# The arrival of the record that a matching entry is about. It is negative if the entry's words do not count now.
_RECORD_OF_ENTRY: Final = (
    "CASE WHEN s.id IS NULL THEN iif(d.state IS NOT NULL AND d.arrival IN (SELECT doc FROM rewritten), ~d.arrival,"  # noqa: S608
    f" words.rowid) WHEN d.arrival IS NULL THEN s.arrival ELSE iif({IS_STEP_CURRENT}, d.arrival, ~d.arrival) END"
)
_UNEXPIRED_ALERT_ENTRIES: Final = (
    f"WITH alerts AS ({UNEXPIRED_ALERTS}) SELECT doc FROM alerts UNION ALL SELECT s.arrival FROM alerts a"  # noqa: S608
    " CROSS JOIN docs d ON d.arrival = a.doc CROSS JOIN steps s ON s.record = d.record"
)
_IDS: Final = (
    "SELECT j.value, coalesce((SELECT record FROM docs WHERE arrival = j.value),"
    " (SELECT id FROM steps WHERE arrival = j.value)) FROM json_each(?) j"
)


class MatchFinder:
    """One search. `closed` is the condition that excludes closed records, or an empty one.

    Only entries that arrived after `after` are searched. A step whose record is not here stands for itself.
    """

    def __init__(
        self,
        db: sqlite3.Connection,
        query: Query,
        now_ms: int,
        authors: frozenset[bytes] | None,
        after: int,
        closed: Condition,
    ) -> None:
        self._db = db
        self._query = query
        self._now_ms = now_ms
        self._after = after
        self._where, self._values = build_filters(query, now_ms, authors, db)
        if not query.marked and query.asks_content:
            self._where.append("coalesce(d.marked_ms, 0) = 0")
        self._has_filters = bool(self._where)
        if closed[0]:
            self._where.append(closed[0])
            self._values += closed[1]
        self._steps: dict[int, dict[int, None]] = {}  # for each record: its steps whose words match and count
        self._earlier_steps: dict[int, dict[int, None]] = {}  # those whose words do not count now

    def kinds(self, limit: int) -> dict[int, MatchKind]:
        """Return how each of the first `limit` records matches, by arrival number, in the order of `Index.find`."""
        query = self._query
        expressions = dict.fromkeys(filter(None, [query.exact, query.coarse]))
        if not expressions:
            return dict.fromkeys(self._filter_records(limit) if self._has_filters else (), MatchKind.EXACT)
        current: dict[int, MatchKind] = {}
        earlier: dict[int, MatchKind] = {}
        for expression in expressions:
            if len(current) < limit:
                self._collect(expression, limit, current, earlier)
        only_earlier = ((doc, kind) for doc, kind in earlier.items() if query.earlier and doc not in current)
        current.update([*islice(only_earlier, max(0, limit - len(current)))])
        return current

    def hits(self, limit: int) -> list[Hit]:
        """Return the first `limit` records with their ids, and those of their steps that match."""
        kinds = self.kinds(limit)
        steps = {
            doc: [*islice((self._earlier_steps if kind.is_earlier else self._steps).get(doc, ()), MATCHED_MAX)]
            for doc, kind in kinds.items()
            if doc in self._steps or doc in self._earlier_steps
        }
        ids = read_ids(self._db, [*kinds, *(step for matched in steps.values() for step in matched)])
        return [
            Hit(doc, ids[doc], tuple(map(ids.__getitem__, steps.get(doc, ()))), kind.is_alike, kind.is_earlier)
            for doc, kind in kinds.items()
            if doc in ids
        ]

    def _filter_records(self, limit: int) -> list[int]:
        """Return the newest records that pass the filters of a query without words."""
        narrowing, values = narrow_scan(self._db, self._query, self._now_ms, limit)
        conditions = " AND ".join(filter(None, [narrowing, *self._where, "d.arrival > ?"]))
        sql = f"SELECT d.arrival FROM docs d WHERE {conditions} ORDER BY d.arrival DESC LIMIT ?"  # noqa: S608
        return [row[0] for row in self._db.execute(sql, (*values, *self._values, self._after, limit))]

    def _collect(
        self, expression: str, limit: int, current: dict[int, MatchKind], earlier: dict[int, MatchKind]
    ) -> None:
        """Add the records that match an FTS5 expression, newest entry first, until `current` has `limit` of them."""
        is_exact = expression == self._query.exact
        kind, earlier_kind = (
            (MatchKind.EXACT, MatchKind.EARLIER) if is_exact else (MatchKind.ALIKE, MatchKind.EARLIER_ALIKE)
        )
        for entry, doc in self._list_entries(f"{'text' if is_exact else '{text coarse}'} : ({expression})"):
            if doc >= 0:
                if doc not in current:
                    if len(current) >= limit:
                        return
                    current[doc] = kind
                if entry != doc:
                    self._steps.setdefault(doc, {})[entry] = None
            elif ~doc in earlier or len(earlier) < limit:
                earlier.setdefault(~doc, earlier_kind)
                if entry != ~doc:
                    self._earlier_steps.setdefault(~doc, {})[entry] = None

    def _list_entries(self, match: str) -> Iterator[tuple[int, int]]:
        """Yield the arrival of each matching entry and of its record, newest first.

        The record's is inverted, and so negative, if it does not have the words now.
        """
        filters = "".join(f" AND {condition}" for condition in self._where)
        corrected = _CorrectedMatches(self._db, match, filters, self._values, self._after)
        after, values = self._after, self._values
        if self._query.unexpired_alerts:  # they are few, so most entries can be skipped without reading their rows
            entries = [row[0] for row in self._db.execute(_UNEXPIRED_ALERT_ENTRIES, (self._now_ms,))]
            if not entries:
                return
            filters = f" AND +words.rowid IN (SELECT value FROM json_each(?)){filters}"  # noqa: S608
            after, values = max(after, min(entries) - 1), [json.dumps(entries), *values]
        sql = (
            f"SELECT words.rowid, {_RECORD_OF_ENTRY} FROM words LEFT JOIN steps s ON s.arrival = words.rowid"  # noqa: S608
            " LEFT JOIN docs d ON d.arrival = CASE WHEN s.id IS NULL THEN words.rowid ELSE s.doc END"
            f" WHERE words MATCH ? AND words.rowid > ?{filters} ORDER BY words.rowid DESC"
        )
        for entry, doc in self._db.execute(sql, (match, after, *values)):
            if entry <= corrected.newest_untaken:
                yield from corrected.take_from(entry)
            yield entry, ~doc if doc < 0 and corrected.includes(~doc) else doc
        yield from corrected.take_from(0)


class _CorrectedMatches:
    """The corrected records whose present words match, newest first. They are read only as far as they are needed.

    Such a record may match although none of its entries does: one word is from its creation, and one from a correction.
    """

    def __init__(self, db: sqlite3.Connection, match: str, filters: str, values: Sequence[object], after: int) -> None:
        sql = (
            "SELECT d.arrival, r.step FROM current_words CROSS JOIN docs d ON d.arrival = current_words.rowid"  # noqa: S608
            " CROSS JOIN rewritten r ON r.doc = d.arrival"
            f" WHERE current_words MATCH ?{filters} ORDER BY current_words.rowid DESC"
        )
        self._db, self._match, self._after = db, match, after
        self._rows = db.execute(sql, (match, *values))
        self._docs: set[int] = set()
        self._oldest_read = float("inf")
        self._untaken: deque[int] = deque()
        self.newest_untaken = float("inf")  # `take_from` has nothing for a later arrival than this

    def includes(self, doc: int) -> bool:
        """Return whether the record with this arrival number is among them."""
        while self._oldest_read > doc:
            self._read_one()
        return doc in self._docs

    def take_from(self, arrival: int) -> Iterator[tuple[int, int]]:
        """Yield those that arrived at or after `arrival`, each only once, as if their creating entries had matched."""
        while True:
            if not self._untaken and self._oldest_read > arrival:
                self._read_one()
            elif self._untaken and self._untaken[0] >= arrival:
                doc = self._untaken.popleft()
                yield doc, doc
            else:
                self.newest_untaken = self._untaken[0] if self._untaken else self._oldest_read
                return

    def _read_one(self) -> None:
        row = self._rows.fetchone()
        if row is None:
            self._oldest_read = _ALL_READ
            return
        doc, last_step = row
        self._oldest_read = doc
        self._docs.add(doc)
        if doc > self._after or (last_step > self._after and not self._has_always_matched(doc)):
            self._untaken.append(doc)

    def _has_always_matched(self, doc: int) -> bool:
        """Return whether a record matched when it was created, so that a later step does not make it a new match."""
        sql = "SELECT 1 FROM words WHERE words MATCH ? AND rowid = ?"
        return self._db.execute(sql, (self._match, doc)).fetchone() is not None


def read_ids(db: sqlite3.Connection, arrivals: Iterable[int]) -> dict[int, EntryId]:
    """Return the ids of the records and steps with these arrival numbers. Unknown numbers are left out."""
    return {arrival: id_ for arrival, id_ in db.execute(_IDS, (json.dumps([*arrivals]),)) if id_ is not None}
