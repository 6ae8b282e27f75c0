"""The cancellation of an alert also ends an update that its writer had not seen, and the agency is asked about that."""

from ledger.search.alert_chain import AlertChains
from ledger.search.crossed_ends import find_crossed_change, list_ending_corrections
from tests.support.changing_ledger import ChangingLedger


def add_alert(world, kind="alert", earlier=None, **fields):
    links = {"links": [{"to": earlier.hex(), "relation": f"{kind}s"}]} if earlier else {}
    return world.add(world.mia, "alert", kind=kind, status="actual", instruction="Stop", **links, **fields)


def find_change(world, alert):
    return find_crossed_change(world.ledger, AlertChains(world.ledger, world.index), world.state(alert))


def test_update_that_a_cancellation_has_crossed_is_asked_about_until_it_is_retracted():
    world = ChangingLedger()
    alert = add_alert(world)
    update = add_alert(world, "update", alert)
    world.step(world.mia, alert, "end", cause="cancelled")
    assert find_change(world, update) == "update"
    world.step(world.mia, update, "retract", reason="found")
    assert find_change(world, update) is None


def test_alert_that_had_expired_when_it_was_written_has_no_correction_that_ended_it():
    world = ChangingLedger()
    alert = add_alert(world, valid_until="2001-01-01T00:00:00Z")
    assert list_ending_corrections(world.state(alert).document) == []


def test_cancellation_ends_the_update_that_it_crossed_but_none_that_was_written_later():
    world = ChangingLedger()
    alert = add_alert(world)
    update = add_alert(world, "update", alert)
    world.step(world.mia, alert, "end", cause="replaced")
    world.step(world.certify(world.key("mia"), "officer", "mia", "teammate"), alert, "end", cause="cancelled")
    assert world.state(update).end.cause == "cancelled"
    assert world.state(add_alert(world, "update", update)).end is None
