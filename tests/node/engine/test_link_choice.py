"""Fleets where not all link with all: who dials whom, who is known to be there, who makes room, who attests when."""

from itertools import pairwise

import pytest

from keys.errors import StorageError
from node.daemon.links.fleet_size import checkpoint_interval_s, checkpoint_wait_s, stated_interval_s, take_census
from node.engine.link_choice import LINKS, FleetSummary, LinkChoice
from protocol.body import encode_address
from protocol.entry import Place
from protocol.version import Version, encode_version, own_version
from sim.machines.founding import key_of, sign_run
from tests.support.fleet import Fleet
from tests.support.wired_engines import NODES, new_ledger


def others(fleet: Fleet, number: int) -> set[int]:
    return set(range(len(fleet.keys))) - {number}


@pytest.mark.medium
def test_each_of_forty_nodes_has_few_links_and_knows_of_all_until_one_is_gone() -> None:
    fleet = Fleet(40)
    fleet.run(20)
    assert all(len(fleet.peers(number)) >= LINKS for number in range(40))
    assert fleet.made <= 40 * LINKS * 3 // 4  # all with all are 780
    assert all(fleet.reached(number) == others(fleet, number) for number in range(40))
    fleet.cut(lambda one, other: 7 not in (one, other))
    fleet.run(20)
    assert all(fleet.reached(number) == others(fleet, number) - {7} for number in others(fleet, 7))
    assert fleet.reached(7) == set()


@pytest.mark.medium
def test_halves_that_each_have_links_enough_find_together_over_the_one_pair_that_can() -> None:
    fleet = Fleet(20)
    fleet.cut(lambda one, other: one % 2 == other % 2)
    fleet.run(30)
    assert fleet.reached(0) == set(range(2, 20, 2))
    assert all(len(fleet.peers(number)) >= LINKS for number in range(20))
    fleet.cut(lambda one, other: one % 2 == other % 2 or {one, other} == {4, 9})
    fleet.run(450, 5)
    assert all(fleet.reached(number) == others(fleet, number) for number in range(20))


@pytest.mark.medium
def test_a_metered_node_keeps_one_link_takes_another_where_it_fails_and_hears_little() -> None:
    fleet = Fleet(12, {0: 1})
    fleet.run(20)
    (first,) = fleet.peers(0)
    assert fleet.reached(0) == others(fleet, 0)
    assert all(0 in fleet.reached(number) for number in others(fleet, 0))
    fleet.cut(lambda one, other: first not in (one, other))
    fleet.run(30)
    assert len(fleet.peers(0)) == 1
    assert fleet.reached(0) == others(fleet, 0) - {first}
    flapping, before = min(others(fleet, 0) - fleet.peers(0) - {first}), fleet.received[0]
    for _ in range(6):
        fleet.cut(lambda one, other: not {first, flapping} & {one, other})
        fleet.run(20, 2)
        fleet.cut(lambda one, other: first not in (one, other))
        fleet.run(10, 2)
    assert fleet.received[0] - before <= 10  # of twelve changes; pings and digests among them


def test_a_metered_node_ends_a_link_that_it_can_spare_and_one_for_a_file_once_that_has_gone() -> None:
    fleet = Fleet(4, {0: 1})
    fleet.run(10)
    extra, for_file = sorted(others(fleet, 0) - fleet.peers(0))
    assert fleet.choices[0].request_link(fleet.keys[for_file], fleet.now)
    assert not fleet.choices[0].request_link(fleet.keys[extra], fleet.now), "one file at a time"
    fleet.link(extra, 0)
    for _ in range(3):
        fleet.run(100, 5)
        fleet.choices[0].used(fleet.keys[for_file], fleet.now)
        assert for_file in fleet.peers(0)
        assert len(fleet.peers(0)) == 2
    fleet.run(150, 5)
    assert len(fleet.peers(0)) == 1
    assert for_file not in fleet.peers(0)


def test_the_nodes_in_the_settings_are_dialled_first_and_in_their_order() -> None:
    fleet = Fleet(12, {0: 1})
    fleet.choices[0] = LinkChoice(fleet.engines[0], 1, [fleet.keys[5], fleet.keys[3]], ())
    fleet.choices[0].census = fleet.census
    fleet.cut(lambda one, other: {one, other} != {0, 5})
    fleet.run(5)
    assert fleet.peers(0) == {3}


@pytest.mark.medium
@pytest.mark.parametrize("there", [3, 39])
def test_neither_known_nodes_that_are_gone_nor_many_that_never_answer_keep_a_vehicle_from_a_link(there: int) -> None:
    fleet = Fleet(40, {0: 1})
    fleet.choices[0] = LinkChoice(fleet.engines[0], 1, (), fleet.keys[1:6])
    fleet.choices[0].census = fleet.census
    fleet.cut(lambda _one, _other: False)
    fleet.run(20)
    fleet.cut(lambda one, other: {one, other} == {0, there})
    fleet.run(12 if there == 3 else 80)  # a dial a second
    assert fleet.peers(0) == {there}


def test_a_full_node_ends_the_link_of_who_has_most_and_lets_in_who_has_none() -> None:
    vehicles, hub = range(12, 20), 11
    fleet = Fleet(20, dict.fromkeys(vehicles, 1), links_max=16)
    fleet.cut(lambda one, other: max(one, other) < 12)
    for office in range(hub):
        fleet.link(office, hub)
    fleet.run(10)
    fleet.cut(lambda one, other: max(one, other) < 12 or min(one, other) == hub)
    fleet.run(40)
    assert set(vehicles) <= fleet.peers(hub)
    assert len(fleet.peers(hub)) == 16
    gone = others(fleet, hub) - fleet.peers(hub)
    assert min(len(fleet.peers(one)) + 1 for one in gone) >= max(len(fleet.peers(one)) for one in fleet.peers(hub))
    assert all(fleet.reached(number) == others(fleet, number) for number in range(12))
    made = fleet.made
    fleet.run(300, 5)
    assert fleet.made == made, "who was turned away does not come back at once"


def test_a_node_that_vehicles_fill_keeps_its_way_to_the_others() -> None:
    fleet = Fleet(12, dict.fromkeys(range(3, 12), 1), links_max=6)
    fleet.cut(lambda one, other: max(one, other) < 3 or min(one, other) == 2)
    fleet.run(60)
    made = fleet.made
    fleet.run(100, 5)
    assert (fleet.made, fleet.reached(0)) == (made, others(fleet, 0))


@pytest.mark.medium
def test_the_258th_node_is_let_in_by_a_node_whose_peers_have_no_other_link() -> None:
    fleet = Fleet(258, dict.fromkeys(range(1, 258), 1))
    fleet.run(6, 2)
    assert len(fleet.peers(0)) == 257


def test_at_the_last_limit_the_oldest_link_gives_way() -> None:
    fleet = Fleet(6, dict.fromkeys(range(1, 6), 1), links_max=2, lone_links_max=4)
    fleet.run(1)
    assert fleet.peers(0) == {2, 3, 4, 5}


# -- checkpoints --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("setting_s", "nodes", "interval_s", "stated_s"),
    [
        (300, 8, 300, 300), (300, 9, 337, 600), (300, 60, 2250, 2400),
        (300, 10_000, 86_400, 86_400),
        (0, 60, 0, 0),
    ],
)  # fmt: skip
def test_the_larger_the_fleet_the_rarer_the_checkpoints(
    setting_s: int, nodes: int, interval_s: int, stated_s: int
) -> None:
    census = FleetSummary(running=nodes)
    assert (checkpoint_interval_s(setting_s, census), stated_interval_s(setting_s, census)) == (interval_s, stated_s)


def test_nodes_that_attested_together_spread_over_the_interval_and_then_keep_it() -> None:
    census, began_ms, moments = FleetSummary(running=64), 1_700_000_000_000, []
    for number in range(64):
        key = key_of("fleet", "node", number).public
        wait_s = checkpoint_wait_s(300, census, key, began_ms)
        assert 300 <= wait_s <= 2400
        moments.append(wait_s)
        if wait_s > 300:
            assert checkpoint_wait_s(300, census, key, began_ms + round(1000 * wait_s) + 50) == pytest.approx(2399.95)
    assert max(later - sooner for sooner, later in pairwise(sorted(moments))) < 300


def test_a_damaged_store_does_not_stop_the_count(monkeypatch: pytest.MonkeyPatch) -> None:
    def damaged(_ledger: object) -> None:
        raise StorageError("a page is damaged")

    monkeypatch.setattr("node.daemon.links.fleet_size.versions", damaged)
    assert len(take_census(new_ledger(), NODES[0].public, 0).nodes) == len(NODES)


def test_only_a_node_that_has_written_counts_as_running() -> None:
    ledger, me = new_ledger(), NODES[0].public

    def states(number: int, version: Version) -> FleetSummary:
        head, drafts = ledger.heads.get(NODES[number].public), [("version", encode_version(version))]
        drafts.append(("address", encode_address(())))
        run = sign_run(ledger.charter, NODES[number], Place(head.key, head.size, head.id), drafts, 1)
        ledger.apply(ledger.commit([(run,)]))
        return take_census(ledger, me, 0)

    assert take_census(ledger, me, 0) == FleetSummary(frozenset(node.public for node in NODES), 1)
    assert take_census(ledger, me, 1).metered == {me}
    upgraded = states(1, own_version(300, metered=True))
    assert (upgraded.running, upgraded.metered) == (2, {NODES[1].public})
