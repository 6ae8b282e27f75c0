"""Queries the index in SQLite: words, selectors, places, counts. `projection.py` writes it.

`index.py` documents the methods.
"""

import re
import sqlite3
from collections.abc import Collection, Container, Iterable, Iterator, Mapping
from dataclasses import replace
from decimal import Decimal
from typing import Final

from keys.signing import PublicKey
from ledger.authority.units import Voices
from ledger.compartments.teams import voices
from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.search.checkpoint_tables import CheckpointTables
from ledger.search.conditions import Condition, matching, seizure_conditions
from ledger.search.docs_table import doc_of, state_of
from ledger.search.folding import fold, words_of
from ledger.search.imports import has_imports_of_0_1, perhaps_imported
from ledger.search.index import MATCHED_MAX, STEPS_MAX, Due, Hit, Imported, Listed, Total
from ledger.search.likeness import SAME_EVENT, SeizureFacts
from ledger.search.operations import step_operations
from ledger.search.query import Query
from ledger.search.reviews import Term, Terms
from ledger.search.same_event import counted_record, group_events, read_facts, read_links
from protocol.entry import Entry, EntryId

_IMPORTED: Final = (
    "SELECT d.record, d.marked_ms > 0 FROM words JOIN docs d ON d.arrival = words.rowid"
    " WHERE words MATCH ? AND d.counts AND d.retracted = 0"
)


class Search(CheckpointTables):
    """An index file, for reading. Each call has a connection to itself, so threads may ask while one writes.

    `close`, or garbage collection, closes its connections. It can be used again after `close`.
    """

    # -- asking -----------------------------------------------------------------------------------

    def find(
        self, query: Query, limit: int, *, now_ms: int, authors: frozenset[bytes] | None = None, after: int = -1
    ) -> list[Hit]:
        """See `Index`."""
        hits: dict[bytes, tuple[Hit, dict[EntryId, None]]] = {}
        closed = self._closed(now_ms)
        with self.connection() as db:
            for expression in dict.fromkeys(filter(None, [query.exact, query.coarse])) or [""]:
                if len(hits) >= limit:
                    continue
                for hit, record in matching(db, query, expression, now_ms, authors, after, closed):
                    if record not in hits and len(hits) >= limit:
                        break
                    matched = hits.setdefault(record, (replace(hit, alike=expression != query.exact), {}))[1]
                    if len(matched) < MATCHED_MAX:
                        matched |= dict.fromkeys(hit.matched)
        return [replace(hit, matched=tuple(matched)) for hit, matched in hits.values()]

    def document(self, ledger: Ledger, record: bytes) -> tuple[Entry, Document] | None:
        """See `Index`."""
        found = list(self.documents(ledger, [record]))
        return found[0][1:] if found else None

    def documents(self, ledger: Ledger, records: Iterable[bytes]) -> Iterator[tuple[str, Entry, Document]]:
        """See `Index`."""
        with self.connection() as db:
            for record in records:
                found = doc_of(db, ledger, record)
                if found is not None and found.counts:
                    yield found.type, found.entry, found.document(ledger)

    def changed(self, records: Iterable[bytes]) -> Iterator[tuple[bytes, Document]]:
        """See `Index`. Cost: a look at the record's first step that is here."""
        sql = (
            "SELECT d.state FROM steps s JOIN docs d ON d.arrival = s.doc"
            " WHERE s.record = ? AND d.counts AND d.state IS NOT NULL LIMIT 1"
        )
        with self.connection() as db:
            for record in records:
                row = db.execute(sql, (record,)).fetchone()
                if row is not None:
                    yield record, Document.from_bytes(row[0])

    def listed(
        self,
        type_name: str = "",
        *,
        unsettled: bool = False,
        after: int = -1,
        limit: int = 10_000,
        retracted: bool = False,
    ) -> list[Listed]:
        """See `Index`."""
        sql = "SELECT arrival, record, type, at_ms, status, due_ms FROM docs"
        sql += " INDEXED BY docs_open" if unsettled else ""  # SQLite would read all records, to have the few in order
        sql += " WHERE counts AND arrival > ?"
        sql += "" if retracted else " AND retracted = 0"
        sql += " AND type = ?" if type_name else ""
        sql += " AND (conflicts > 0 OR proposals > 0)" if unsettled else ""
        values = (after, type_name, limit) if type_name else (after, limit)
        with self.connection() as db:
            rows = db.execute(f"{sql} ORDER BY arrival DESC LIMIT ?", values).fetchall()
        return [Listed(arrival, EntryId(record), *rest) for arrival, record, *rest in rows]

    def steps_of(self, record: bytes, limit: int = STEPS_MAX) -> list[EntryId]:
        """See `Index`."""
        sql = "SELECT id FROM steps WHERE record = ? ORDER BY arrival LIMIT ?"
        with self.connection() as db:
            return [EntryId(row[0]) for row in db.execute(sql, (record, limit))]

    def all_steps_of(self, record: bytes, limit: int = STEPS_MAX) -> list[EntryId]:
        """See `Index`."""
        sql = (
            "SELECT arrival, id FROM steps WHERE record = ?1 UNION SELECT arrival, id FROM bare WHERE record = ?1"
            " ORDER BY arrival LIMIT ?2"
        )
        with self.connection() as db:
            return [EntryId(row[1]) for row in db.execute(sql, (record, limit))]

    def came(self, after: int, most: int) -> list[tuple[int, EntryId, EntryId]]:
        """See `Index`."""
        sql = (
            "SELECT arrival, record, record FROM docs WHERE arrival > ? UNION ALL"
            " SELECT arrival, id, record FROM steps WHERE arrival > ? ORDER BY 1 DESC LIMIT ?"
        )
        with self.connection() as db:
            rows = db.execute(sql, (after, after, most)).fetchall()
        return [(arrival, EntryId(entry), EntryId(record)) for arrival, entry, record in rows]

    def came_for(self, after: int, author: bytes, most: int) -> list[tuple[int, EntryId, EntryId]]:
        """See `Index`."""
        sql = (
            "SELECT arrival, record, record FROM docs WHERE counts AND type IN ('alert', 'rfi') AND arrival > ?1"
            " UNION ALL SELECT s.arrival, s.id, s.record FROM steps s CROSS JOIN docs d ON d.arrival = s.doc"
            " WHERE s.arrival > ?1 AND s.type NOT IN ('receipt', 'read') AND (d.type IN ('alert', 'rfi')"
            " OR (s.author != d.author AND d.author IN (SELECT number FROM authors WHERE key = ?2)))"
            " ORDER BY 1 DESC LIMIT ?3"
        )
        with self.connection() as db:
            rows = db.execute(sql, (after, author, most)).fetchall()
        return [(arrival, EntryId(entry), EntryId(record)) for arrival, entry, record in rows]

    def count_came(self, after: int, but: bytes) -> int:
        """See `Index`."""
        sql = (
            "WITH own AS (SELECT number FROM authors WHERE key = ?2) SELECT count(*) FROM ("
            "SELECT arrival FROM docs WHERE arrival > ?1 AND counts AND author NOT IN own UNION SELECT doc FROM steps"
            " WHERE arrival > ?1 AND doc IS NOT NULL AND type NOT IN ('receipt', 'read') AND author NOT IN own)"
        )
        with self.connection() as db:
            return int(db.execute(sql, (after, but)).fetchone()[0])

    def links_to(self, record: bytes) -> list[tuple[EntryId, str]]:
        """See `Index`."""
        sql = "SELECT DISTINCT source, relation FROM links WHERE target = ? ORDER BY source, relation LIMIT 1000"
        with self.connection() as db:
            return [(EntryId(source), str(relation)) for source, relation in db.execute(sql, (record,))]

    def authors_of(self, types: Collection[str], since_ms: int) -> frozenset[PublicKey]:
        """See `Index`."""
        sql = "SELECT DISTINCT key FROM docs JOIN authors ON number = author WHERE at_ms >= ?"
        sql += f" AND type IN ({', '.join('?' * len(types))})"
        with self.connection() as db:
            return frozenset(PublicKey(key) for (key,) in db.execute(sql, (since_ms, *types)))

    def attached(self, ledger: Ledger, after: int) -> list[tuple[bytes, int]]:
        """See `Index`."""
        sql = "SELECT id FROM steps WHERE arrival > ? AND type = 'attach' ORDER BY arrival"
        with self.connection() as db:
            ids = [EntryId(row[0]) for row in db.execute(sql, (after,))]
        found = []
        for step in step_operations(ledger, ids):
            match step.fields:
                case {"chunks": str() as digits, "size": int() as size} if re.fullmatch("[0-9a-fA-F]{64}", digits):
                    found.append((bytes.fromhex(digits), size))
                case _:
                    continue
        return found

    def consultations(
        self,
        record: bytes | None,
        officers: frozenset[bytes] | None,
        account: str,
        since_ms: int,
        until_ms: int,
        limit: int,
    ) -> list[EntryId]:
        """See `Index`."""
        sql, values = "SELECT id FROM consultations WHERE time_ms >= ? AND time_ms < ?", [since_ms, until_ms]
        bound: list[object] = list(values)
        if record is not None:
            sql += " AND id IN (SELECT id FROM consulted WHERE record = ?)"
            bound.append(record)
        elif officers is not None:
            sql += f" AND (account = ? OR officer IN ({', '.join('?' * len(officers))}))"
            bound += [account, *sorted(officers)]
        with self.connection() as db:
            rows = db.execute(f"{sql} ORDER BY time_ms DESC, id LIMIT ?", (*bound, limit))
            return [EntryId(row[0]) for row in rows]

    def counts(self) -> dict[str, int]:
        """See `Index`."""
        sql = "SELECT type, count(*) FROM docs WHERE counts GROUP BY type ORDER BY type"
        with self.connection() as db:
            counts = {str(name): int(count) for name, count in db.execute(sql)}
            counts[""] = state_of(db, "malformed")
        return counts

    def cursor(self) -> int:
        """See `Index`."""
        with self.connection() as db:
            return state_of(db, "cursor")

    def sealed(self, first: int, most: int) -> list[int]:
        """See `Index`."""
        sql = "SELECT arrival FROM sealed WHERE arrival >= ? ORDER BY arrival LIMIT ?"
        with self.connection() as db:
            return [int(row[0]) for row in db.execute(sql, (first, most))]

    def imported(self, import_ids: Iterable[str]) -> set[str]:
        """Which of these import ids, of letters and digits, records here have."""
        return set(self.imported_as(import_ids))

    def imported_as(self, import_ids: Iterable[str]) -> dict[str, list[Imported]]:
        """See `Index`."""
        found: dict[str, list[Imported]] = {}
        with self.connection() as db:
            for known in perhaps_imported(db, filter(str.isalnum, import_ids)):
                if rows := db.execute(_IMPORTED, (f'"zqi{known}"',)).fetchall():
                    found[known] = [Imported(EntryId(record), bool(marked)) for record, marked in rows]
        return found

    def has_imports_of_0_1(self) -> bool:
        """See `Index`."""
        with self.connection() as db:
            return has_imports_of_0_1(db)

    def naming(self, text: str) -> list[Imported]:
        """See `Index`."""
        phrase = " ".join(words_of(fold(text)))
        with self.connection() as db:
            rows = db.execute(_IMPORTED, (f'text : "{phrase}"',)).fetchall() if phrase else []
        return [Imported(EntryId(record), bool(marked)) for record, marked in rows]

    def marked(self, type_name: str = "") -> int:
        """See `Index`. Cost: O(these)."""
        sql = "SELECT count(*) FROM docs WHERE marked_ms > 0 AND counts AND (? = '' OR type = ?)"
        with self.connection() as db:
            return int(db.execute(sql, (type_name, type_name)).fetchone()[0])

    def marked_in(self, logs: Mapping[PublicKey, int]) -> list[EntryId]:
        """See `Index`."""
        sql = (
            "SELECT key, seq, record, arrival FROM docs JOIN authors ON number = author WHERE marked_ms > 0 UNION ALL"
            " SELECT key, s.seq, s.record, s.arrival FROM docs d JOIN steps s ON s.record = d.record"
            " JOIN authors ON number = s.author WHERE d.marked_ms > 0 ORDER BY 4 DESC"
        )
        with self.connection() as db:
            rows = db.execute(sql)
            return list(dict.fromkeys(EntryId(record) for key, seq, record, _ in rows if logs.get(key, seq + 1) <= seq))

    def voices(self, ledger: Ledger) -> Voices:
        """See `Index`."""
        return voices(ledger)

    # -- looking again ----------------------------------------------------------------------------

    def terms(self) -> Terms:
        """See `Index`."""
        with self.connection() as db:
            return self.read_terms(db)

    def read_terms(self, db: sqlite3.Connection) -> Terms:
        """Read the agencies' review terms. Marked `retention` records are skipped, so that they stay hidden."""
        sql = (  # CROSS: in this order; SQLite would go through all records
            "SELECT agency, t.type, months, closed_days FROM terms t CROSS JOIN docs d ON arrival = doc"
            " JOIN authors ON number = author WHERE counts AND retracted = 0 AND marked_ms = 0 ORDER BY at_ms, record"
        )
        return Terms({(agency, name): Term(months, days) for agency, name, months, days in db.execute(sql)})

    def due(self, now_ms: int, agency: str = "", limit: int = 1000) -> list[Due]:
        """See `Index`."""
        terms = self.terms()
        condition, values = terms.are_due(now_ms, closed=False)
        sql = (
            "SELECT d.arrival, d.record, agency, d.type, d.review_ms FROM docs d JOIN authors ON number = d.author"  # noqa: S608
            f" WHERE {condition} AND d.counts AND (? = '' OR agency = ?) ORDER BY d.arrival LIMIT ?"
        )
        with self.connection() as db:
            rows = db.execute(sql, (*values, agency, agency, limit)).fetchall()
        found = []
        for arrival, record, of, type_name, review_ms in rows:
            due_ms = terms.due_ms(review_ms, of, type_name)
            closed = terms.closes_ms(due_ms, of, type_name) <= now_ms
            found.append(Due(arrival, EntryId(record), of, type_name, due_ms, closed))
        return found

    def count_due(self, now_ms: int, agency: str = "", *, closed: bool = False) -> int:
        """See `Index`. Cost: O(these)."""
        condition, values = self.terms().are_due(now_ms, closed=closed)
        sql = (
            "SELECT count(*) FROM docs d JOIN authors ON number = d.author"  # noqa: S608
            f" WHERE {condition} AND d.counts AND (? = '' OR agency = ?)"
        )
        with self.connection() as db:
            return int(db.execute(sql, (*values, agency, agency)).fetchone()[0])

    def _closed(self, now_ms: int) -> Condition:
        """An SQL condition that excludes closed records; empty if none can be closed."""
        condition, values = self.terms().are_due(now_ms, closed=True)
        with self.connection() as db:
            some = db.execute("SELECT 1 FROM docs WHERE review_ms BETWEEN ? AND ? LIMIT 1", values[:2]).fetchone()
        return (f"coalesce(NOT ({condition}), 1)", values) if some else ("", [])

    # -- counting ---------------------------------------------------------------------------------

    def same_events(
        self, hidden: Container[bytes] = (), *, marked: bool = True
    ) -> tuple[list[frozenset[bytes]], list[tuple[bytes, bytes]]]:
        """See `Index`."""
        with self.connection() as db:
            groups, possible, _ = group_events(db, hidden, marked=marked)
            return groups, possible

    def said_same(self, relation: str = SAME_EVENT) -> dict[tuple[bytes, bytes], set[str]]:
        """See `Index`."""
        with self.connection() as db:
            return read_links(db, relation)

    def repeated(self, hidden: Container[bytes] = (), *, marked: bool = True) -> set[bytes]:
        """See `Index`."""
        with self.connection() as db:
            groups, _, own = group_events(db, hidden, marked=marked)
        return {record for group in groups for record in group - {counted_record(group, own)}}

    def seizure_facts(
        self, query: Query, limit: int, *, now_ms: int, authors: frozenset[bytes] | None = None
    ) -> list[SeizureFacts]:
        """See `Index`."""
        closed, closed_values = self._closed(now_ms)
        with self.connection() as db:
            # As if marked ones were looked at, and then without them: only so does SQLite use the index of times.
            where, values = seizure_conditions(replace(query, marked=True), now_ms, authors, db, ("", []))
            where += ([] if query.marked else ["d.marked_ms = 0"]) + ([closed] if closed else [])
            return read_facts(db, where, [*values, *closed_values], limit)

    def seizures(self, records: Iterable[bytes], *, marked: bool = True) -> dict[bytes, str]:
        """See `Index`."""
        sql = (
            "SELECT agency FROM docs JOIN authors ON number = author WHERE record = ? AND type = 'seizure' AND counts"
            " AND NOT retracted AND (? OR marked_ms = 0)"
        )
        with self.connection() as db:
            found = {record: db.execute(sql, (record, marked)).fetchone() for record in records}
        return {record: str(row[0]) for record, row in found.items() if row is not None and row[0]}

    def totals(
        self,
        by: str,
        query: Query,
        *,
        now_ms: int,
        authors: frozenset[bytes] | None = None,
        hidden: Collection[bytes] = (),
    ) -> list[Total]:
        """See `Index`."""
        key = {
            "substance": "i.substance",
            "region": "d.region",
            "agency": "d.counting",
            "month": "strftime('%Y-%m', (d.at_ms / 1000) + 18000, 'unixepoch')",
        }[by]
        closed = self._closed(now_ms)
        left_out = self.repeated(hidden, marked=query.marked).union(hidden)
        with self.connection() as db:
            where, values = seizure_conditions(query, now_ms, authors, db, closed)
            if query.substances:
                where.append(f"i.substance IN ({', '.join('?' * len(query.substances))})")
                values += query.substances
            db.execute("CREATE TEMP TABLE IF NOT EXISTS left_out (record BLOB PRIMARY KEY)")
            db.execute("DELETE FROM temp.left_out")
            db.executemany("INSERT INTO left_out VALUES (?)", [(one,) for one in left_out])
            where.append("d.record NOT IN (SELECT record FROM left_out)")
            rows = f"FROM docs d LEFT JOIN items i ON i.doc = d.arrival WHERE {' AND '.join(where)}"
            sql = (
                f"SELECT {key}, i.unit, sum(i.mass_g), sum(i.mass_ng),"
                f" group_concat(CASE WHEN i.mass_g IS NULL THEN i.amount END, ' ') {rows} GROUP BY 1, 2"
            )
            mass_ng: dict[str, int] = {}
            other: dict[str, dict[str, Decimal]] = {}
            for name, unit, grams, rest_ng, amounts in db.execute(sql, values):
                mass_ng[name or ""] = mass_ng.get(name or "", 0) + (grams or 0) * 10**9 + (rest_ng or 0)
                for amount in (amounts or "").split():
                    units = other.setdefault(name or "", {})
                    units[unit] = units.get(unit, Decimal(0)) + Decimal(amount)
            sql = f"SELECT {key}, count(DISTINCT d.arrival) {rows} GROUP BY 1"
            counts = {str(name or ""): int(count) for name, count in db.execute(sql, values)}
        found = [
            Total(name, count, Decimal(mass_ng.get(name, 0)).scaleb(-9), other.get(name, {}))
            for name, count in counts.items()
        ]
        found.sort(key=lambda total: (-total.mass_g, -total.count, total.key))
        return sorted(found, key=lambda total: total.key) if by == "month" else found

    def counted(
        self, query: Query, *, now_ms: int, authors: frozenset[bytes] | None = None, marked_only: bool = True
    ) -> list[EntryId]:
        """See `Index`."""
        closed = self._closed(now_ms)
        with self.connection() as db:
            where, values = seizure_conditions(query, now_ms, authors, db, closed)
            where += ["d.marked_ms > 0"] if marked_only else []
            sql = f"SELECT d.record FROM docs d WHERE {' AND '.join(where)}"  # noqa: S608
            return [EntryId(row[0]) for row in db.execute(sql, values)]
