"""Bundles with which to fill the store of a released node."""

from contextlib import closing
from pathlib import Path

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from protocol.bundle import BundleWriter
from protocol.frame import Run, encode_frame
from protocol.message import Frame
from tests.support.cluster import Node, seeded


def bundle(file: Path, network_id: bytes, *runs: Run) -> Path:
    """A bundle of these runs."""
    with file.open("wb") as stream:
        writer = BundleWriter(stream.write, network_id)
        for number, run in enumerate(runs):
            writer.add(Frame(number, encode_frame([run], compress=False)))
        writer.close()
    return file


def certified(node: Node) -> tuple[bytes, Run]:
    """The network of a node that does not run, and all that the agency has signed there."""
    with closing(open_lmdb(node.home.store_path, readonly=True)) as storage:
        ledger = load(storage)
        run = ledger.run(seeded("test", "mia").public, 0, 1000)
        assert run is not None
        return ledger.network_id, run
