"""A bit of the store that is not as it was written: the node serves all else, and says so."""

import shutil
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import lmdb
import pytest

from keys.errors import StorageError
from keys.signing import PublicKey
from ledger.entries.ingest import LogSpan, SetAside
from ledger.entries.ledger import load
from ledger.entries.rows import log_of
from ledger.storage.layout import PLACE
from ledger.storage.lmdb_store import open_lmdb
from node.cli import main
from node.system.clock import wall_ms
from protocol.body import encode_step
from tests.support.cluster import Cluster, Node, seizure, sign_run, until

pytestmark = pytest.mark.live
EACH = 600  # entries of each officer


@pytest.fixture
def two(tmp_path: Path) -> Iterator[Cluster]:
    """Two nodes, not running; the first holds the logs of two officers."""
    cluster = Cluster.found(tmp_path, nodes=2, officers=2, checkpoint_s=0)
    cluster.fill(cluster.nodes[0], 2 * EACH, wall_ms())
    yield cluster
    cluster.stop()


def damage(node: Node, key: PublicKey, seq: int) -> int:
    """Flip a bit in the block that holds an entry; returns the seq of the first entry in it."""
    with closing(open_lmdb(node.home.store_path, readonly=True)) as storage, storage.read() as view:
        log = log_of(view, key)
        assert log is not None
    with closing(lmdb.open(str(node.home.store_path), max_dbs=16, map_size=1 << 28)) as environment:
        blocks = environment.open_db(b"blocks", create=False)
        with environment.begin(write=True) as txn, txn.cursor(blocks) as cursor:
            assert cursor.set_range(PLACE.pack(log.number, seq + 1)) or cursor.last()
            if cursor.key() > PLACE.pack(log.number, seq):
                assert cursor.prev()
            first, raw = cursor.item()
            txn.put(first, raw[: len(raw) // 2] + bytes([raw[len(raw) // 2] ^ 1]) + raw[len(raw) // 2 + 1 :], db=blocks)
    number, start = PLACE.unpack(first)
    assert (number, start <= seq) == (log.number, True)
    return int(start)


def held(node: Node, key: PublicKey) -> int:
    """How many entries of a log a node has."""
    chains = node.ask("who", name=key.hex())
    assert isinstance(chains, list)
    (chain,) = chains
    assert isinstance(chain, list)
    assert isinstance(chain[0], dict)
    count = chain[0]["counts"]
    assert isinstance(count, int)
    return count


@pytest.mark.medium
def test_node_with_a_damaged_block_serves_and_finds_all_else(two: Cluster) -> None:
    first, second = two.nodes
    hurt, sound = (officer.public for officer in two.officers)
    with closing(open_lmdb(first.home.store_path)) as storage:
        ledger = load(storage)
        ((_, lost),) = ledger.ids_at(hurt, [EACH // 2])
        comment = ("step", encode_step(lost, "comment", {"text": "on what will be lost"}))
        step = sign_run(ledger.network_id, two.officers[1], two.place(ledger, two.officers[1]), [comment], wall_ms())
    start = damage(first, hurt, EACH // 2)
    two.start()
    first.ask("submit", key=step.key, seq=step.seq, prev=step.prev, rows=list(step.rows))
    until(lambda: (held(second, hurt), held(second, sound)) == (start, EACH + 1), "all that can be read")
    until(lambda: first.status()["projected"] == first.status()["arrived"], "the index")
    assert "the store is damaged" in str(first.status()["failure"])
    found = first.ask("find", words="report", limit=1000)
    assert isinstance(found, dict)
    assert isinstance(found["hits"], list)
    assert 900 < len(found["hits"]) < 1000
    assert found["unreadable"] == 1000 - len(found["hits"])


@pytest.mark.medium
def test_what_follows_a_damaged_block_is_taken_and_its_author_is_told_here(two: Cluster) -> None:
    first, second = two.nodes
    hurt, sound = two.officers
    shutil.copy(first.home.store_path / "data.mdb", second.home.store_path / "data.mdb")
    damage(first, hurt.public, EACH - 1)
    two.start()
    with pytest.raises(StorageError, match="it gets all entries back"):
        two.write(first, hurt, [seizure(10**6)])
    two.write(second, hurt, [seizure(10**6)])
    two.write(first, sound, [seizure(10**6 + 1)])
    for node in two.nodes:
        until(lambda node=node: held(node, hurt.public) == held(node, sound.public) == EACH + 1, "both")
    until(two.converged, "equal roots")
    assert second.status()["failure"] is None


@pytest.mark.medium
def test_run_that_joins_what_cannot_be_read_is_set_aside_and_the_next_is_taken(two: Cluster) -> None:
    first, (hurt, sound) = two.nodes[0], two.officers
    with closing(open_lmdb(first.home.store_path)) as storage:
        again = load(storage).run(hurt.public, 10, EACH // 2)
    assert again is not None
    damage(first, hurt.public, EACH // 2 - 1)
    with closing(open_lmdb(first.home.store_path)) as storage:
        ledger = load(storage)
        more = sign_run(ledger.network_id, sound, two.place(ledger, sound), [("record", seizure(1))], wall_ms())
        (outcome,) = ledger.commit([(again, more)]).outcomes
    assert (outcome.refused, outcome.set_aside) == (None, [SetAside(hurt.public, 10, "damaged")])
    assert outcome.new == [LogSpan(sound.public, EACH, 1)]


@pytest.mark.medium
def test_export_of_a_damaged_store_holds_what_can_be_read_and_replaces_nothing(
    two: Cluster, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    first, second = two.nodes
    start, bundle = damage(first, two.officers[0].public, EACH // 2), tmp_path / "all.bundle"
    assert main(["--home", str(first.home.path), "export", str(bundle)]) == 6
    assert "contains only what could be read" in capsys.readouterr().err
    assert main(["--home", str(second.home.path), "import", str(bundle)]) == 0
    assert f"{EACH + start} entries are new" in capsys.readouterr().out
    before = bundle.read_bytes()
    assert main(["--home", str(first.home.path), "export", str(bundle)]) == 6
    assert "choose another name" in capsys.readouterr().err
    assert bundle.read_bytes() == before
    assert main(["--home", str(first.home.path), "export", str(tmp_path / "all.csv"), "--format", "csv"]) == 6
    assert "contains only what could be read" in capsys.readouterr().err
