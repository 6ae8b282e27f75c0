"""The table `authors` of the index, which has a row for each key and each unit in which that key has written.

The other tables name an author by the number of such a row. So an entry keeps its unit in every search and total,
wherever its author serves now (SPEC.md 11.3).
"""

import sqlite3
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.entries.ledger import Ledger
from ledger.entries.postings import Postings
from ledger.entries.rows import StoredEntry
from protocol.limits import SEQ_MAX

SCHEMA: Final = """
CREATE TABLE authors (
  number INTEGER PRIMARY KEY, key BLOB NOT NULL, agency TEXT NOT NULL, unit TEXT NOT NULL, UNIQUE (key, agency, unit)
) STRICT;
"""
_MISPLACED_SQL: Final = tuple(
    f"SELECT key, seq, {doc} FROM authors CROSS JOIN {table} ON author = number"  # noqa: S608
    " WHERE key = ? AND (agency, unit) != (?, ?) AND seq >= ? AND seq < ?"
    for table, doc in (("docs", "arrival"), ("steps", "doc"))
)


class MisplacedRow(NamedTuple):
    """A record, or a step on one, that is indexed under another agency or unit than it was written in."""

    key: PublicKey
    seq: int
    doc: int | None  # the record's arrival, if it is here


def author_number(db: sqlite3.Connection, postings: Postings, key: PublicKey, seq: int) -> int:
    """Return the number of the author of a key's entry `seq`, and add the row if it is new."""
    place = (key, *_get_workplace(postings, postings.at(key, seq)))
    sql = "SELECT number FROM authors WHERE key = ? AND agency = ? AND unit = ?"
    if (row := db.execute(sql, place).fetchone()) is None:
        db.execute("INSERT INTO authors (key, agency, unit) VALUES (?, ?, ?) ON CONFLICT DO NOTHING", place)
        row = db.execute(sql, place).fetchone()
    return int(row[0])


def number_rows(db: sqlite3.Connection, ledger: Ledger, rows: Sequence[StoredEntry]) -> dict[int, int]:
    """Return the number of the author of each record and step, by its arrival."""
    postings, numbers, by_certificate = ledger.postings, {}, dict[tuple[bytes, bytes | None], int]()
    for row in rows:
        if row.kind in ("record", "step"):
            certificate = postings.at(row.key, row.seq)
            author = row.key, certificate.act if certificate else None
            if author not in by_certificate:
                by_certificate[author] = author_number(db, postings, row.key, row.seq)
            numbers[row.arrival] = by_certificate[author]
    return numbers


def find_misplaced(db: sqlite3.Connection, postings: Postings, *, with_recertified: bool) -> list[MisplacedRow]:
    """Return the rows whose agency or unit has changed, because certificates arrived, became void or were corrected.

    Keys with several certificates are checked only `with_recertified`, since that reads their logs.
    """
    careers = postings.careers
    keys = {
        PublicKey(key)
        for key, agency, unit in db.execute("SELECT key, agency, unit FROM authors")
        if (
            with_recertified
            if key in careers.recertified
            else (agency, unit) != _get_workplace(postings, careers.authority.of(key))
        )
    }
    return [row for key in sorted(keys) for row in _find_misplaced_of(db, postings, key)]


def _find_misplaced_of(db: sqlite3.Connection, postings: Postings, key: PublicKey) -> Iterator[MisplacedRow]:
    starts = [posting.first_seq for posting in postings.of(key)] or [0]
    for first, stop in zip(starts, [*starts[1:], SEQ_MAX + 1], strict=True):
        place = _get_workplace(postings, postings.at(key, first))
        for sql in _MISPLACED_SQL:
            yield from map(MisplacedRow._make, db.execute(sql, (key, *place, first, stop)).fetchall())


def renumber_steps(db: sqlite3.Connection, postings: Postings, rows: Iterable[MisplacedRow]) -> None:
    """Give the steps among `rows` their right authors. A record gets its own when it is rebuilt."""
    sql = "UPDATE steps SET author = ? WHERE author IN (SELECT number FROM authors WHERE key = ?) AND seq = ?"
    db.executemany(sql, [(author_number(db, postings, key, seq), key, seq) for key, seq, _doc in rows])


def _get_workplace(postings: Postings, certificate: Standing | None) -> tuple[str, str]:
    """Return the agency of a certificate, and the unit that it lets its key speak for. Without one, both are empty."""
    return ("", "") if certificate is None else (certificate.agency, postings.careers.authority.unit_under(certificate))
