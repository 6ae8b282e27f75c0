"""Compares an index that nobody vouches for with one that was derived from the same store.

Every table in the schema is compared, so a new one is covered without a change here. It needs a line in `_COMPARED`
only if its rows depend on when the entries were indexed, and not just on the entries.
"""

import sqlite3
from collections.abc import Iterator, Sequence
from contextlib import closing
from hashlib import sha256
from pathlib import Path
from typing import Final, NamedTuple

from keys.errors import StorageError
from keys.paths import is_file
from ledger.search.sqlite.connections import IndexFile, problem, set_up_connection
from ledger.search.sqlite.projection import SCHEMA_VERSION
from protocol.entry import EntryId

_COMPARED: Final = {  # the rows that can affect an answer, for the tables in which not all can
    "identity": "0",
    "authors": "0",  # compared through the rows that name an author
    "head_keys": "0",  # compared through the view `attested`, like the rows of `heads` that it shows
    "heads": " OR ".join(f"{key} NOT IN (SELECT number FROM {{schema}}.head_keys)" for key in ("log", "node")),  # noqa: S608
    "state": "name IN ('cursor', 'skimmed', 'stale')",  # a wrong other counter only repeats work
    "type_counts": "count != 0 OR retracted != 0",
    "arrival_counts": "count != 0",
    "named": "arrival IN (SELECT arrival FROM {schema}.steps)"
    " OR arrival >= (SELECT value FROM state WHERE name = 'cursor')",
    "bare": "arrival NOT IN (SELECT arrival FROM {schema}.steps)",
    "linked_reports": "record IN (SELECT source FROM {schema}.links UNION SELECT target FROM {schema}.links)",
}
_LOCAL_COLUMNS: Final = {"checkpoints": ("seen_ms",)}  # what a node has observed by itself
_ID_COLUMNS: Final = ("record", "source")
_ARRIVAL_COLUMNS: Final = ("doc", "arrival")
_SCHEMA_SQL: Final = "SELECT type, name, sql FROM sqlite_schema WHERE name NOT LIKE 'sqlite\\_%' ESCAPE '\\'"
_TABLES_SQL: Final = (
    "SELECT t.name, s.sql LIKE '%USING fts5%' FROM pragma_table_list t JOIN main.sqlite_schema s USING (name)"
    " WHERE t.schema = 'main' AND t.type IN ('table', 'virtual', 'view') ORDER BY t.name"
)


class Difference(NamedTuple):
    """A table in which the indexes differ, and the record or other entry that the row is about, if there is one."""

    table: str
    entry: EntryId | None


def copy_live_index(path: Path, copy: Path) -> None:
    """Copy one state of an index that its node is writing to. Raises StorageError."""
    try:
        uri = f"{path.resolve().as_uri()}?mode=ro"
        with closing(sqlite3.connect(uri, uri=True)) as db, closing(sqlite3.connect(copy)) as copy_db:
            db.backup(copy_db)
    except sqlite3.Error as error:
        raise problem(path, error) from None


def is_current_index(path: Path) -> bool:
    """Return whether this program would use the index in a file. It builds any other again before it answers."""
    if not is_file(path):  # connecting would create it
        return False
    try:
        with closing(IndexFile(path)) as file, file.connection() as db:
            return bool(db.execute("PRAGMA user_version").fetchone()[0] == SCHEMA_VERSION)
    except StorageError:
        return False


def find_damage(derived: Path, found: Path) -> str:
    """Return what is wrong with the structure of the index `found`, or "". Only an intact one may be used further."""
    try:
        with closing(sqlite3.connect(derived)) as derived_db, closing(sqlite3.connect(found)) as db:
            schemas = set(db.execute(_SCHEMA_SQL)), set(derived_db.execute(_SCHEMA_SQL))
            if names := sorted({name for _type, name, _sql in schemas[0] ^ schemas[1]}):
                return ", ".join(names)
            verdicts = [db.execute("PRAGMA integrity_check(1)").fetchone()[0]]
            for name, sql in ((name, sql.lower()) for _type, name, sql in schemas[1]):
                if "using rtree" in sql:
                    verdicts.append(db.execute("SELECT rtreecheck(?)", (name,)).fetchone()[0])
                elif "using fts5" in sql:
                    db.execute(f"INSERT INTO {name} ({name}) VALUES ('integrity-check')")  # noqa: S608
            return next((str(verdict) for verdict in verdicts if verdict != "ok"), "")
    except sqlite3.DatabaseError as error:
        return str(error)


def find_differences(derived: Path, found: Path) -> Iterator[Difference]:
    """Yield the differences between two intact indexes that have followed one store equally far, maybe repeatedly.

    Both files are changed, so they must be the caller's own. Cost: each table is read twice.
    """
    with closing(sqlite3.connect(derived, isolation_level=None)) as db:
        set_up_connection(db, derived.parent)
        db.execute("ATTACH ? AS found", (str(found),))
        db.executescript("PRAGMA main.synchronous = OFF; PRAGMA found.synchronous = OFF")
        _match_authors(db)
        for table, has_words in db.execute(_TABLES_SQL).fetchall():
            try:
                entries = _compare_words(db, table) if has_words else _compare_rows(db, table)
                yield from (Difference(table, entry) for entry in entries)
            except sqlite3.DatabaseError:  # `derived` was just written, so it is the other that cannot be read
                yield Difference(table, None)


def _list_columns(db: sqlite3.Connection, table: str) -> list[str]:
    names = [name for (name,) in db.execute("SELECT name FROM pragma_table_info(?, 'main')", (table,))]
    return [name for name in names if name not in _LOCAL_COLUMNS.get(table, ())]


def _match_authors(db: sqlite3.Connection) -> None:
    """Make a table of each author's number in both indexes. Number 0 stands for everybody."""
    is_same = " AND ".join(f"d.{name} IS f.{name}" for name in _list_columns(db, "authors") if name != "number")
    db.execute("CREATE TEMP TABLE numbers (found INTEGER PRIMARY KEY, derived INTEGER)")
    sql = f"SELECT f.number, d.number FROM found.authors f JOIN main.authors d ON {is_same}"  # noqa: S608
    db.execute(f"INSERT OR REPLACE INTO numbers {sql} UNION ALL VALUES (0, 0)")  # noqa: S608


def _compare_rows(db: sqlite3.Connection, table: str) -> Iterator[EntryId | None]:
    """Yield the entry of each row that only one of the indexes has."""
    columns = _list_columns(db, table)
    renumbered = "(SELECT derived FROM numbers WHERE found = author)"
    derived_sql, found_sql = (
        f"SELECT {', '.join(author if name == 'author' else f'[{name}]' for name in columns)} FROM {schema}.{table}"  # noqa: S608
        f" WHERE {_COMPARED.get(table, '1').format(schema=schema)}"
        for schema, author in (("main", "author"), ("found", renumbered))
    )
    counts = {db.execute(f"SELECT count(*) FROM ({sql})").fetchone() for sql in (derived_sql, found_sql)}  # noqa: S608
    is_equal = len(counts) == 1
    for row in db.execute(f"{derived_sql} EXCEPT {found_sql}"):
        is_equal = False
        yield _find_entry(db, columns, row)
    if not is_equal:
        yield from (_find_entry(db, columns, row) for row in db.execute(f"{found_sql} EXCEPT {derived_sql}"))


def _compare_words(db: sqlite3.Connection, table: str) -> Iterator[EntryId | None]:
    """Yield the entries whose words differ in a full-text table.

    Equal words usually give equal pages once they are merged into one segment, which is much quicker to check.
    """
    page_hashes = set()
    for schema in ("main", "found"):
        db.execute(f"INSERT INTO {schema}.{table} ({table}) VALUES ('optimize')")  # noqa: S608
        pages = sha256()
        for (page,) in db.execute(f"SELECT block FROM {schema}.{table}_data WHERE id > 10 ORDER BY id"):  # noqa: S608
            pages.update(sha256(page).digest())
        page_hashes.add(pages.digest())
        db.execute(f"CREATE VIRTUAL TABLE temp.{schema}_{table} USING fts5vocab({schema}, {table}, instance)")
    if len(page_hashes) == 1:
        return
    by_term = "SELECT term, group_concat(doc || ' ' || col || offset) FROM temp.{0}_{1} GROUP BY term"
    of_term = "SELECT doc, col, offset FROM temp.{0}_{1} WHERE term = ?1"
    arrivals: set[int] = set()
    for sides in (("main", "found"), ("found", "main")):
        terms_sql, docs_sql = (" EXCEPT ".join(sql.format(side, table) for side in sides) for sql in (by_term, of_term))
        for (term,) in db.execute(f"SELECT term FROM ({terms_sql})").fetchall():  # noqa: S608
            arrivals.update(arrival for arrival, _column, _offset in db.execute(docs_sql, (term,)))
    yield from (_find_entry(db, ["doc"], [arrival]) for arrival in sorted(arrivals))


def _find_entry(db: sqlite3.Connection, columns: Sequence[str], row: Sequence[object]) -> EntryId | None:
    """Return the record that a row is about; for a row about another entry, that entry."""
    values = dict(zip(columns, row, strict=True))
    ids = [values.get(name) for name in _ID_COLUMNS]
    for arrival in (values[name] for name in _ARRIVAL_COLUMNS if name in values):
        for table in ("main.docs", "main.steps", "found.docs", "found.steps"):
            ids += db.execute(f"SELECT record FROM {table} WHERE arrival = ?", (arrival,)).fetchone() or ()  # noqa: S608
    return next((EntryId(id_) for id_ in (*ids, values.get("id")) if isinstance(id_, bytes) and len(id_) == 32), None)
