"""Nodes of the released program and of today's in one network."""

import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest

from ledger.entries.checkpoint_store import latest
from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.home import Home
from node.home.layout import write_settings
from protocol.body import with_salt
from protocol.entry import NetworkId, Place, sign_row
from protocol.frame import Run
from protocol.version import THIS
from sim.actors.hostile import without_body
from tests.support.cluster import Cluster, Node, seizure, until
from tests.support.ledgers import ids_of
from tests.support.released import released_program, released_store
from tests.support.released_bundles import bundle, certified
from tests.support.typed_commands import typed

pytestmark = pytest.mark.live


@pytest.fixture
def two(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Node 0 runs today's program, node 1 the released one; neither runs yet."""
    program = released_program(tmp_path_factory.getbasetemp())
    cluster = Cluster.found(tmp_path, nodes=2, officers=2, sync_interval_s=1, checkpoint_s=1)
    cluster.nodes[1].program = program
    try:
        yield cluster
    finally:
        cluster.stop()


@pytest.mark.medium
def test_released_node_and_todays_hold_the_same(two: Cluster) -> None:
    new = two.nodes[0]
    two.start()
    for number, node in enumerate(two.nodes):
        salted = [with_salt(seizure(one), bytes(range(16))) for one in (number, number + 2)]
        two.write(node, two.officers[number], salted)
    until(lambda: {node.status()["records"] for node in two.nodes} == {4} and two.converged(), "one ledger")
    status, out, _ = typed(new, "status")
    assert status == 0, out
    until(lambda: new.ask("sent")["unsent"] == 0, "the released node confirms")
    (known,) = two.write_ids(new, two.officers[0], [seizure(9)])
    until(lambda: new.ask("sent", id=known)["linked"][0]["holds"], "it says that it holds the entry")


@pytest.mark.medium
def test_released_node_gives_the_body_that_a_relay_kept_back(two: Cluster) -> None:
    new, old = two.nodes
    network_id, acts = certified(new)
    author = two.officers[0]
    row = sign_row(
        author, NetworkId(network_id), Place(author.public, 0, None), kind="sealed", body=b"ciphertext" * 30,
        time_ms=2, space=bytes(32),
    )  # fmt: skip
    whole = Run(author.public, 0, None, (row,))
    released_store(old.program, old.home, bundle(old.home.path / "acts", network_id, acts, whole))
    with closing(open_lmdb(new.home.store_path)) as storage:
        ledger = load(storage)
        ledger.apply(ledger.commit([(replace(whole, rows=(without_body(row),)),)]))
        assert ledger.wanted == 1
    two.start()

    def has_body() -> bool:
        with closing(open_lmdb(new.home.store_path, readonly=True)) as storage:
            entry = load(storage).entry(ids_of(whole)[0])
            return entry is not None and entry.body == b"ciphertext" * 30

    until(has_body, "the body")
    assert [row["refused"] for row in (*new.ask("peers")["peers"], *old.ask("peers")["peers"])] == [{}, {}]


@pytest.mark.medium
@pytest.mark.parametrize("dialler", [0, 1])
def test_either_dials_the_other_and_nobody_is_blamed(two: Cluster, dialler: int) -> None:
    """Who dials cannot be dialled, and who is dialled knows no address. Then the released node is upgraded."""
    new, old = two.nodes
    for number, node in enumerate(two.nodes):
        settings = node.home.settings
        settings = replace(settings, listen=()) if number == dialler else replace(settings, peers=())
        node.home = Home(node.home.path, settings)
        write_settings(node.home)
    two.start()
    for number, node in enumerate(two.nodes):
        two.write(node, two.officers[number], [seizure(number), seizure(number + 2)])
    until(lambda: {node.status()["records"] for node in two.nodes} == {4} and two.converged(), "one ledger")
    for node, other in ((new, old), (old, new)):
        told = node.ask("peers")
        assert [(row["name"], row["up"], row["banned"], row["refused"]) for row in told["peers"]] == [
            (other.name, True, False, {})
        ]
        assert told["strangers"] == []
    [peer] = new.ask("peers")["peers"]
    assert peer["program"].startswith("hamkor 0.10.0")
    until(lambda: new.status()["programs"] == {peer["program"]: 1, THIS.program: 1}, "its own version")
    until(lambda: "version" in [row["kind"] for row in old.ask("log", limit=1000)["entries"]], "it is carried")

    old.stop()
    old.program = None
    two.start([old])
    until(lambda: new.status()["programs"] == {THIS.program: 2}, "its word has come")
    assert [row["program"] for row in new.ask("peers")["peers"]] == [THIS.program]


@pytest.mark.medium
def test_released_node_agrees_with_checkpoints_that_leave_logs_behind(tmp_path: Path, tmp_path_factory) -> None:
    cluster = Cluster.found(tmp_path, nodes=5, checkpoint_s=1)
    new, old = cluster.nodes[0], cluster.nodes[-1]
    old.program = released_program(tmp_path_factory.getbasetemp())

    def is_receipted_by_all(node: Node, record: bytes) -> bool:
        (row,) = node.ask("receipts", prefix=record.hex()) or [{"nodes": [{"checkpoint": None}]}]
        return all(receipt["checkpoint"] and receipt["checkpoint"]["verdict"] == "agrees" for receipt in row["nodes"])

    def has_left_a_log_behind() -> bool:
        """Return whether the last checkpoint lacks entries that its node held before the last record."""
        with closing(open_lmdb(new.home.store_path, readonly=True)) as storage, storage.read() as view:
            state = latest(view, new.key.public).state
        return any(state.get(key, (size,))[0] < size for key, size in held_sizes.items())

    try:
        cluster.start()
        for number in range(3):
            until(cluster.converged, "one ledger")
            with closing(open_lmdb(new.home.store_path, readonly=True)) as storage:
                held_sizes = {head.key: head.size for head in load(storage).heads}
            (record,) = cluster.write_ids(new, cluster.officers[0], [seizure(number)])
            for node in (new, old):
                until(partial(is_receipted_by_all, node, record), "receipts")
        assert has_left_a_log_behind()
        for node in (new, old):
            rows = node.status()["checkpoints"]["nodes"]
            assert [(row["behind"]["entries"], row["differing"], row["otherwise"]) for row in rows] == [
                (0, [], None)
            ] * 5
        until(cluster.converged, "one ledger")
    finally:
        cluster.stop()
    audit = [sys.executable, "-m", "node.cli", "audit", str(new.home.path), "--charter", str(new.home.path / "charter")]
    done = subprocess.run(audit, cwd=old.program, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
