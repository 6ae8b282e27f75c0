"""A command that reads the store gets a complete index, and leaves that of a running node as it is."""

import gc
import os
import signal
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from keys.errors import StorageError
from ledger.search.sqlite.projection import SCHEMA_VERSION
from node.app.core.store import open_reader
from node.client import local_index
from node.home import open_home
from protocol.body import encode_record
from tests.support.office import Office
from tests.support.sealed_town import town as town


def set_version(version):
    with closing(sqlite3.connect("mia-hq/search.db")) as db:
        db.execute(f"PRAGMA user_version = {version}")


def read_index_file():
    gc.collect()  # closing the last connection may still move pages into the file
    return Path("mia-hq/search.db").read_bytes() if Path("mia-hq/search.db").exists() else None


STATES = {
    "older": lambda: set_version(SCHEMA_VERSION - 1),
    "newer": lambda: set_version(SCHEMA_VERSION + 1),
    "missing": Path("mia-hq/search.db").unlink,
    "behind": lambda: None,
}


@pytest.fixture(scope="module", autouse=True)
def _quick_collections():
    """Each collection of garbage would walk for two seconds over what earlier tests have left."""
    gc.collect()
    gc.freeze()


@pytest.fixture
def home(town, monkeypatch, tmp_path):
    """Its node seems to run, and has not indexed the last record."""
    town.run("find anything")
    behind = read_index_file()
    town.ok("add vehicle plate=01A777BC", "Karimov")
    gc.collect()
    Path("mia-hq/search.db").write_bytes(behind)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setattr(local_index, "has_owner", lambda _path: True)
    monkeypatch.setattr(local_index, "_STALLED_NS", 0)
    return open_home(Path("mia-hq"))


@pytest.mark.parametrize("state", STATES)
@pytest.mark.medium
def test_index_of_a_running_node_stays_as_it_is(home, state):
    STATES[state]()
    before = read_index_file()
    with open_reader(home) as ledger:
        assert local_index.up_to_date(home, ledger).counts()["vehicle"] == 1
    assert read_index_file() == before
    assert not [*Path("cache").rglob("search.db*")]


def test_without_room_for_a_scratch_index_the_command_says_to_restart(home):
    STATES["older"]()
    Path("cache").touch()
    with open_reader(home) as ledger, pytest.raises(StorageError, match="restart the node"):
        local_index.up_to_date(home, ledger)


@pytest.mark.live
@pytest.mark.slow
def test_export_is_complete_although_the_indexer_has_stalled(tmp_path, monkeypatch):
    monkeypatch.setattr(local_index, "_STALLED_NS", 0)
    office = Office(tmp_path)
    node = office.nodes[0]
    office.cluster.start([node], linked=False)
    try:
        office.run(0, "find", "anything")
        (indexer,) = (
            int(pid)
            for path in Path(f"/proc/{node.process.pid}/task").glob("*/children")
            for pid in path.read_text().split()
        )
        os.kill(indexer, signal.SIGSTOP)
        try:
            office.cluster.write(node, office.cluster.officers[0], [encode_record("vehicle", {"plate": "01A777BC"})])
            office.ok(0, "export", tmp_path / "all.csv", "--format", "csv")
        finally:
            os.kill(indexer, signal.SIGCONT)
    finally:
        office.cluster.stop()
    assert "01A777BC" in (tmp_path / "all.csv").read_text()
