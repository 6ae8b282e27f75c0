"""Finds the records that match a query, as arrival numbers. Their ids are read only for those that are shown."""

import json
import sqlite3
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from itertools import filterfalse, islice
from math import isqrt
from typing import Final

from ledger.search.index import Hit, MatchKind
from ledger.search.query import OutsideStep, Query
from ledger.search.sqlite.conditions import (
    Condition,
    build_filters,
    narrow_scan,
    narrows_only_by_type,
    select_unexpired_alerts,
)
from ledger.search.sqlite.current_words import HIDDEN_ENTRIES, IS_STEP_CURRENT
from ledger.search.sqlite.docs_table import docs_of_entries
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX

_ALL_READ: Final = -1
# The arrival of the record that a matching entry is about. It is negative if the entry's words do not count now.
# It is NULL for most entries: those that created a record which has not been corrected.
_RECORD_OF_ENTRY: Final = (
    "CASE WHEN s.id IS NULL THEN iif(words.rowid IN (SELECT doc FROM rewritten), ~words.rowid, NULL)"  # noqa: S608
    f" WHEN d.arrival IS NULL THEN s.arrival ELSE iif({IS_STEP_CURRENT}, d.arrival, ~d.arrival) END"
)
_IS_UNMARKED: Final = "coalesce(d.marked_ms, 0) = 0"
_MARKED_RECORDS: Final = "SELECT arrival FROM docs INDEXED BY docs_marked WHERE marked_ms > 0"
# SQLite returns JSON arrays, because a Python row for each entry would cost more than finding it.
_ENTRY_COLUMNS: Final = (
    "json_group_array(entry), json_group_array(entry) FILTER (WHERE doc IS NOT NULL),"
    " json_group_array(doc) FILTER (WHERE doc IS NOT NULL)"
)
_UNEXPIRED_ALERT_ENTRIES: Final = (
    "WITH alerts AS ({}) SELECT doc FROM alerts UNION ALL SELECT s.arrival FROM alerts a"
    " CROSS JOIN docs d ON d.arrival = a.doc CROSS JOIN steps s ON s.record = d.record"
)
_TYPES: Final = "FROM docs INDEXED BY docs_type WHERE counts AND type >= :start AND type < :end"
_TYPE_RANGE: Final = f"SELECT (SELECT min(type) {_TYPES}), (SELECT max(type) {_TYPES})"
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
        self._before = SEQ_MAX if query.before is None else query.before
        self._where, self._values = build_filters(query, now_ms, authors, db)
        if not query.marked and query.asks_content:
            self._where.append(_IS_UNMARKED)
        self._has_filters = bool(self._where)
        if closed[0]:
            self._where.append(closed[0])
            self._values += closed[1]
        self._steps: dict[int, dict[int, None]] = {}  # for each record: its steps whose words match and count
        self._earlier_steps: dict[int, dict[int, None]] = {}  # those whose words do not count now
        self._outside_steps: dict[int, list[OutsideStep]] = {}  # those that another index holds

    def kinds(self, limit: int) -> dict[int, MatchKind]:
        """Return how each of the first `limit` records matches, by arrival number, as `SearchIndex.find` orders."""
        query = self._query
        expressions = dict.fromkeys(filter(None, [query.exact, query.coarse]))
        if not expressions:
            return dict.fromkeys(self._filter_records(limit) if self._has_filters else (), MatchKind.EXACT)
        current: dict[int, MatchKind] = {}
        earlier: dict[int, MatchKind] = {}
        for expression in expressions:
            if len(current) < limit:
                self._collect(expression, limit, current, earlier)
        if query.matched_steps:
            current, earlier = self._add_outside_steps(current, earlier, limit)
        only_earlier = ((doc, kind) for doc, kind in earlier.items() if query.earlier and doc not in current)
        current.update([*islice(only_earlier, max(0, limit - len(current)))])
        return current

    def hits(self, limit: int) -> list[Hit]:
        """Return the first `limit` records with their ids, and those of their steps that match."""
        kinds = self.kinds(limit)
        steps: dict[int, list[int]] = {}
        for doc, kind in kinds.items():
            if doc in self._steps or doc in self._earlier_steps:
                steps_by_doc = self._earlier_steps if kind.is_earlier else self._steps
                steps[doc] = [*steps_by_doc.get(doc, ())]
        ids = read_ids(self._db, [*kinds, *(step for matched in steps.values() for step in matched)])
        hits = []
        for doc, kind in kinds.items():
            matched = {step: ids[step] for step in steps.get(doc, ())}
            for step in self._outside_steps.get(doc, ()):
                if MatchKind(step.kind).is_earlier == kind.is_earlier:
                    matched[step.arrival] = step.id
            if doc in ids:
                step_ids = tuple(matched[step] for step in sorted(matched, reverse=True)) if matched else ()
                hits.append(Hit(doc, ids[doc], step_ids, kind.is_alike, kind.is_earlier, max(matched, default=0)))
        return hits

    def _add_outside_steps(
        self, current: dict[int, MatchKind], earlier: dict[int, MatchKind], limit: int
    ) -> tuple[dict[int, MatchKind], dict[int, MatchKind]]:
        """Return the matches with the records that pass the filters and whose steps in another index have the words."""
        steps = self._query.matched_steps
        docs = {doc.entry.id: doc.arrival for doc in docs_of_entries(self._db, {step.record for step in steps})}
        sql = "SELECT d.arrival FROM docs d WHERE d.arrival IN (SELECT value FROM json_each(?))"
        sql += _join_filters(self._where)
        passing = {doc for (doc,) in self._db.execute(sql, (json.dumps([*docs.values()]), *self._values))}
        for step in steps:
            if (doc := docs.get(step.record.id, -1)) in passing:
                matches = earlier if MatchKind(step.kind).is_earlier else current
                matches[doc] = MatchKind(min(step.kind, matches.get(doc, step.kind)))
                self._outside_steps.setdefault(doc, []).append(step)

        def rank(match: tuple[int, MatchKind]) -> tuple[bool, int]:
            doc, kind = match
            own_steps = (self._earlier_steps if kind.is_earlier else self._steps).get(doc, ())
            return kind.is_alike, -max(doc, 0, *own_steps, *(step.arrival for step in self._outside_steps.get(doc, ())))

        return dict(sorted(current.items(), key=rank)[:limit]), dict(sorted(earlier.items(), key=rank))

    def _filter_records(self, limit: int) -> list[int]:
        """Return the newest records that pass the filters of a query without words."""
        query = self._query
        only_type = self._find_only_type()
        narrowing: Condition = ("", [])
        if only_type is None or not narrows_only_by_type(query, self._now_ms):
            narrowing = narrow_scan(self._db, query, self._now_ms, limit)
        if only_type is None or narrowing[0]:
            arrivals = self._scan("", narrowing, limit)
        else:  # the index of types lists one type in the order of arrival, but has no void records
            arrivals = self._scan("INDEXED BY docs_type", ("d.counts AND d.type = ?", [only_type]), limit)
            arrivals += self._scan("INDEXED BY docs_void", ("NOT d.counts", []), limit)
        return sorted(arrivals, reverse=True)[:limit]

    def _find_only_type(self) -> str | None:
        """Return the type that the query asks for, if the name of exactly one stored type begins as it says."""
        if len(self._query.types) != 1:
            return None
        (prefix,) = self._query.types
        first, last = self._db.execute(_TYPE_RANGE, {"start": prefix, "end": f"{prefix}\U0010ffff"}).fetchone()
        return first if first == last else None

    def _scan(self, index: str, narrowing: Condition, limit: int) -> list[int]:
        """Return the newest records that pass both `narrowing` and the filters, unordered."""
        conditions = " AND ".join(filter(None, [narrowing[0], *self._where, "d.arrival > ? AND d.arrival < ?"]))
        sql = f"SELECT d.arrival FROM docs d {index} WHERE {conditions} ORDER BY d.arrival DESC LIMIT ?"  # noqa: S608
        sql = f"SELECT json_group_array(arrival) FROM ({sql})"  # noqa: S608
        values = (*narrowing[1], *self._values, self._after, self._before, limit)
        (arrivals,) = self._db.execute(sql, values).fetchone()
        return [*json.loads(arrivals)]

    def _collect(
        self, expression: str, limit: int, current: dict[int, MatchKind], earlier: dict[int, MatchKind]
    ) -> None:
        """Add the records that match an FTS5 expression, newest entry first, until `current` has `limit` of them."""
        is_exact = expression == self._query.exact
        kind, earlier_kind, lone_kind = (
            (MatchKind.EXACT, MatchKind.EARLIER, MatchKind.LONE_STEP)
            if is_exact
            else (MatchKind.ALIKE, MatchKind.EARLIER_ALIKE, MatchKind.LONE_STEP_ALIKE)
        )
        for entry_row in self._list_entries(f"{'text' if is_exact else '{text coarse}'} : ({expression})", limit):
            if isinstance(entry_row, list):
                new_docs = [*filterfalse(current.__contains__, entry_row)] if current else entry_row
                room = limit - len(current)
                current.update(dict.fromkeys(new_docs[:room], kind))
                if len(new_docs) > room:
                    return
                continue
            entry, doc = entry_row
            if doc >= 0:
                if doc not in current:
                    if len(current) >= limit:
                        return
                    current[doc] = lone_kind if entry == doc else kind
                if entry != doc:
                    self._steps.setdefault(doc, {})[entry] = None
            elif ~doc in earlier or len(earlier) < limit:
                earlier.setdefault(~doc, earlier_kind)
                if entry != ~doc:
                    self._earlier_steps.setdefault(~doc, {})[entry] = None

    def _list_entries(self, match: str, limit: int) -> Iterator[list[int] | tuple[int, int]]:
        """Yield the arrivals of the matching entries, newest first. The caller needs about `limit` of them.

        Successive records whose present words match come as one list. Any other entry comes with the arrival of its
        record, which is inverted, and so negative, if the record does not have the words now.
        """
        searched = range(self._after + 1, self._before)
        corrected = _CorrectedMatches(self._db, match, _join_filters(self._where), self._values, searched)
        for batch, records in self._read_batches(match, limit):
            corrected_docs = [*corrected.take_from(batch[-1])]
            entries = sorted({*batch, *corrected_docs}, reverse=True) if corrected_docs else batch
            start = 0
            for entry, doc in records:
                record = ~doc if doc < 0 and corrected.includes(~doc) else doc
                if record != entry or doc == entry:  # otherwise it created a record that still has the words
                    position = entries.index(entry, start)
                    if position > start:
                        yield entries[start:position]
                    yield entry, record
                    start = position + 1
            yield entries[start:]
        yield from ([doc] for doc in corrected.take_from(0))

    def _read_batches(self, match: str, limit: int) -> Iterator[tuple[list[int], list[tuple[int, int]]]]:
        """Yield ever larger batches of matching entries, each with the values of _RECORD_OF_ENTRY that are not NULL."""
        doc, filters = self._choose_join(limit)
        after, values = self._after, self._values
        if self._db.execute(HIDDEN_ENTRIES).fetchone():  # only until the index is wiped
            filters = f" AND +words.rowid NOT IN ({HIDDEN_ENTRIES}){filters}"
        if self._query.unexpired_alerts:  # they are few, so most entries can be skipped without reading their rows
            entries_sql = _UNEXPIRED_ALERT_ENTRIES.format(select_unexpired_alerts(self._query))
            entries = [row[0] for row in self._db.execute(entries_sql, (self._now_ms,))]
            if not entries:
                return
            filters = f" AND +words.rowid IN (SELECT value FROM json_each(?)){filters}"  # noqa: S608
            after, values = max(after, min(entries) - 1), [json.dumps(entries), *values]
        sql = (
            f"SELECT {_ENTRY_COLUMNS} FROM (SELECT words.rowid entry, {_RECORD_OF_ENTRY} doc FROM words"  # noqa: S608
            f" LEFT JOIN steps s ON s.arrival = words.rowid LEFT JOIN docs d ON d.arrival = {doc}"
            f" WHERE words MATCH ? AND words.rowid > ? AND words.rowid < ?{filters} ORDER BY words.rowid DESC LIMIT ?)"
        )
        before, size = (
            self._before,
            limit + isqrt(limit) + 1,
        )  # some more, since several entries may be about one record
        while True:
            row = self._db.execute(sql, (match, after, before, *values, size)).fetchone()
            entries, other_entries, docs = map(json.loads, row)
            entries.sort(reverse=True)
            if entries:
                yield entries, sorted(zip(other_entries, docs, strict=True), reverse=True)
            if len(entries) < size:
                return
            before, size = entries[-1], size * 2

    def _choose_join(self, limit: int) -> tuple[str, str]:
        """Return SQL for the arrival of the row of `docs` that is read for an entry, and the filters on the entry.

        Those rows cost the most. If the filters only hide marked records, and these are few, only steps need them.
        """
        if not self._where:
            return "s.doc", ""
        if self._where == [_IS_UNMARKED]:
            sql = f"SELECT count(*) FROM ({_MARKED_RECORDS} LIMIT ?)"  # noqa: S608
            (marked_count,) = self._db.execute(sql, (limit,)).fetchone()
            if marked_count < limit:
                return "s.doc", f" AND coalesce(s.doc, words.rowid) NOT IN ({_MARKED_RECORDS})" if marked_count else ""
        return "CASE WHEN s.id IS NULL THEN words.rowid ELSE s.doc END", _join_filters(self._where)


class _CorrectedMatches:
    """The corrected records whose present words match, newest first. They are read only as far as they are needed.

    Such a record may match although none of its entries does: one word is from its creation, and one from a correction.
    """

    def __init__(
        self, db: sqlite3.Connection, match: str, filters: str, values: Sequence[object], searched: range
    ) -> None:
        sql = (
            "SELECT d.arrival, r.step FROM current_words CROSS JOIN docs d ON d.arrival = current_words.rowid"  # noqa: S608
            " CROSS JOIN rewritten r ON r.doc = d.arrival"
            f" WHERE current_words MATCH ?{filters} ORDER BY current_words.rowid DESC"
        )
        self._db, self._match, self._searched = db, match, searched
        self._rows = db.execute(sql, (match, *values))
        self._docs: set[int] = set()
        self._oldest_read = float("inf")
        self._untaken: deque[int] = deque()

    def includes(self, doc: int) -> bool:
        """Return whether the record with this arrival number is among them."""
        while self._oldest_read > doc:
            self._read_one()
        return doc in self._docs

    def take_from(self, arrival: int) -> Iterator[int]:
        """Yield those that arrived at or after `arrival`, each only once."""
        while True:
            if not self._untaken and self._oldest_read > arrival:
                self._read_one()
            elif self._untaken and self._untaken[0] >= arrival:
                yield self._untaken.popleft()
            else:
                return

    def _read_one(self) -> None:
        row = self._rows.fetchone()
        if row is None:
            self._oldest_read = _ALL_READ
            return
        doc, last_step = row
        self._oldest_read = doc
        self._docs.add(doc)
        if doc in self._searched or (last_step in self._searched and not self._has_always_matched(doc)):
            self._untaken.append(doc)

    def _has_always_matched(self, doc: int) -> bool:
        """Return whether a record matched when it was created, so that a later step does not make it a new match."""
        sql = "SELECT 1 FROM words WHERE words MATCH ? AND rowid = ?"
        return self._db.execute(sql, (self._match, doc)).fetchone() is not None


def _join_filters(conditions: Iterable[str]) -> str:
    return "".join(f" AND {condition}" for condition in conditions)


def read_ids(db: sqlite3.Connection, arrivals: Iterable[int]) -> dict[int, EntryId]:
    """Return the ids of the records and steps with these arrival numbers. Unknown numbers are left out."""
    return {arrival: id_ for arrival, id_ in db.execute(_IDS, (json.dumps([*arrivals]),)) if id_ is not None}
