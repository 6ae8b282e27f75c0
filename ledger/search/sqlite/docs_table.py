"""Reads a record's row and the counters of the index, which all its parts need."""

import sqlite3
from typing import NamedTuple

from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.search.operations import created, entry_at
from protocol.entry import Entry


class Doc(NamedTuple):
    """A record's row in the index. `state` is its serialised document, or None until a step has changed it."""

    entry: Entry
    arrival: int
    author: int  # the author's number in table `authors`
    type: str
    state: bytes | None
    counts: int

    def document(self, ledger: Ledger) -> Document:
        """Return the record's current state. Raises FormatError."""
        return Document.from_bytes(self.state) if self.state else created(ledger, self.entry)


def doc_of(db: sqlite3.Connection, ledger: Ledger, record: bytes) -> Doc | None:
    """Return a record's row, or None if the record is not indexed or cannot be read.

    The row is found by its position in its author's log. An index of ids, whose order is random, would cost a page
    write for each new record.
    """
    entry = entry_at(ledger, record)
    return None if entry is None else doc_of_entry(db, entry)


def doc_of_entry(db: sqlite3.Connection, entry: Entry) -> Doc | None:
    """Return the row of the record that an entry created, or None if it is not indexed."""
    sql = (
        "SELECT arrival, author, type, state, counts FROM docs JOIN authors ON number = author"
        " WHERE key = ? AND seq = ? AND record = ?"
    )
    row = db.execute(sql, (entry.key, entry.seq, entry.id)).fetchone()
    return None if row is None else Doc(entry, *row)


def state_of(db: sqlite3.Connection, name: str) -> int:
    """Return the counter `name` from the index's table `state`. It must exist."""
    return int(db.execute("SELECT value FROM state WHERE name = ?", (name,)).fetchone()[0])
