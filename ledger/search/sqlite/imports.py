"""The index's table `imports`: which edition of which register an entry belongs to, and what imported records say."""

import json
import sqlite3
from collections.abc import Iterable, Mapping
from typing import Final, NamedTuple

from ledger.records.imported import edition_of_record, edition_of_step, register_of, row_digest, short_hash
from protocol.codec import Value
from protocol.entry import EntryId

# The last three columns are only for records. `digest` is of the present content, if steps have changed that.
IMPORTS_SCHEMA: Final = """
CREATE TABLE imports (
  arrival INTEGER PRIMARY KEY, edition TEXT NOT NULL, action TEXT NOT NULL,
  register INTEGER, first_digest INTEGER, digest INTEGER
) STRICT;
CREATE INDEX imports_register ON imports (register) WHERE register IS NOT NULL;
CREATE INDEX imports_first_digest ON imports (first_digest) WHERE first_digest IS NOT NULL;
CREATE INDEX imports_digest ON imports (digest) WHERE digest IS NOT NULL;
"""
_RECORDS: Final = "FROM imports i CROSS JOIN docs d USING (arrival) WHERE d.counts"
_ENTRIES: Final = (
    "FROM imports i LEFT JOIN steps s USING (arrival) JOIN docs d ON d.arrival = coalesce(s.doc, i.arrival)"
    " JOIN authors a ON a.number = coalesce(s.author, d.author) LEFT JOIN imports r ON r.arrival = d.arrival"
    " WHERE d.counts AND a.agency = ?"
)

type ImportRow = tuple[int, str, str, int | None, int | None]


class EditionPart(NamedTuple):
    """The entries of an edition that did the same to records of one register."""

    edition: str
    action: str
    register: int | None
    size: int
    first: EntryId
    record: EntryId  # that the first belongs to
    is_marked: bool


def rows_for_record(
    arrival: int, agency: str, type_name: str, fields: Mapping[str, Value], author: bytes, time_ms: int
) -> list[ImportRow]:
    if "import_id" not in fields:
        return []
    register, digest = _hashes(agency, type_name, fields)
    return [(arrival, edition_of_record(fields, author, time_ms), "new", register, digest)]


def rows_for_step(arrival: int, step: str, fields: Mapping[str, Value]) -> list[ImportRow]:
    found = edition_of_step(step, fields)
    return [] if found is None else [(arrival, found.edition, found.action, None, None)]


def rewrite_import_row(
    db: sqlite3.Connection, arrival: int, agency: str, type_name: str, fields: Mapping[str, Value]
) -> None:
    """Bring a record's row up to date, after steps have changed it."""
    if "import_id" in fields:
        sql = "UPDATE imports SET register = ?, digest = nullif(?, first_digest) WHERE arrival = ?"
        db.execute(sql, (*_hashes(agency, type_name, fields), arrival))


def _hashes(agency: str, type_name: str, fields: Mapping[str, Value]) -> tuple[int, int]:
    return register_of(agency, type_name, fields), short_hash(row_digest(agency, type_name, fields))


def records_with_digests(db: sqlite3.Connection, digests: Iterable[bytes]) -> list[EntryId]:
    """Return the imported records that have or were signed with such content. A false match is rare."""
    listed = json.dumps([*map(short_hash, digests)])
    sql = " UNION ".join(
        f"SELECT d.record {_RECORDS} AND i.{column} IN (SELECT value FROM json_each(:listed))"  # noqa: S608
        for column in ("first_digest", "digest")
    )
    return [record for (record,) in db.execute(sql, {"listed": listed})]


def count_registers(db: sqlite3.Connection, agency: str, type_name: str) -> dict[int, int]:
    """Return how many unretracted records each register has, the latest register first."""
    sql = (
        f"SELECT register, sum(NOT d.retracted) {_RECORDS} AND register IS NOT NULL AND d.type = ?"  # noqa: S608
        " AND d.author IN (SELECT number FROM authors WHERE agency = ?) GROUP BY register ORDER BY max(arrival) DESC"
    )
    return dict(db.execute(sql, (type_name, agency)))


def records_of_register(db: sqlite3.Connection, register: int, sample_size: int = 0) -> list[EntryId]:
    """Return all records of a register, the latest first; with `sample_size`, only so many unretracted ones."""
    sql = f"SELECT d.record {_RECORDS} AND register = ? AND NOT (? AND d.retracted) ORDER BY arrival DESC LIMIT ?"
    return [record for (record,) in db.execute(sql, (register, sample_size, sample_size or -1))]


def list_edition_parts(db: sqlite3.Connection, agency: str) -> list[EditionPart]:
    """Return what an agency's imports have signed, in the order of arrival. Cost: O(their entries)."""
    sql = (
        "SELECT i.edition, i.action, r.register, count(*), coalesce(s.id, d.record), d.record, d.marked_ms > 0,"
        f" min(i.arrival) first {_ENTRIES} GROUP BY 1, 2, 3, 7 ORDER BY first"
    )
    return [EditionPart(*row[:-1]) for row in db.execute(sql, (agency,))]


def list_edition_entries(db: sqlite3.Connection, agency: str, edition: str) -> list[tuple[EntryId, EntryId]]:
    """Return (record, entry) for all that an edition has signed, except on records where it was taken back.

    An import's change of tags comes right before its correction.
    """
    undone = f"SELECT d.arrival {_ENTRIES} AND i.edition = ? AND i.action = 'undone'"
    tags = "SELECT id FROM steps WHERE author = s.author AND seq = s.seq - 1 AND type = 'tag' AND record = s.record"
    sql = (
        f"SELECT d.record, coalesce(s.id, d.record), ({tags} AND s.type = 'amend' AND i.action != 'changed')"
        f" {_ENTRIES} AND i.edition = ? AND d.arrival NOT IN ({undone}) ORDER BY i.arrival"
    )
    rows = db.execute(sql, (agency, edition) * 2)
    return [(record, entry) for record, *entries in rows for entry in entries if entry]


def has_remarks(db: sqlite3.Connection, record: bytes) -> bool:
    """Return whether a record has a comment or a file that was not withdrawn."""
    sql = (
        "SELECT 1 FROM steps s WHERE record = ? AND type IN ('comment', 'attach')"
        " AND NOT EXISTS (SELECT 1 FROM withdrawn w WHERE w.id = s.id)"
    )
    return db.execute(sql, (record,)).fetchone() is not None


def list_corrections(db: sqlite3.Connection, record: bytes) -> list[EntryId]:
    sql = "SELECT id FROM steps WHERE record = ? AND type IN ('amend', 'accept', 'retract') AND type != 'retract'"
    return [step for (step,) in db.execute(sql, (record,))]
