"""Handovers are put in order by the logs and by who had the exhibit, and never by clocks (SPEC.md 11.4)."""

from dataclasses import replace

import pytest

from ledger.records import custody_order
from ledger.records.exhibits import custody
from tests.support.record_steps import Record, Writer

KEEPER = Writer(b"keeper", "mia", "hq")


@pytest.fixture
def exhibit():
    return Record(KEEPER, net_mass_g="100")


def stranger(exhibit, unit):
    """Return an officer who has not written yet, so that no log orders their step. Later ones have smaller keys."""
    return Writer((9999 - len(exhibit.steps)).to_bytes(2), "mia", unit)


def hand_over(exhibit, giver, taker, given="100", taken="100"):
    """Write both sides of a handover, with clocks that run backwards. A side is a writer, or a unit."""
    giver = stranger(exhibit, giver) if isinstance(giver, str) else giver
    give = exhibit.step(giver, "give", at_ms=9999 - len(exhibit.steps), net_mass_g=given)
    taker = stranger(exhibit, taker) if isinstance(taker, str) else taker
    return give, exhibit.step(taker, "take", at_ms=9999 - len(exhibit.steps), give=give.id.hex(), net_mass_g=taken)


def order_of(exhibit):
    return custody_order.order_exhibit_handovers(exhibit.creation, custody(exhibit.steps), lambda step: step.unit)


def gives_of(order):
    return [handover.give for handover in order.handovers]


def test_round_trip_comes_before_the_handover_from_which_it_never_returned(exhibit):
    moves = [hand_over(exhibit, *sides) for sides in (("hq", "lab"), ("lab", "hq"), ("hq", "court"))]
    order = order_of(exhibit)
    assert (gives_of(order), order.open_ids) == ([give for give, _take in moves], set())
    assert (order.sources[moves[2][0].id], order.last_receipts) == ([moves[1][1]], [moves[2][1]])


def test_two_round_trips_that_no_log_orders_are_open_and_shown_with_the_fewest_differences(exhibit):
    first, _ = hand_over(exhibit, "hq", "lab")
    _, first_back = hand_over(exhibit, "lab", "hq")
    second, _ = hand_over(exhibit, "hq", "court")
    _, second_back = hand_over(exhibit, "court", "hq", taken="70")
    order = order_of(exhibit)
    assert (order.open_ids, gives_of(order)[::2]) == ({first.id, second.id}, [first, second])
    assert order.sources[first.id] == [exhibit.creation, second_back]
    assert order.last_receipts == [first_back, second_back]


def test_one_log_settles_the_order_of_round_trips(exhibit):
    sides = ((KEEPER, "lab"), ("lab", "hq"), (KEEPER, "court"), ("court", "hq"))
    gives = [hand_over(exhibit, *pair)[0] for pair in sides]
    assert (gives_of(order_of(exhibit)), order_of(exhibit).open_ids) == (gives, set())


def test_logs_that_contradict_the_handovers_leave_all_of_them_open(exhibit):
    gives = [hand_over(exhibit, *pair)[0] for pair in ((KEEPER, "court"), (KEEPER, "lab"), ("lab", "hq"))]
    order = order_of(exhibit)
    assert (gives_of(order), order.open_ids) == (gives, {give.id for give in gives})


def test_long_chain_stays_certain_and_too_many_orders_are_open(exhibit, monkeypatch):
    monkeypatch.setattr(custody_order, "CUSTODY_TRIALS_MAX", 50)
    receiver, analyst, clerk = Writer(b"receiver", "mia", "hq"), Writer(b"a", "mia", "lab"), Writer(b"c", "mia", "lab")
    for _trip in range(40):
        hand_over(exhibit, KEEPER, analyst)
        hand_over(exhibit, clerk, receiver)
    assert order_of(exhibit).open_ids == set()
    for number in range(20):
        hand_over(exhibit, "hq", f"lab-{number}")
        hand_over(exhibit, f"lab-{number}", "hq")
    order = order_of(exhibit)
    assert len(order.open_ids) == len(order.handovers) == 120


def test_steps_that_name_each_other_across_a_fork_are_all_listed(exhibit):
    give, take = hand_over(exhibit, KEEPER, "lab")
    exhibit.steps[0] = replace(give, refs=(take.id,))
    assert [handover.take for handover in order_of(exhibit).handovers] == [take]
