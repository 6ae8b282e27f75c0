"""Removes closed and erased texts from the index, without indexing the other entries again (decision 0023).

The index keeps no list of the erasures that it has followed. It compares itself with all the ids that an erasure has
ever named, so the work can be interrupted and repeated at any point. There are two stages:

1. Hiding is quick, and is done in the index itself: `find_affected`, `note_outdated_words` and `delete_rows`.
   `Projection.follow_erasures` then indexes those entries again, as they are now. No answer has the texts any more.
2. Wiping costs as much as the index is large, and is done in a copy (`wipe.py`). `replace_outdated_words` comes first.
   Then `purge_remains`, because FTS5 notes a deletion by writing the deleted words once more. Then `write_copy`,
   because old rows stay in the unused parts of pages and in the write-ahead log.

Between the stages, `outdated_words` has the entries whose rows in `words` are yet to be replaced, and the right words.
A search skips those that are hidden.

An index in memory is told which entries are gone. It begins with `find_dependent`, and ends with `compact`.
"""

import json
import sqlite3
from collections.abc import Iterable, Sequence
from contextlib import closing
from pathlib import Path
from typing import Final

from ledger.entries.eraser import scan_named_texts
from ledger.entries.ledger import Ledger
from ledger.entries.rows import StoredEntry
from ledger.search.sqlite.docs_table import state_of
from ledger.search.sqlite.seizures.rows import mark_seizures_stale

SCHEMA: Final = """
CREATE TABLE outdated_words (doc INTEGER PRIMARY KEY, is_hidden INTEGER NOT NULL, text TEXT, coarse TEXT) STRICT;
"""
_AFFECTED_MAX: Final = 20_000  # entries; more than that are indexed in batches, by a rebuild
# Each purge adds up to two levels to a full-text table, and SQLite 3.40 takes one with 2,000 levels for damaged.
_PURGES_MAX: Final = 400
_LISTED: Final = "IN (SELECT value FROM json_each(?1))"
# An erased text never returns. One that is not erased may have been closed and reopened any number of times.
_NOT_ERASED: Final = "IN (SELECT id FROM named_texts WHERE NOT is_erased)"
_NAMED: Final = "IN (SELECT id FROM named_texts)"
_AFFECTED: Final = f"""
SELECT arrival, record FROM docs WHERE record {_NAMED}
UNION SELECT arrival, id FROM steps WHERE id {_NAMED} OR record {_NOT_ERASED}
UNION SELECT arrival, steps.id FROM named JOIN steps USING (arrival) WHERE named.id {_NOT_ERASED}
UNION SELECT arrival, id FROM bare WHERE record {_NAMED}
  AND NOT EXISTS (SELECT 1 FROM named_texts WHERE named_texts.id = bare.id AND is_erased)
UNION SELECT arrival, id FROM named_texts WHERE arrival < ?1 AND (NOT is_erased OR arrival IN sealed)
LIMIT ?2
"""  # noqa: S608  # the values are constants
_WORDS_BY_ENTRY: Final = (
    "SELECT doc, group_concat(term, ' ') FILTER (WHERE col = 'text'), group_concat(term, ' ') FILTER"
    " (WHERE col = 'coarse') FROM old_words GROUP BY doc"
)


class MustRebuildError(Exception):
    """It is not certain that a part of the index can be replaced, so all of it must be built again."""


def find_affected(db: sqlite3.Connection, ledger: Ledger) -> list[StoredEntry]:
    """Return the entries whose rows may be out of date, with the records that such steps are on.

    Cost: about 1 us for each entry of the ledger, and 10 us for each text that an erasure has ever named.
    """
    cursor = state_of(db, "cursor")
    _list_named_texts(db, ledger)
    ids = dict(db.execute(_AFFECTED, (state_of(db, "skimmed"), _AFFECTED_MAX + 1)))
    db.execute("DROP TABLE named_texts")
    malformed = dict(db.execute("SELECT arrival, id FROM malformed ORDER BY arrival"))
    readable = {row.id for row in ledger.kept_at([*malformed]) if row.body is not None}
    ids |= {arrival: entry_id for arrival, entry_id in malformed.items() if entry_id not in readable}
    sql = f"SELECT doc, record FROM steps WHERE arrival {_LISTED} AND doc IS NOT NULL"  # noqa: S608
    ids |= dict(db.execute(sql, (json.dumps([*ids]),)))
    if len(ids) > _AFFECTED_MAX or max(ids, default=-1) >= cursor:
        raise MustRebuildError("too many entries are affected, or one whose turn has not come")
    rows = ledger.kept_at(sorted(ids))
    if ids != {row.arrival: row.id for row in rows}:
        raise MustRebuildError("an entry is damaged")
    return rows


def find_dependent(db: sqlite3.Connection, ledger: Ledger, gone: Sequence[StoredEntry]) -> list[StoredEntry]:
    """Return the records that are still in the ledger and have lost one of the steps that are `gone`."""
    sql = f"SELECT DISTINCT doc FROM steps WHERE arrival {_LISTED}"  # noqa: S608
    arrivals = db.execute(sql, (json.dumps([row.arrival for row in gone]),))
    return ledger.kept_at(sorted(arrival for (arrival,) in arrivals if arrival is not None))


def _list_named_texts(db: sqlite3.Connection, ledger: Ledger) -> None:
    """Fill the temporary table `named_texts`. The arrival is NULL for an entry that is not here."""
    db.execute("CREATE TEMP TABLE named_texts (id BLOB PRIMARY KEY, is_erased INTEGER, arrival INTEGER) WITHOUT ROWID")
    with ledger.storage.read() as view:
        db.executemany("INSERT INTO named_texts VALUES (?, ?, NULL)", scan_named_texts(view))
    arrivals = ledger.find_arrivals(entry_id for (entry_id,) in db.execute("SELECT id FROM named_texts"))
    db.executemany("UPDATE named_texts SET arrival = ?2 WHERE id = ?1", arrivals.items())


def note_outdated_words(
    db: sqlite3.Connection, rows: Sequence[StoredEntry], new_words: Iterable[tuple[int, str, str]]
) -> None:
    """Note that the words of these entries must be replaced. Call it before their rows are deleted.

    `new_words` has (arrival, exact words, coarse words) for those that still have any.
    """
    sql = (
        f"SELECT arrival FROM docs WHERE arrival {_LISTED} UNION SELECT arrival FROM steps WHERE arrival {_LISTED}"  # noqa: S608
        f" UNION SELECT doc FROM outdated_words WHERE doc {_LISTED}"
    )
    with_words = {arrival for (arrival,) in db.execute(sql, (json.dumps([row.arrival for row in rows]),))}
    db.executemany(
        "INSERT OR REPLACE INTO outdated_words VALUES (?, ?, NULL, NULL)",
        [(row.arrival, row.body is None) for row in rows if row.arrival in with_words],
    )
    db.executemany("UPDATE outdated_words SET text = ?2, coarse = ?3 WHERE doc = ?1", new_words)


def replace_outdated_words(db: sqlite3.Connection) -> None:
    """Give the entries in `outdated_words` their right words. Cost: 0.1 us for each word in the whole index.

    FTS5 must be told each column's old words, and the texts may be gone. So these are read back from the index.
    """
    if not db.execute("SELECT 1 FROM outdated_words").fetchone():  # as after the second order: the first hid the text
        return
    db.execute("CREATE VIRTUAL TABLE temp.all_words USING fts5vocab (main, words, instance)")
    db.execute(
        "CREATE TEMP TABLE old_words AS SELECT term, doc, col FROM all_words"
        " WHERE doc IN (SELECT doc FROM outdated_words)"
    )
    _check_old_words(db)
    db.execute(f"INSERT INTO words (words, rowid, text, coarse) SELECT 'delete', * FROM ({_WORDS_BY_ENTRY})")  # noqa: S608
    db.execute(
        "INSERT INTO words (rowid, text, coarse) SELECT doc, text, coarse FROM outdated_words WHERE text NOTNULL"
    )
    db.execute("DELETE FROM outdated_words")


def _check_old_words(db: sqlite3.Connection) -> None:
    """Check that the tokenizer makes the same words of `old_words` again. One that it has cut short may differ."""
    db.execute(f"CREATE VIRTUAL TABLE temp.probe {_read_definition(db, 'words')}")
    db.execute("CREATE VIRTUAL TABLE temp.probe_words USING fts5vocab (temp, probe, instance)")
    db.execute(f"INSERT INTO probe (rowid, text, coarse) {_WORDS_BY_ENTRY}")
    if db.execute("SELECT 1 FROM (SELECT * FROM old_words EXCEPT SELECT term, doc, col FROM probe_words)").fetchone():
        raise MustRebuildError("a word cannot be named to FTS5")


def delete_rows(db: sqlite3.Connection, rows: Sequence[StoredEntry]) -> None:
    """Delete the entries from the tables in which a record's rebuild leaves them. Call it before `docs` changes."""
    arrivals = [row.arrival for row in rows]
    mark_seizures_stale(db, arrivals)  # the trigger on `docs` misses a linked record that is not a seizure
    for table in ("steps", "named", "bare", "sealed", "malformed", "imports"):
        db.execute(f"DELETE FROM {table} WHERE arrival {_LISTED}", (json.dumps(arrivals),))  # noqa: S608
    db.executemany("UPDATE steps SET doc = NULL WHERE record = ?", [(row.id,) for row in rows])


def purge_remains(db: sqlite3.Connection) -> None:
    """Rewrite the tables whose rows keep what was deleted from them: those of words, places and counts."""
    sql = "INSERT INTO state VALUES ('purges', 1) ON CONFLICT DO UPDATE SET value = value + 1 RETURNING value"
    if db.execute(sql).fetchone()[0] > _PURGES_MAX:
        raise MustRebuildError("the full-text table has been merged too often")
    db.execute("INSERT INTO words (words) VALUES ('optimize')")
    db.execute("INSERT INTO current_words (current_words) VALUES ('rebuild')")
    for table in ("type_counts", "arrival_counts"):
        db.execute(f"DELETE FROM {table} WHERE count = 0")  # noqa: S608
    definition = _read_definition(db, "spots")
    db.execute("CREATE TEMP TABLE old_spots AS SELECT * FROM spots")
    db.execute("DROP TABLE spots")
    db.execute(f"CREATE VIRTUAL TABLE spots {definition}")
    db.execute("INSERT INTO spots SELECT * FROM old_spots")


def _read_definition(db: sqlite3.Connection, table: str) -> str:
    """Return the SQL that has created a virtual table, from USING on."""
    (sql,) = db.execute(
        "SELECT substr(sql, instr(sql, 'USING')) FROM sqlite_schema WHERE name = ?", (table,)
    ).fetchone()
    return str(sql)


def write_copy(db: sqlite3.Connection, path: Path, emptied: int) -> None:
    """Write the index's present rows into the empty file `path`, as an index that is wiped up to `Ledger.emptied`."""
    db.execute("VACUUM INTO CAST(? AS TEXT)", (bytes(path.absolute()),))
    with closing(sqlite3.connect(path, isolation_level=None)) as copy:
        copy.execute("PRAGMA journal_mode = WAL").fetchone()
        copy.execute("INSERT OR REPLACE INTO state VALUES ('emptied', ?)", (emptied,))
        copy.execute("UPDATE identity SET number = random()")
        copy.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()  # unlike closing, this reports a full disk


def compact(db: sqlite3.Connection) -> None:
    """Leave nothing of the deleted rows in an index in memory, whose connection stays open."""
    for table in ("probe_words", "probe", "all_words", "old_words", "old_spots"):
        db.execute(f"DROP TABLE IF EXISTS temp.{table}")
    db.execute("VACUUM")
