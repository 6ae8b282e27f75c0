"""The network screen: who is within reach, starting the node, and the exchange by USB drive."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from node.app.stick import drives
from tests.support.cluster import until
from tests.support.page_world import Units, Window, entered_window, running_units, stop_node

pytestmark = pytest.mark.live


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("network"), 2) as running:
        patch.setenv("HOME", str(running.folder))
        patch.setattr("node.web.core.request.STATUS_S", 1e-9)
        until(lambda: running.nodes["tosheva"].status()["peers"], "a link")
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


def row_of_oct(window: Window) -> str:
    return re.search('(?s)id="unit-oct".*?</tr>', window.get("/network"))[0]


@pytest.mark.medium
def test_row_names_only_those_who_are_on_duty_today(units: Units, window: Window) -> None:
    for officer, period in (("Former", "to=2020-05"), ("Present", "from=2020"), ("Future", "from=2999-01-01")):
        units.write("tosheva", "add", "roster", "unit=oct", f"officer={officer}", period)
    row = row_of_oct(window)
    assert "Reachable" in row
    assert re.findall("Former|Present|Future|more", row) == ["Present"]
    assert "Every connected node has answered" in window.get(window.send("/network/check"))


@pytest.mark.medium
def test_unit_that_is_not_heard_is_named_on_every_screen(units: Units, window: Window) -> None:
    units.nodes["karimov"].kill()
    until(lambda: not units.nodes["tosheva"].status()["peers"], "no link")
    assert "No contact for" in row_of_oct(window)
    assert "Not heard from: oct" in window.get("/cases").partition("<footer")[2]


@pytest.mark.medium
def test_drive_carries_an_alert_between_stopped_nodes(units: Units, window: Window, tmp_path: Path) -> None:
    for node in units.cluster.nodes:
        node.kill()
    units.write("karimov", "alert", "send", "--to=imt-4", "Carried by hand")
    units.run("karimov", "stick", str(tmp_path))
    assert "Insert a USB drive" in window.post("/network/exchange", {"folder": ""}).json["dialog"]
    screen = window.get(window.send("/network/exchange", {"folder": str(tmp_path)}))
    assert "For your unit: alerts: 1" in screen
    assert "This node is stopped" in screen
    assert "Carried by hand" in window.get("/")


@pytest.mark.medium
def test_stopped_node_is_started_from_the_page(units: Units, window: Window) -> None:
    for node in units.nodes.values():
        node.kill()
    try:
        screen = window.get(window.send("/network/start"))
    finally:
        stop_node(units.nodes["tosheva"].home)
    assert "Reachable units: 0 of 1" in screen


def test_only_writable_media_count_as_drives(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    drive, table = tmp_path / "media" / "IMT 4", tmp_path / "mounts"
    drive.mkdir(parents=True)
    escaped = str(drive).replace(" ", "\\040")
    lines = ["/dev/sda1 /", f"tmpfs {drive.parent}", f"/dev/sdb1 {escaped}", f"/dev/sdc1 {drive.parent}/gone"]
    table.write_text("".join(f"{line} vfat rw 0 0\n" for line in lines))
    monkeypatch.setattr(drives, "MOUNT_TABLE", table)
    monkeypatch.setattr(drives, "_MEDIA_FOLDERS", (str(drive.parent),))
    assert [found.path for found in drives.find_drives()] == [drive]
