"""An alert reaches each officer of a unit, and what a locked device may learn from its station."""

import json
import random
import re
from collections.abc import Iterator
from contextlib import suppress
from hashlib import sha256
from html import unescape
from pathlib import Path

import pytest

from keys.errors import HamkorError
from keys.keyfile import KeyOwner
from node.web.station.server import StationServer
from protocol import list_limits
from tests.support.cluster import seeded, until
from tests.support.page_world import OFFICERS, Units, running_units
from tests.support.station_world import Device, pair, protect_keys, revoke, serving_station

pytestmark = [pytest.mark.live, pytest.mark.medium]


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(OFFICERS, "aliyev", KeyOwner(seeded("aliyev").public, "officer", "B. Aliyev", "scc", "imt-4"))
        with running_units(tmp_path_factory.mktemp("cards"), 1) as running:
            running.nodes["aliyev"] = running.nodes["tosheva"]
            patch.setenv("HOME", str(running.folder))
            yield protect_keys(running)


@pytest.fixture(scope="module")
def station(units: Units) -> Iterator[StationServer]:
    with serving_station(units.nodes["tosheva"].home) as server:
        yield server


@pytest.fixture(scope="module")
def phone(units: Units, station: StationServer) -> Device:
    device = pair("phone", units.key("tosheva"))
    device.enter()
    return device


def cards(device: Device, screen: str = "/frame") -> str:
    return unescape(device.get(screen).partition('<aside id="alarms"')[2].partition("</aside>")[0])


def dismiss_all(device: Device) -> None:
    device.send("/dismiss", {"card": re.findall('name="card" value="([^"]*)', cards(device))})


def send(units: Units, text: str, *options: str) -> str:
    return units.write("karimov", "alert", "send", "--to=imt-4", *options, text)


@pytest.mark.parametrize("options", [(), ("--sealed", "--yes")])
def test_card_stays_until_this_officer_dismisses_it(units: Units, phone: Device, options: tuple[str, ...]) -> None:
    alert = send(units, "Stop the Cobalt", *options)
    assert all("/step/ack" in cards(phone, screen) for screen in ("/", "/frame"))
    units.write("aliyev", "alert", "ack", alert)
    for screen in ("/", "/frame"):
        assert re.search("(?s)Stop the Cobalt.*Acknowledged by B. Aliyev", cards(phone, screen))
        assert "/step/ack" not in cards(phone, screen)
    dismiss_all(phone)
    assert "Cobalt" not in cards(phone)
    units.write("karimov", "fix", alert, "instruction=Stop the Nexia")
    units.write("aliyev", "alert", "ack", alert)
    assert "Stop the Nexia" in cards(phone)
    units.write("aliyev", "alert", "ack", units.write("karimov", "alert", "cancel", alert, "Driver detained"))
    assert re.findall("CANCELL[A-Z]+|detained|Nexia", cards(phone)) == ["CANCELLED", "detained", "Nexia"]
    dismiss_all(phone)


def headlines(device: Device) -> list[str]:
    """Return the targets and the state with which each card begins."""
    bold_parts = (
        re.findall("<b[^>]*>(.*?)</b>", part) for part in re.findall("(?s)headline(.*?)<small", cards(device))
    )
    return [" ".join(parts) for parts in bold_parts]


@pytest.mark.parametrize("options", [(), ("--sealed", "--yes")])
def test_card_follows_every_change_of_state(units: Units, phone: Device, options: tuple[str, ...]) -> None:
    alert, versions = send(units, "Stop it", "--target=01A777BC", *options), []
    units.write("tosheva", "alert", "ack", alert)
    assert headlines(phone) == []
    for words, headline in (
        (("alert", "cancel", alert, "Detained"), "CANCELLED"),
        (("alert", "cancel", alert, "--undo"), "IN FORCE AGAIN"),
        (("retract", alert, "A wrong plate", "--keep-text"), "RETRACTED"),
        (("retract", alert, "--undo"), "IN FORCE AGAIN"),
    ):
        units.run("karimov", *words)
        assert headlines(phone) == [f"01A777BC {headline}"]
        assert cards(phone).upper().count(headline[:7]) == 1
        versions += re.findall('id="alarm-(.*?)"', cards(phone))
        dismiss_all(phone)
        assert headlines(phone) == []
    assert len(set(versions)) == 4, "a card that is like an earlier one would not ring"
    units.run("karimov", "erase", alert, "--reason=entered by mistake", "--yes")
    assert headlines(phone) == ["NO LONGER IN FORCE"]
    assert "01A777BC" not in cards(phone) + Path(f"{units.key('tosheva')}.dismissed").read_text()
    dismiss_all(phone)


@pytest.mark.parametrize("words", [("retract", "A wrong plate"), ("fix", "instruction=Stop it at once")])
def test_card_of_a_change_has_the_time_of_that_change(
    units: Units, phone: Device, words: tuple[str, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("node.text.record_state.written", lambda at_ms: f"at {at_ms} ms")  # minutes are too coarse
    alert = send(units, "Stop it")
    dismiss_all(phone)
    step = units.write("karimov", words[0], alert, words[1])
    (time_ms,) = (one["time_ms"] for one in units.run("karimov", "show", alert)["steps"] if one["id"] == step)
    assert f"{time_ms % 100_000:05} ms</small>" in cards(phone)
    units.run("tosheva", "alert", "ack", alert)
    dismiss_all(phone)


def test_exercise_alert_has_a_colour_of_its_own(units: Units, phone: Device) -> None:
    for status in ("actual", "exercise"):
        fields = "kind=alert", f"status={status}", "to[]=imt-4", "instruction=Stop"
        alert = units.write("karimov", "add", "alert", *fields)
        assert (" drill" in cards(phone)) == (status == "exercise")
        units.write("tosheva", "alert", "ack", alert)


def test_marked_alert_leads_to_a_purpose_and_returns_when_it_is_retracted(units: Units, phone: Device) -> None:
    fields = "kind=alert", "status=actual", "to[]=imt-4", "instruction=Stop", "targets[]=01A555BC", "handling.tlp=AMBER"
    alert = units.write("karimov", "add", "alert", *fields)
    units.write("tosheva", "alert", "ack", alert)
    for words in (("A wrong plate",), ("--undo",)):
        assert headlines(phone) == []
        units.run("karimov", "retract", alert, *words)
        assert f'href="/r/{alert[:20]}">State a purpose' in cards(phone)
        assert not re.search("01A555BC|wrong plate|RETRACTED", cards(phone))
        dismiss_all(phone)
    assert 'action="/purpose"' in phone.get(f"/r/{alert[:20]}")


def test_purpose_for_the_first_screen_shows_a_marked_alert_there_and_nowhere_else(units: Units, phone: Device) -> None:
    fields = "kind=alert", "status=actual", "to[]=imt-4", "instruction=Stop", "targets[]=01A556BC", "handling.tlp=AMBER"
    alert = units.write("karimov", "add", "alert", *fields)
    assert "01A556BC" not in phone.get("/")
    phone.send("/purpose", {"why": "night shift", ":back": "/"})
    assert "01A556BC" in cards(phone, "/")
    assert f"/r/{alert}/step/ack" in cards(phone, "/")
    assert "01A556BC" not in cards(phone)
    units.write("tosheva", "alert", "ack", alert)


def test_what_the_last_release_dismissed_stays_dismissed(units: Units, phone: Device) -> None:
    standing, retracted = (send(units, "Stop it", f"--target=01A{number}BC") for number in (301, 302))
    units.run("karimov", "retract", retracted, "A wrong plate")
    path = Path(f"{units.key('tosheva')}.dismissed")
    released = {alert: sha256(alert.encode()).hexdigest()[:12] for alert in (standing, retracted)}
    path.write_text(json.dumps(json.loads(path.read_text()) | released | {"0" * 64: [1], "junk": "x"}))
    assert headlines(phone) == []
    units.run("karimov", "retract", standing, "A wrong plate")
    assert headlines(phone) == ["01A301BC RETRACTED"]
    dismiss_all(phone)


def test_receipt_of_a_card_comes_at_once_and_no_notice_stands_above_another_plate(units: Units, phone: Device) -> None:
    from_card, from_screen = (send(units, f"Driver shot at patrol {number}") for number in (1, 2))
    receipt = phone.post(f"/r/{from_card}/step/ack", {":stay": "1"}).json["receipt"]
    assert receipt
    assert "patrol" not in str(receipt)
    assert "in reply to" not in phone.get("/cases")
    destination = phone.send(f"/r/{from_screen}/step/ack")  # which a lost connection keeps from opening
    assert "in reply to" not in phone.get(phone.send("/find", {"words": "75K917MA"}))
    assert "in reply to: Driver shot at patrol 2" in phone.get(destination)


def take_in_cards(units: Units, phone: Device, believed: dict[str, set[str]], draw: random.Random) -> bool:
    """Deal with one card as an officer does, and note which targets it calls wanted. Return False if none waits."""
    shown = cards(phone).partition('<form class="row apart"')[0].split('<div class="alarm')[1:]
    if not shown:
        return False
    card = draw.choice(shown)
    names = re.findall('name="card" value="([^"]*)', card)
    alert, *covered = (name.split()[0] for name in names)
    believed.update({earlier: set() for earlier in covered})
    is_over = card.startswith(" over") or "CANCELLATION" in card
    believed[alert] = set() if is_over else set(re.search('targets text">(.*?)<', card)[1].split(", "))
    if "/step/ack" in card and draw.random() < 0.6:
        units.write("tosheva", "alert", "ack", alert)
    else:
        phone.send("/dismiss", {"card": names})
    return True


@pytest.mark.parametrize("seed", range(2))
def test_last_dismissed_cards_agree_with_wanted(units: Units, phone: Device, seed: int) -> None:
    draw, alerts, believed = random.Random(seed), list[str](), dict[str, set[str]]()
    dismiss_all(phone)
    for step in range(25):
        target = f"{seed % 90 + 10}A{step + 100}BC"
        if step % 5 == 0:  # or the history would soon have only alerts that are erased
            alerts.append(send(units, "Stop it", f"--target={target}", *draw.choice([(), ("--sealed", "--yes")])))
            while draw.random() < 0.85 and take_in_cards(units, phone, believed, draw):
                pass
        alert = draw.choice(alerts[-3:])
        officer, *words = draw.choice([
            *[("karimov", "alert", "cancel", alert, "Detained"), ("karimov", "alert", "cancel", alert, "--undo")] * 3,
            *[("karimov", "retract", alert, "Wrong"), ("karimov", "retract", alert, "--undo")] * 2,
            ("karimov", "alert", "send", "--update", alert, f"--target={target}", "Another car"),
            ("karimov", "fix", alert, f"targets[]={target}"),
            ("karimov", "erase", alert, "--reason=entered by mistake", "--yes"),
            ("aliyev", "alert", "ack", alert),
        ])  # fmt: skip
        with suppress(HamkorError):  # the history is careless
            written = units.run(officer, *words).get("ids", [])
            alerts += written[:1] if "Detained" in words or "--update" in words else []
        if draw.random() < 0.4:
            take_in_cards(units, phone, believed, draw)
        elif draw.random() < 0.6:
            while take_in_cards(units, phone, believed, draw):
                pass
            wanted = {(row["alert"], row["written"]) for row in units.run("tosheva", "wanted")["targets"]}
            told = {(alert, target) for alert, targets in believed.items() for target in targets}
            assert {row for row in told if row[0] in alerts} == {row for row in wanted if row[0] in alerts}, step
    dismiss_all(phone)


def test_own_acknowledgement_ends_the_card_but_dismissing_signs_nothing(units: Units, phone: Device) -> None:
    alert = send(units, "Stop the Damas")
    dismiss_all(phone)
    assert "Damas" not in cards(phone)
    assert f"/r/{alert}/step/ack" in phone.get("/")
    units.write("tosheva", "alert", "ack", alert)
    units.write("tosheva", "alert", "ack", send(units, "Stop the Matiz"))
    assert "Matiz" not in cards(phone)


def test_alert_to_all_units_reaches_the_senders_teammates(units: Units, phone: Device) -> None:
    units.write("tosheva", "alert", "send", "--to=all", "Stop the Spark")
    units.write("aliyev", "alert", "send", "--to=all", "Stop the Lacetti")
    assert re.findall("Spark|Lacetti|/step/ack", cards(phone)) == ["Lacetti"]
    dismiss_all(phone)


def test_locked_device_learns_only_that_an_alert_waits(units: Units, station: StationServer) -> None:
    locked = pair("locked", units.key("karimov"))
    locked.enter()
    dismiss_all(locked)
    locked.send("/lock")
    assert "alert-waits" not in locked.get("/")
    alert = units.write("tosheva", "alert", "send", "--to=oct", "Stop the Tracker")
    units.write("karimov", "alert", "ack", units.write("tosheva", "alert", "send", "--to=oct", "Stop the Onix"))
    screen = locked.get("/frame")
    assert "Alerts that wait for you: 1." in screen
    assert not re.search(f"Tracker|{alert[:7]}|imt-4", screen)


def test_typing_about_an_erased_record_is_dropped(units: Units, phone: Device) -> None:
    kept, erased = (units.write("tosheva", "add", "vehicle", f"plate=01A{number}AA") for number in (100, 200))
    owner = re.search('data-owner="(.*?)"', phone.get("/"))[1]
    for record in (kept, erased):
        address = f"/r/{record[:20]}/correct"
        assert phone.post("/typed", {":owner": owner, ":key": address, ":back": address, "make": "MAN"}).status == 204
    assert phone.post("/typed", {":owner": "of an earlier process", ":key": "/", "text": "x"}).status == 409
    units.run("tosheva", "erase", erased, "--reason=entered by mistake", "--yes")
    ids = [kept[:20], erased[:20]]
    until(lambda: phone.post("/typed/gone", {"record": ids}).json["erased"] == ids[1:], "it is erased")
    assert re.findall("/r/([0-9a-f]+)/correct", phone.get("/")) == [kept[:20]] * 2


def test_void_alert_gets_a_card(units: Units, phone: Device, monkeypatch: pytest.MonkeyPatch) -> None:
    """It comes last, since it revokes the sender's key."""
    monkeypatch.setattr(list_limits, "PAGE_ALARMS", 100)  # the alerts of the tests above get such cards too
    alert = send(units, "Stop it", "--target=01A909BC")
    dismiss_all(phone)
    revoke(units, "karimov")
    assert f"Alert {alert[:7]} is void" in cards(phone)
