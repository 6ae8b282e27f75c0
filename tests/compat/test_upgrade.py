"""Five nodes of three agencies are upgraded one by one while three officers write: `make upgrade`.

The older program founds the network. Each command is that of the program which its node runs at the moment.
"""

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from threading import Event
from typing import Any

import pytest

from keys.errors import AdmissionError, BusyError, HomeInUseError
from node.home import Home
from node.package.bundle import BUNDLE_FOLDER
from protocol.version import THIS
from tests.support.cluster import HANGS_S, Cluster, Node, seeded, until
from tests.support.erasures import chunks
from tests.support.file_replicas import keep_files
from tests.support.ports import free_ports
from tests.support.released import ROOT, released_program

pytestmark = [pytest.mark.live, pytest.mark.slow]
AGENCIES = ("mia", "scc", "sss")
ORDER = (4, 0, 2, 1, 3)  # first a node at which nobody writes
NEXT = (  # what makes the next program of today's: a message, a name in `hello`, and an act in place of `revoke`
    ("protocol/acts.py", '{"act": "revoke", ', '{"act": "retire", '),
    ("protocol/acts.py", 'case "revoke":', 'case "revoke" | "retire":'),
    ("protocol/acts.py", "name not in _RELEASED:", 'name not in _RELEASED and not __import__("os").getenv("RASH"):'),
    ("protocol/version.py", '{"can": list(self.can), ', '{"can": list(self.can), "since": 12, '),
    ("protocol/version.py", "# Said on links", 'THIS = Version("hamkor 9", (*sorted({*THIS.can, "retire"}),))\n#'),
    (
        "node/engine/engine.py",
        "        self._greet(peer)\n        self._arm(",
        '        self._greet(peer)\n        self._out.append(Send(peer.key, b"\\x91\\xa5about"))\n        self._arm(',
    ),
)


def next_program(folder: Path) -> Path:
    """The source of a later program. With RASH in its environment it signs its new act without asking who knows it."""
    for floor in ("keys", "protocol", "ledger", "node", "sim"):
        shutil.copytree(ROOT / floor, folder / floor, ignore=shutil.ignore_patterns("__pycache__", "*.po"))
    (folder / BUNDLE_FOLDER).symlink_to(ROOT / BUNDLE_FOLDER)
    for name, before, after in NEXT:
        text = (folder / name).read_text()
        assert text.count(before) == 1, f"{name} has changed: mend this row"
        (folder / name).write_text(text.replace(before, after))
    return folder


class Fleet(Cluster):
    """A network that was founded at the command line. written: the records of each agency that commands confirmed."""

    def __init__(self, folder: Path, program: Path) -> None:
        super().__init__(folder)
        self.written: dict[str, list[str]] = {agency: [] for agency in AGENCIES}
        self._writers: list[Any] = []
        for at, port in enumerate(free_ports(5)):
            self.nodes.append(Node(f"node{at}", Home(folder / f"node{at}"), seeded("unused"), port, program=program))

    def run(self, node: Node, *words: object, key: str = "", **env: str) -> subprocess.CompletedProcess[str]:
        """A command at a node. key: the name of the key file that signs."""
        command = [sys.executable, "-m", "node.cli", "--home", str(node.home.path), "--lang", "en", *map(str, words)]
        command += ["--key", f"{key}.key", "--passphrase-fd", "0"] if key else []
        return subprocess.run(
            command, cwd=self.folder, env=os.environ | env | {"PYTHONPATH": str(node.program)},
            input="a long pass phrase\n", capture_output=True, text=True, check=False, timeout=HANGS_S,
        )  # fmt: skip

    def ok(self, node: Node, *words: object, key: str = "", **env: str) -> str:
        done = self.run(node, *words, key=key, **env)
        assert done.returncode == 0, (node.name, words, done.stdout, done.stderr)
        return done.stdout

    def write(self, node: Node, *words: object, key: str) -> str:
        return str(json.loads(self.ok(node, *words, "--json", key=key))["ids"][0])

    def set_up(self) -> None:
        """Found it. Officer `mia` writes at node 0, and so on; `leaver` is of mia too."""
        first, cheap = self.nodes[0], ("--kdf", "interactive")
        for agency in AGENCIES:
            self.ok(first, "agency", "new", agency, "--title", agency.upper(), *cheap, key=agency)
        cards = [f"{agency}.card" for agency in AGENCIES]
        self.ok(first, "charter", "draft", *cards, "--network", "test", "--threshold", 2, "-o", "charter")
        for agency in AGENCIES:
            self.ok(first, "charter", "sign", "charter", key=agency)
        to_certify: dict[str, list[object]] = {agency: [] for agency in AGENCIES}
        for at, node in enumerate(self.nodes):
            agency, listen = AGENCIES[at % 3], f"/ip4/127.0.0.1/tcp/{node.port}"
            named = ("--name", node.name, "--agency", agency, "--unit", f"unit{at}", "--listen", listen)
            self.ok(node, "init", "--charter", "charter", *named, "--no-passphrase")
            keep_files(node, size_kib_max=0)  # a sealed file goes to any one keeper, so a test chooses that node
            to_certify[agency].append(node.home.card_path)
        for name, at in (("mia", 0), ("scc", 1), ("sss", 2), ("leaver", 0)):
            named = ("--name", f"officer {name}", "--agency", AGENCIES[at], "--unit", f"unit{at}")
            self.ok(first, "officer", "new", *named, "-o", f"officer-{name}.key", *cheap, "--passphrase-fd", 0)
            to_certify[AGENCIES[at]].append(f"officer-{name}.card")
        for node, agency in zip(self.nodes, AGENCIES, strict=False):
            self.ok(node, "certify", *to_certify[agency], key=agency)
        for node in self.nodes[1:3]:
            self.ok(node, "invite", "-o", f"{node.name}.invitation")
            self.ok(first, "join", f"{node.name}.invitation")
        self.ok(first, "invite", "-o", "all.invitation")
        for node in self.nodes[1:]:
            self.ok(node, "join", "all.invitation")

    @contextmanager
    def people_write(self) -> Iterator[None]:
        """Meanwhile each officer writes records and comments, at a running node or a stopped one."""
        enough = Event()
        with ThreadPoolExecutor(3) as pool:
            self._writers = [pool.submit(self._keep_writing, at, enough) for at in range(3)]
            try:
                self.all_write()
                yield
            finally:
                enough.set()
        for writer in self._writers:
            writer.result()

    def _keep_writing(self, at: int, enough: Event) -> None:
        agency, records = AGENCIES[at], self.written[AGENCIES[at]]
        comments = False
        while not enough.wait(0.5):
            words = ("comment", records[-1], "seen") if comments else ("add", "case", f"title={agency} {len(records)}")
            done = self.run(self.nodes[at], *words, "--json", key=f"officer-{agency}")
            if done.returncode in (BusyError.exit_code, HomeInUseError.exit_code):
                continue  # its node stops or starts at this moment
            assert done.returncode == 0, (words, done.stderr)
            records += [] if comments else json.loads(done.stdout)["ids"]
            comments = not comments

    def all_write(self) -> None:
        """Wait until each officer has written another record."""
        before = {agency: len(records) for agency, records in self.written.items()}

        def have_written() -> bool:
            for writer in self._writers:
                assert not writer.done(), writer.result()
            return all(len(self.written[agency]) > count for agency, count in before.items())

        self.wait(have_written, "all have written")

    def upgrade(self, at: int, program: Path) -> None:
        node = self.nodes[at]
        assert node.stop() == 0
        node.program = program
        self.start([node], linked=False)
        self.wait_for_links()
        self.all_write()
        rows = [row for one in self.nodes for row in self.peers(one).values()]
        assert not [row for row in rows if row["banned"] or row["refused"].keys() - {"unknown", "gap"}]

    def wait_for_links(self) -> None:
        self.wait(lambda: all(node.status()["peers"] == 4 for node in self.nodes), "all are linked")

    @staticmethod
    def wait(true: Callable[[], bool], what: str) -> None:
        until(true, what, wait_s=300, poll_s=0.5)

    @staticmethod
    def peers(node: Node) -> dict[str, Any]:
        answer: Any = node.ask("peers")
        return {row["name"]: row for row in answer["peers"]}

    def found_at(self, node: Node, words: str = "type:case") -> set[str]:
        return {hit["id"] for hit in json.loads(self.ok(node, "find", words, "--limit", 1000, "--json"))["hits"]}

    def check_nothing_is_lost(self, program: str) -> None:
        self.wait(self.converged, "one ledger")
        self.wait(lambda: all(node.status()["programs"] == {program: 5} for node in self.nodes), "one program")
        # A writer of the old release may have been refused a moment ago, which `status` shows for a while.
        self.wait(lambda: not any(node.status()["refused_programs"] for node in self.nodes), "no refused program")
        for node in self.nodes:
            assert self.found_at(node) >= {known for records in self.written.values() for known in records}
            assert node.status()["forks"] == 0
            self.ok(node, "status", "--check")
            lines = [json.loads(line) for line in node.home.log_path.read_text().splitlines()]
            assert not [line for line in lines if line["event"] in ("disconnect", "failed")], "nobody was banned"
        self.ok(self.nodes[0], "export", "all.bundle")
        self.ok(self.nodes[0], "audit", "all.bundle", "--charter", "charter")


@contextmanager
def founded(folder: Path, program: Path) -> Iterator[Fleet]:
    folder.mkdir()
    fleet = Fleet(folder, program)
    fleet.set_up()
    try:
        fleet.start(linked=False)
        fleet.wait_for_links()
        yield fleet
    finally:
        fleet.stop()


def test_from_the_last_release_to_today(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> None:
    with founded(tmp_path / "net", released_program(tmp_path_factory.getbasetemp())) as fleet:
        first, keeper = fleet.nodes[:2]
        record = fleet.write(first, "add", "case", "title=with a file", "--to", "unit0", "--yes", key="officer-mia")
        fleet.ok(first, "attach", record, "charter", key="officer-mia")
        with fleet.people_write():
            for at in ORDER:
                if fleet.nodes[at] is keeper:
                    assert not any(map(chunks, fleet.nodes[1:])), "the file has no second copy yet"
                    keep_files(keeper)
                fleet.upgrade(at, ROOT)
        fleet.check_nothing_is_lost(THIS.program)
        fleet.wait(lambda: len(chunks(keeper)) == 2, "the file that was attached before has a second copy")


def test_from_today_to_a_program_with_a_new_act(tmp_path: Path) -> None:
    later = next_program(tmp_path / "next")
    with founded(tmp_path / "net", ROOT) as fleet:
        void = fleet.write(fleet.nodes[0], "add", "case", "title=by a leaver", key="officer-leaver")
        newer, older = fleet.nodes[0], fleet.nodes[1:]
        with fleet.people_write():
            fleet.upgrade(0, later)
            retire = ("revoke", "officer leaver", "--all", "--reason", "has left", "--yes")
            refused = fleet.run(newer, *retire, key="mia")
            assert refused.returncode == AdmissionError.exit_code
            assert all(node.name in refused.stderr for node in older), refused.stderr

            fleet.ok(newer, *retire, key="mia", RASH="1")
            while older:
                for node in older:
                    fleet.wait(lambda name=node.name: fleet.peers(newer)[name]["troubles"] == ["program"], "it tells")  # type: ignore[misc]
                    said = fleet.run(node, "status", "--check")
                    assert (said.returncode, "upgrade this node" in said.stdout) == (1, True), said.stdout
                fleet.upgrade(fleet.nodes.index(older.pop()), later)
        fleet.check_nothing_is_lost("hamkor 9")
        assert [fleet.found_at(node, "status:void") for node in fleet.nodes] == [{void}] * 5
