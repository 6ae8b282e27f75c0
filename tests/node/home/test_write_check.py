"""Homes on disks that are full, or read-only: what is there is read, and everybody is told what cannot be done."""

import errno
import os
import re
import shutil
import subprocess
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from dataclasses import replace
from pathlib import Path

import pytest

from keys.errors import BusyError, HamkorError, HomeError, IndexBehindError, LocalError
from keys.mark import Mark
from ledger.entries.ledger import load
from ledger.search.sqlite.projection import Projection
from ledger.storage.damage import Undamaged
from ledger.storage.lmdb_store import open_lmdb
from node.cli import main
from node.home import Home
from node.home.layout import write_settings
from node.home.lost_store import renew
from node.home.restart import mark_unreadable
from node.home.store_repair import repair_store
from node.system.clock import wall_ms
from tests.support.cluster import Cluster, Node, seizure, until
from tests.support.small_disk import small  # noqa: F401

pytestmark = pytest.mark.live
FULL = "the disk with the node folder is full"
READ_ONLY = "the disk with the node folder is read-only"


@pytest.fixture
def made() -> Iterator[Callable[[Cluster], Cluster]]:
    """Sees that what was started ends."""
    clusters: list[Cluster] = []

    def keep(cluster: Cluster) -> Cluster:
        clusters.append(cluster)
        return cluster

    yield keep
    for cluster in clusters:
        cluster.stop()


@pytest.mark.medium
def test_what_is_on_a_full_disk_or_a_read_only_one_is_read(
    small: Path,  # noqa: F811
    capsys: pytest.CaptureFixture[str],
    made: Callable[[Cluster], Cluster],
) -> None:
    cluster = made(Cluster.found(small, nodes=1, officers=1, checkpoint_s=0))
    node = cluster.nodes[0]
    cluster.fill(node, 10, wall_ms())
    home = str(node.home.path)

    def run(*words: str) -> tuple[int, str, str]:
        status = main(["--home", home, *words])
        out, err = capsys.readouterr()
        return status, out, err

    status, found, err = run("find", "report")
    assert (status, err) == (0, "")

    with (small / "fill").open("wb") as file:
        while True:
            try:
                os.write(file.fileno(), bytes(4096))
            except OSError:
                break
    index = node.home.search_path.read_bytes()
    status, out, err = run("find", "report")
    assert (status, out) == (0, found)
    assert FULL in err
    status, out, err = run("status")
    assert (status, err) == (1, "")
    assert FULL in out
    assert run("log", "--limit", "1")[0] == 0
    status, _, err = run("reindex")
    assert status == 3
    assert FULL in err
    assert node.home.search_path.read_bytes() == index

    cluster.start()  # it runs, and says so
    assert FULL in str(node.status()["unwell"])
    (small / "fill").unlink()
    assert FULL not in str(node.status()["unwell"])
    cluster.write(node, cluster.officers[0], [seizure(11)])
    until(lambda: node.status()["projected"] == node.status()["arrived"], "the index")
    cluster.stop()
    found = run("find", "report")[1]

    subprocess.run(["mount", "-o", "remount,ro", small], check=True)
    status, out, err = run("find", "report")
    assert (status, out) == (0, found)
    assert READ_ONLY in err
    assert run("show", found.split()[0])[0] == 0
    status, _, err = run("run")
    assert status == 3
    assert READ_ONLY in err


@pytest.mark.medium
def test_the_index_leaves_room_for_those_who_write(small: Path, capsys: pytest.CaptureFixture[str]) -> None:  # noqa: F811
    """Else a flood fills the disk after all: its index comes after it."""
    cluster = Cluster.found(small, nodes=1, officers=1, checkpoint_s=0)
    find = ["--home", str(cluster.nodes[0].home.path), "find", "report"]
    assert main(find) == 1, "the index exists, with its empty tables"
    cluster.fill(cluster.nodes[0], 10)
    room = shutil.disk_usage(small)
    (small / "fill").write_bytes(bytes(room.free - room.total // 10))
    assert main(find) == IndexBehindError.exit_code
    assert "the remaining space is reserved for new entries" in capsys.readouterr().err
    assert shutil.disk_usage(small).free > room.total // 11
    (small / "fill").unlink()
    assert main(find) == 0


@pytest.mark.medium
def test_a_node_whose_store_is_gone_gets_it_back(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], made: Callable[[Cluster], Cluster]
) -> None:
    """Also where its settings name nobody: whom it was linked to may come. It signs nothing before it has all."""
    cluster = made(Cluster.found(tmp_path, nodes=2, officers=1, checkpoint_s=1))
    other, node = cluster.nodes
    cluster.start()
    cluster.write(node, cluster.officers[0], [seizure(number) for number in range(20)])
    until(lambda: Mark.open(node.home.mark_path, node.key.public).seq is not None, "something signed")
    until(lambda: written(node) and cluster.converged(), "the same at both")  # what only it had would be lost
    cluster.stop()
    signed = Mark.open(node.home.mark_path, node.key.public).seq
    assert signed is not None
    shutil.rmtree(node.home.store_path)
    write_settings(Home(node.home.path, replace(node.home.settings, peers=())))
    assert main(["--home", str(node.home.path), "find", "report"]) == HomeError.exit_code
    assert re.search(r"is missing; start the node \(hamkor --home \S+ run\)", capsys.readouterr().err)

    cluster.start([node])
    assert "is waiting to connect to a node" in str(node.status()["unwell"])
    assert main(["--home", str(node.home.path), "status"]) == 1
    assert "is restoring it from other nodes" in capsys.readouterr().out
    with pytest.raises(BusyError, match="other nodes; try again when"):
        cluster.write(node, cluster.officers[0], [seizure(20)])
    cluster.start([other], linked=False)
    until(lambda: not node.status()["unwell"], "its store back")
    until(cluster.converged, "the same at both")
    cluster.write(node, cluster.officers[0], [seizure(21)])
    until(lambda: (Mark.open(node.home.mark_path, node.key.public).seq or 0) > signed, "a checkpoint of its own")
    assert not other.status()["forks"]

    until(lambda: written(node) and cluster.converged(), "nothing more to write")
    data = node.home.store_path / "data.mdb"
    os.truncate(data, data.stat().st_size // 8192 * 4096)  # what is read there now ends a process by a signal
    with suppress(HamkorError):
        node.ask("find", words="report")
    until(lambda: begun_again(node) and not node.status()["unwell"], "the same process, and all of its store")
    assert node.process is not None
    assert node.process.poll() is None
    until(cluster.converged, "the same at both")


@pytest.mark.medium
@pytest.mark.parametrize("begins", [None, bytes(8192)])  # nothing is in the file; its first pages are zeros
def test_a_store_that_cannot_be_opened_comes_back(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], made: Callable[[Cluster], Cluster], begins: bytes | None
) -> None:
    cluster = made(Cluster.found(tmp_path, nodes=2, officers=1, checkpoint_s=0))
    node = cluster.nodes[1]
    cluster.start()
    cluster.write(node, cluster.officers[0], [seizure(number) for number in range(20)])
    until(cluster.converged, "the same at both")
    assert node.stop() == 0
    with (node.home.store_path / "data.mdb").open("r+b") as file:
        if begins is None:
            file.truncate()
        else:
            file.write(begins)
    assert main(["--home", str(node.home.path), "find", "report"]) == HomeError.exit_code
    assert "is missing; start the node" in capsys.readouterr().err
    cluster.start([node])
    until(lambda: not node.status()["unwell"] and cluster.converged(), "all that was in it")


def test_a_store_of_another_version_is_to_be_exported_and_accuses_nobody(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    home = Cluster.found(tmp_path, nodes=1).nodes[0].home
    with closing(open_lmdb(home.store_path)) as storage, storage.write() as txn:
        txn.put("meta", b"format", b"2")
    charter = str(home.path / "charter")
    for words in (["--home", str(home.path), "find", "x"], ["audit", str(home.path), "--charter", charter]):
        assert main(words) != 0
        out, err = capsys.readouterr()
        assert "export its entries with the version that wrote it" in err
        assert not out


@pytest.mark.medium
def test_a_lost_store_comes_back_while_others_write_without_pause(
    tmp_path: Path, made: Callable[[Cluster], Cluster]
) -> None:
    """No two nodes hold the same for long. And what the node has signed it never signs again."""
    cluster = made(Cluster.found(tmp_path, nodes=3, officers=3, checkpoint_s=1))
    node = cluster.nodes[2]
    cluster.fill(cluster.nodes[0], 2000)
    cluster.start()
    until(lambda: written(node) and cluster.converged(), "the same everywhere")
    signed = Mark.open(node.home.mark_path, node.key.public).seq
    assert signed is not None
    assert node.stop() == 0
    shutil.rmtree(node.home.store_path)
    ended = threading.Event()

    def write(number: int) -> None:
        while not ended.is_set():
            cluster.write(cluster.nodes[number], cluster.officers[number], [seizure(1)])

    writers = [threading.Thread(target=write, args=(number,)) for number in range(2)]
    for writer in writers:
        writer.start()
    try:
        cluster.start([node])
        took_s = until(lambda: not node.status()["unwell"], "its store back")
        until(lambda: (Mark.open(node.home.mark_path, node.key.public).seq or 0) > signed, "it signs")
    finally:
        ended.set()
        for writer in writers:
            writer.join()
    assert took_s < 30
    until(cluster.converged, "the same everywhere")
    assert not node.status()["forks"]


def test_the_index_of_a_store_that_is_gone_begins_anew(tmp_path: Path) -> None:
    """Else it lacks what comes back before it looks."""
    cluster = Cluster.found(tmp_path, nodes=1)
    node = cluster.nodes[0]
    cluster.fill(node, 20)
    with closing(open_lmdb(node.home.store_path)) as storage:
        assert Projection(node.home.search_path).catch_up(load(storage)) > 20
    shutil.rmtree(node.home.store_path)
    assert renew(node.home)
    assert Projection(node.home.search_path).cursor() == 0


def written(node: Node) -> bool:
    """Whether all that the node has signed is in its log."""
    (chain,) = node.ask("who", name=node.key.public.hex())  # type: ignore[misc, union-attr]
    return bool(chain[0]["counts"] == (Mark.open(node.home.mark_path, node.key.public).seq or 0) + 1)  # type: ignore


def begun_again(node: Node) -> bool:
    """Whether it has found out, and answers again."""
    if "does not give back a part of the store" not in node.home.log_path.read_text():
        with suppress(HamkorError):
            node.ask("log", limit=1000)
        return False
    try:
        node.status()
    except HamkorError:
        return False
    return True


@pytest.mark.medium
@pytest.mark.parametrize(("count", "sector"), [(3000, 0.4), (600, 0.3), (600, 0.6)])  # in blocks, and among new rows
def test_what_stood_in_a_bad_sector_is_lost_and_nothing_else(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, count: int, sector: float
) -> None:
    cluster = Cluster.found(tmp_path, nodes=1, officers=1)
    cluster.fill(cluster.nodes[0], count)
    store, read = cluster.nodes[0].home.store_path, os.pread
    pages = (store / "data.mdb").stat().st_size // 4096

    def rows() -> tuple[int, int]:
        with closing(open_lmdb(store)) as storage, storage.read() as view:
            return sum(1 for _ in Undamaged(view).scan("rows")), sum(1 for _ in view.scan("ids"))

    before, _ = rows()
    assert repair_store(store) == ""
    mark_unreadable(store)

    def failing(file: int, size: int, at: int) -> bytes:
        if at <= int(pages * sector) * 4096 < at + size:
            raise OSError(errno.EIO, "Input/output error")
        return read(file, size, at)

    monkeypatch.setattr(os, "pread", failing)
    assert repair_store(store) == "mended"
    monkeypatch.undo()
    after, ids = rows()
    assert before - 200 < after <= before
    assert ids == after


@pytest.mark.medium
def test_a_copy_of_a_running_home_accuses_nobody(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], made: Callable[[Cluster], Cluster]
) -> None:
    cluster = made(Cluster.found(tmp_path, nodes=1, officers=1, checkpoint_s=0))
    node = cluster.nodes[0]
    cluster.fill(node, 4000)
    cluster.start()
    home, torn, whole = node.home.path, tmp_path / "torn", tmp_path / "whole"

    def run(*words: object) -> tuple[int, str]:
        status = main([str(word) for word in words])
        out, err = capsys.readouterr()
        return status, out + err

    shutil.copytree(home, torn, ignore=shutil.ignore_patterns("control.sock", "data.mdb"))
    for _attempt in range(10):  # the copy is sound if a reader has kept its pages from being used again
        with (home / "store" / "data.mdb").open("rb") as file, (torn / "store" / "data.mdb").open("wb") as copy:
            copy.write(file.read(node.home.store_path.joinpath("data.mdb").stat().st_size // 2))
            for start in range(0, 3000, 300):
                cluster.write(node, cluster.officers[0], [seizure(number) for number in range(start, start + 300)])
            copy.write(file.read())
        status, told = run("audit", torn, "--charter", home / "charter")
        if status != 0:
            break
    assert status in (1, 2)
    assert "copied while the node was writing to it" in told
    assert "FAULTY" not in told

    assert run("--home", home, "copy", whole)[0] == 0
    assert run("--home", home, "copy", whole)[0] == LocalError.exit_code  # it is there
    status, told = run("audit", whole, "--charter", home / "charter")
    assert (status, "SOUND" in told) == (0, True)
    assert run("--home", whole, "find", "report")[0] == 0
    assert not list(whole.glob("node.key*"))
