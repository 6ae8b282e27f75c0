"""Rows of the index that every part of it reads: a record's, and the counters."""

import sqlite3
from typing import NamedTuple

from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.search.operations import created, entry_at
from protocol.entry import Entry


class Doc(NamedTuple):
    """A record's row. state: its document's, once a step has changed it."""

    entry: Entry
    arrival: int
    author: int  # its number
    type: str
    state: bytes | None
    counts: int

    def document(self, ledger: Ledger) -> Document:
        """The record's current state. Raises FormatError."""
        return Document.from_bytes(self.state) if self.state else created(ledger, self.entry)


def doc_of(db: sqlite3.Connection, ledger: Ledger, record: bytes) -> Doc | None:
    """A record's row, or None while it is not here, or cannot be read.

    It is found by its place in its author's log: an index of ids, whose order is random, would cost a page for each
    record that comes.
    """
    entry = entry_at(ledger, record)
    if entry is None:
        return None
    sql = (
        "SELECT arrival, author, type, state, counts FROM docs JOIN authors ON number = author"
        " WHERE key = ? AND seq = ? AND record = ?"
    )
    row = db.execute(sql, (entry.key, entry.seq, record)).fetchone()
    return None if row is None else Doc(entry, *row)


def state_of(db: sqlite3.Connection, name: str) -> int:
    """A counter of the index."""
    return int(db.execute("SELECT value FROM state WHERE name = ?", (name,)).fetchone()[0])
