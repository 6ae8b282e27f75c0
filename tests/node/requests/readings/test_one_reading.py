"""One command or screen logs one reading, and nothing marked is shown before that is durable."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from node.client import open_node
from node.requests.readings import journal
from tests.support.cluster import until
from tests.support.office import SECRET, SEIZURE, Office
from tests.support.page_world import serving_home

pytestmark = pytest.mark.live
PLATE = "01A777BC"


class MarkedOffice(Office):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder, nodes=1)
        self.seizure = self.write(0, *SEIZURE, f"vehicles={PLATE}", "suspects=Aliyev Anvar", "handling.tlp=AMBER", by=0)
        self.person = self.write(0, "add", "person", "names=Aliyev Anvar", "handling.tlp=AMBER", by=0)
        self.count = 0

    def ask(self, op: str, **fields: Any) -> Any:
        with open_node(self.nodes[0].home) as node:
            return node.ask(op, **fields)

    def new_readings(self) -> list[set[str]]:
        """The records of each reading since the last call."""
        pending = self.ask("consultations", limit=1000)["pending"]
        new, self.count = pending[self.count :], len(pending)
        return [{record["id"] for record in row["records"]} for row in new]


@pytest.fixture(scope="module")
def module_office(tmp_path_factory: pytest.TempPathFactory) -> MarkedOffice:
    return MarkedOffice(tmp_path_factory.mktemp("reading"))


@pytest.fixture
def office(module_office: MarkedOffice) -> MarkedOffice:
    module_office.new_readings()
    return module_office


def test_the_requests_of_a_reading_become_one_line_that_is_durable_at_each_step(office: MarkedOffice) -> None:
    purpose, logged = {"why": "case 7", "command": "find", "reading": "one"}, []
    for words in ("Nobody", PLATE, "type:alert Nobody", "Aliyev", PLATE):
        office.ask("find", words=words, **purpose)
        logged.append([{row["id"] for row in line["records"]} for line in office.ask("consultations")["pending"]])
    both = {office.seizure, office.person}
    assert [lines[office.count :] for lines in logged] == [
        [set()],
        [{office.seizure}],
        [{office.seizure}],
        [both],
        [both],
    ]


def test_another_purpose_or_a_late_request_is_another_reading(
    office: MarkedOffice, monkeypatch: pytest.MonkeyPatch
) -> None:
    for why in ("case 7", "case 8"):
        office.ask("find", words=PLATE, why=why, command="find", reading="two")
    monkeypatch.setattr(journal, "OPEN_NS", 0)
    office.ask("find", words=PLATE, why="case 7", command="find", reading="two")
    assert office.new_readings() == [{office.seizure}] * 3


def test_a_power_cut_while_a_line_is_replaced_loses_no_reading(office: MarkedOffice) -> None:
    path = office.nodes[0].home.journal_path
    office.ask("find", words=PLATE, why="case 7", command="find", reading="three")
    with path.open("ab") as file:
        file.write(b'0000000000000000 {"reading": "three", "replaces": [')
    assert office.new_readings() == [{office.seizure}]


@pytest.mark.parametrize("by", [None, 0])
@pytest.mark.medium
def test_each_command_logs_one_reading(office: MarkedOffice, tmp_path: Path, by: int | None) -> None:
    for words, records in (
        (("report", "-o", tmp_path / "report.html", "--full"), {office.seizure, office.person}),
        (("stats",), {office.seizure}),
        (("stats",), {office.seizure}),
        (("find", "Nobody"), set()),
        (("find", "Aliyev Anvar"), {office.seizure, office.person}),
    ):
        status, _out, err = office.run(0, *words, "--why=case 7", by=by)
        assert status in (0, 1), err
        assert office.new_readings() == [records], words


@pytest.fixture
def running(tmp_path: Path) -> Iterator[MarkedOffice]:
    office = MarkedOffice(tmp_path)
    office.cluster.start()
    yield office
    office.cluster.stop()


@pytest.mark.medium
def test_a_screen_becomes_one_signed_entry(running: MarkedOffice, tmp_path: Path) -> None:
    with serving_home(running.nodes[0].home, running.keys[0], tmp_path) as served:
        window = served.window
        window.post("/enter", {"officer": running.cluster.officers[0].public.hex(), ":passphrase": SECRET.decode()})
        address = window.send("/find", {"words": "Aliyev Anvar"})
        assert PLATE in window.get(window.send("/purpose", {"why": "case 7", ":back": address}))
    until(lambda: not running.ask("consultations")["pending"], "it is not held open")
    [row] = running.ask("consultations")["rows"]
    assert {record["id"] for record in row["records"]} == {running.seizure, running.person}
    assert row["officer"]["name"] == "officer 0"
