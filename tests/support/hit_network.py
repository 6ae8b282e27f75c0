"""Real nodes of three agencies for tests of hits. Only `relay` listens, so it is the only way between the others."""

import contextlib
import io
import json
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from typing import Any

from keys.keyfile import COSTS, KeyOwner, create_key_file
from ledger.entries.ledger import create
from ledger.storage.lmdb_store import open_lmdb
from node.app.core.session import Session
from node.cli import main
from node.home.addresses import peer_id
from node.home.layout import create_home
from node.home.settings import Settings
from protocol.acts import Certify, encode_act
from protocol.desk import DeskBody, encode_desk
from tests.support.cluster import Cluster, Node, charter_file, seeded, until
from tests.support.ports import free_ports

NODES = {"relay": ("sss", "sss-hq"), "mia-1": ("mia", "mia-hq"), "mia-2": ("mia", "mia-hq"), "scc-hq": ("scc", "")}
OFFICERS = {
    "Tosheva": ("mia", "imt-4"), "Umarov": ("mia", "mia-hq"), "Aliyev": ("mia", "mia-hq"),
    "Karimov": ("scc", "scc-post"), "Nazarova": ("scc", "scc-hq"),
}  # fmt: skip


class HitNetwork:
    """Founded and certified; nothing runs yet, and nobody has a desk. No key has a passphrase."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.cluster = folder, Cluster(folder, charter=charter_file())
        acts: dict[str, list[tuple[str, bytes]]] = {code: [] for code in ("mia", "scc", "sss")}
        for code in acts:
            root = seeded("test", code)
            owner = KeyOwner(root.public, "agency", code, code, "")
            create_key_file(self.key(code), root, b"", owner, cost=COSTS["none"])
        for name, (code, unit) in (NODES | OFFICERS).items():
            rank, roles = ("node", ()) if name in NODES else ("officer", ("coordinator", "officer"))
            acts[code].append(("act", encode_act(Certify(seeded(name).public, rank, name, code, unit, roles))))
            if name in OFFICERS:
                self._make_key(self.key(name), name, rank, code, unit)
        (self._port,) = free_ports(1)
        self.nodes: dict[str, Node] = {}
        for name, (code, unit) in NODES.items():
            self._make_home(name, code, unit)
        for code, drafts in acts.items():
            self.sign("relay", code, drafts)
        assert main(["--home", str(folder / "relay"), "export", str(folder / "acts.bundle")]) == 0
        for name in NODES:
            assert main(["--home", str(folder / name), "import", str(folder / "acts.bundle")]) == 0

    def add_node(self, name: str, code: str, unit: str) -> Node:
        """A further node that knows the first certificates. It is neither certified nor started."""
        self._make_home(name, code, unit)
        assert main(["--home", str(self.folder / name), "import", str(self.folder / "acts.bundle")]) == 0
        return self.nodes[name]

    def _make_home(self, name: str, code: str, unit: str) -> None:
        relay = f"/ip4/127.0.0.1/tcp/{self._port}"
        peers = (f"{relay}/p2p/{peer_id(seeded('relay').public)}",)
        settings = Settings(listen=(relay,)) if name == "relay" else Settings(listen=(), peers=peers)
        home = create_home(self.folder / name, self.cluster.charter, settings)
        self._make_key(home.key_path, name, "node", code, unit)
        with closing(open_lmdb(home.store_path)) as storage:
            create(storage, self.cluster.charter)
        self.nodes[name] = Node(name, home, seeded(name), self._port)
        self.cluster.nodes.append(self.nodes[name])

    def sign(self, at: str, code: str, drafts: list[tuple[str, bytes]]) -> None:
        """An agency's root key writes at a node."""
        session, whole = Session(home_option=self.folder / at), [(kind, body, ()) for kind, body in drafts]
        with session.node() as node:
            session.sign(node, seeded("test", code), self.key(code), drafts[0][0], whole)

    def _make_key(self, path: Path, name: str, rank: str, code: str, unit: str) -> None:
        owner = KeyOwner(seeded(name).public, rank, name, code, unit)
        create_key_file(path, seeded(name), b"", owner, cost=COSTS["none"])

    def key(self, name: str) -> Path:
        return self.folder / f"{name}.key"

    def start(self, *names: str) -> None:
        self.cluster.start([self.nodes[name] for name in names], linked=False)
        until(lambda: all(self.nodes[name].status()["peers"] for name in names), "links")

    def settle(self) -> None:
        """Wait until the running nodes hold the same."""
        running = [node for node in self.nodes.values() if node.process is not None and node.process.poll() is None]
        until(lambda: len({str(node.status()["root"]) for node in running}) == 1, "one root", poll_s=0.1)

    def run(self, at: str, by: str, *words: object) -> tuple[int, str]:
        """Exit status and all that is printed, of a command at a node with somebody's key."""
        arguments = ["--home", str(self.folder / at), *map(str, words), "--key", str(self.key(by))]
        if program := self.nodes[at].program:  # a node serves only commands of its own release
            command = [sys.executable, "-m", "node.cli", *arguments]
            output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
            done = subprocess.run(command, cwd=program, stdin=subprocess.DEVNULL, check=False, **output)
            return done.returncode, done.stdout
        out = io.StringIO()
        with contextlib.redirect_stdout(out), contextlib.redirect_stderr(out):
            status = main(arguments)
        return status, out.getvalue()

    def json(self, at: str, by: str, *words: object) -> Any:
        return json.loads(next(line for line in self.run(at, by, *words, "--json")[1].splitlines() if line[:1] == "{"))

    def set_up_desks(self) -> None:
        for at, code, phone in (("mia-1", "mia", "+998 71 231 00 00"), ("scc-hq", "scc", "+998 71 120 76 00")):
            status, said = self.run(at, code, "desk", "--phone", phone, "--yes")
            assert status == 0, said
        self.settle()

    def hasten_rounds(self, at: str, code: str, round_ms: int) -> None:
        """Rounds at an interval that the command does not offer."""
        said = next(one for one in self.json(at, code, "desk")["desks"] if one["agency"] == code)
        number = len(self.nodes[at].ask("desks"))
        self.sign(at, code, [("desk", encode_desk(DeskBody(said["unit"], said["phone"], round_ms, number)))])
