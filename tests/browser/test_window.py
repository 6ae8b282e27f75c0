"""The page in Chromium, at one of two real nodes: `make browser`. With SHOTS=DIR it leaves a picture of each screen.

`window.mjs` does each scene and reports what it saw; the claims are here.
"""

import json
import os
import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from node.system.clock import machine_ms
from protocol import list_limits
from tests.support.cluster import until
from tests.support.page_world import PASSPHRASE, Units, page_process, running_units

pytestmark = pytest.mark.browser
Scene = Callable[..., Any]
TASKS = {  # clicks, and keys beside the words that are typed
    "is this plate known": (0, 2), "what needs me": (0, 0), "acknowledge": (1, 0), "answer": (1, 1),
    "write a seizure": (0, 9), "ask a unit": (3, 0), "a record's history": (1, 0), "correct mine": (3, 2),
    "send an alert, see who read it": (3, 0), "how much was seized where": (1, 0),
}  # fmt: skip


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with running_units(tmp_path_factory.mktemp("page"), 2) as running:
        running.fill(80)
        until(running.cluster.converged, "both nodes hold the same")
        yield running


@pytest.fixture(scope="module")
def scene(units: Units) -> Iterator[Scene]:
    chromium = shutil.which("chromium")
    assert chromium, "these tests need chromium"
    command = ["node", Path(__file__).with_name("window.mjs"), chromium, os.environ.get("SHOTS", "")]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as browser:

        def play(name: str, *arguments: object) -> Any:
            print(json.dumps([name, *arguments]), file=browser.stdin, flush=True)
            result, errors = json.loads(browser.stdout.readline())
            assert not errors, "\n".join(errors)
            return result

        play("ready")
        with page_process(units) as (_pid, address):
            ticket = units.folder / "open.html"
            ticket.write_text(f'<meta http-equiv="refresh" content="0;url={address}">')
            assert play("enter", ticket.as_uri(), PASSPHRASE) == []
            yield play


@pytest.mark.parametrize(
    ("language", "scheme", "width"), [("en", "light", 1366), ("ru", "dark", 683), ("uz", "light", 390)]
)  # 683: a laptop at 200 %
def test_axe_finds_nothing_and_nothing_is_cut(scene: Scene, language: str, scheme: str, width: int) -> None:
    assert scene("inspect", language, scheme, width) == []


def test_chart_of_a_hundred_is_readable(scene: Scene) -> None:
    chart = scene("chart")
    assert chart["first"] < chart["followed"] < 100 <= chart["widened"]
    assert chart["folded"] == list_limits.CHART_DRAWN
    assert (chart["overlaps"], chart["sheets"]) == (0, 1)
    assert chart["letterPx"] >= 9.5
    assert 1 < chart["earliest"] < 20


@pytest.mark.parametrize("task", TASKS)
def test_task_takes_few_clicks_and_keys(scene: Scene, task: str) -> None:
    assert tuple(scene("task", task, "mouse")) == TASKS[task]


def test_what_the_tasks_wrote_reached_the_other_node(units: Units, scene: Scene) -> None:
    until(units.cluster.converged, "both nodes hold the same")
    (seizure,) = units.run("karimov", "find", "type:seizure", "unit:imt-4")["hits"]
    assert (seizure["fields"]["items"][0]["mass_g"], seizure["fields"]["vehicles"]) == ("24410", ["01B204CA"])
    assert {row["author"]["unit"] for row in units.run("karimov", "rfi", "due")["rows"]} == {"imt-4"}


def test_record_of_another_node_appears_and_typing_stays(units: Units, scene: Scene) -> None:
    units.write("karimov", "ask", "imt-4", "Who drove it?")
    scene("beginAnswer", "half a sent")
    delays = []
    for number in range(5):
        scene("expect", f"Alert number {number}")
        signed_ms = machine_ms()
        units.write("karimov", "alert", "send", "--to=imt-4", f"Alert number {number}")
        delays.append(scene("appeared") - signed_ms)
    print(f"from the other node's command to this screen: {sorted(delays)} ms")
    assert scene("goOnTyping", "ence") == "half a sentence"


def test_alert_in_a_hidden_window_is_not_read(units: Units, scene: Scene) -> None:
    def unit() -> Any:
        return units.nodes["karimov"].ask("progress", records=[bytes.fromhex(alert)])["rows"][0]["units"][0]

    title = scene("hide", True)
    alert = units.write("karimov", "alert", "send", "--to=imt-4", "While nobody looks")
    scene("titleChanges", title)
    until(lambda: unit()["delivered_ms"] and units.cluster.converged(), "delivered")
    assert unit()["read_ms"] is None
    scene("hide", False)
    until(lambda: unit()["read_ms"], "read")


@pytest.mark.parametrize("task", TASKS)
def test_task_goes_by_keys_alone(scene: Scene, task: str) -> None:
    assert scene("task", task, "keys")[0] == 0


def test_sealed_record_with_a_photo(scene: Scene) -> None:
    seen = scene("seal")
    assert "A. Karimov" in seen["dialog"]
    assert (seen["faults"], seen["keptText"], seen["photoWidth"]) == ([], "Lochin", 300)


def test_cut_link_is_said(units: Units, scene: Scene) -> None:
    units.nodes["karimov"].kill()
    until(lambda: not units.nodes["tosheva"].status()["peers"], "no link")
    scene("task", "ask a unit", "mouse")
    assert "NOT SENT" in scene("textOf", "[role=alert]")


def test_lock_empties_every_window_and_back_shows_nothing(scene: Scene) -> None:
    assert ["01B204CA" in text for text in scene("lock")] == [True, False, False]
