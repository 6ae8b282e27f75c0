"""A wrong clock, as people meet it at the command line and at a node that runs."""

import json
import os
import time
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from keys.keyfile import KeyOwner, create_key_file
from keys.mark import Mark
from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.cli import main
from protocol.body import encode_address
from protocol.entry import Place
from protocol.zone import written
from tests.support.cluster import CHEAP, Cluster, sign_run, until

pytestmark = pytest.mark.live
DAY_NS = 86_400 * 10**9


class Machine:
    """One node, officers at it, and a clock that is off by `days`."""

    def __init__(self, folder: Path, patch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
        self.days = 0
        self.cluster = Cluster.found(folder, 1, 3, agencies=("mia", "scc"))
        self.home = self.cluster.nodes[0].home.path
        self._capsys = capsys
        self.keys = [folder / f"{number}.key" for number in range(3)]
        for number, officer in enumerate(self.cluster.officers):
            agency = ("mia", "scc")[number % 2]
            owner = KeyOwner(officer.public, "officer", f"officer {number}", agency, f"unit-{number % 2}")
            create_key_file(self.keys[number], officer, b"", owner, cost=CHEAP)
        right = time.time_ns
        patch.setattr(time, "time_ns", lambda: right() + self.days * DAY_NS)

    def run(self, *words: str, by: int | None = None) -> tuple[int, str, str]:
        """Exit status and what is printed, of a command at the node."""
        argv = ["--home", str(self.home), *words]
        reading, writing = os.pipe()
        os.write(writing, b"\n")
        os.close(writing)
        if by is not None:
            argv += ["--key", str(self.keys[by]), "--passphrase-fd", str(reading)]
        status = main(argv)
        os.close(reading)
        return status, *self._capsys.readouterr()

    def json(self, *words: str, by: int | None = None) -> Any:
        """The JSON that a command prints that must succeed."""
        status, out, err = self.run(*words, "--json", by=by)
        assert status == 0, (words, status, err)
        return json.loads(out)


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Iterator[Machine]:
    made = Machine(tmp_path, monkeypatch, capsys)
    made.json("add", "case", "title=first", by=0)
    made.json("add", "case", "title=second", by=1)
    yield made
    for node in made.cluster.nodes:
        node.kill()


def day(item: dict[str, Any]) -> str:
    return datetime.fromtimestamp(item["time_ms"] / 1000, UTC).strftime("%Y-%m-%d")


@pytest.mark.medium
def test_clock_that_was_wrong_once_does_not_stay_wrong(machine: Machine) -> None:
    machine.days = 400
    status, _, err = machine.run("add", "case", "title=ahead", by=0)
    assert status == 14
    assert "--clock-is-right" in err
    assert written(time.time_ns() // 10**6)[:10] in err
    machine.json("add", "case", "title=ahead", "--clock-is-right", by=0)

    machine.days = 0
    status, _, err = machine.run("add", "case", "title=right", by=0)
    assert (status, err) == (0, "")
    today = datetime.fromtimestamp(time.time_ns() / 10**9, UTC).strftime("%Y-%m-%d")
    [newest] = machine.json("log", "--limit", "1")["entries"]
    assert (day(newest), newest["header_ms"] > newest["time_ms"]) == (today, True)
    [hit] = machine.json("find", "right", "since:2d")["hits"]
    assert day(hit) == today
    assert "its log dates it" in machine.run("show", hit["id"])[1]


@pytest.mark.medium
def test_clock_before_what_others_wrote_signs_nothing(machine: Machine) -> None:
    machine.days = -20
    status, _, err = machine.run("add", "case", "title=behind", by=2)
    assert status == 14
    assert "several agencies have written later entries, the latest at" in err
    assert machine.run("find", "behind")[0] == 9  # nothing, and the clock is wrong


@pytest.mark.medium
def test_running_node_waits_for_its_clock_and_says_so(machine: Machine) -> None:
    machine.days = 800
    for by in (0, 1):  # by now the time of this test's node is far behind that of both agencies
        asked = machine.json("add", "rfi", "to=unit-0", "question=who", "urgency=urgent", "--clock-is-right", by=by)
        machine.json("comment", asked["ids"][0], "well", "--clock-is-right", by=2)
    machine.days = 0
    [node] = machine.cluster.nodes
    node.start()
    until(lambda: node.home.socket_path.exists() and machine.run("status")[0] == 0, "the node serves")
    clock = node.status()["clock"]
    assert isinstance(clock, dict)
    assert clock["waits"] is True
    assert "this node signs nothing until" in machine.run("status")[1]
    assert all(entry["author"]["rank"] != "node" for entry in machine.json("log", "--limit", "20")["entries"])


@pytest.mark.medium
def test_receipts_of_a_node_whose_log_is_ahead_are_of_today(machine: Machine) -> None:
    [node] = machine.cluster.nodes
    machine.json("rfi", "new", "--to", "unit-0", "--urgency", "urgent", "Who?", by=1)
    ahead_ms = time.time_ns() // 10**6 + 40 * DAY_NS // 10**6
    with closing(open_lmdb(node.home.store_path)) as storage:
        ledger = load(storage)
        place = Place(node.key.public, 0, None)
        run = sign_run(ledger.network_id, node.key, place, [("address", encode_address([]))], ahead_ms)
        [log_state] = ledger.commit([(run,)]).logs
        Mark.open(node.home.mark_path, node.key.public).adopt(1, log_state.id)
    node.start()
    until(lambda: node.home.socket_path.exists() and machine.run("status")[0] == 0, "the node serves")

    def requests() -> Any:
        return node.ask("requests", due=True)

    until(lambda: any(row["units"][0]["state"] == "open" for row in requests()["rows"]), "it has a receipt")
    answer = requests()
    left_ms = answer["rows"][0]["due_ms"] - answer["now_ms"]
    assert 7 * 3_600_000 < left_ms <= 8 * 3_600_000
    assert "node-0 signed entries while its clock was ahead" in machine.run("status")[1]
