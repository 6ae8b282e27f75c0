"""After a kill or a full disk in the middle of a batch, every table of the index ends up as in a fresh build."""

import signal
import sqlite3
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

import pytest

from keys.errors import StorageError
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.projection import Projection
from ledger.storage.lmdb_store import open_lmdb
from tests.support.changing_ledger import drug
from tests.support.indexed_ledger import Book, follow, ledger_with

BATCH = 250
ROUNDS = 60
DERIVED_TABLES = (
    "work", "work_units", "type_counts", "arrival_counts", "seized", "month_totals", "linked_reports", "double_reports",
)  # fmt: skip
# Indexes one batch, and kills itself just before a statement. Its cache is so small that part of the batch is on disk.
KILLED_INDEXER = """
import os, signal, sys
from pathlib import Path
from ledger.entries.ledger import load
from ledger.search.sqlite.projection import Projection
from ledger.storage.lmdb_store import open_lmdb

store, index, most, statement = sys.argv[1:]
projection = Projection(Path(index))
with projection.connection() as db:
    db.execute("PRAGMA cache_size = 1")
    db.set_trace_callback(lambda sql: sql.startswith(statement) and os.kill(os.getpid(), signal.SIGKILL))
projection.catch_up(load(open_lmdb(Path(store), readonly=True)), int(most))
"""
Tables = dict[str, Counter[tuple[object, ...]]]


class Source(NamedTuple):
    store: Path
    ledger: Ledger
    fresh_tables: Tables


@pytest.fixture(scope="module")
def source(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Source]:
    book, folder = Book(), tmp_path_factory.mktemp("source")
    for number in range(ROUNDS):
        seizure = {"seized_at": f"2025-{number % 12 + 1:02}-10T10:00:00+05:00", "items": [drug("heroin", number + 1)]}
        first, second = book.record(0, "seizure", seizure), book.record(1, "seizure", seizure)
        book.step(0, first, "link", {"to": second.hex(), "relation": "same_event"})
        book.step(1, second, "link", {"to": first.hex(), "relation": "same_event"})
        alert = book.record(0, "alert", {"headline": f"car {number}", "to": ["scc-hq"]})
        book.record(1, "rfi", {"question": f"who drives car {number}?", "to": ["mia-hq"]})
        if number % 3 == 0:
            book.step(0, alert, "retract", {"reason": "a mistake"})
    with closing(open_lmdb(folder / "store")) as storage:
        ledger = ledger_with(book, storage)
        fresh_tables = read_tables(follow(folder / "search.db", ledger, BATCH))
        assert [table for table in DERIVED_TABLES if not fresh_tables[table]] == []
        yield Source(folder / "store", ledger, fresh_tables)


def read_tables(projection: Projection) -> Tables:
    """Return the rows of every table but `identity`, which is random. Virtual tables keep theirs in real ones."""
    with projection.connection() as db:
        sql = "SELECT name FROM sqlite_schema WHERE type = 'table' AND sql NOT LIKE 'CREATE VIRTUAL%'"
        names = [name for (name,) in db.execute(sql)]
        return {name: Counter(db.execute(f"SELECT * FROM {name}")) for name in names if name != "identity"}


def index_first_batch(path: Path, ledger: Ledger) -> Projection:
    projection = Projection(path)
    assert projection.catch_up(ledger, BATCH) == BATCH
    return projection


@pytest.mark.medium
@pytest.mark.parametrize("statement", ["INSERT INTO type_counts", "INSERT INTO seized", "COMMIT"])
def test_a_killed_indexer_leaves_no_part_of_its_batch(tmp_path: Path, source: Source, statement: str) -> None:
    path = tmp_path / "search.db"
    with closing(index_first_batch(path, source.ledger)) as projection:
        tables_before = read_tables(projection)
    command = [sys.executable, "-c", KILLED_INDEXER, str(source.store), str(path), str(BATCH), statement]
    assert subprocess.run(command, check=False).returncode == -signal.SIGKILL
    assert path.with_name("search.db-wal").stat().st_size > 0
    assert read_tables(Projection(path)) == tables_before
    assert read_tables(follow(path, source.ledger, BATCH)) == source.fresh_tables


def test_a_full_disk_leaves_no_part_of_a_batch(tmp_path: Path, source: Source) -> None:
    """The file may grow by one more page at each try, so the batch fails at each point where it needs space."""
    projection = index_first_batch(tmp_path / "search.db", source.ledger)
    tables_before, errors = read_tables(projection), []
    for spare_pages in range(100):
        with projection.connection() as db:
            limit_growth(db, spare_pages)
        try:
            projection.catch_up(source.ledger, BATCH)
            break
        except StorageError as error:
            errors.append(str(error))
        assert read_tables(projection) == tables_before
    assert len(errors) > 3
    assert all("the disk is full" in error for error in errors)
    assert read_tables(projection) == source.fresh_tables


def limit_growth(db: sqlite3.Connection, spare_pages: int) -> None:
    (page_count,) = db.execute("PRAGMA page_count").fetchone()
    db.execute(f"PRAGMA max_page_count = {page_count + spare_pages}")
