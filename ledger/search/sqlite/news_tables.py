"""Counts what is new, and selects the news that concerns a reader. `work_rows.py` writes the tables."""

import json
import sqlite3
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, Final

from keys.signing import PublicKey
from ledger.search.open_work import NewRecord, NewsKind, NewStep
from ledger.search.sqlite.change_tables import ChangeTables
from ledger.search.sqlite.work_rows import EVERYBODY, IS_SUPERSEDED, SPAN_BITS, WAITING
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX

_OWN: Final = "(SELECT number FROM authors WHERE key = :own)"  # an author has a number for each unit that they wrote in
_NEW_DOCS: Final = f"d.arrival >= max(:first, :after + 1) AND d.arrival < :stop AND d.counts AND d.author NOT IN {_OWN}"
_NEW_STEPS: Final = (
    "steps s INDEXED BY steps_news CROSS JOIN docs d ON d.arrival = s.doc"
    f" WHERE s.type NOT IN ('receipt', 'read') AND s.arrival > :after AND s.author NOT IN {_OWN}"
)
_SPANS_SQL: Final = (  # the spans after that of `:after` in which others have written, with how many records
    f"SELECT span, count - (SELECT total(count) FROM arrival_counts WHERE author IN {_OWN} AND span = a.span) others"  # noqa: S608
    f" FROM arrival_counts a WHERE author = {EVERYBODY} AND span > :after >> {SPAN_BITS} AND others > 0"
)
# SQLite evaluates both sides of AND in a column, but only one branch of `iif`.
_KIND_COLUMNS: Final = """
  d.type, d.author, iif(d.marked_ms, 0, d.retracted), iif(d.marked_ms, 0, e.end_ms <= :now),
  iif(f.name IS NULL OR d.marked_ms OR d.arrival IN (SELECT value FROM json_each(:remarked)), '', f.name),
  iif(d.type IN ('alert', 'rfi'), EXISTS (
    SELECT 1 FROM work_units u WHERE u.doc = d.arrival AND u.type = d.type AND u.unit = :unit AND u.waits
    AND (u.type = 'rfi' OR u.until_ms > :now)
  ), 0)
"""
_KIND_JOINS: Final = "LEFT JOIN expiries e ON e.doc = d.arrival LEFT JOIN import_files f ON f.doc = d.arrival"
_NEW_RECORDS_SQL: Final = (
    f"SELECT d.arrival, d.record, {_KIND_COLUMNS} FROM docs d NOT INDEXED {_KIND_JOINS} WHERE {_NEW_DOCS}"  # noqa: S608
    " ORDER BY d.arrival DESC LIMIT :most"
)
_KEPT_COUNTS_SQL: Final = (  # of the spans after that of `:after`
    "SELECT sum(count), type, author FROM arrival_counts"  # noqa: S608
    f" WHERE author != {EVERYBODY} AND author NOT IN {_OWN} AND span > :after >> {SPAN_BITS} GROUP BY type, author"
)
_UNUSUAL_DOCS: Final = f"""(
  SELECT value FROM json_each(:listed)
  UNION ALL SELECT arrival FROM docs WHERE arrival > :after AND arrival < ((:after >> {SPAN_BITS}) + 1) << {SPAN_BITS}
  UNION ALL SELECT arrival FROM docs INDEXED BY docs_retracted WHERE retracted AND arrival > :after
  UNION ALL SELECT arrival FROM docs INDEXED BY docs_type WHERE type IN ('alert', 'rfi') AND counts AND arrival > :after
  UNION ALL SELECT doc FROM expiries WHERE doc > :after UNION ALL SELECT doc FROM import_files WHERE doc > :after
)"""  # noqa: S608  # the new records that the kept counts lack, or whose kind may be more than a type and an author
_NEWS_COUNTS_SQL: Final = {  # by whether the records are new, or only some steps on them
    is_new: f"SELECT count(*), {_KIND_COLUMNS}, d.arrival IN (SELECT value FROM json_each(:listed)),"  # noqa: S608
    f" d.arrival >> {SPAN_BITS} > :after >> {SPAN_BITS} FROM docs d NOT INDEXED {_KIND_JOINS}"
    f" WHERE d.arrival IN {docs} AND {condition} GROUP BY 3, 2, 4, 5, 6, 7, 8, 9"
    for is_new, docs, condition in (
        (True, _UNUSUAL_DOCS, _NEW_DOCS.replace("d.arrival", "+d.arrival")),  # `+` keeps SQLite from scanning the range
        (False, "(SELECT value FROM json_each(:stepped))", f"NOT ({_NEW_DOCS})"),
    )
}
_NEW_TO_READ_SQL: Final = (
    "SELECT d.record, d.arrival FROM docs d INDEXED BY docs_type"  # noqa: S608
    f" WHERE d.type = 'alert' AND {_NEW_DOCS} AND (EXISTS (SELECT 1 FROM successors WHERE doc = d.arrival)"
    " OR EXISTS (SELECT 1 FROM successors WHERE earlier = d.record))"
    f" UNION SELECT d.record, d.arrival FROM {_NEW_STEPS} AND d.type = 'alert' AND d.counts"
    " AND (d.arrival <= :after OR s.type != 'ack')"
    " UNION SELECT d.record, d.arrival FROM work w INDEXED BY work_stage CROSS JOIN docs d ON d.arrival = w.doc"
    f" WHERE w.type = 'evidence' AND w.stage = {WAITING} AND NOT d.marked_ms"
)
_IS_OF_UNIT: Final = (  # the record with this arrival and author is to or from the unit
    "({1} IN (SELECT number FROM authors WHERE unit = :unit)"
    " OR EXISTS (SELECT 1 FROM work_units WHERE doc = {0} AND unit = :unit AND type IN ('alert', 'rfi')))"
)
_CONCERNING_SQL: Final = (
    f"SELECT s.arrival, d.record, d.arrival FROM {_NEW_STEPS} AND (d.author IN {_OWN} OR (d.type IN ('alert', 'rfi')"  # noqa: S608
    f" AND {_IS_OF_UNIT.format('d.arrival', 'd.author')}))",
    "SELECT w.doc, w.record, w.doc FROM work_units u INDEXED BY work_units_unit CROSS JOIN work w ON w.doc = u.doc"  # noqa: S608
    " WHERE u.unit = :unit AND u.type = 'alert' AND u.waits = 0 AND u.until_ms > :now AND u.doc > :after"
    f" AND w.author NOT IN {_OWN} AND NOT {IS_SUPERSEDED}",
    "SELECT w.doc, w.record, w.doc FROM successors s CROSS JOIN work w ON w.doc = s.doc"  # noqa: S608
    " CROSS JOIN work earlier INDEXED BY work_alerts ON earlier.type = 'alert' AND earlier.record = s.earlier"
    f" WHERE s.doc > :after AND w.end_ms > :now AND w.author NOT IN {_OWN}"
    f" AND {_IS_OF_UNIT.format('earlier.doc', 'earlier.author')}",
)


class NewsTables(ChangeTables):
    """The queries of the news. What `BoardTables` says of a selection holds for these too."""

    def count_came(self, after: int, except_author: bytes) -> int:
        """Count the records that arrived or got a step after `after`, ignoring receipts and one author's entries.

        Cost: O(such steps). The new records are not looked at.
        """
        sql = (
            f"SELECT (SELECT count(*) FROM docs d NOT INDEXED WHERE {_NEW_DOCS})"  # noqa: S608
            f" + (SELECT coalesce(sum(others), 0) FROM ({_SPANS_SQL}))"
            f" + (SELECT count(DISTINCT s.doc) FROM {_NEW_STEPS}"
            f" AND (d.arrival <= :after OR d.author IN {_OWN} OR NOT d.counts))"
        )
        with self.connection() as db:
            values = {"after": after, "own": except_author, **_bounds_of(after >> SPAN_BITS)}
            return int(db.execute(sql, values).fetchone()[0])

    def new_records(self, after: int, reader: bytes, unit: str, now_ms: int, most: int) -> list[NewRecord]:
        """Return the latest records that arrived after `after`, except the reader's own. `unit` is the reader's."""
        records: list[NewRecord] = []
        with self.connection() as db:
            values = {"after": after, "own": reader, "unit": unit, "now": now_ms, "remarked": "[]"}
            authors = _load_authors(db)
            spans = [
                span
                for span, _count in db.execute(f"{_SPANS_SQL} ORDER BY span DESC LIMIT :most", values | {"most": most})
            ]
            for span in (*spans, after >> SPAN_BITS):
                if len(records) < most:
                    rows = db.execute(_NEW_RECORDS_SQL, values | _bounds_of(span) | {"most": most - len(records)})
                    records += (NewRecord(doc, record, _read_kind(kind, authors)) for doc, record, *kind in rows)
        return records

    def new_steps(self, after: int, reader: bytes, standing_of: Collection[str] = ()) -> list[NewStep]:
        """Return the last step of each type and author on each record after `after`, except the reader's own.

        If `standing_of` names types, only their records that are not retracted are looked at.
        """
        of_types = f"AND d.retracted = 0 AND +d.type IN ({', '.join(map(repr, standing_of))})" if standing_of else ""
        sql = (
            "SELECT max(s.arrival), d.record, d.arrival, s.type, (SELECT key FROM authors WHERE number = s.author)"  # noqa: S608
            f" FROM {_NEW_STEPS} AND d.counts {of_types} GROUP BY s.doc, s.type, s.author"
        )
        with self.connection() as db:
            return [*map(NewStep._make, db.execute(sql, _new_since(after, reader)))]

    def new_to_read(self, after: int, reader: bytes, wanted: Collection[bytes]) -> dict[EntryId, int]:
        """Return, with their arrivals, the records whose kind does not tell where their news belongs.

        Those are the new alerts in a chain, alerts that new steps may have changed, the unmarked exhibits on their
        way, and the new records that are `wanted`.
        """
        with self.connection() as db:
            values = _new_since(after, reader)
            arrivals = dict(db.execute(_NEW_TO_READ_SQL, values))
            if wanted:  # there is no index of ids
                sql = f"SELECT d.record, d.arrival FROM docs d NOT INDEXED WHERE {_NEW_DOCS}"  # noqa: S608
                arrivals.update(row for row in db.execute(sql, values) if row[0] in wanted)
        return arrivals

    def count_news(
        self, after: int, reader: bytes, unit: str, now_ms: int, *, stepped: Mapping[int, bool], listed: Collection[int]
    ) -> Counter[NewsKind]:
        """Count by kind all of `new_records` and the records in `stepped`, except the `listed` ones.

        Both name records by their arrivals. `stepped` says whether a record's news is more than a retraction.
        """
        remarked = [doc for doc, has_remarks in stepped.items() if has_remarks]
        lists = {"stepped": json.dumps([*stepped]), "remarked": json.dumps(remarked), "listed": json.dumps([*listed])}
        counts = Counter[NewsKind]()
        with self.snapshot() as db:
            values = {**_new_since(after, reader), **lists, "unit": unit, "now": now_ms}
            authors = _load_authors(db)

            def plain_kind(type_name: str, author: int) -> NewsKind:
                return _read_kind((type_name, author, False, False, "", False), authors)

            for count, type_name, author in db.execute(_KEPT_COUNTS_SQL, values):
                counts[plain_kind(type_name, author)] += count
            for is_new, sql in _NEWS_COUNTS_SQL.items():
                for count, *kind, is_listed, is_kept in db.execute(sql, values):
                    if is_new and is_kept:
                        counts[plain_kind(kind[0], kind[1])] -= count
                    if not is_listed:
                        counts[_read_kind(kind, authors, is_new=is_new)] += count
        rows = [(kind, count) for kind, count in counts.items() if count]
        return Counter(dict(sorted(rows, key=lambda row: (not row[0].is_new, -row[1], row[0]))))

    def concerning(self, after: int, reader: bytes, unit: str, now_ms: int) -> dict[EntryId, int]:
        """Return the records whose news after `after` concerns a reader, the latest first, with their own arrivals.

        That is others' steps on the reader's records and on the unit's alerts and requests, new alerts to the unit that
        are in force, and new alerts that end one of its alerts. A record that waits for the unit needs a step for that.
        """
        with self.connection() as db:
            # A unit without a name concerns nobody, and NULL is equal to nothing.
            values = {**_new_since(after, reader), "unit": unit or None, "now": now_ms}
            rows = [row for sql in _CONCERNING_SQL for row in db.execute(sql, values)]
        return {record: record_arrival for _arrival, record, record_arrival in sorted(rows, reverse=True)}

    def came_on(self, records: Iterable[bytes], after: int, except_author: bytes) -> list[tuple[int, EntryId, EntryId]]:
        """Return (arrival, id, record) of the steps on these records that arrived after `after`."""
        sql = (
            "SELECT arrival, id, record FROM steps INDEXED BY steps_record"  # noqa: S608
            f" WHERE record = :record AND arrival > :after AND author NOT IN {_OWN}"
        )
        with self.connection() as db:
            values = {"after": after, "own": except_author}
            return [row for record in records for row in db.execute(sql, values | {"record": record})]


def _new_since(after: int, reader: bytes) -> dict[str, int | bytes]:
    """Return the parameters with which `_NEW_DOCS` and `_NEW_STEPS` select all that is new to a reader."""
    return {"after": after, "own": reader, "first": 0, "stop": SEQ_MAX}


def _read_kind(
    columns: Sequence[Any], authors: Mapping[int, tuple[PublicKey, str]], *, is_new: bool = True
) -> NewsKind:
    """Convert the values of `_KIND_COLUMNS`. `authors` is from `_load_authors`."""
    type_name, author, is_retracted, has_expired, import_file, is_owed = columns
    import_file = "" if is_owed else import_file
    return NewsKind(
        type_name, *authors[author], bool(is_retracted), bool(has_expired), import_file, bool(is_owed), is_new
    )


def _load_authors(db: sqlite3.Connection) -> dict[int, tuple[PublicKey, str]]:
    """Return the key and unit of each author, by their number."""
    return {number: (key, unit) for number, key, unit in db.execute("SELECT number, key, unit FROM authors")}


def _bounds_of(span: int) -> dict[str, int]:
    """Return the first arrival of a span and the first one after it, as parameters of `_NEW_DOCS`."""
    return {"first": span << SPAN_BITS, "stop": min((span + 1) << SPAN_BITS, 2**63 - 1)}
