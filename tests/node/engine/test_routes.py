"""Routes in a small network: teams behind NAT hear of each other, and nobody hears of a node that is gone."""

import pytest

from node.engine.events import Event, Received
from tests.support.fleet import Fleet

PACKET_BYTES = 114  # beside a lone message: IP, TCP and half an acknowledgement, Noise, Yamux, its length
TEAMS = 6


def with_offices(offices: int) -> Fleet:
    """Return a fleet in which the first nodes can be dialled, and the teams reach only those."""
    fleet = Fleet(offices + TEAMS)
    fleet.cut(lambda one, other: min(one, other) < offices)
    fleet.run(10)
    return fleet


def heard(fleet: Fleet, number: int) -> set[int]:
    return fleet.peers(number) | {fleet.numbers[key] for key in fleet.engines[number].routes.steady(fleet.now.mono_ns)}


@pytest.mark.parametrize("offices", [1, 2, 3])
def test_a_team_that_is_gone_is_missed_within_seconds_and_heard_again_when_it_returns(offices: int) -> None:
    fleet = with_offices(offices)
    everybody, gone = set(range(offices + TEAMS)), offices
    assert all(heard(fleet, number) == everybody - {number} for number in everybody)
    fleet.cut(lambda one, other: min(one, other) < offices and gone not in (one, other))
    for seconds in range(30):
        for number in everybody - {gone} if seconds >= 3 else range(offices):
            assert heard(fleet, number) == everybody - {number, gone}
        fleet.run(1)
    fleet.cut(lambda one, other: min(one, other) < offices)
    fleet.run(4)
    assert all(heard(fleet, number) == everybody - {number} for number in everybody)


def test_a_node_is_heard_through_a_third_soon_after_the_direct_link_is_lost() -> None:
    fleet = Fleet(3)
    fleet.run(10)
    fleet.cut(lambda one, other: {one, other} != {0, 1})
    assert heard(fleet, 0) == {2}
    fleet.run(8)
    assert heard(fleet, 0) == {1, 2}


@pytest.mark.medium
def test_an_idle_link_costs_under_10_kb_an_hour_while_other_teams_come_and_go(monkeypatch: pytest.MonkeyPatch) -> None:
    fleet, sizes = with_offices(1), list[int]()
    fleet.run(3600, 5)
    feed = fleet.feed

    def counting(number: int, event: Event) -> None:
        if isinstance(event, Received) and {number, fleet.numbers[event.peer]} == {0, 1}:
            sizes.append(len(event.message) + PACKET_BYTES)
        feed(number, event)

    monkeypatch.setattr(fleet, "feed", counting)
    for turn in range(12):
        for away in (2 + turn % 5, None):
            fleet.cut(lambda one, other, away=away: 0 in (one, other) and away not in (one, other))
            fleet.run(150, 5)
    assert 24 * PACKET_BYTES < sum(sizes) < 10_000
