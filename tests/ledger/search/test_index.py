"""Both indexes that hamkor has pass one suite."""

from pathlib import Path

import pytest

from ledger.search.sqlite.change_tables import ChangeTables
from ledger.search.sqlite.checkpoint_tables import CheckpointTables
from ledger.search.sqlite.projection import MemoryIndex, Projection
from ledger.search.sqlite.sqlite_index import SearchIndex
from tests.support import search_suite as suite
from tests.support.search_suite import SearchSuite


class TestIndexOnDisk(SearchSuite):
    @pytest.fixture
    def index(self, tmp_path: Path) -> Projection:
        return Projection(tmp_path / "search.db")


class TestIndexInMemory(SearchSuite):
    @pytest.fixture
    def index(self) -> Projection:
        return MemoryIndex()


def test_the_suite_asks_every_query() -> None:
    source = Path(suite.__file__).read_text()
    parts = (Projection, SearchIndex, ChangeTables, CheckpointTables)
    tested_elsewhere = {"wipe_in_background", "continue_wipe", "seizures"}
    asked = [name for part in parts for name in vars(part).keys() - tested_elsewhere if name[0] != "_"]
    assert len(asked) > 30
    assert [name for name in asked if f"index.{name}(" not in source] == []
