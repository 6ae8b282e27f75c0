"""Nodes that only ever meet by a stick, and the commands typed at them, in this process."""

import io
import json
from contextlib import closing, redirect_stderr, redirect_stdout
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

from keys.signing import SigningKey
from ledger.entries.ledger import load
from node.app.core.store import open_reader
from node.cli import main
from node.client import open_node
from node.files.store import FileStore
from protocol.body import encode_step
from protocol.entry import EntryId, Place
from protocol.frame import Draft, decode_frame, sign_run
from protocol.stick import PartKind, box_pad, open_stick
from tests.support.cluster import Cluster, seizure


class Round:
    """Officer n writes at node n."""

    def __init__(self, folder: Path, nodes: int = 3, hosts: list[str] | None = None) -> None:
        self.cluster = Cluster.found(folder, nodes, nodes, hosts=hosts)
        self.nodes = self.cluster.nodes
        self.stick = folder / "stick"
        self.stick.mkdir()
        self._written = 0

    def run(self, at: int, *words: object) -> tuple[int, str]:
        """The exit status, and all that was printed."""
        out = io.StringIO()
        with redirect_stdout(out), redirect_stderr(out):
            status = main(["--home", str(self.nodes[at].home.path), *map(str, words)])
        return status, out.getvalue()

    def stop(self, at: int, stick: Path | None = None, status: int = 0) -> Any:
        """The stick is at a node."""
        ended, said = self.run(at, "stick", stick or self.stick, "--json")
        assert ended == status, said
        return json.loads(said.partition("\n")[0])

    def go(self, *stops: int) -> None:
        for at in stops:
            self.stop(at)

    def sign(self, at: int, signer: SigningKey, drafts: list[Draft], time_ms: int = 2) -> list[EntryId]:
        """Write at a node, running or not."""
        with open_reader(self.nodes[at].home) as ledger:
            head, network_id = ledger.heads.get(signer.public), ledger.network_id
        run, ids = sign_run(signer, network_id, Place(signer.public, head.size, head.id), drafts, time_ms)
        with open_node(self.nodes[at].home) as node:
            node.submit(run)
        return ids

    def write(self, at: int, count: int = 1, by: int | None = None) -> list[EntryId]:
        """Reports that differ from all before."""
        self._written += count
        drafts: list[Draft] = [("record", seizure(n), ()) for n in range(self._written - count, self._written)]
        return self.sign(at, self.cluster.officers[at if by is None else by], drafts)

    def attach(self, at: int, size: int) -> bytes:
        """A report with a photo; returns the hash of its list."""
        home, [record] = self.nodes[at].home, self.write(at)
        (home.path / "photo").write_bytes(Random(self._written).randbytes(size))
        listed, _, whole = FileStore(home.files_path).add_file(home.path / "photo")
        fields = {"name": "photo.jpg", "size": size, "sha256": whole.hex(), "chunks": listed.hex()}
        self.sign(at, self.cluster.officers[at], [("step", encode_step(record, "attach", fields), (record,))])
        return listed

    def has(self, at: int, listed: bytes) -> bool:
        return FileStore(self.nodes[at].home.files_path).is_whole(listed)

    def root(self, at: int) -> bytes:
        with closing(self.nodes[at].home.open_store(readonly=True)) as storage:
            return load(storage).root()

    def agree(self) -> bool:
        return len({self.root(at) for at in range(len(self.nodes))}) == 1

    def file(self) -> Path:
        """The one file on the stick."""
        [path] = self.stick.iterdir()
        return path


def readable(path: Path, key: SigningKey, network_id: bytes) -> bytes | None:
    """All that a node can read in a file, frames unpacked; None if it does not open."""
    with path.open("rb") as file:
        stick = open_stick(file, partial(box_pad, key, network_id))
        return None if stick is None else b"".join(
            b"".join(row for run in decode_frame(raw) for row in run.rows) if kind == PartKind.FRAME else raw
            for kind, raw in stick.parts()
        )  # fmt: skip
