"""A unit gets a card when an urgent request to it is called off."""

import pytest

import hamkor
from tests.support.sealed_town import PASSPHRASE
from tests.support.sealed_town import town as town
from tests.support.writing_officers import UMAROV

TASK = "add rfi kind=task to=scc-hq question='Enter the flat' --yes"


def list_cards(officer="Tosheva"):
    cards = hamkor.Client("mia-hq", key=f"{officer}.key", passphrase=PASSPHRASE).cards()
    return [(card["kind"], card["record"]) for card in cards]


@pytest.mark.parametrize(
    ("protection", "option"), [("", ""), ("handling.tlp=AMBER", ""), ("--to scc-hq", ""), ("--to scc-hq", "--hide")]
)
def test_addressee_gets_a_card_even_after_it_has_answered(town, protection, option):
    task = town.json(f"{TASK} urgency=urgent {protection}", "Karimov")["ids"][0]
    assert list_cards() == [("request", task)]
    town.ok(f"rfi delay {task} --until +3h 'moving in'", "Tosheva")
    assert list_cards() == []
    town.ok(f"retract {task} 'wrong flat' {option}", "Karimov")
    assert list_cards() == [("called_off", task)]
    assert "URGENT REQUEST CALLED OFF" in town.ok("news", "Tosheva")
    assert ("called_off", task) not in list_cards("Umarov")


def test_request_that_is_not_urgent_gets_no_card(town):
    task = town.json(f"{TASK} urgency=normal", "Karimov")["ids"][0]
    town.ok(f"retract {task} 'wrong flat'", "Karimov")
    assert list_cards() == []


def test_card_says_when_the_request_is_restored(town):
    task = town.json(f"{TASK} urgency=urgent", "Karimov")["ids"][0]
    town.ok(f"retract {task} 'wrong flat'", "Karimov")
    town.ok(f"retract {task} --undo", "Karimov")
    news = town.ok("news", "Tosheva")
    assert "URGENT REQUEST RESTORED" in news
    assert "CALLED OFF" not in news


def test_another_agency_cannot_call_off_a_marked_request(town):
    task = town.json(f"{TASK} urgency=urgent handling.tlp=AMBER", "Karimov")["ids"][0]
    UMAROV.step(task, "retract", reason="wrong flat")
    assert list_cards() == [("request", task)]
