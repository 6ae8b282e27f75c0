"""Nothing that is asked of a search index that lacks entries is answered as if all had been searched."""

import json
import os
import shutil
import sqlite3
import subprocess
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from html import unescape
from pathlib import Path

import pytest

from keys.errors import StorageError
from ledger.search.sqlite.projection import Projection
from node.cli import main
from node.home.layout import write_settings
from node.system.subprocesses import python
from protocol.body import encode_record
from tests.support.cluster import Cluster, until
from tests.support.office import Office

pytestmark = pytest.mark.live
CASE = encode_record("case", {"title": "Qorovul"})


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    made = Cluster.found(tmp_path, nodes=1, checkpoint_s=0)
    yield made
    made.stop()


@pytest.mark.slow
def test_index_that_cannot_follow_is_told_of_until_it_has(cluster: Cluster, capsys: pytest.CaptureFixture[str]) -> None:
    node = cluster.nodes[0]
    home = ["--home", str(node.home.path)]
    cluster.start()
    cluster.write(node, cluster.officers[0], [encode_record("case", {"title": "earlier"})])
    until(lambda: main([*home, "find", "earlier"]) == 0, "the first record is found")
    file = node.home.search_path.stat().st_ino
    with closing(sqlite3.connect(node.home.search_path, isolation_level=None)) as db:
        db.execute("BEGIN IMMEDIATE")  # as a backup, or a command that hangs, would
        cluster.write(node, cluster.officers[0], [CASE])
        capsys.readouterr()
        assert main([*home, "find", "qorovul"]) == 9
        told = capsys.readouterr()
        assert told.out == ""
        assert "incomplete search: the search index lacks 1 of this node's entries" in told.err
        assert "on record" not in told.err
        assert main([*home, "find", "earlier", "--json"]) == 9  # what is found may not be all
        answer = json.loads(capsys.readouterr().out)
        assert (len(answer["hits"]), answer["not_searched"]) == (1, 1)
        until(lambda: bool(node.status()["unwell"]), "the indexer gives up")
        capsys.readouterr()
        assert main([*home, "status"]) == 1
        assert "in use by another process" in capsys.readouterr().out
        assert "in use by another process" in node.home.log_path.read_text()
    until(lambda: main([*home, "find", "qorovul"]) == 0, "all is searched again")
    assert node.home.search_path.stat().st_ino == file  # the whole index was kept
    until(lambda: main([*home, "status"]) == 0, "the node is well")


@pytest.mark.medium
def test_own_processes_start_in_a_folder_with_files_named_as_ours(cluster: Cluster, tmp_path: Path) -> None:
    for name in ("keys", "node", "ledger", "json", "sqlite3", "runpy"):
        (tmp_path / f"{name}.py").write_text("raise SystemExit('not ours')")
    command, environment = python("node.daemon.indexer.main", str(cluster.nodes[0].home.path))
    done = subprocess.run(command, cwd=tmp_path, env=environment, input=b".", capture_output=True, check=False)
    assert (done.returncode, done.stderr) == (0, b"")
    assert set(done.stdout) <= set(b".\n")


@pytest.mark.parametrize(
    "words",
    [
        ["find", "qorovul"], ["find", "x", "--format", "ids"], ["stats", "--by", "region"], ["conflicts"],
        ["rfi", "list"], ["alert", "list"], ["op", "list"], ["asset", "list"], ["consultations"], ["show", "abcdef"],
        ["report", "-o", "report.html"],
    ],
    ids=" ".join,
)  # fmt: skip
@pytest.mark.medium
def test_every_question_to_the_index_says_that_not_all_was_searched(
    cluster: Cluster, words: list[str], monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def fail(*_: object, **_options: object) -> int:
        raise StorageError("the disk is full")

    home = cluster.nodes[0].home
    monkeypatch.chdir(cluster.folder)
    monkeypatch.setattr(Projection, "catch_up", fail)
    assert main(["--home", str(home.path), *words]) == 9
    told = capsys.readouterr().err
    assert "incomplete search: the search index lacks 2 of this node's entries; the disk is full" in told
    if words[0] == "report":
        assert "the search index lacks 2 of this node's entries" in unescape(Path("report.html").read_text())
    assert main(["--home", str(home.path), "status"]) == 1
    monkeypatch.undo()
    monkeypatch.chdir(cluster.folder)
    assert main(["--home", str(home.path), *words]) in (0, 1)
    assert "incomplete search" not in capsys.readouterr().err


@pytest.mark.parametrize(
    "code", [sqlite3.SQLITE_FULL, sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_READONLY, sqlite3.SQLITE_BUSY,
             sqlite3.SQLITE_IOERR, sqlite3.SQLITE_NOMEM],
)  # fmt: skip
def test_whole_index_is_kept_through_a_passing_error(
    cluster: Cluster, code: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    home = cluster.nodes[0].home
    assert main(["--home", str(home.path), "find", "x"]) == 1
    before = home.search_path.stat().st_ino

    def fail(*_: object, **__: object) -> sqlite3.Connection:
        error = sqlite3.OperationalError("no")
        error.sqlite_errorcode = code
        raise error

    with monkeypatch.context() as patch:
        patch.setattr(sqlite3, "connect", fail)
        projection = Projection(home.search_path)
        with pytest.raises(StorageError):
            projection.cursor()
    assert projection.cursor() == 2
    assert home.search_path.stat().st_ino == before


@pytest.mark.medium
def test_status_says_that_a_restored_home_signs_nothing(
    cluster: Cluster, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    node = cluster.nodes[0]
    write_settings(replace(node.home, settings=replace(node.home.settings, checkpoint_s=1)))
    shutil.copytree(node.home.store_path, tmp_path / "backup")
    cluster.start()
    cluster.write(node, cluster.officers[0], [CASE])
    until(lambda: int(str(node.status()["entries"])) > 5, "the node has signed its addresses and a checkpoint")
    node.stop()
    assert main(["--home", str(node.home.path), "status"]) == 0
    shutil.rmtree(node.home.store_path)
    shutil.copytree(tmp_path / "backup", node.home.store_path)
    capsys.readouterr()
    assert main(["--home", str(node.home.path), "status"]) == 1
    assert "restored from an older copy" in capsys.readouterr().out
    cluster.start()
    assert main(["--home", str(node.home.path), "status"]) == 1
    assert "restored from an older copy" in capsys.readouterr().out


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can leave files that others cannot use")
@pytest.mark.medium
def test_root_leaves_nothing_of_its_own_in_a_home(cluster: Cluster, tmp_path: Path) -> None:
    home = cluster.nodes[0].home
    for path in (home.path, *home.path.rglob("*")):
        os.chown(path, 1234, 1234)
    assert main(["--home", str(home.path), "reindex"]) == 0
    assert main(["--home", str(home.path), "find", "x", "--save", "mine"]) == 1
    cluster.start()
    until(lambda: int(str(cluster.nodes[0].status()["entries"])) > 2, "the node has signed its addresses")
    left = {path.name for path in home.path.rglob("*") if path.stat().st_uid != 1234}
    assert left <= {"output", "control.sock"}  # the test's own; what is gone with the node


@pytest.mark.medium
def test_status_answers_while_a_damaged_index_is_built_anew(cluster: Cluster) -> None:
    node = cluster.nodes[0]
    cluster.start()
    cluster.write(node, cluster.officers[0], [CASE])
    until(lambda: node.status()["projected"] == node.status()["arrived"], "the index")
    with node.home.search_path.open("r+b") as file:
        file.write(os.urandom(node.home.search_path.stat().st_size))
    cluster.write(node, cluster.officers[0], [CASE])

    def is_well() -> bool:
        status = node.status()  # it answers all the time
        return not status["unwell"] and status["projected"] == status["arrived"]

    until(is_well, "the index is whole again")
    until(lambda: main(["--home", str(node.home.path), "find", "qorovul"]) == 0, "all is searched")


@pytest.mark.medium
def test_a_write_succeeds_although_the_index_lags(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: object, **_options: object) -> int:
        raise StorageError("the disk is full")

    office = Office(tmp_path, nodes=1)
    office.write(0, "add", "vehicle", "plate=01A111AA", by=0)
    monkeypatch.setattr(Projection, "catch_up", fail)
    status, _out, err = office.run(0, "add", "vehicle", "plate=01A222AA", by=0)
    assert (status, "incomplete search" in err) == (0, True)
