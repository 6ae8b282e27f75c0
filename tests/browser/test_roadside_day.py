"""An officer at the roadside: a plate, a seizure with photos, its exhibit, and an alert. In Chromium and in Firefox."""

import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from node.system.interfaces import machine_hosts
from tests.support.browser import Officer, officer_at_work
from tests.support.cluster import until
from tests.support.page_world import PLATE, Units, running_units
from tests.support.paths import ROOT

pytestmark = [pytest.mark.browser, pytest.mark.parametrize("browser", ["chromium", "firefox"], scope="module")]
PHOTO = next((ROOT / "docs").rglob("*.png")).read_bytes()


@pytest.fixture(scope="module")
def units(browser: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with running_units(tmp_path_factory.mktemp(browser), 2) as running:
        running.write("karimov", "add", "vehicle", f"plate={PLATE}", "make=MAN", "colour=white", "owner=Saidov Rustam")
        running.write("karimov", "alert", "send", "--to=imt-4", f"--target={PLATE}", "The driver may be armed.")
        until(running.cluster.converged, "both nodes hold the same")
        yield running


@pytest.fixture(scope="module")
def officer(units: Units, browser: str) -> Iterator[Officer]:
    with officer_at_work(units, browser) as signed_in:
        yield signed_in


def test_plate_shows_its_alert_and_its_owner(officer: Officer) -> None:
    officer.search("01 b 204 ca")
    officer.see(".alarm", "The driver may be armed.")
    officer.see("#facts", "Saidov Rustam")
    officer.inspect("plate")
    officer.click("#alarms .danger")
    officer.see(".alarm", "Acknowledged by 1 of 1")
    officer.follow("#facts button", "Saidov Rustam")
    officer.see(".alarm", "The driver may be armed.")
    officer.inspect("driver")
    officer.follow(".alarm button", PLATE)


def test_seizure_survives_a_look_up_a_reload_and_the_lock(units: Units, officer: Officer, tmp_path: Path) -> None:
    officer.follow("#new-seizure")
    officer.see(".reading", "The driver may be armed.")
    officer.fill("[name=place]", "Sariosiyo posti")
    officer.fill("[name=items]", "geroin 24,35 kg kukun")
    for name in ("tank.png", "driver.png", "blurred.png"):
        (tmp_path / name).write_bytes(PHOTO)
        officer.do("upload", "[type=file]", str(tmp_path / name))
        officer.see("#tray li", name)
    officer.see("#tray li:last-child img")  # its tile is replaced when it has been sent
    officer.click("#tray li:last-child button")
    officer.click("summary", "More fields")
    officer.fill("[name=concealment]", "fuel tank")
    officer.search("Saidov Rustam")
    officer.go("history.back()")
    officer.fill("[name=narrative]", "Two packages")
    officer.reload()
    officer.follow("[action='/lock'] button")
    officer.sign_in()
    officer.follow("#unfinished a")
    assert (officer.value("[name=narrative]"), officer.value("[name=concealment]")) == ("Two packages", "fuel tank")
    officer.inspect("seizure-form")
    officer.follow("#writing .primary")
    officer.see("h1", "24.35")
    until(units.cluster.converged, "both nodes hold the same")
    (seizure,) = units.run("karimov", "find", "type:seizure")["hits"]
    assert (seizure["fields"]["vehicles"], seizure["fields"]["concealment"]) == ([PLATE], "fuel tank")
    files = units.run("karimov", "show", seizure["id"])["files"]
    assert sorted(file["name"] for file in files) == ["driver.png", "tank.png"]


def test_exhibit_starts_from_the_seizure_and_is_listed_there(officer: Officer) -> None:
    officer.follow("#new-evidence")
    officer.see("[data-object]", "heroin 24.35 kg")
    officer.fill("[name=seal_no]", "A 004411")
    officer.follow("#writing .primary")
    officer.follow("#fields a[href^='/r/']")
    officer.see("#exhibits", "A 004411")
    officer.inspect("seizure")


def test_new_alert_rings_and_shows_its_text_over_a_form(units: Units, officer: Officer) -> None:
    officer.open_menu()
    officer.follow("#new-alert")
    officer.click("#all-units")
    officer.fill("[name=valid_until]", "ertaga")
    officer.see(".reading", "23:59")
    officer.fill("[name=instruction]", "A second car fled")
    officer.reload()  # a browser lets a screen ring more readily once it was clicked on
    units.write("karimov", "alert", "send", "--to=imt-4", "Close the road to Denov.")
    officer.see("#alarms", "Close the road to Denov.")
    officer.see("html[data-rang=allowed]")
    officer.inspect("alert-over-form")
    officer.click("#alarms .danger")
    officer.do("gone", "#alarms .alarm")
    officer.follow("#writing .primary")
    until(units.cluster.converged, "both nodes hold the same")
    (alert,) = units.run("karimov", "find", "type:alert", "unit:imt-4")["hits"]
    assert (alert["fields"]["instruction"], alert["fields"]["targets"]) == ("A second car fled", [PLATE])


def test_summary_opens_at_its_top_outlasts_a_double_tap_and_takes_a_form(officer: Officer) -> None:
    officer.follow("nav [href='/']")
    officer.follow("#write [href='/new/seizure']")
    officer.do("run", "window.readsSummary = true")
    officer.do("resize", 390, 300)
    officer.fill("[name=place]", "Sariosiyo posti")
    officer.fill("[name=items]", "opiy 2 kg")
    officer.click("#writing .primary")
    officer.see("dialog .summary", "opiy 2 kg")
    assert officer.do("run", "document.querySelector('dialog').scrollTop") == 0
    repeated = "new KeyboardEvent('keydown', {key: 'Enter', repeat: true, bubbles: true, cancelable: true})"
    assert not officer.do("run", f"document.activeElement.dispatchEvent({repeated})")
    officer.do("resize", 1366)
    officer.click("dialog button", "Add the form of a drug")
    officer.do("tapTwice", "dialog button", "liquid", "dialog:has(.summary) [autofocus]")
    officer.see("dialog .summary", "liquid")
    officer.follow("dialog button", "Sign it as shown")
    officer.see("h1", "opium")
    officer.see("#fields", "liquid")


def test_window_reaches_no_other_address(officer: Officer) -> None:
    hosts = [host for host in machine_hosts() if "." in host]
    if not hosts:
        pytest.skip("this machine has no address but its loopback, which the window may reach")
    with socket.create_server((hosts[0], 0)) as other_server:
        officer.do("fail", "http://{}:{}/".format(*other_server.getsockname()))
        other_server.setblocking(False)
        with pytest.raises(BlockingIOError):
            other_server.accept()
