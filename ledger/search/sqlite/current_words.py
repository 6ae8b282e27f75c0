"""The words of corrected records as they stand now, so that a value that was corrected away does not count.

The table `words` has what each entry said, forever. Once a step changes a record's fields or tags, the record gets a
row in `current_words`, and that row alone decides what its fields match. `rewritten` lists those records, each with
the arrival of the last such step. `withdrawn` lists the statements and attachments that were taken back.
"""

import sqlite3
from typing import Final

from ledger.entries.ledger import Ledger
from ledger.records.document import FILE, LINK, REPORTING_STEPS, TAG, WITHDRAWN, Document
from ledger.records.withdrawals import find_withdrawn
from ledger.search.operations import step_operations
from ledger.search.sqlite.additions import with_additions
from ledger.search.sqlite.index_rows import record_words
from protocol.body import CORRECTING_STEPS
from protocol.codec import Value

_SETTING_STEPS: Final = (*CORRECTING_STEPS, "tag")  # they say nothing but the values that they set
REWRITING_STEPS: Final = (*_SETTING_STEPS, *REPORTING_STEPS)
SCHEMA: Final = """
CREATE TABLE rewritten (doc INTEGER PRIMARY KEY, step INTEGER NOT NULL) STRICT;
CREATE TABLE withdrawn (id BLOB PRIMARY KEY, record BLOB NOT NULL) STRICT, WITHOUT ROWID;
CREATE INDEX withdrawn_record ON withdrawn (record);
CREATE VIRTUAL TABLE current_words USING fts5 (
  text, coarse, columnsize = 0, tokenize = 'unicode61 remove_diacritics 2'
);
"""
# The entries whose words in `words` must match nothing, because their texts are closed or erased (`erasure.py`).
HIDDEN_ENTRIES: Final = "SELECT doc FROM outdated_words WHERE is_hidden"
# An SQL condition on a step `s` of the record `d`: its own words still say something about the record.
IS_STEP_CURRENT: Final = (
    f"s.type NOT IN {(*_SETTING_STEPS, 'withdraw')} AND (s.type != 'retract' OR d.retracted)"  # noqa: S608
    " AND s.id NOT IN (SELECT id FROM withdrawn) AND NOT EXISTS"
    " (SELECT 1 FROM authors a JOIN cuts c ON c.key = a.key WHERE a.number = s.author AND s.seq >= c.size)"
)


def write_current_words(db: sqlite3.Connection, doc: int, type_name: str, document: Document, step: int) -> None:
    """Index a record's present fields and tags. `step` is the arrival of the step that has changed them.

    Of its links, only those of its creation are included. The others are found by the words of their steps.
    """
    document = with_additions(db, doc, document, TAG)
    members: dict[str, Value] = {"tags": [*document.members(TAG)], "links": [*document.members(LINK)]}
    words = record_words(type_name, {**document.fields(), **members})
    db.execute("INSERT OR REPLACE INTO current_words (rowid, text, coarse) VALUES (?, ?, ?)", (doc, *words))
    db.execute("INSERT OR REPLACE INTO rewritten VALUES (?, ?)", (doc, step))


def delete_current_words(db: sqlite3.Connection, doc: int) -> None:
    """Let a record match by the words of its creating entry again."""
    if db.execute("DELETE FROM rewritten WHERE doc = ?", (doc,)).rowcount:
        db.execute("DELETE FROM current_words WHERE rowid = ?", (doc,))


def rewrite_withdrawn(db: sqlite3.Connection, ledger: Ledger, doc: int, document: Document) -> None:
    """List a record's withdrawn statements and files again."""
    record, document = document.record, with_additions(db, doc, document, FILE, WITHDRAWN)
    # A camera writes thousands of statements, so only those are read that a withdrawal names.
    all_steps = db.execute("SELECT id, type FROM steps WHERE record = ?", (record,))
    step_ids = [id_ for id_, name in all_steps if name == "attach" or WITHDRAWN + id_.hex() in document.slots]
    steps = step_operations(ledger, step_ids)
    db.execute("DELETE FROM withdrawn WHERE record = ?", (record,))
    rows = [(step_id, record) for step_id in find_withdrawn(document, steps)]
    db.executemany("INSERT OR IGNORE INTO withdrawn VALUES (?, ?)", rows)
