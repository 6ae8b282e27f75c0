"""A team at its station: a phone, and a PC with Chromium or Firefox. The browsers trust only its certificate."""

import signal
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from node.app.station.certificate import authority_path
from tests.support.browser import Officer
from tests.support.cluster import until
from tests.support.device_browser import device_browser
from tests.support.page_world import PLATE, Units, running_units
from tests.support.paths import ROOT
from tests.support.ports import free_ports
from tests.support.station_world import HOST, page_json, protect_keys, station_process

pytestmark = [pytest.mark.browser, pytest.mark.parametrize("kind", ["phone", "chromium", "firefox"], scope="module")]
PHOTO = next((ROOT / "docs").rglob("*.png")).read_bytes()


class Station:
    """A station's process, which can be started again at the same address."""

    def __init__(self, units: Units) -> None:
        self._home, self._address, self._running = (
            units.nodes["tosheva"].home,
            f"{HOST}:{free_ports(1)[0]}",
            ExitStack(),
        )
        self.start()

    def start(self) -> None:
        self.send_signal = self._running.enter_context(station_process(self._home, self._address)).send_signal

    def stop(self) -> None:
        self._running.close()


@pytest.fixture(scope="module")
def units(kind: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp(kind), 1) as running:
        patch.setenv("HOME", str(running.folder))
        yield protect_keys(running)


@pytest.fixture(scope="module")
def station(units: Units) -> Iterator[Station]:
    yield (running := Station(units))
    running.stop()


@pytest.fixture(scope="module")
def officer(units: Units, station: Station, kind: str) -> Iterator[Officer]:
    address = page_json("--pair", kind, "--key", units.key("tosheva"))["address"]
    with device_browser(kind, address, authority_path(HOST), units.folder / "device") as browser:
        browser.shoot("pairing")
        assert browser.do("faults") == []
        browser.follow("button", "Pair this device")
        browser.sign_in()
        yield browser


def skip_time(officer: Officer, seconds: int) -> None:
    officer.do("run", f"void (Date.now = (now => () => now() + {seconds * 1000})(Date.now))")


@contextmanager
def out_of_range(station: Station) -> Iterator[None]:
    """Nothing is answered and nothing fails, as when the Wi-Fi has gone. Requests that were sent arrive afterwards."""
    station.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        station.send_signal(signal.SIGCONT)


def count(units: Units, *words: str) -> int:
    return len(units.run("karimov", "find", *words)["hits"])


def test_photo_is_attached_to_a_seizure_and_a_file_comes_back(
    units: Units, officer: Officer, kind: str, tmp_path: Path
) -> None:
    officer.go("location.assign('/new/seizure')")
    officer.fill("[name=place]", "Sariosiyo posti")
    officer.fill("[name=vehicles]", PLATE)
    officer.fill("[name=items]", "geroin 24,35 kg kukun")
    assert officer.do("run", "document.querySelector('.camera').checkVisibility()") == (kind == "phone")
    if kind == "phone":
        officer.do("run", "addEventListener('click', e => e.target.type === 'file' && e.preventDefault())")
        officer.click(".camera")
        officer.see("[type=file][capture=environment][accept='image/*']")
    report = "report.docx" if kind == "firefox" else "report.pdf"  # Firefox would open that in a tab above ours
    for name, content in (("image.png", PHOTO), (report, b"%PDF".ljust(3 << 20))):
        (tmp_path / name).write_bytes(content)
        officer.do("upload", "[type=file]", str(tmp_path / name))
        officer.see("#tray li", name)
        officer.do("gone", "#sending:not([hidden])")
    officer.shoot("form")
    officer.follow("#writing .primary")
    officer.see("img.photo")
    assert officer.do("faults") == []
    officer.follow("#files button", report)
    saved = units.folder / "device/Downloads" / report
    until(lambda: saved.exists() and saved.stat().st_size == 3 << 20, "the download")


@pytest.mark.parametrize("code", ["uz", "ru", "en"])
def test_verdict_and_first_result_are_in_sight_on_a_small_phone(officer: Officer, kind: str, code: str) -> None:
    officer.do("resize", 360, 680)
    officer.click("#own-menu summary")
    officer.follow(f"[name=language][value={code}]")
    officer.search("01 B 204 CA")
    measure = """(([box, verdict, result]) => {
        const size = one => parseFloat(getComputedStyle(one).fontSize);
        const others = [...document.querySelectorAll("main *")].filter(one => one !== verdict);
        const isInSight = one => (({ x, bottom }) => one.contains(document.elementFromPoint(x + 9, bottom - 3)))(one.getBoundingClientRect());
        return [box.scrollWidth <= box.clientWidth, others.every(one => size(one) < size(verdict)), isInSight(verdict), isInSight(result)];
    })(["#search", "#verdict", "#hits li .message"].map(one => document.querySelector(one)))"""  # noqa: E501
    assert officer.do("run", measure) == [True] * 4
    assert officer.do("faults") == []
    officer.do("resize", 390 if kind == "phone" else 1366)


def test_lost_connection_is_shown_and_loses_nothing(
    units: Units, station: Station, officer: Officer, tmp_path: Path
) -> None:
    officer.go("location.assign('/new/seizure')")
    officer.fill("[name=place]", "Denov")
    with out_of_range(station):
        officer.fill("[name=items]", "opiy 5 g kukun")
        (tmp_path / "tank.png").write_bytes(PHOTO)
        officer.do("upload", "[type=file]", str(tmp_path / "tank.png"))
        skip_time(officer, 26)
        officer.see("#unreached", "out of date")
        officer.see("#sending", "tank.png")
        officer.shoot("unreached")
        units.write("karimov", "alert", "send", "--to=imt-4", "Close the road to Denov.")
    officer.see("#alarms", "Close the road to Denov.")
    officer.do("gone", "#unreached:not([hidden])")
    officer.see("#tray img")
    officer.click("#alarms .danger")
    officer.do("gone", "#alarms .alarm")
    with out_of_range(station):
        officer.click("#writing .primary")
        skip_time(officer, 26)
        officer.click("dialog button", "Back")
    officer.do("gone", "#unreached:not([hidden])")
    officer.follow("#writing .primary")
    officer.see("h1", "opium")
    assert count(units, "type:seizure", "Denov") == 1


def test_screen_empties_after_ten_minutes_and_the_typing_comes_back(station: Station, officer: Officer) -> None:
    officer.go("location.assign('/new/seizure')")
    with out_of_range(station):
        officer.fill("[name=narrative]", "Typed out of range")
        skip_time(officer, 601)
        officer.do("gone", "main")
    assert officer.value("[name=narrative]") == "Typed out of range"


def test_search_out_of_range_leaves_the_screen_in_place(station: Station, officer: Officer) -> None:
    with out_of_range(station):
        officer.fill("#search", PLATE)
        officer.do("press", "Enter")
        officer.see("#unreached")
    officer.do("gone", "#unreached:not([hidden])")
    assert officer.value("[name=narrative]") == "Typed out of range"


def test_browser_asks_before_a_reload_that_would_overtake_the_choice_of_readers(officer: Officer) -> None:
    asks = "!dispatchEvent(new Event('beforeunload', { cancelable: true }))"
    choose = "document.querySelector('#only-for').dispatchEvent(new Event('input', { bubbles: true }))"
    assert officer.do("run", f"{choose}, {asks}")
    until(lambda: not officer.do("run", asks), "the station has the choice")


def test_choice_of_readers_that_never_reached_the_station_returns_with_its_text(officer: Officer) -> None:
    officer.do("run", "void (window.fetch = () => Promise.reject(new TypeError('out of range')))")
    never_asks = "{ preventDefault: { value() {} }, returnValue: { set() {} } }"  # as on an iPhone
    officer.do("run", f"void Object.defineProperties(BeforeUnloadEvent.prototype, {never_asks})")
    officer.fill("#only-for", "oct")
    officer.go("location.reload()")
    assert (officer.value("[name=narrative]"), officer.value("#only-for")) == ("Typed out of range", "oct")
    until(lambda: officer.do("run", "history.state === null"), "the station has the choice")


def test_card_is_above_a_dialog_and_only_the_open_one_is_read(units: Units, officer: Officer) -> None:
    def is_read(alert: str) -> bool:
        return bool(
            units.nodes["tosheva"].ask("progress", records=[bytes.fromhex(alert)])["rows"][0]["units"][0]["read_ms"]
        )

    officer.go("location.assign('/cases')")
    officer.do("run", "void Object.defineProperty(document, 'hidden', { value: true, configurable: true })")
    older, newer = (units.write("karimov", "alert", "send", "--to=imt-4", text) for text in ("A Cobalt", "A Nexia"))
    officer.see("#alarms [data-open]", "A Nexia")
    assert not is_read(newer)
    officer.go("location.assign('/r/' + " + repr(units.run("karimov", "find", "Sariosiyo")["hits"][0]["id"]) + ")")
    until(lambda: is_read(newer), "the open card is read")
    assert not is_read(older)
    assert officer.do("faults") == []
    officer.click("img.photo")
    officer.click("#viewer #alarms .danger")
    officer.see("#viewer [data-open]", "A Cobalt")
    officer.click("#viewer [data-open] button", "Dismiss")
    officer.do("gone", "#alarms .alarm")
    officer.click("#viewer button", "Back")


def test_watch_rings_until_the_card_is_touched(units: Units, officer: Officer, kind: str) -> None:
    if kind != "phone":
        pytest.skip("it waits for the rings, and only a phone is on watch")
    officer.go("location.assign('/')")
    officer.do("run", "void (navigator.audioSession = {})")  # as Safari has it
    officer.do("run", "document.querySelector('#waiting [data-watch=on]').click()")
    assert officer.do("run", "navigator.audioSession.type") == "playback"
    units.write("karimov", "alert", "send", "--to=imt-4", "--target=30X555AA", "A lorry with onions. " * 30)
    officer.see("#alarms .targets", "30X555AA")
    officer.go("location.assign('/cases')")  # the ringing outlasts a screen
    officer.do("run", "void (window.buzzes = 0, navigator.vibrate = () => ++buzzes)")
    until(lambda: officer.do("run", "buzzes") > 0, "it rings again")
    officer.click("#alarms .unfold")
    count = officer.do("run", "buzzes")
    assert officer.do("run", "new Promise(resolve => setTimeout(() => resolve(buzzes), 6000))") == count
    assert officer.do("faults") == []
    officer.click("#alarms .danger")
    assert "onions" not in officer.see("#receipts p")
    for address in ("/map", "/pocket"):
        officer.go(f"location.assign({address!r})")
        assert officer.do("faults") == []


def test_form_takes_the_phones_position_and_spells_out_a_time(officer: Officer, kind: str) -> None:
    if kind != "phone":
        pytest.skip("only a phone has a position")
    officer.go("location.assign('/new/intel')")
    position = "{ coords: { latitude: 38.2712, longitude: 67.95, accuracy: 12.3 } }"
    officer.do("run", f"void (navigator.geolocation.getCurrentPosition = found => found({position}))")
    officer.click("#writing summary")
    officer.click("[data-locate]")
    officer.see(".reading", "4 km from Denov")
    assert officer.value("[name=position]") == "38.27120, 67.95000"
    assert officer.value("[name='position.accuracy_m']") == "13"
    officer.fill("[name=position]", "Denov")
    assert officer.value("[name='position.accuracy_m']") == ""
    officer.fill("[name=activity_at]", "yesterday 23:47")
    officer.do("press", "Tab")
    officer.see("[name=activity_at] ~ .reading", "23:47")
    assert officer.value("[name=activity_at]") == "yesterday 23:47"


def test_restart_of_the_station_loses_no_text_reader_or_photo(
    units: Units, station: Station, officer: Officer, tmp_path: Path
) -> None:
    officer.go("location.assign('/new/seizure')")
    officer.fill("[name=':readers']", "scc")
    for name in ("before.png", "after.png"):
        (tmp_path / name).write_bytes(PHOTO)
    officer.do("upload", "[type=file]", str(tmp_path / "before.png"))
    officer.see("#tray img")
    officer.do("run", "void (window.narrative = document.querySelector('[name=narrative]'))")
    station.stop()
    officer.fill("[name=narrative]", "The source is the night watchman")
    officer.do("upload", "[type=file]", str(tmp_path / "after.png"))
    station.start()
    officer.see("[type=password]")
    assert officer.do("run", "[narrative.value, /watchman|data-secret/.test(document.documentElement.outerHTML)]") == [
        "",
        False,
    ]
    assert officer.do("run", "localStorage.length + sessionStorage.length") == 0
    units.write("karimov", "alert", "send", "--to=imt-4", "A Damas")
    assert "Damas" not in officer.see("body", "Alerts that wait for you: 1")
    officer.fill("[type=password]", "wrong")
    officer.do("press", "Enter")
    officer.see("main", "Wrong passphrase")
    officer.sign_in()
    assert [officer.value(f"[name='{name}']") for name in (":readers", "narrative")] == [
        "scc",
        "The source is the night watchman",
    ]
    assert officer.see("#tray").split() == ["before.png", "after.png"]
    officer.see("#alarms", "A Damas")
    assert not any("watchman" in path.read_text() for path in units.key("tosheva").parent.glob("*.drafts"))


def test_lock_out_of_range_empties_the_screen_and_reaches_the_station_later(station: Station, officer: Officer) -> None:
    with out_of_range(station):
        officer.fill("[name=place]", "Boysun")
        officer.click("[action='/lock'] button")
        officer.do("gone", "main, .alarm")
    officer.sign_in()
    assert officer.value("[name=place]") == "Boysun"


def test_unpairing_empties_the_window(officer: Officer, kind: str) -> None:
    page_json("--unpair", kind)
    officer.see("main", "This device is not paired")
