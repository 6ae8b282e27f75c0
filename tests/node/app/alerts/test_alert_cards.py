"""Which alerts an officer still has a card for, as colleagues act and as time passes."""

from pathlib import Path

import pytest

from node.app.alerts.alarm_cards import load_revealed_alarm_cards
from node.app.alerts.alert_cards import load_alert_cards
from node.app.alerts.alert_memory import dismiss_alarm_cards
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.client.connection import open_node
from node.system import clock
from tests.support.writing_officers import KARIMOV, MARKED, SAIDOV, TOSHEVA, town

__all__ = ["town"]

DAY_MS = 86_400_000


def list_cards(officer, *, dismiss=False):
    """Return the cards of an officer of mia-hq, by the id of the alert."""
    session = officer.start_session()
    with open_reading(session) as node:
        cards = load_alert_cards(session, node, "mia-hq").cards
    if dismiss:
        dismiss_alarm_cards(session, [name for card in cards for name in card.names])
    return {card.row["id"]: card for card in cards}


def cancel(town, alert):
    return town.json(f"alert cancel {alert} found", "Tosheva")["ids"][0]


def let_a_week_pass(monkeypatch):
    later_ms = clock.machine_ms() + 8 * DAY_MS
    monkeypatch.setattr(clock, "machine_ms", lambda: later_ms)


def send(plate):
    return TOSHEVA.add("alert", kind="alert", status="actual", to=["mia-hq"], instruction="Stop", targets=[plate])


def test_officer_back_from_leave_gets_an_old_alert_in_force_but_not_an_old_cancellation(town, monkeypatch):
    in_force, cancelled = send("01A111BC"), send("01A222BC")
    cancellation = cancel(town, cancelled)
    for alert in (in_force, cancellation):
        KARIMOV.step(alert, "ack")
    let_a_week_pass(monkeypatch)
    assert list_cards(SAIDOV).keys() & {in_force, cancelled, cancellation} == {in_force}


def test_alert_that_a_colleague_has_acknowledged_is_still_a_card_for_the_others(town):
    alert = send("01A333BC")
    assert alert in list_cards(KARIMOV)
    KARIMOV.step(alert, "ack")
    assert (alert in list_cards(KARIMOV), alert in list_cards(SAIDOV)) == (False, True)


def test_writer_gets_no_card_for_their_own_alert_but_a_teammate_does(town):
    alert = town.json("alert send --to scc-hq --target 01A444BC Stop", "Karimov")["ids"][0]
    assert (alert in list_cards(KARIMOV), alert in list_cards(SAIDOV)) == (False, True)


@pytest.mark.medium
def test_dismissed_card_comes_back_when_its_text_changes(town):
    alert = town.json("alert send --to scc-hq --target 01A555BC Stop", "Karimov")["ids"][0]
    list_cards(SAIDOV, dismiss=True)
    assert alert not in list_cards(SAIDOV)
    town.ok(f"fix {alert} instruction=Follow", "Karimov")
    assert alert in list_cards(SAIDOV)


@pytest.mark.medium
def test_cancellation_names_the_plate_even_to_an_officer_who_never_saw_the_alert(town):
    cancellation = cancel(town, send("01A666BC"))
    card = list_cards(SAIDOV)[cancellation]
    assert (card.targets, card.ends_search) == (["01A666BC"], True)


@pytest.mark.medium
def test_officer_who_knew_an_alert_is_told_that_it_was_retracted(town):
    alert = send("01A777BC")
    list_cards(KARIMOV, dismiss=True)
    town.ok("alert send --to scc-hq Own", "Karimov")  # which is remembered without a card
    list_cards(KARIMOV)
    town.ok(f"retract {alert} mistake", "Tosheva")
    assert list_cards(KARIMOV)[alert].cause == "retracted"


@pytest.mark.medium
def test_cancellation_stands_for_the_alert_until_it_is_old_and_then_the_alert_says_that_it_ended(town, monkeypatch):
    alerts = [send(f"01A88{number}BC") for number in range(2)]
    list_cards(SAIDOV, dismiss=True)
    cancellations = [cancel(town, alert) for alert in alerts]
    cards = list_cards(SAIDOV)
    assert [[covered.row["id"] for covered in cards[one].covered] for one in cancellations] == [alerts[:1], alerts[1:]]
    assert cards.keys().isdisjoint(alerts)
    for cancellation in cancellations:
        KARIMOV.step(cancellation, "ack")
    let_a_week_pass(monkeypatch)
    assert list_cards(SAIDOV).keys() & {*alerts, *cancellations} == {*alerts}


@pytest.mark.parametrize("is_acknowledged", [False, True])
def test_marked_cancellation_does_not_hide_which_alert_has_ended(town, is_acknowledged):
    alert = send("01A999BC")
    if is_acknowledged:
        KARIMOV.step(alert, "ack")
    list_cards(SAIDOV, dismiss=True)
    link = f"links[0].to={alert} links[0].relation=cancels"
    town.ok(f"add alert kind=cancel status=actual to=mia-hq instruction=Over handling.tlp=AMBER {link}", "Tosheva")
    assert list_cards(SAIDOV)[alert].cause == "cancelled"


@pytest.mark.parametrize("is_acknowledged", [False, True])
def test_purpose_shows_the_card_of_a_marked_alert_and_does_not_make_it_a_new_one(town, is_acknowledged):
    fields = {"kind": "alert", "status": "actual", "to": ["mia-hq"], "instruction": "Stop", "precedence": "flash"}
    alert = TOSHEVA.add("alert", **fields, targets=["01A888BC"], handling=MARKED)
    if is_acknowledged:
        KARIMOV.step(alert, "ack")
    masked = list_cards(SAIDOV)[alert]
    assert (masked.targets, masked.precedence) == ([], "")
    session = SAIDOV.with_options(why="night shift", command="news").start_session()
    with open_reading(session) as node:
        (card,) = (card for card in load_revealed_alarm_cards(session, node, "mia-hq") if card.row["id"] == alert)
    assert (card.targets, card.precedence, card.names) == (["01A888BC"], "flash", masked.names)
    assert ("message" in card.row) == card.is_owed == (not is_acknowledged)
    assert "night shift" in town.ok(f"consultations {alert}")


@pytest.mark.medium
def test_retracted_cancellation_gets_no_card_of_its_own(town):
    cancellation = cancel(town, send("01B111BC"))
    assert cancellation in list_cards(SAIDOV)
    town.ok(f"retract {cancellation} mistake", "Tosheva")
    assert cancellation not in list_cards(SAIDOV)


def cancel_for_others(town, alert, by, options=""):
    """Write a cancellation that is not sent to mia-hq, which therefore must still acknowledge the alert."""
    link = f"links[0].to={alert} links[0].relation=cancels"
    return town.json(f"add alert kind=cancel status=actual to=scc-hq instruction=Over {link} {options}", by)["ids"][0]


def test_ended_alert_that_the_unit_must_still_acknowledge_has_a_card_of_its_own(town):
    alert = town.json("alert send --to mia-hq --target 01B222BC Stop", "Karimov")["ids"][0]
    cancellation = cancel_for_others(town, alert, "Karimov")
    cards = list_cards(SAIDOV)
    assert cancellation in cards
    assert (cards[alert].cause, cards[alert].is_owed) == ("cancelled", True)


def test_alert_that_had_ended_before_the_officer_saw_it_goes_once_a_colleague_acknowledges_it(town):
    alert = send("01B333BC")
    cancel_for_others(town, alert, "Tosheva", "--to scc-hq,mia-hq --yes")
    assert list_cards(SAIDOV)[alert].cause == "cancelled"
    KARIMOV.step(alert, "ack")
    assert alert not in list_cards(SAIDOV)


def test_dismissal_holds_for_a_card_that_came_together_with_the_officers_own_alert(town):
    alert = send("01B444BC")
    town.ok("alert send --to scc-hq Own", "Saidov")
    assert alert in list_cards(SAIDOV, dismiss=True)
    assert alert not in list_cards(SAIDOV)


@pytest.mark.medium
def test_page_and_phone_say_which_alert_has_ended_although_its_cancellation_is_sealed(town):
    alert = send("01B555BC")
    list_cards(SAIDOV, dismiss=True)
    town.ok(f"alert cancel {alert} found --sealed --yes", "Tosheva")
    assert list_cards(SAIDOV)[alert].targets == ["01B555BC"]
    session = Session(home_option=Path("mia-hq"), key_option=Path("Saidov.key"))
    with open_node(session.home) as node:
        cards = load_alert_cards(session, node, "mia-hq", is_shown=False, has_key=False).cards
    assert [card.cause for card in cards if card.row["id"] == alert] == ["cancelled"]
