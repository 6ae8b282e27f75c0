"""While a node wipes an erased text, alerts go on. Its checkpoint waits, also over a kill and on a full disk."""

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from functools import partial
from pathlib import Path
from random import Random
from shutil import disk_usage

import pytest

from keys.errors import HamkorError
from keys.signing import SigningKey
from ledger.entries.checkpoint_store import latest
from ledger.entries.ledger import load
from ledger.storage.fresh_copy import FreshCopy
from ledger.storage.lmdb_store import open_lmdb
from node.api.submit import run_request
from node.client.connection import request
from protocol.acts import Certify, encode_act
from protocol.body import encode_record
from protocol.erasure import Erasure, encode_erasure
from tests.support.cluster import Cluster, seeded, sign_run, until
from tests.support.marked_word import MARK, marked
from tests.support.small_disk import small  # noqa: F401  the fixture

pytestmark = [pytest.mark.live, pytest.mark.medium]
ROOT, ADMIN = seeded("test", "mia"), seeded("wiping admin")


class LoneNode:
    """A running node with a record that one key has closed."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.node = cluster, cluster.nodes[0]
        cluster.start()
        self.submit(ROOT, "act", encode_act(Certify(ADMIN.public, "admin", "admin", "mia", "", ())))
        self.record = self.write("case", title=MARK)
        self.order(ROOT)

    def write(self, type_name: str, **fields: object) -> bytes:
        return self.cluster.write_ids(self.node, self.cluster.officers[0], [encode_record(type_name, fields)])[0]

    def submit(self, signer: SigningKey, kind: str, body: bytes) -> None:
        with closing(open_lmdb(self.node.home.store_path, readonly=True)) as storage:
            ledger = load(storage)
            run = sign_run(ledger.network_id, signer, Cluster.place(ledger, signer), [(kind, body)], 3)
        request(self.node.home.socket_path, run_request(run))

    def order(self, signer: SigningKey) -> None:
        self.submit(signer, "erasure", encode_erasure(Erasure((self.record,), "court", "as ordered")))

    def is_order_attested(self) -> bool:
        """Return whether the node's last checkpoint covers the second order."""
        with closing(open_lmdb(self.node.home.store_path, readonly=True)) as storage, storage.read() as view:
            checkpoint = latest(view, self.node.key.public)
        return checkpoint is not None and ADMIN.public in checkpoint.state

    def says_gone(self) -> bool:
        return [row["state"] for row in self.node.ask("erasure", prefix=self.record.hex())["nodes"]] == ["gone"]

    def check_alerts_pass_and_checkpoints_wait(self) -> None:
        self.write("alert", kind="alert", status="actual", instruction="Stop", targets=["01Z100ZZ"])
        assert [target["value"] for target in self.node.ask("wanted")["targets"]] == ["01Z100ZZ"]
        assert self.node.ask("find", words=MARK)["hits"] == []
        time.sleep(2.5)  # over two intervals
        assert marked(self.node.home.path)
        assert not self.is_order_attested()
        assert not self.says_gone()

    def check_wiped_when_attested(self) -> None:
        until(self.is_order_attested, "the checkpoint")
        assert marked(self.node.home.path) == set()
        assert self.says_gone()


@contextmanager
def lone_node(folder: Path, before=None) -> Iterator[LoneNode]:
    cluster = Cluster.found(folder, nodes=1, checkpoint_s=1)
    cluster.nodes[0].before = before
    try:
        yield LoneNode(cluster)
    finally:
        cluster.stop()


def hold_wipes(held_path: Path) -> None:
    """In the node's process: let a wipe stop for good once it has copied the store, and create `held_path` then."""
    take = FreshCopy.take

    def take_and_stop(copy: FreshCopy, changed) -> None:
        take(copy, changed)
        held_path.touch()
        time.sleep(1000)

    FreshCopy.take = take_and_stop


def test_alert_passes_a_wipe_and_a_killed_node_ends_it_before_it_attests(tmp_path: Path) -> None:
    held_path = tmp_path / "held"
    with ThreadPoolExecutor() as pool, lone_node(tmp_path, partial(hold_wipes, held_path)) as lone:
        answer = pool.submit(lone.order, ADMIN)
        until(held_path.exists, "the wipe")
        lone.check_alerts_pass_and_checkpoints_wait()
        assert not answer.done(), "whoever gave the order is answered when the text is gone"
        lone.node.kill()
        with suppress(HamkorError):
            answer.result()
        lone.node.before = None
        lone.cluster.start()
        lone.check_wiped_when_attested()
        assert lone.node.status()["types"] == {"alert": 1}


def test_wipe_that_finds_no_room_holds_only_checkpoints_and_ends_when_there_is_room(small: Path) -> None:  # noqa: F811
    with lone_node(small) as lone:
        for number in range(15):
            lone.write("case", title="large", padding=Random(number).randbytes(200_000))
        lone.node.ask("find", words="large")
        filler = small / "filler"
        filler.write_bytes(bytes(disk_usage(small).free - 2_500_000))
        lone.order(ADMIN)
        assert "erased texts are still on the disk" in lone.node.home.log_path.read_text()
        (why,) = (part["why"] for part in lone.node.status()["unwell"] if part["part"] == "erasure")
        assert "too full" in why
        lone.check_alerts_pass_and_checkpoints_wait()
        filler.unlink()
        lone.check_wiped_when_attested()
        until(lambda: not lone.node.status()["unwell"], "status says that all is well")
