"""Alerts that end each other only by their links, as earlier releases and other agencies write them."""

import pytest

from node.app.presentation.record_actions import RecordSituation, offer_actions
from tests.support.alert_chains import add_alert, add_cancellation, add_update
from tests.support.writing_officers import KARIMOV, TOSHEVA
from tests.support.writing_officers import town as town


def test_update_follows_what_an_erased_update_has_followed(town):
    first = add_alert()
    erased = town.json(f"alert send --update {first} Quickly", "Karimov")["ids"][0]
    last = add_update(erased)
    for name in ("Karimov", "mia"):
        town.ok(f"erase {erased} --reason order --ground court --yes", name)
    [member] = [member for member in KARIMOV.load(last).chain if member["id"] == last]
    assert member["follows"] == [erased, first]


def test_cancellation_by_another_agency_binds_nobody(town):
    alert = add_alert()
    foreign = add_cancellation(alert, sender=TOSHEVA)
    town.ok(f"alert cancel {alert} found --yes", "Karimov")
    later = {row["id"]: row for row in town.json(f"show {alert}")["followed_by"]}
    assert not later[foreign]["binding"]


@pytest.mark.parametrize(
    ("officer", "further_actions"), [(KARIMOV, ["cancel"]), (TOSHEVA, [])], ids=["sender", "addressee"]
)
def test_only_the_sender_has_the_cancellation_beside_the_main_action(town, officer, further_actions):
    session, alert = officer.start_session(), town.json(f"show {add_alert()}")
    owner = session.key[1]
    assert [*offer_actions(session, RecordSituation(alert, owner, owner.unit)).beside] == further_actions
