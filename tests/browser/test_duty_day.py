"""A duty officer: everything that needs the unit, a link that fails, a USB drive, and a node that has stopped."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.browser import Officer, officer_at_work
from tests.support.cluster import until
from tests.support.page_world import Units, running_units, stop_node

pytestmark = pytest.mark.browser


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with running_units(tmp_path_factory.mktemp("duty"), 2) as running:
        seizure = running.write(
            "tosheva", "add", "seizure", "seized_at=now", "region=UZ-SU", "items=geroin 24.35 kg kukun"
        )
        until(running.cluster.converged, "both nodes hold the same")
        running.write("karimov", "fix", seizure, "items=geroin 24.04 kg kukun")
        running.write("karimov", "alert", "send", "--to=imt-4", "--target=01A777BC", "Stop and search the fuel tank.")
        running.write("karimov", "ask", "imt-4", "Did 30K923EN pass Sariosiyo this week?")
        exhibit = running.write("karimov", "add", "evidence", "exhibit_no=E-09", "object=7 slabs of resin")
        running.write("karimov", "evidence", "give", exhibit, "--to=imt-4", "--seal=B 118203", "--mass=3400")
        running.write("karimov", "sop", "publish", "--title=Searching fuel tanks", "--version-of=2")
        running.write(
            "karimov", "op", "add", "--kind=surveillance", "--from=now", "--to=+9h", "--at=38.27,67.9", "--radius=9000"
        )
        until(running.cluster.converged, "both nodes hold the same")
        yield running


@pytest.fixture(scope="module")
def officer(units: Units) -> Iterator[Officer]:
    with officer_at_work(units, "chromium") as signed_in:
        yield signed_in


def test_operation_is_placed_on_the_map_and_meets_another(officer: Officer) -> None:
    officer.click("#write-menu summary")
    officer.follow("#write-menu [href='/new/operation']")
    officer.click("[name=kind][value=search]")
    for name, text in (("window.from", "+2h"), ("window.to", "+6h"), ("area.radius_m", "2000")):
        officer.fill(f"[name='{name}']", text)
    width, height = officer.do(
        "run", "(box => [box.width, box.height])(document.querySelector('.point-map .atlas').getBoundingClientRect())"
    )
    officer.click(".point-map .atlas", at=(width * (67.9 - 55.7) / 17.8, height * (45.8 - 38.27) / 8.9))
    officer.click(".point-map .atlas")
    officer.see(".reading", "Denov")
    officer.inspect("operation-form")
    officer.follow("#writing .primary")
    officer.see("[role=status], [role=alert]", "overlaps")


def test_all_that_waits_is_settled_on_the_first_screen(units: Units, officer: Officer) -> None:
    officer.follow("nav [href='/']")
    assert officer.see("#count").endswith("6")
    officer.inspect("now")
    officer.fill("[name=answer]", "Yes, on Tuesday")
    officer.click("#alarms .danger")
    officer.do("gone", "#alarms .alarm")
    assert officer.value("[name=answer]") == "Yes, on Tuesday"
    officer.follow("[id^=question] button")
    officer.fill("[name=seal_no]", "B 118203")
    officer.fill("[name=net_mass_g]", "3090")
    officer.click("[id^=exhibit] button")
    officer.see("dialog", "310 g LESS")
    officer.follow("dialog [name=':answer']")
    assert "24.35 → 24.04" in officer.see("[id^=proposal]")
    officer.follow("[id^=proposal] button", "Accept")
    officer.follow("[id^=procedure] .button")
    officer.follow("#record-actions .primary", "Acknowledge")
    officer.follow("nav [href='/']")
    officer.follow("[id^=operation] .button", "Ask oct")
    officer.follow("#writing .primary")
    officer.follow("nav [href='/']")
    assert officer.see("#count").endswith("1")  # the operations overlap until one of them is changed
    until(units.cluster.converged, "both nodes hold the same")
    assert units.run("karimov", "find", "type:seizure")["hits"][0]["fields"]["items"][0]["amount"] == "24.04"
    assert [row["urgency"] for row in units.run("karimov", "rfi", "due")["rows"]] == ["urgent"]


def test_alert_goes_by_usb_drive_to_a_unit_without_a_link(units: Units, officer: Officer, tmp_path: Path) -> None:
    units.nodes["karimov"].kill()
    officer.see("#waiting", "Units not heard from: 1")
    officer.follow("#write [href='/new/alert']")
    officer.click("label:has([value=oct])", "not heard from")
    officer.fill("[name=instruction]", "Carried by hand")
    officer.follow("#writing .primary")
    officer.see("[role=alert]", "NOT SENT")
    officer.follow("footer a", "Not heard from: oct")
    officer.see("#unit-oct", "No contact for")
    officer.click("#exchange summary")
    officer.fill("[name=folder]", str(tmp_path))
    officer.inspect("network")
    officer.follow("#exchange button")
    officer.see("#outcome", "Written to the drive")
    assert units.run("karimov", "stick", str(tmp_path))["took"]["alerts"] == 1


def test_stopped_node_is_started_again(units: Units, officer: Officer) -> None:
    units.nodes["tosheva"].kill()
    officer.see("#stopped")
    officer.inspect("network-stopped")
    try:
        officer.follow("#stopped button")
        officer.see("#own-node", "running")
    finally:
        stop_node(units.nodes["tosheva"].home)
