"""A node that is short of space stays within its limit, and says whose entries it holds back."""

import subprocess
import sys
from base64 import b64encode
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any

import pytest

from keys.errors import StorageError
from ledger.entries.ledger import load
from ledger.storage.lmdb_store import measure_index
from node.api.incomplete import Coverage
from node.client.offline import StoppedNode, open_direct
from node.home import Home
from node.home.quota import BoundedIndex
from node.requests.status.facts import lines
from node.text.coverage import coverage_warning
from protocol.body import encode_record
from protocol.frame import sign_run
from tests.support.cluster import Cluster, until

MIB = 1024 * 1024


def limited(home: Home, size_mib: int) -> Home:
    return Home(home.path, replace(home.settings, store_mib_max=size_mib))


def flood(cluster: Cluster, node: StoppedNode, runs: int) -> Iterator[bool]:
    """Offer runs of about 100 KB by the other agency's officer, and yield whether each was set aside."""
    random, officer = Random(1), cluster.officers[1]
    for _ in range(runs):
        texts = [b64encode(random.randbytes(15_000)).decode() for _ in range(5)]
        drafts = [("record", encode_record("vehicle", {"narrative": text}), ()) for text in texts]
        run, _ids = sign_run(officer, node.ledger.network_id, Cluster.place(node.ledger, officer), drafts, 1 << 41)
        result = node.ledger.commit([(run,)])
        node._apply(result)
        yield bool(result.outcomes[0].set_aside)


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster.found(tmp_path, 1, 2, agencies=("mia", "scc"))


@pytest.mark.medium
def test_answers_name_what_is_held_back_also_after_a_restart(cluster: Cluster) -> None:
    home = limited(cluster.nodes[0].home, 6)
    with closing(open_direct(home)) as node:
        assert any(flood(cluster, node, 40))
    with closing(open_direct(home)) as node:
        coverage = Coverage()
        wanted: Any = node.answer({"op": "wanted"}, coverage)
        status: Any = node.answer({"op": "status"})
        assert node.ledger.storage.size_bytes() + measure_index(home.search_path) < 6 * MIB
    assert wanted["not_searched"] == 0, "the quota has left room for the index"
    assert [log["key"] for log in wanted["held_back"]] == [cluster.officers[1].public.hex()]
    warning = coverage_warning(coverage)
    assert warning is not None
    assert "holds back entries from scc" in warning.text
    text = " ".join(sentence for label, sentence in lines(status, "trouble") if label == "SPACE")
    assert cluster.officers[1].public.hex()[:12] in text
    assert "store_mib_max" in text
    assert "revoke" not in text, "only the other agency could do that"


@pytest.mark.live
@pytest.mark.medium
def test_watch_says_that_entries_are_held_back(tmp_path: Path) -> None:
    cluster = Cluster.found(tmp_path, 1, 2, agencies=("mia", "scc"), store_mib_max=6)
    home, errors = cluster.nodes[0].home, tmp_path / "errors"
    with closing(open_direct(home)) as node:
        for _ in range(60):  # space is reserved for what the index lacks, so a log is released when that catches up
            node.answer({"op": "find", "words": "01A777BC"})
            if any(flood(cluster, node, 1)):
                break
        assert node.ledger.room.held
    command = [sys.executable, "-m", "node.cli", "--home", str(home.path), "--lang", "en", "watch", "01A777BC"]
    cluster.start()
    with errors.open("w") as stream, subprocess.Popen(command, stderr=stream) as watch:
        try:
            until(lambda: "holds back entries from scc" in errors.read_text(), "it warns")
        finally:
            watch.kill()
            cluster.stop()


@pytest.mark.slow
def test_the_index_stops_at_the_limit_and_goes_on_when_it_is_raised(cluster: Cluster) -> None:
    home = cluster.nodes[0].home
    with closing(open_direct(home)) as node:
        assert not any(flood(cluster, node, 15))
        officer, drafts = cluster.officers[0], [("record", encode_record("alert", {"targets": ["01A777BC"]}), ())]
        run, ids = sign_run(officer, node.ledger.network_id, Cluster.place(node.ledger, officer), drafts, 1 << 41)
        node._apply(node.ledger.commit([(run,)]))
    with closing(home.open_store()) as storage:
        ledger = load(storage)
        with closing(BoundedIndex(limited(home, 4))) as index:
            with pytest.raises(StorageError, match="store_mib_max"):
                list(iter(lambda: index.catch_up(ledger), 0))
            assert 0 < index.cursor() < ledger.arrival()
            assert [alert.record for alert in index.listed("alert")] == [*ids]
            assert storage.size_bytes() + measure_index(home.search_path) < 4 * MIB * 7 // 8
        with closing(BoundedIndex(limited(home, 64))) as index:
            index.catch_up(ledger)
            assert index.cursor() == ledger.arrival()


@pytest.mark.parametrize("text", ["", "7", "[[]]", '[["zz", 1, 1, 1, 1]]', '[["00", 1, 1, 1, 1e999]]', '[["00", 1]]'])
def test_a_damaged_note_of_held_logs_is_ignored(cluster: Cluster, text: str) -> None:
    home = cluster.nodes[0].home
    (home.path / "held.json").write_text(text)
    with closing(open_direct(home)) as node:
        assert node.ledger.room is not None
        assert not node.ledger.room.held
