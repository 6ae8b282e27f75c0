"""A phone in a pocket, as the ntfy app hears its station. One test needs ntfy's own client on the PATH."""

import json
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import closing, contextmanager
from html import unescape
from typing import Any

import pytest

from node.app.station.folder import station_folder
from node.app.station.rings import RingState, WaitingWork
from node.web.core import pulse
from node.web.station import ntfy, ringer
from node.web.station.server import StationServer
from tests.support.cluster import HANGS_S, until
from tests.support.page_world import Units, running_units
from tests.support.station_world import Device, page_json, pair, protect_keys, revoke, serving_station

live = [pytest.mark.live, pytest.mark.medium]


def test_alert_that_was_only_counted_does_not_ring_when_it_gets_a_card() -> None:
    state = RingState("topic", -1).with_work(WaitingWork(["a", "b"], 2, -1), 100)
    assert (state.alert_count, state.messages["alerts"].number) == (4, 100)
    state = state.with_work(WaitingWork(["b", "c"], 1, -1), 200)
    assert state.messages["alerts"].number == 100
    state = state.with_work(WaitingWork(["b", "c"], 2, -1), 50)  # the clock was set back
    assert state.messages["alerts"].number == 101
    assert state.with_work(WaitingWork([], 0, -1), 300).messages == {}


class App:
    """Listens as the Android app does: without a cookie, and from the last message that it has got."""

    def __init__(self, phone: Device, link: str) -> None:
        self.host, self.topic = re.fullmatch(r"ntfy://(.*)/(.*)\?display=hamkor", link).groups()
        self.since = "none"
        self.client = Device(f"https://{self.host}")
        self.client.headers = {}
        self.phone = phone

    @contextmanager
    def listening(self, topics: str = "") -> Iterator[None]:
        with closing(self.client.connect()) as connection:
            connection.request("GET", f"/{topics or self.topic}/json?since={self.since}")
            self.port = connection.sock.getsockname()[1]
            with connection.getresponse() as self.stream:
                assert (self.stream.status, self.read_event()["event"]) == (200, "open")
                yield
        until(lambda: "is connected" not in self.phone.request("GET", "/pocket").text, "the stream has ended")

    def read_event(self) -> dict[str, Any]:
        return json.loads(self.stream.readline())

    def hear(self) -> str:
        events = (self.read_event() for _ in range(int(HANGS_S / ntfy.KEEPALIVE_S)))
        event = next(event for event in events if event["event"] == "message")
        assert (event["topic"], event["priority"], event["click"]) == (self.topic, 5, f"https://{self.host}/from-app")
        assert set(event) == {"id", "time", "event", "topic", "title", "message", "priority", "click"}
        self.since = event["id"]
        return event["message"]

    def assert_quiet(self) -> None:
        """Check that no message comes while the station looks twice."""
        self.phone.request("GET", "/frame")
        assert [self.read_event()["event"] for _ in range(3)] == ["keepalive"] * 3


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("ringing"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        patch.setattr(ntfy, "KEEPALIVE_S", 0.1)
        patch.setattr(ntfy, "_PAUSE_S", 0.1)
        patch.setattr(ringer, "STOPPED_S", 0.2)
        yield protect_keys(running)


@pytest.fixture
def station(units: Units) -> Iterator[StationServer]:
    with serving_station(units.nodes["tosheva"].home) as server:
        yield server


def set_up(units: Units, name: str, officer: str = "tosheva") -> App:
    phone = pair(name, units.key(officer))
    phone.enter()
    phone.send("/dismiss", {"card": re.findall('name="card" value="([^"]*)', phone.get("/frame"))})
    return App(phone, unescape(re.search('href="(ntfy:.*?)"', phone.get("/pocket"))[1]))


def send(units: Units, *options: str) -> str:
    return units.write("karimov", "alert", "send", "--to=imt-4", "--target=01A777BC", *options, "Stop the Cobalt")


class TestStation:
    pytestmark = live

    def test_locked_phone_rings_once_for_each_alert_even_after_an_absence(self, units: Units) -> None:
        with serving_station(units.nodes["tosheva"].home) as first:
            app = set_up(units, "absent")
            app.phone.send("/lock")
            with app.listening():
                send(units)
                assert app.hear() == "Alerts that wait for you: 1."
                send(units)  # this one goes into a connection that the phone has left
                heard = app.since
                app.hear()
                app.since = heard
            with app.listening():
                assert app.hear() == "Alerts that wait for you: 2."
        send(units)
        with serving_station(units.nodes["tosheva"].home, app.host) as second:
            assert second.origin == first.origin
            with app.listening():
                assert app.hear() == "Alerts that wait for you: 3."
            with app.listening():
                app.assert_quiet()
            polled = app.client.get(f"/{app.topic}/json?poll=1").splitlines()
            assert [json.loads(line)["id"] for line in polled] == [app.since]
            assert not app.phone.is_entered

    def test_page_says_whether_the_app_listens_and_rings_a_test(self, units: Units, station: StationServer) -> None:
        app = set_up(units, "tested")
        assert "No test was sent" in app.phone.get(app.phone.send("/pocket/test"))
        assert "Will not ring in the pocket" in app.phone.get("/")
        with app.listening(f"hamkor-{'0' * 32},{app.topic},another"):
            assert "The app is connected." in app.phone.get("/pocket")
            app.phone.send("/pocket/test")
            assert app.hear().startswith("This is a test.")
            [(file, (workplace, _page))] = station.gate.pages.items()
            heard_s = workplace._heard_s
            assert [app.read_event()["event"] for _ in range(2)] == ["keepalive"] * 2
            assert workplace._heard_s == heard_s, "the stream must not keep the key unlocked"
            assert station._listener._connections["127.0.0.1", app.port][0] == file.name

    @pytest.mark.usefixtures("station")
    def test_what_only_the_officer_opens_rings_as_something_sealed(self, units: Units) -> None:
        words = (
            "add",
            "alert",
            "kind=alert",
            "status=actual",
            "to[]=imt-4",
            "instruction=Stop",
            "--to=Z. Tosheva",
            "--yes",
        )
        earlier = units.write("karimov", *words)
        app = set_up(units, "sealed")
        with app.listening():
            units.write("tosheva", "alert", "ack", earlier)
            app.assert_quiet()
            units.write("karimov", *words)
            assert app.hear() == "Something sealed has arrived for you."

    @pytest.mark.usefixtures("station")
    def test_stopped_node_rings_once(self, units: Units) -> None:
        app = set_up(units, "stopped")
        with app.listening():
            units.nodes["tosheva"].kill()
            try:
                assert app.hear() == "The node is stopped, so no alert can reach you."
                assert [app.read_event()["event"] for _ in range(3)] == ["keepalive"] * 3
            finally:
                units.cluster.start()
            send(units)
            assert app.hear() == "Alerts that wait for you: 1."

    def test_node_that_hangs_rings_and_holds_no_keepalive_up(
        self, units: Units, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr(pulse, "PAUSE_S", 0.2)
        monkeypatch.setattr(pulse, "ANSWER_S", 3.0)
        with serving_station(units.nodes["tosheva"].home):
            app = set_up(units, "hanging")
            with app.listening():
                units.nodes["tosheva"].process.send_signal(signal.SIGSTOP)
                try:
                    assert app.hear() == "The node does not answer, so no alert can reach you."
                    assert [app.read_event()["event"] for _ in range(3)] == ["keepalive"] * 3
                    assert app.phone.request("GET", "/").status == 503
                finally:
                    units.nodes["tosheva"].process.send_signal(signal.SIGCONT)
                send(units)
                assert app.hear() == "Alerts that wait for you: 1."

    def test_stop_rings_once_even_if_the_station_restarts(self, units: Units) -> None:
        alert = units.write("tosheva", "alert", "send", "--to=imt-4", "--target=75K917MA", "Stop the lorry")
        units.write("tosheva", "alert", "ack", alert)
        stop = ("alert", "sighting", alert, "stopped")
        with serving_station(units.nodes["tosheva"].home):
            app = set_up(units, "stop")
            with app.listening():
                units.write("karimov", *stop, "--place=Boysun")
                app.hear()
        units.write("karimov", *stop, "--place=Denov")
        with serving_station(units.nodes["tosheva"].home, app.host):
            app.phone.enter()
            with app.listening():
                app.assert_quiet()
            assert re.search("(?s)TARGET STOPPED.*Denov.*Boysun.*Cancel the alert", app.phone.get("/frame"))
            app.phone.send("/dismiss", {"card": re.findall('name="card" value="([^"]*)', app.phone.get("/frame"))})
            assert "TARGET STOPPED" not in app.phone.get("/frame")

    @pytest.mark.usefixtures("station")
    def test_address_opens_only_its_stream_until_the_device_is_unpaired(self, units: Units) -> None:
        app, other = set_up(units, "lost"), set_up(units, "other")
        assert app.topic != other.topic
        assert app.client.request("GET", f"/{app.topic}/auth").json == {"success": True}
        assert app.client.request("GET", f"/hamkor-{'0' * 32}/auth").status == 403
        for path in (f"/{app.topic}", f"/{app.topic}/frame", f"/{app.topic}/ws", f"/{app.topic}/../frame"):
            assert app.client.request("GET", path).status == 401
        assert app.client.request("POST", f"/{app.topic}/json", b"text").status == 403
        for since in ("", "x" * 999, "9" * 99, "10m", "-1", "%ff"):
            assert app.client.request("GET", f"/{app.topic}/json?poll=1&since={since}").status == 200
        assert "url=/" in app.client.get("/from-app", Sec_Fetch_Site="cross-site")
        ring_files = len([*station_folder().glob("*.ring")])
        with app.listening():
            page_json("--unpair", "lost")
            assert [line for line in app.stream.read().splitlines() if b'"message"' in line] == []
        assert app.client.request("GET", f"/{app.topic}/json").status == 403
        assert len([*station_folder().glob("*.ring")]) == ring_files - 1

    @pytest.mark.skipif(not shutil.which("ntfy"), reason="ntfy's command-line client is not installed")
    @pytest.mark.usefixtures("station")
    def test_ntfys_own_client_hears_an_alert(self, units: Units) -> None:
        app = set_up(units, "real client")
        environment = {"HOME": str(units.folder), "SSL_CERT_FILE": str(station_folder() / "localhost.crt")}
        command = [shutil.which("ntfy"), "subscribe", f"https://{app.host}/{app.topic}"]
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE) as client:
            try:
                until(lambda: "The app is connected." in app.phone.get("/pocket"), "it has connected")
                send(units)
                heard = json.loads(client.stdout.readline())
            finally:
                client.terminate()
        assert (heard["message"], heard["priority"]) == ("Alerts that wait for you: 1.", 5)
        poll = [*command[:2], "--poll", command[2]]
        assert json.loads(subprocess.check_output(poll, env=environment, timeout=HANGS_S))["id"] == heard["id"]
        after = [*poll[:3], f"--since={heard['id']}", command[2]]
        assert subprocess.check_output(after, env=environment, timeout=HANGS_S) == b""

    @pytest.mark.usefixtures("station")
    def test_revocation_closes_the_stream(self, units: Units) -> None:
        """It comes last, since it revokes the sender's key."""
        app = set_up(units, "revoked", "karimov")
        with app.listening():
            revoke(units, "karimov")
            assert [line for line in app.stream.read().splitlines() if b'"message"' in line] == []
        assert app.client.request("GET", f"/{app.topic}/json").status == 403
