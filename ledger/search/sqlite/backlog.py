"""The work that the index has yet to do, and which of it must not wait.

Entries are indexed in order of arrival, up to the `cursor`. If many are waiting, the indexer first skims them, which
costs a fiftieth as much, and indexes the alerts and their steps out of turn. The counter `skimmed` says how far that
has come. Such an entry gets the rows that it would get in its turn, so every query and every rule works as always.

| table           | a row for each                        | holds                                            |
|-----------------|---------------------------------------|--------------------------------------------------|
| `waiting_steps` | step that is skimmed, but not indexed | its record, and whether it may set a mark        |
| `stale_docs`    | record whose rows must be rebuilt     | its arrival. The counter `stale` counts the rows |

A record is indexed out of turn only together with all its waiting steps, so a record's steps still come in order.
"""

import json
import sqlite3
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from typing import Final

from keys.errors import FormatError
from ledger.entries.ledger import Ledger
from ledger.entries.rows import StoredEntry
from ledger.search.sqlite.index_rows import list_sealing_arrivals
from protocol.body import parse_step
from protocol.peeking import encoded_words, list_possible_records

SCHEMA: Final = """
CREATE TABLE waiting_steps (
  arrival INTEGER NOT NULL, record BLOB NOT NULL, may_mark INTEGER NOT NULL, PRIMARY KEY (arrival, record)
) STRICT, WITHOUT ROWID;
CREATE INDEX waiting_steps_record ON waiting_steps (record, may_mark);
CREATE TABLE stale_docs (doc INTEGER PRIMARY KEY) STRICT;
"""
ALERT_BYTES: Final = encoded_words("type", "alert")  # they are in the body of every alert
_INDEXED: Final = (
    "SELECT arrival FROM docs WHERE arrival BETWEEN ?1 AND ?2"
    " UNION ALL SELECT arrival FROM steps WHERE arrival BETWEEN ?1 AND ?2"
)


def skim(db: sqlite3.Connection, ledger: Ledger, rows: Sequence[StoredEntry]) -> list[StoredEntry]:
    """Note where the steps and the sealed entries among these rows are, and return the alerts."""
    db.executemany("INSERT OR IGNORE INTO sealed VALUES (?)", list_sealing_arrivals(rows, ledger))
    plain_rows = [row for row in rows if row.space is None]
    db.executemany("INSERT OR REPLACE INTO waiting_steps VALUES (?, ?, ?)", _list_steps(plain_rows))
    records = [row for row in plain_rows if row.kind == "record"]
    return [record for record in records if ALERT_BYTES in (record.body or b"")]


def _list_steps(rows: Iterable[StoredEntry]) -> Iterator[tuple[int, bytes, bool]]:
    """Yield the rows of `waiting_steps`. A step without its text may be on any record that it names."""
    for row in (row for row in rows if row.kind == "step"):
        records = row.refs if row.body is None else list_possible_records(row.body)
        if row.body is not None and len(records) > 1:  # a field looks the same, so the body must be decoded
            records = []
            with suppress(FormatError):  # it is counted as malformed in its turn
                records = [parse_step(row.body).record]
        yield from ((row.arrival, record, b"handling" in (row.body or b"")) for record in records)


def list_alerts_with_waiting_steps(db: sqlite3.Connection) -> list[bytes]:
    """Return the ids of the indexed alerts on which steps are waiting. Cost: one lookup for each alert."""
    sql = (
        "SELECT record FROM work w INDEXED BY work_alerts WHERE type = 'alert'"
        " AND EXISTS (SELECT 1 FROM waiting_steps s WHERE s.record = w.record)"
    )
    return [record for (record,) in db.execute(sql)]


def take_waiting_steps(db: sqlite3.Connection, ledger: Ledger, records: Iterable[bytes]) -> list[StoredEntry]:
    """Return the steps that wait on these records, for the caller to index in the same transaction."""
    sql = "DELETE FROM waiting_steps WHERE record = ? RETURNING arrival"
    return ledger.kept_at(sorted({arrival for record in records for (arrival,) in db.execute(sql, (record,))}))


def find_indexed(db: sqlite3.Connection, first: int, last: int) -> set[int]:
    """Return the arrivals from `first` to `last` of the records and steps that are indexed."""
    return {arrival for (arrival,) in db.execute(_INDEXED, (first, last))}


def add_stale_docs(db: sqlite3.Connection, selection: str, values: Sequence[object]) -> None:
    """Mark as stale the records whose arrivals an SQL query selects as `doc`."""
    sql = f"INSERT OR IGNORE INTO stale_docs SELECT doc FROM ({selection}) WHERE doc IS NOT NULL"  # noqa: S608
    db.execute("UPDATE state SET value = value + ? WHERE name = 'stale'", (db.execute(sql, values).rowcount,))


def take_stale_docs(db: sqlite3.Connection, selection: str, values: Sequence[object] = ()) -> list[int]:
    """Return the arrivals that an SQL query selects among the stale records, for the caller to rebuild."""
    arrivals = [doc for (doc,) in db.execute(selection, values)]
    db.execute("DELETE FROM stale_docs WHERE doc IN (SELECT value FROM json_each(?))", (json.dumps(arrivals),))
    db.execute("UPDATE state SET value = value - ? WHERE name = 'stale'", (len(arrivals),))
    return arrivals
