"""The search index refuses an SQLite that lacks what its tables need, and reuses its connections."""

import gc
import sqlite3
from pathlib import Path

import pytest

from keys.errors import LocalError
from ledger.search.sqlite.connections import IndexFile
from ledger.search.sqlite.projection import Projection
from tests.support.indexed_ledger import Book, follow, ledger_with


def test_old_sqlite_is_refused_before_a_file_is_made(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sqlite3, "sqlite_version_info", (3, 36, 0))
    monkeypatch.setattr(sqlite3, "sqlite_version", "3.36.0")
    with pytest.raises(LocalError, match=r"needs SQLite 3\.37 or newer, and this Python has 3\.36\.0"):
        Projection(tmp_path / "index")
    assert not list(tmp_path.iterdir())
    monkeypatch.setattr(sqlite3, "sqlite_version_info", (3, 37, 0))
    Projection(tmp_path / "index").close()
    assert (tmp_path / "index").exists()


def test_a_query_that_is_not_read_to_its_end_gives_its_connection_back(tmp_path: Path) -> None:
    book = Book()
    records = [book.record(0, "intel", {"report_no": number}) for number in "12"]
    ledger = ledger_with(book)
    index = follow(tmp_path / "search.db", ledger)
    with index.connection() as db:
        first = db
    assert next(index.documents(ledger, records))[0] == "intel"
    with index.connection() as second:
        assert second is first


def test_unfinished_query_in_a_cycle_of_garbage_ends_without_an_error(tmp_path, monkeypatch):
    def query(index):
        with index.connection():
            yield

    index, errors = IndexFile(tmp_path / "search.db"), []
    monkeypatch.setattr("sys.unraisablehook", lambda failure: errors.append(str(failure.exc_value)))
    list(query(index))  # so that the connection is older than the query, and is finalized first
    cycle = [query(index)]
    next(cycle[0])
    cycle.append(cycle)
    del cycle, index
    gc.collect()
    assert errors == []
