"""Counts what is new, and selects the news that concerns a reader. `work_rows.py` writes the tables."""

import sqlite3
from collections.abc import Iterable
from typing import Final

from ledger.search.index import STEPS_MAX
from ledger.search.open_work import NewRecord, NewStep
from ledger.search.sqlite.change_tables import ChangeTables
from ledger.search.sqlite.work_rows import EVERYBODY, SPAN_BITS
from protocol.entry import EntryId

IS_SUPERSEDED: Final = (  # for a row `w` of `work`: its own agency has updated or cancelled the alert
    "EXISTS (SELECT 1 FROM successors s WHERE s.earlier = w.record"
    " AND s.agency = (SELECT agency FROM authors WHERE number = w.author))"
)
_NOBODY: Final = -1  # the number of an author who has written nothing
_NEW_DOCS: Final = "d.arrival >= max(:first, :after + 1) AND d.arrival < :stop AND d.counts AND d.author != :own"
_NEW_STEPS: Final = (
    "steps s INDEXED BY steps_news CROSS JOIN docs d ON d.arrival = s.doc"
    " WHERE s.type NOT IN ('receipt', 'read') AND s.arrival > :after AND s.author != :own"
)
_SPANS_SQL: Final = (  # the spans after that of `:after` in which others have written, with how many records
    "SELECT span, count - coalesce((SELECT count FROM arrival_counts WHERE author = :own AND span = a.span), 0) others"  # noqa: S608
    f" FROM arrival_counts a WHERE author = {EVERYBODY} AND span > :after >> {SPAN_BITS} AND others > 0"
)
_NEW_RECORDS_SQL: Final = f"""
SELECT d.arrival, d.record, d.type, a.key, d.retracted, coalesce(e.end_ms <= :now, 0), coalesce(f.name, ''),
  d.type IN ('alert', 'rfi') AND EXISTS (
    SELECT 1 FROM work_units u WHERE u.doc = d.arrival AND u.type = d.type AND u.unit = :unit AND u.waits
    AND (u.type = 'rfi' OR u.until_ms > :now)
  ),
  d.marked_ms > 0 OR (d.type = 'alert' AND (
    EXISTS (SELECT 1 FROM successors WHERE doc = d.arrival)
    OR EXISTS (SELECT 1 FROM successors WHERE earlier = d.record)
  ))
FROM docs d NOT INDEXED CROSS JOIN authors a ON a.number = d.author
LEFT JOIN expiries e ON e.doc = d.arrival LEFT JOIN import_files f ON f.doc = d.arrival
WHERE {_NEW_DOCS} ORDER BY d.arrival DESC LIMIT :most
"""  # noqa: S608
_IS_OF_UNIT: Final = (  # the record with this arrival and author is to or from the unit
    "({1} IN (SELECT number FROM authors WHERE unit = :unit)"
    " OR EXISTS (SELECT 1 FROM work_units WHERE doc = {0} AND unit = :unit))"
)
_CONCERNING_SQL: Final = (
    f"SELECT s.arrival, d.record, d.arrival FROM {_NEW_STEPS} AND (d.author = :own OR (d.type IN ('alert', 'rfi')"  # noqa: S608
    f" AND {_IS_OF_UNIT.format('d.arrival', 'd.author')})) ORDER BY s.arrival DESC LIMIT :most",
    "SELECT w.doc, w.record, w.doc FROM work_units u INDEXED BY work_units_unit CROSS JOIN work w ON w.doc = u.doc"  # noqa: S608
    " WHERE u.unit = :unit AND u.type = 'alert' AND u.waits = 0 AND u.until_ms > :now AND u.doc > :after"
    f" AND w.author != :own AND NOT {IS_SUPERSEDED} ORDER BY w.doc DESC LIMIT :most",
    "SELECT w.doc, w.record, w.doc FROM successors s CROSS JOIN work w ON w.doc = s.doc"  # noqa: S608
    " CROSS JOIN work earlier INDEXED BY work_alerts ON earlier.type = 'alert' AND earlier.record = s.earlier"
    " WHERE s.doc > :after AND w.end_ms > :now AND w.author != :own"
    f" AND {_IS_OF_UNIT.format('earlier.doc', 'earlier.author')} ORDER BY s.doc DESC LIMIT :most",
)


class NewsTables(ChangeTables):
    """The queries of the news. `OpenWorkIndex` specifies them."""

    def count_came(self, after: int, except_author: bytes) -> int:
        sql = (
            f"SELECT (SELECT count(*) FROM docs d NOT INDEXED WHERE {_NEW_DOCS})"  # noqa: S608
            f" + (SELECT coalesce(sum(others), 0) FROM ({_SPANS_SQL}))"
            f" + (SELECT count(DISTINCT s.doc) FROM {_NEW_STEPS}"
            " AND (d.arrival <= :after OR d.author = :own OR NOT d.counts))"
        )
        with self.connection() as db:
            values = {"after": after, "own": _find_number(db, except_author), **_bounds_of(after >> SPAN_BITS)}
            return int(db.execute(sql, values).fetchone()[0])

    def new_records(self, after: int, reader: bytes, unit: str, now_ms: int, most: int) -> list[NewRecord]:
        records: list[NewRecord] = []
        with self.connection() as db:
            values = {"after": after, "own": _find_number(db, reader), "unit": unit, "now": now_ms}
            spans = [
                span
                for span, _count in db.execute(f"{_SPANS_SQL} ORDER BY span DESC LIMIT :most", values | {"most": most})
            ]
            for span in (*spans, after >> SPAN_BITS):
                if len(records) < most:
                    rows = db.execute(_NEW_RECORDS_SQL, values | _bounds_of(span) | {"most": most - len(records)})
                    records += map(NewRecord._make, rows)
        return records

    def new_steps(self, after: int, reader: bytes, most: int) -> list[NewStep]:
        sql = (
            "SELECT s.arrival, d.record, d.arrival, s.type, (SELECT key FROM authors WHERE number = s.author)"  # noqa: S608
            f" FROM {_NEW_STEPS} AND d.counts ORDER BY s.arrival DESC LIMIT :most"
        )
        with self.connection() as db:
            return [
                *map(NewStep._make, db.execute(sql, {"after": after, "own": _find_number(db, reader), "most": most}))
            ]

    def concerning(self, after: int, reader: bytes, unit: str, now_ms: int, most: int) -> dict[EntryId, int]:
        with self.connection() as db:
            # A unit without a name concerns nobody, and NULL is equal to nothing.
            values = {
                "after": after,
                "own": _find_number(db, reader),
                "unit": unit or None,
                "now": now_ms,
                "most": most,
            }
            rows = [row for sql in _CONCERNING_SQL for row in db.execute(sql, values)]
        return {record: record_arrival for _arrival, record, record_arrival in sorted(rows, reverse=True)}

    def came_on(self, records: Iterable[bytes], after: int, except_author: bytes) -> list[tuple[int, EntryId, EntryId]]:
        sql = (
            "SELECT arrival, id, record FROM steps INDEXED BY steps_record"
            " WHERE record = ? AND arrival > ? AND author != ? ORDER BY arrival DESC LIMIT ?"
        )
        with self.connection() as db:
            own = _find_number(db, except_author)
            return [row for record in records for row in db.execute(sql, (record, after, own, STEPS_MAX))]


def _find_number(db: sqlite3.Connection, key: bytes) -> int:
    """Return an author's number in the index."""
    row = db.execute("SELECT number FROM authors WHERE key = ?", (key,)).fetchone()
    return _NOBODY if row is None else int(row[0])


def _bounds_of(span: int) -> dict[str, int]:
    """Return the first arrival of a span and the first one after it, as parameters of `_NEW_DOCS`."""
    return {"first": span << SPAN_BITS, "stop": min((span + 1) << SPAN_BITS, 2**63 - 1)}
