"""Reads from the index which records have changed. `ledger/search/changes.py` explains the method."""

import sqlite3
from collections.abc import Collection, Iterable, Iterator
from typing import Final

from ledger.entries.ledger import Ledger
from ledger.search.index import IndexProgress, Touched
from ledger.search.reviews import Terms
from ledger.search.sqlite.checkpoint_tables import CheckpointTables
from ledger.search.sqlite.work_rows import IS_SUPERSEDED
from protocol.entry import EntryId

_STATE_STEPS: Final = "'amend', 'accept', 'decline', 'tag', 'link', 'retract', 'review', 'end', 'result', 'withdraw'"
_FIRST_ARRIVAL: Final = "SELECT arrival FROM {table} WHERE author = a.number AND seq >= {seq} ORDER BY seq LIMIT 1"


class ChangeTables(CheckpointTables):
    """The queries of the change feed."""

    def schema_version(self) -> int:
        """Return a number that changes whenever a program derives something else from the same entries."""
        with self.connection() as db:
            return int(db.execute("PRAGMA user_version").fetchone()[0])

    def progress(self, ledger: Ledger) -> IndexProgress:
        """Return how far the index has followed the ledger."""
        with self.connection() as db:
            (identity,) = db.execute("SELECT number FROM identity").fetchone()
            counters = dict(db.execute("SELECT name, value FROM state"))
            cuts = dict(db.execute("SELECT key, size FROM cuts"))
        is_settled = cuts == dict(ledger.cuts) and counters.get("hidden", 0) == ledger.emptied()
        cursor, late, skimmed = counters["cursor"], counters.get("late", 0), counters["skimmed"]
        skipped, wiped = counters.get("skipped", 0), counters.get("emptied", 0)
        return IndexProgress(identity, cursor, late, is_settled, skimmed, counters["stale"], skipped, wiped)

    def is_wiped(self, ledger: Ledger) -> bool:
        """Return whether no file of the store or the index has a trace of an erased text."""
        emptied = ledger.emptied()
        return not emptied or (ledger.is_scrubbed() and self.progress(ledger).wiped >= emptied)

    def steps_that_may_mark(self, records: Iterable[bytes] | None) -> list[int]:
        """Return the ascending arrivals of the skimmed steps that may mark one of these records, or any record."""
        sql = "SELECT arrival FROM waiting_steps WHERE may_mark"
        with self.connection() as db:
            if records is None:
                return sorted({arrival for (arrival,) in db.execute(sql)})
            return sorted({row[0] for record in records for row in db.execute(f"{sql} AND record = ?", (record,))})

    def older_records(
        self, first: int, stop: int, types: Collection[str], most: int, *, unexpired_at: tuple[int, bool] | None = None
    ) -> list[Touched]:
        """Return the records that count and have an arrival from `first` to before `stop`, in that order.

        Empty `types` mean all. `unexpired_at` is a time, and whether marked records may be left out too if they have
        expired by then. With it, the alerts that their agency has updated or cancelled are left out as well.
        """
        sql = "SELECT arrival, record, type FROM docs d WHERE counts AND arrival >= ? AND arrival < ?"
        sql += _require_types(types)
        values: list[object] = [first, stop, *types]
        if unexpired_at is not None:
            sql += (
                " AND NOT EXISTS (SELECT 1 FROM expiries WHERE doc = arrival AND end_ms <= ? AND (? OR marked_ms = 0))"  # noqa: S608
                f" AND NOT EXISTS (SELECT 1 FROM work w WHERE w.doc = arrival AND {IS_SUPERSEDED})"
            )
            values += unexpired_at
        with self.connection() as db:
            return _read_touched(db.execute(f"{sql} ORDER BY arrival LIMIT ?", (*values, most)))

    def touched(self, first: int, stop: int, types: Collection[str], most: int) -> list[Touched]:
        """Return the records that the entries from `first` to before `stop` create or change, in that order."""
        of_types = _require_types(types, may_use_index=False)
        sql = (
            f"SELECT arrival, record, type FROM docs d WHERE arrival >= ? AND arrival < ?{of_types}"  # noqa: S608
            " UNION ALL SELECT s.arrival, d.record, d.type FROM steps s CROSS JOIN docs d ON d.arrival = s.doc"
            f" WHERE s.arrival >= ? AND s.arrival < ? AND s.type IN ({_STATE_STEPS}){of_types} ORDER BY 1 LIMIT ?"
        )
        with self.connection() as db:
            return _read_touched(db.execute(sql, (first, stop, *types, first, stop, *types, most)))

    def timed(self, terms: Terms, span_ms: tuple[int, int], first: int, *, marked: bool) -> Iterator[Touched]:
        """Yield the records from arrival `first` on that expire or are closed after one time and up to another.

        `marked` says whether the expiry of marked records counts. Cost: O(records yielded).
        """
        after_ms, until_ms = span_ms
        ranges = terms.closing_ranges(after_ms, until_ms)
        expiring = "SELECT doc FROM expiries WHERE end_ms > ? AND end_ms <= ?"
        closing = " UNION ALL SELECT arrival FROM docs WHERE review_ms BETWEEN ? AND ?" * len(ranges)
        sql = (
            "SELECT arrival, record, type, agency, review_ms, iif(? OR marked_ms = 0, end_ms, NULL)"  # noqa: S608
            " FROM docs CROSS JOIN authors ON number = author LEFT JOIN expiries ON doc = arrival"
            f" WHERE arrival IN ({expiring}{closing}) AND +arrival >= ? ORDER BY arrival"
        )
        with self.connection() as db:
            rows = db.execute(sql, (marked, *span_ms, *(end for pair in ranges for end in pair), first)).fetchall()
        for arrival, record, type_name, agency, review_ms, end_ms in rows:
            closes_ms = terms.closes_ms(terms.due_ms(review_ms, agency, type_name), agency, type_name)
            if any(moment is not None and after_ms < moment <= until_ms for moment in (end_ms, closes_ms)):
                yield Touched(arrival, EntryId(record), type_name)

    def writers_before(self, stop: int) -> list[tuple[bytes, str]]:
        """Return the key and agency of each author of a record or step that arrived before `stop`."""
        sql = f"SELECT DISTINCT key, agency FROM authors a WHERE {_has_entry_before('0')} ORDER BY key"  # noqa: S608
        with self.connection() as db:
            return db.execute(sql, {"stop": stop}).fetchall()

    def units_before(self, stop: int) -> list[tuple[bytes, str, int]]:
        """Return (key, unit, first seq) for each unit in which a key wrote a record or step before arrival `stop`."""
        sql = (
            "SELECT key, unit, (SELECT min(seq) FROM (SELECT min(seq) seq FROM docs WHERE author = number UNION ALL"  # noqa: S608
            " SELECT min(seq) FROM steps WHERE author = number))"
            f" FROM authors a WHERE {_has_entry_before('0')} ORDER BY key, unit"
        )
        with self.connection() as db:
            return db.execute(sql, {"stop": stop}).fetchall()

    def cuts_before(self, stop: int) -> list[tuple[bytes, int, str]]:
        """Return (key, size, reason) for each cutoff or fork that affects a record or step from before `stop`."""
        sql = f"SELECT 1 FROM authors a WHERE key = :key AND ({_has_entry_before(':seq')})"  # noqa: S608
        with self.connection() as db:
            cuts = db.execute("SELECT key, size, why FROM cuts ORDER BY key").fetchall()
            return [
                (key, size, why)
                for key, size, why in cuts
                if db.execute(sql, {"key": key, "seq": size, "stop": stop}).fetchone()
            ]


def _has_entry_before(seq: str) -> str:
    """Return the SQL condition that author `a` has a record or step from `seq` on that arrived before `:stop`."""
    return " OR ".join(f"({_FIRST_ARRIVAL.format(table=table, seq=seq)}) < :stop" for table in ("docs", "steps"))


def _require_types(types: Collection[str], *, may_use_index: bool = True) -> str:
    """Return an SQL condition on `docs d`. With the index of types, SQLite would have to sort several of them."""
    column = "d.type" if may_use_index and len(types) == 1 else "+d.type"
    return f" AND {column} IN ({', '.join('?' * len(types))})" if types else ""


def _read_touched(rows: sqlite3.Cursor) -> list[Touched]:
    return [Touched(arrival, EntryId(record), type_name) for arrival, record, type_name in rows]
