"""Which alerts an officer still has a card for, as colleagues act and as time passes."""

import os
from contextlib import chdir
from pathlib import Path

import pytest

from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.teamwork.alert_cards import load_alert_cards
from node.system import clock
from tests.support.sealed_town import Town

DAY_MS = 86_400_000


@pytest.fixture(scope="module")
def town(tmp_path_factory):
    with chdir(tmp_path_factory.mktemp("town")):
        Town().found()
        yield Town()


def list_cards(officer):
    """Return the ids of the alerts for which an officer of mia-hq has a card."""
    reading, writing = os.pipe()
    os.write(writing, b"a long pass phrase 1\n")
    os.close(writing)
    session = Session(home_option=Path("mia-hq"), key_option=Path(f"{officer}.key"), passphrase_fd=reading)
    try:
        with open_reading(session) as node:
            return {card.row["id"] for card in load_alert_cards(session, node, "mia-hq").cards}
    finally:
        os.close(reading)


def send(town, plate):
    return town.json(f"alert send --to mia-hq --target {plate} Stop", "Tosheva")["ids"][0]


def test_officer_back_from_leave_gets_an_old_alert_in_force_but_not_an_old_cancellation(town, monkeypatch):
    in_force, cancelled = send(town, "01A111BC"), send(town, "01A222BC")
    cancellation = town.json(f"alert cancel {cancelled} found", "Tosheva")["ids"][0]
    for alert in (in_force, cancellation):
        town.ok(f"alert ack {alert}", "Karimov")
    today_ms = clock.machine_ms()
    monkeypatch.setattr(clock, "machine_ms", lambda: today_ms + 8 * DAY_MS)
    assert list_cards("Saidov") == {in_force}


def test_alert_that_a_colleague_has_acknowledged_is_still_a_card_for_the_others(town):
    alert = send(town, "01A333BC")
    assert alert in list_cards("Karimov")
    town.ok(f"alert ack {alert}", "Karimov")
    assert (alert in list_cards("Karimov"), alert in list_cards("Saidov")) == (False, True)


def test_writer_gets_no_card_for_their_own_alert_but_a_teammate_does(town):
    alert = town.json("alert send --to scc-hq --target 01A444BC Stop", "Karimov")["ids"][0]
    assert (alert in list_cards("Karimov"), alert in list_cards("Saidov")) == (False, True)
