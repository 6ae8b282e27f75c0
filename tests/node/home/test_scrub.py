"""An erased text leaves every home: the store, the index, the files; also one that was off, and an old bundle."""

import sqlite3
from contextlib import closing
from functools import partial
from pathlib import Path

import pytest

from keys.mark import mark_path
from keys.signing import SigningKey
from ledger.search.language.folding import coarse
from ledger.storage import TABLES
from ledger.storage.lmdb_store import open_lmdb
from tests.conformance.bundles import valid
from tests.support.cluster import Node, until
from tests.support.erasures import certify_chiefs, chunks
from tests.support.marked_word import MARK, marked
from tests.support.office import Office
from tests.support.shell import SECRET
from tests.support.typed_network import Network, network  # noqa: F401  the fixture
from tests.support.vector_homes import files_of, new_home, take_in

pytestmark = pytest.mark.live
WHY = ("--why", "case 7, night shift")


def has_all(node: Node) -> bool:
    return {"data.mdb", "packed", "search.db"} <= {name.removesuffix("-wal") for name in marked(node.home.path)}


def yields(node: Node) -> list[str]:
    """Where a stopped node has the word in a form that must be read first: rows, terms of the index."""
    with closing(open_lmdb(node.home.store_path)) as storage, storage.read() as view:
        found = [table for table in TABLES for _, value in view.scan(table) if MARK.encode() in value.lower()]
    with closing(sqlite3.connect(node.home.search_path)) as index:
        index.execute("CREATE VIRTUAL TABLE temp.terms USING fts5vocab('main', 'words', 'row')")
        terms = [str(term) for (term,) in index.execute("SELECT term FROM terms")]
    return found + [term for term in terms if coarse(MARK) in coarse(term)]


def is_gone(office: Office, text: str) -> bool:
    """Whether a node knows of all that they dropped a text."""
    count = len(office.nodes)
    return f"erased on {count} of {count} nodes" in office.run(0, "erased", text)[1]


@pytest.mark.medium
def test_nothing_yields_an_erased_word(tmp_path: Path) -> None:
    """Written, attached, commented by another agency, read, exported; one of eleven nodes is off when it is erased."""
    office = Office(tmp_path, nodes=11)
    away = office.nodes[-1]
    old, file = tmp_path / "old", tmp_path / f"{MARK}.txt"
    office.cluster.start()
    try:
        chiefs = certify_chiefs(office)
        record = office.write(0, "add", "case", f"title={MARK} is in Termez", "handling.tlp=AMBER", by=0)
        until(office.cluster.converged, "all hold the record")
        long = f"{MARK} again, and so much more that all of it is packed. " * 50
        step = office.write(1, "comment", record, long, by=1)
        file.write_text(f"{MARK} in a file " * 30_000)
        office.ok(0, "attach", record, file, by=0)
        until(office.cluster.converged, "all hold the same")
        for at in (1, 10):
            office.ok(at, "fetch", record, *WHY)
            assert MARK in office.ok(at, "show", record, *WHY)
        office.ok(0, "export", old, *WHY)
        for node in office.nodes:
            until(partial(has_all, node), "it is in the store and the index", poll_s=0.2)
        assert MARK.encode() in mark_path(office.keys[0]).read_bytes()

        away.stop()
        words = ("erase", record, "--reason", "asked for", "--ground", "person", "--yes")
        assert "closed" in office.ok(0, *words, by=chiefs[0])
        assert "data.mdb" in marked(office.nodes[0].home.path)
        assert "erased" in office.ok(0, *words, by=chiefs[1])
        office.cluster.start([away])
        until(office.cluster.converged, "one ledger")
        for at in (1, 10):
            office.ok(at, "import", old)
        for node in office.nodes:
            until(lambda node=node: not marked(node.home.path), "nothing is left", poll_s=0.2)  # type: ignore[misc]
        for text in (record, step):  # long before the next checkpoint is due
            until(partial(is_gone, office, text), "all say that it is gone there", poll_s=0.2)
        for by in (0, 1):
            office.run(by, "news", by=by)
    finally:
        office.cluster.stop()
    assert [yields(node) for node in office.nodes] == [[]] * 11
    for saved in (old, file):  # what people have beside it
        saved.unlink()
    assert marked(tmp_path) == set(), "nor is it in a mark beside a key"
    for node in (office.nodes[0], away):
        assert "SOUND" in office.ok(0, "audit", node.home.path, "--charter", node.home.charter_path).upper()


@pytest.mark.medium
def test_a_sealed_file_goes_with_its_step_where_that_could_be_read(tmp_path: Path) -> None:
    office = Office(tmp_path)
    file = tmp_path / "photo.txt"
    file.write_text("what only readers open " * 30_000)
    plain = tmp_path / "plain.txt"
    plain.write_text("what everybody may read")
    office.cluster.start()
    try:
        chiefs = certify_chiefs(office)
        record = office.write(
            0, "add", "intel", "report_no=7", "reporting_unit=unit-0", "source_grade=B", "info_grade=2",
            "narrative=sealed", "--to", "unit-0,unit-1", "--yes", by=0,
        )  # fmt: skip
        office.ok(0, "attach", record, file, by=0)
        other = office.write(0, "add", "case", "title=plain", by=0)
        office.ok(0, "attach", other, plain, by=0)
        until(office.cluster.converged, "both hold it")
        for known in (record, other):
            office.ok(1, "fetch", known, by=0)
        assert [len(chunks(node)) for node in office.nodes] == [6, 6]
        for by in chiefs:
            office.ok(0, "erase", record, "--reason", "asked for", "--yes", by=by)
        for node in office.nodes:
            until(lambda node=node: len(chunks(node)) == 2, "it is deleted")  # type: ignore[misc]
        assert [office.run(at, "fetch", other)[0] for at in (0, 1)] == [0, 0], "the other file stays"
    finally:
        office.cluster.stop()


@pytest.mark.medium
def test_a_running_node_keeps_its_sealed_file_for_a_second_step_that_it_reads(tmp_path: Path) -> None:
    [case] = (one for one in valid("erasing") if one["name"].endswith("one that it reads: it goes with the last"))
    key, file = SigningKey(bytes.fromhex(case["seed"])), bytes.fromhex(case["attached_here"][0][0])
    node = Node("post", new_home(tmp_path, key), key, 0)
    node.start()
    try:
        until(lambda: node.home.socket_path.exists() and node.status(), "it runs")
        *earlier, last = case["bundles"]
        take_in(node.home, earlier[0])
        store = files_of(node.home, case)  # not before: a node that starts notes all steps
        take_in(node.home, earlier[1])
        until(lambda: len(store.steps().get(file, ())) != 1, "it has decided")
        assert store.is_whole(file)
        take_in(node.home, last)
        until(lambda: not chunks(node), "it is deleted")
    finally:
        node.kill()


@pytest.mark.medium
def test_a_person_sees_what_goes_and_a_second_one_lets_it_go(network: Network) -> None:  # noqa: F811
    known = network.write("tosheva", "add", "case", f"title={MARK}")
    other = network.write("tosheva", "add", "case", "title=another")
    network.write("karimov", "comment", known, MARK)
    network.write("karimov", "link", other, known)
    words = ("--home", "scc", "erase", known[:10], "--reason", "asked for", "--ground", "person", "--key")
    status, error = network.refused(*words, "tosheva.key", secret=SECRET)
    assert (status, "coordinators and admins of scc" in error) == (2, True)
    said = network.text(*words, "chief.key", secret=SECRET)
    for told in (
        "Tosheva",
        "1 step is erased with it",
        other[:7],
        "closed; to erase it, run the same command with a second key",
    ):
        assert told in said, (told, said)
    assert network.shell.here("--home", "scc", "find", MARK)[:2] == (1, "")
    said = network.text("--home", "scc", "show", known)
    assert ("CLOSED" in said, "request of the person: asked for" in said, MARK in said) == (True, True, False)
    assert "is closed and will be erased" in network.refused("--home", "scc", "history", known)[1]
    status, out, _ = network.shell.here("--home", "scc", "erased", known)
    assert (status, "Chief" in out, "person: asked for" in out) == (1, True, True)
    proving = ("--home", "scc", "prove", known, "-o", "proof.html", "--partial")
    assert "is closed and will be erased" in network.refused(*proving)[1]
    assert network.run(*words, "scc.key")["rows"][0]["state"] == "erased"
    assert not [
        path for path in (network.folder / "scc").rglob("*") if path.is_file() and MARK in str(path.read_bytes())
    ]
    said = network.text(*proving)
    assert "Its text was erased by " in said
    assert "Chief (scc)" in said
    assert MARK not in (network.folder / "proof.html").read_text()
    status, said, _ = network.shell.here("verify", "proof.html", "--charter", "charter")  # by whoever has no ledger
    assert (status, "UNPROVEN" in said, "by Chief (scc), request of the person: asked for" in said) == (1, True, True)
    status, said, beside = network.shell.here("--home", "scc", "erased", known)
    assert (status, "erased on 1 of 3 nodes" in said) == (0, True), said
    # The other nodes have never run.
    assert ("has not been heard from yet" in said, "runs version 0.1" in beside) == (True, False)
    said = network.text("--home", "scc", "show", known)
    assert ("ERASED" in said, "request of the person: asked for" in said, MARK in said) == (True, True, False)
    adding = ("--home", "scc", "comment", known, "more", "--key", "karimov.key")
    assert "was erased" in network.refused(*adding, secret=SECRET)[1]
    network.pass_on("scc", "mia")
    assert network.run("--home", "mia", "erased", known, secret=None)["state"] == "erased"


@pytest.mark.medium
def test_all_that_a_revoked_key_wrote_goes_by_one_command(network: Network) -> None:  # noqa: F811
    good = network.write("tosheva", "add", "case", "title=honest work")
    for number in range(3):
        network.write("tosheva", "add", "case", f"title={MARK} {number}")
    network.write("tosheva", "comment", good, f"{MARK} of a thief")
    words = ("--home", "scc", "erase", "--void", "tosheva", "--reason", "stolen key", "--key")
    assert "is not revoked" in network.refused(*words, "chief.key", secret=SECRET)[1]
    network.run("--home", "scc", "revoke", "tosheva", "--last", good, "--reason", "stolen", "--key", "scc.key")
    assert "coordinators and admins of scc" in network.refused(*words, "mia.key", secret=SECRET)[1]
    said = network.text(*words, "chief.key", secret=SECRET)
    assert "3 record, 1 step" in said
    assert "closed; to erase it, run the same command with a second key" in said
    assert network.run(*words, "scc.key")["erased"] == 4
    home = network.folder / "scc"
    assert not [path for path in home.rglob("*") if path.is_file() and MARK in str(path.read_bytes())]
    entries = network.run("--home", "scc", "log", "--key", "tosheva", secret=None)["entries"]
    assert [entry["status"] for entry in entries] == ["ok", *["erased"] * 4]
    audited = network.text("--home", "scc", "audit", str(home), "--charter", "charter")
    assert "no void entries" in network.shell.here(*words, "scc.key", secret=SECRET)[2]
    assert audited
