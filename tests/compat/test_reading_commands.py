"""After an upgrade without a restart, or the reverse, no command that reads changes the running node's index."""

import os
import shlex
import sqlite3
import subprocess
import sys
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

import hamkor
from keys.keyfile import read_owner
from ledger.search.sqlite.projection import SCHEMA_VERSION
from node.cli.parsing.reading_commands import READING
from node.home import Home, open_home
from node.home.layout import is_alive
from tests.support.cluster import until
from tests.support.page_world import serving_home
from tests.support.paths import ROOT
from tests.support.released import released_program
from tests.support.sealed_town import PASSPHRASE, Town
from tests.support.sealed_town import town as town

pytestmark = [pytest.mark.live, pytest.mark.medium]
WHY = "--why 'case 7'"
ARGUMENTS = {
    "find": ["01A777BC", f"Yashirinov Anvar {WHY}"],
    "export": ["all.bundle", f"all.csv --format csv {WHY}"],
    "report": ["since:2026 -o report.html"],
    "prove": ["{case} --partial -o proof " + WHY],
    "authority": ["--at {case}"],
    "as-of": ["mia-hq 0d stats"],
    "checkpoint export": ["mia-hq -o checkpoint"],
    "council show": ["0000000"],
    "who": ["Karimov"],
    "watch": [],  # it never ends, and only asks the node
    **{name: ["{case}"] for name in ("show", "history", "fetch", "receipts")},
}
NOT_RESTARTED = "the node still runs the older version"
ALSO_READING = ["backup copies", "copy copy", "stick usb", "heads -o heads", "audit mia-hq --charter charter --answers"]


def identify_index():
    with closing(sqlite3.connect("mia-hq/search.db")) as db:
        return db.execute("PRAGMA user_version").fetchone(), db.execute("SELECT number FROM identity").fetchone()


@contextmanager
def node_of(program: Path):
    command = [sys.executable, "-m", "node.cli", "--home", "mia-hq", "run"]
    with subprocess.Popen(command, env=os.environ | {"PYTHONPATH": str(program)}, stdout=subprocess.DEVNULL) as node:
        try:
            until(lambda: is_alive(Home(Path("mia-hq"))), "the node listens")
            yield
        finally:
            node.terminate()


def run_released(program: Path, line: str) -> int:
    command = [sys.executable, "-m", "node.cli", "--home", "mia-hq", *shlex.split(line)]
    return subprocess.run(
        command, env=os.environ | {"PYTHONPATH": str(program)}, capture_output=True, check=False
    ).returncode


def check_new_alert_is_listed(town: Town):
    town.ok("alert send --to mia-hq --target 01B204CA Stop --yes", "Karimov")
    until(lambda: "01B204CA" in town.run("wanted")[1], "the alert is listed", poll_s=0.5)


@pytest.fixture
def previous(tmp_path_factory):
    return released_program(tmp_path_factory.getbasetemp())


def test_every_reading_command_and_the_library_leave_the_index_of_the_previous_release(town, previous):
    case = town.json("add case title=Denov handling.tlp=AMBER", "Karimov")["ids"][0]
    town.ok("add person 'names=Yashirinov Anvar' vehicles=01A777BC --to Karimov --yes", "Karimov")
    town.ok("add vehicle plate=01A777BC", "Karimov")
    Path("usb").mkdir()
    with node_of(previous):
        until(lambda: run_released(previous, f"find Denov {WHY}") == 0, "the index is built")
        index = identify_index()
        lines = [f"{name} {words}" for name in sorted(READING) for words in ARGUMENTS.get(name, [""])]
        for line in (*lines, *ALSO_READING):
            status, _answer, notes = town.run(line.format(case=case), "Karimov" if line.startswith("find") else "")
            assert "should not happen" not in notes, line
            assert status in (0, 1) or notes.count(NOT_RESTARTED) == 1, (line, notes)
            assert identify_index() == index, line
        assert not [path for path in ("all.csv", "all.bundle", "proof") if Path(path).exists()], "nothing was logged"
        with pytest.raises(hamkor.UnavailableError, match=NOT_RESTARTED):
            hamkor.Client("mia-hq").find("01A777BC")


def test_node_keeps_its_index_when_a_released_command_reads_its_store(town, previous):
    with node_of(ROOT):
        town.ok("add vehicle plate=01A777BC", "Karimov")
        run_released(previous, "backup copies")
        check_new_alert_is_listed(town)
        assert identify_index()[0] == (SCHEMA_VERSION,)
        assert len(town.json("find 01A777BC")["hits"]) == 1


def test_writing_commands_and_every_screen_say_that_the_last_release_still_runs(town, previous):
    with node_of(previous):
        assert NOT_RESTARTED in town.refused("add vehicle plate=01A777BC", "Karimov")
        assert NOT_RESTARTED in town.refused("revoke Saidov --reason left --yes", "mia")
        key = Path("Karimov.key").resolve()
        with serving_home(open_home(Path("mia-hq").resolve()), key, Path.cwd()) as served:
            served.window.send("/enter", {"officer": read_owner(key).public.hex(), ":passphrase": PASSPHRASE})
            for path in ("/", "/new/alert", "/board", "/network"):
                assert NOT_RESTARTED in served.window.request("GET", path).text, path
