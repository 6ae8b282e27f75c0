"""The words of corrected records as they stand now, so that a value that was corrected away does not count.

The table `words` has what each entry said, forever. Once a step changes a record's fields or tags, the record gets a
row in `current_words`, and that row alone decides what its fields match. `rewritten` lists those records, each with
the arrival of the last such step.
"""

import sqlite3
from typing import Final

from ledger.records.document import LINK, TAG, Document
from ledger.search.sqlite.index_rows import record_words
from protocol.codec import Value

REWRITING_STEPS: Final = ("amend", "accept", "tag")
SCHEMA: Final = """
CREATE TABLE rewritten (doc INTEGER PRIMARY KEY, step INTEGER NOT NULL) STRICT;
CREATE VIRTUAL TABLE current_words USING fts5 (
  text, coarse, columnsize = 0, tokenize = 'unicode61 remove_diacritics 2'
);
"""
# An SQL condition on a step `s` of the record `d`: its own words still say something about the record.
IS_STEP_CURRENT: Final = (
    f"s.type NOT IN {REWRITING_STEPS} AND (s.type != 'retract' OR d.retracted) AND NOT EXISTS"  # noqa: S608
    " (SELECT 1 FROM authors a JOIN cuts c ON c.key = a.key WHERE a.number = s.author AND s.seq >= c.size)"
)


def write_current_words(db: sqlite3.Connection, doc: int, type_name: str, document: Document, step: int) -> None:
    """Index a record's present fields, tags and links. `step` is the arrival of the step that has changed them."""
    members: dict[str, Value] = {"tags": [*document.members(TAG)], "links": [*document.members(LINK)]}
    words = record_words(type_name, {**document.fields(), **members})
    db.execute("INSERT OR REPLACE INTO current_words (rowid, text, coarse) VALUES (?, ?, ?)", (doc, *words))
    db.execute("INSERT OR REPLACE INTO rewritten VALUES (?, ?)", (doc, step))


def delete_current_words(db: sqlite3.Connection, doc: int) -> None:
    """Let a record match by the words of its creating entry again."""
    if db.execute("DELETE FROM rewritten WHERE doc = ?", (doc,)).rowcount:
        db.execute("DELETE FROM current_words WHERE rowid = ?", (doc,))
