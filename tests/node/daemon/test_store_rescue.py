"""A node acknowledges a write only into the store that its folder has, and saves what it holds if that is gone."""

import shutil
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest

from keys.errors import StorageError
from ledger.storage.lmdb_store import open_lmdb
from node.requests.status.facts import passes_check
from tests.support.cluster import Cluster, seizure, until


def replace_file(store: Path, older: Path) -> None:
    older.replace(store / "data.mdb")


def overwrite_file(store: Path, older: Path) -> None:
    with (store / "data.mdb").open("r+b") as file:
        file.write(older.read_bytes())


FAULTS: dict[str, Callable[[Path, Path], object]] = {
    "deleted": lambda store, _older: (store / "data.mdb").unlink(),
    "folder deleted": lambda store, _older: shutil.rmtree(store),
    "replaced": replace_file,
    "overwritten": overwrite_file,
}


@pytest.mark.parametrize("is_during_write", [False, True])
@pytest.mark.parametrize("fault", FAULTS)
def test_write_into_a_displaced_store_fails(tmp_path: Path, fault: str, is_during_write: bool) -> None:
    store, older = tmp_path / "store", tmp_path / "older"
    with closing(open_lmdb(store)) as storage:

        def write(during: Callable[[], object] = bool) -> None:
            with storage.write() as txn:
                txn.put("meta", b"key", b"value")
                during()

        shutil.copy(store / "data.mdb", older)
        write()
        assert storage.scrub()  # which replaces the file itself
        write()
        assert not storage.displacement()
        if fault == "overwritten" or not is_during_write:  # the commit itself would overwrite the other content again
            FAULTS[fault](store, older)
        with pytest.raises(StorageError, match="deleted or replaced"):
            write(lambda: FAULTS[fault](store, older))
        assert storage.displacement() == ("overwritten" if fault == "overwritten" else "removed")


@pytest.mark.live
@pytest.mark.medium
def test_running_node_refuses_to_write_and_saves_its_entries(tmp_path: Path) -> None:
    cluster = Cluster.found(tmp_path, 1)
    node, officer = cluster.nodes[0], cluster.officers[0]
    cluster.start()
    try:
        [record] = cluster.write_ids(node, officer, [seizure(1)])
        (node.home.store_path / "data.mdb").unlink()
        with pytest.raises(StorageError, match="deleted or replaced"):
            node.ask("prepare", key=officer.public)
        assert not passes_check(node.status())
        until(lambda: "its entries are saved" in str(node.status()["unwell"]), "the rescue")
        node.stop()
        cluster.start()
        [bundle] = node.home.path.glob("rescued-*.bundle")
        node.ask("import", path=str(bundle))
        assert node.ask("stored", id=record)
    finally:
        cluster.stop()
