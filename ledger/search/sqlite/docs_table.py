"""Reads a record's row and the counters of the index, which all its parts need."""

import sqlite3
from collections import defaultdict
from collections.abc import Collection
from typing import Final, NamedTuple

from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.search.operations import created, entry_at
from ledger.search.sqlite.additions import read_document
from protocol.entry import Entry, EntryId

_SELECT: Final = (
    "SELECT record, arrival, author, type, state, counts FROM authors CROSS JOIN docs INDEXED BY docs_author"
    " ON number = author WHERE key = ?"
)


class Doc(NamedTuple):
    """A record's row in the index. `state` is its serialised document, or None until a step has changed it."""

    entry: Entry
    arrival: int
    author: int  # the author's number in table `authors`
    type: str
    state: bytes | None
    counts: int
    db: sqlite3.Connection | None = None  # from which it was read

    def document(self, ledger: Ledger) -> Document:
        """Return the record's current state. The connection must still be borrowed. Raises FormatError."""
        if self.db is None or self.state is None:
            return self.without_additions(ledger)
        return read_document(self.db, self.arrival, self.state) or created(ledger, self.entry)

    def without_additions(self, ledger: Ledger) -> Document:
        """Return the record's state without its rows in the table `additions`. Raises FormatError."""
        return Document.from_bytes(self.state) if self.state else created(ledger, self.entry)


def doc_of(db: sqlite3.Connection, ledger: Ledger, record: bytes) -> Doc | None:
    """Return a record's row, or None if the record is not indexed or cannot be read.

    The row is found by its position in its author's log. An index of ids, whose order is random, would cost a page
    write for each new record.
    """
    entry = entry_at(ledger, record)
    if entry is None:
        return None
    row = db.execute(f"{_SELECT} AND seq = ? AND record = ?", (entry.key, entry.seq, entry.id)).fetchone()
    return None if row is None else Doc._make((entry, *row[1:], db))


def docs_of_entries(db: sqlite3.Connection, entries: Collection[Entry]) -> list[Doc]:
    """Return the rows of the records that these entries created, if they are indexed. Cost: a query for each author."""
    by_id = {entry.id: entry for entry in entries}
    seqs_by_key: defaultdict[bytes, list[int]] = defaultdict(list)
    for entry in entries:
        seqs_by_key[entry.key].append(entry.seq)
    return [
        Doc._make((by_id[record], *row, db))
        for key, seqs in seqs_by_key.items()
        for record, *row in db.execute(f"{_SELECT} AND seq IN ({', '.join('?' * len(seqs))})", (key, *seqs))
        if record in by_id  # a displaced branch is at the same position until the index is emptied
    ]


def state_of(db: sqlite3.Connection, name: str) -> int:
    """Return the counter `name` from the index's table `state`. It must exist."""
    return int(db.execute("SELECT value FROM state WHERE name = ?", (name,)).fetchone()[0])


def workflow_steps_of(db: sqlite3.Connection, record: bytes) -> list[EntryId]:
    """Return the ids of the steps on a record, except remarks, sightings, tags, links and files that no step names."""
    sql = (
        "SELECT id FROM steps s WHERE record = ? AND (type NOT IN ('comment', 'sighting', 'tag', 'link', 'attach')"
        " OR EXISTS (SELECT 1 FROM named n WHERE n.id = s.id)) ORDER BY arrival"
    )
    return [EntryId(step) for (step,) in db.execute(sql, (record,))]
