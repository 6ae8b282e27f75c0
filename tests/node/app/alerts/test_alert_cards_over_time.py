"""How an officer's cards follow an alert that ends, returns or changes. Each test has a town of its own."""

from hashlib import sha256

import pytest

from node.app.alerts.alarm_cards import in_order_of_precedence
from node.app.alerts.alert_card_changes import choose_word
from node.app.alerts.alert_cards import load_alert_cards
from node.app.alerts.alert_memory import dismiss_alarm_cards, read_alert_memory
from node.app.core.officer_files import own_file, write_own
from node.app.reading.reader import open_reading
from node.system import clock
from tests.support.sealed_town import town
from tests.support.writing_officers import KARIMOV, MARKED, SAIDOV, TOSHEVA, UMAROV

__all__ = ["town"]
pytestmark = pytest.mark.usefixtures("town")

ALERT = {"kind": "alert", "status": "actual", "to": ["mia-hq"], "instruction": "Stop"}
READERS = ["mia-hq", "scc-hq"]


def send(sender=TOSHEVA, **fields):
    return sender.add("alert", **ALERT | fields)


def cancel(*alerts, **fields):
    """Cancel alerts as earlier releases did, without a step `end`."""
    return send(kind="cancel", links=[{"to": alert, "relation": "cancels"} for alert in alerts], **fields)


def list_cards(officer=SAIDOV):
    session = officer.start_session()
    with open_reading(session) as node:
        cards = in_order_of_precedence(load_alert_cards(session, node, "mia-hq").cards)
    return {card.row["id"]: card for card in cards}


def list_cards_without_key():
    session = SAIDOV.start_session()
    with session.node() as node:
        return {card.row["id"]: card for card in load_alert_cards(session, node, "mia-hq", has_key=False).cards}


def dismiss_all():
    dismiss_alarm_cards(SAIDOV.start_session(), [name for card in list_cards().values() for name in card.names])


def list_causes(cards):
    return {id_: card.cause for id_, card in cards.items()}


def list_covered(cards):
    return {id_: {covered.row["id"] for covered in card.covered} for id_, card in cards.items()}


@pytest.mark.medium
def test_cards_are_ordered_by_their_latest_change_and_none_hides_another():
    first, second, third, fourth = (send(instruction=text) for text in ("Stop", "Follow", "Search", "Detain"))
    KARIMOV.step(second, "ack")
    cards = list_cards()
    assert [(card.row["message"], card.is_owed) for card in cards.values()] == [
        ("Detain", True),
        ("Search", True),
        ("Follow", False),
        ("Stop", True),
    ]
    assert [officer["name"] for officer in cards[second].acknowledged_by] == ["Karimov"]
    TOSHEVA.step(first, "retract", reason="mistake")
    assert [*list_cards()] == [first, fourth, third, second]


@pytest.mark.medium
def test_alert_that_is_in_force_again_comes_back_even_to_an_officer_who_has_acknowledged_it():
    alert = send()
    card = list_cards()[alert]
    assert (card.is_back, card.ends_search) == (False, False)
    SAIDOV.step(alert, "ack")
    TOSHEVA.step(alert, "retract", reason="mistake")
    assert not list_cards()[alert].is_back
    dismiss_all()
    assert list_cards() == {}
    TOSHEVA.step(alert, "retract", reason="right", undo=True)
    assert list_cards()[alert].is_back


def test_alert_that_the_officer_knows_only_from_its_cancellation_is_said_to_be_back():
    cancellation = cancel(alert := send())
    assert list_covered(list_cards()) == {cancellation: set()}
    TOSHEVA.step(cancellation, "retract", reason="mistake")
    assert list_cards()[alert].is_back


@pytest.mark.medium
def test_returned_alert_that_the_unit_still_owes_goes_with_the_officers_acknowledgement():
    alert = send()
    list_cards()
    TOSHEVA.step(alert, "retract", reason="mistake")
    list_cards()
    TOSHEVA.step(alert, "retract", reason="right", undo=True)
    assert list_cards()[alert].is_back
    SAIDOV.step(alert, "ack")
    assert list_cards() == {}


def test_retraction_of_a_marked_alert_brings_its_card_back_without_saying_that_it_is_in_force():
    alert = send(handling=MARKED)
    SAIDOV.step(alert, "ack")
    assert list_cards() == {}
    TOSHEVA.step(alert, "retract", reason="mistake")
    assert not list_cards()[alert].is_back


@pytest.mark.medium
def test_alert_that_expires_goes_quietly(monkeypatch):
    alert = send(valid_until="+1d")
    assert [*list_cards()] == [alert]
    later_ms = clock.machine_ms() + 2 * 86_400_000
    monkeypatch.setattr(clock, "machine_ms", lambda: later_ms)
    assert list_cards() == {}


def test_card_goes_when_its_alert_is_no_longer_addressed_to_the_unit():
    alert = send()
    assert [*list_cards()] == [alert]
    TOSHEVA.fix(alert, to=["sss-hq"])
    assert list_cards() == {}


@pytest.mark.medium
def test_dismissed_cancellation_that_is_made_an_alert_gets_a_card():
    cancellation = send(kind="cancel")
    dismiss_all()
    TOSHEVA.fix(cancellation, kind="alert")
    assert [*list_cards()] == [cancellation]


@pytest.mark.medium
def test_end_of_an_alert_stays_on_its_card_although_a_colleague_acknowledges_it_afterwards():
    alert = send()
    list_cards()
    cancel(alert, to=["sss-hq"])
    assert list_cards()[alert].is_owed
    KARIMOV.step(alert, "ack")
    assert list_causes(list_cards()) == {alert: "cancelled"}


@pytest.mark.medium
def test_ended_alert_that_the_unit_still_owes_comes_back_when_its_text_changes():
    cancel(alert := send(), to=["sss-hq"])
    dismiss_all()
    assert list_cards() == {}
    TOSHEVA.fix(alert, instruction="Follow")
    assert list_causes(list_cards()) == {alert: "cancelled"}


@pytest.mark.medium
def test_one_cancellation_stands_for_all_its_alerts_and_is_dismissed_with_them():
    alerts = [send(targets=["01A111BC", "01A222BC"]), send(targets=["01A222BC", "01A333BC"])]
    dismiss_all()
    cancellation = cancel(*alerts, targets=["01A444BC"])
    cards = list_cards()
    assert list_covered(cards) == {cancellation: {*alerts}}
    assert sorted(cards[cancellation].targets) == ["01A111BC", "01A222BC", "01A333BC", "01A444BC"]
    assert cards[cancellation].ends_search
    dismiss_all()
    assert list_cards() == {}


def test_search_goes_on_while_one_alert_that_a_cancellation_names_is_of_another_agency():
    own, foreign = send(), send(UMAROV, to=["scc-hq"])
    cancellation = cancel(own, foreign)
    assert {id_: card.ends_search for id_, card in list_cards().items()} == {cancellation: False}
    assert choose_word(list_cards()[cancellation]) == "DOES NOT END"


@pytest.mark.medium
def test_officer_who_acknowledges_a_cancellation_is_not_told_of_its_alert_afterwards():
    alert = send()
    list_cards()
    cancellation = cancel(alert)
    SAIDOV.step(cancellation, "ack")
    assert list_cards() == {}
    memory = read_alert_memory(SAIDOV.start_session())
    assert {id_: told.waits for id_, told in memory.items()} == {alert: False, cancellation: False}
    assert list_cards() == {}


@pytest.mark.parametrize("protection", [{"handling": MARKED}, {"readers": READERS}], ids=["marked", "sealed"])
def test_protected_cancellation_stands_only_for_an_alert_that_is_as_protected(protection):
    plain, protected = send(), send(**protection)
    for alert in (plain, protected):
        KARIMOV.step(alert, "ack")
    list_cards()
    cancellation = cancel(plain, protected, **protection)
    assert list_covered(list_cards()) == {cancellation: {protected}, plain: set()}


def test_without_the_key_an_alert_that_only_a_sealed_entry_ends_is_not_said_to_be_back():
    secretly_ended, openly_ended, in_force = send(), send(), send()
    list_cards()
    cancel(secretly_ended, to=["sss-hq"], readers=READERS)
    cancel(openly_ended, to=["sss-hq"])
    causes = {openly_ended: "cancelled", in_force: ""}
    assert list_causes(list_cards()) == causes | {secretly_ended: "cancelled"}
    assert list_causes(list_cards_without_key()) == causes
    assert list_causes(list_cards()) == causes | {secretly_ended: "cancelled"}


def test_correction_of_an_alert_that_a_sealed_entry_has_ended_does_not_take_its_card_away():
    alert = send()
    KARIMOV.step(alert, "ack")
    list_cards()
    cancellation = cancel(alert, readers=READERS)
    version = list_cards()[alert].version
    TOSHEVA.fix(alert, instruction="Follow")
    cards = list_cards()
    assert (list_causes(cards), cards[alert].version) == ({alert: "cancelled", cancellation: ""}, version)


@pytest.mark.medium
def test_card_has_the_targets_of_all_sides_of_a_conflict_and_of_the_cancelled_alerts():
    disputed, other = KARIMOV.load(send(KARIMOV)), send(KARIMOV, targets=["01A333BC"])
    KARIMOV.fix(disputed, targets=["01A111BC"])
    SAIDOV.fix(disputed, targets=["01A222BC"])
    cancellation = cancel(disputed.record.hex(), other, sender=KARIMOV)
    assert sorted(list_cards()[cancellation].targets) == ["01A111BC", "01A222BC", "01A333BC"]


@pytest.mark.medium
def test_writer_gets_a_card_once_a_teammate_has_changed_their_alert():
    alert = send(SAIDOV, to=["scc-hq"])
    assert list_cards() == {}
    KARIMOV.fix(alert, instruction="Follow")
    assert [*list_cards()] == [alert]


def test_what_was_dismissed_in_release_0_5_stays_dismissed_until_its_text_changes():
    same, changed = send(), send()
    digests = {alert: sha256(alert.encode()).hexdigest()[:12] for alert in (same, changed)}
    write_own(own_file(SAIDOV.start_session(), "dismissed"), digests)
    TOSHEVA.fix(changed, instruction="Follow")
    assert {id_: card.is_back for id_, card in list_cards().items()} == {changed: False}
