"""The node's kept list of the alerts in force gives what a fresh reading does, and a wanted list is one row."""

import random
from functools import partial

import pytest
import trio

import hamkor.testing
from ledger.search.reviews import MONTH_MS
from ledger.search.wanted_list import Sought, WantedList
from node.requests.alerts import kept_list
from node.requests.alerts.kept_list import KeptWantedList
from node.requests.feed import reader
from protocol import list_limits
from tests.support.feed_node import DAY_MS, FeedNode
from tests.support.library_network import ALERT, run

PLATES = [f"01A{number}BC" for number in range(100, 106)]
LIST_ROW = {"tags": ["wanted-list"], "import_file": "list.csv"}


def act_at_random(node, alerts, draw):
    alert, plate = draw.choice(alerts), draw.choice(PLATES)
    visitor = node.certify(node.key("mia"), "officer", "mia", f"visitor {draw.random()}")
    match draw.randrange(11):
        case 0 | 1:
            alerts.append(node.alert(plate, days=draw.choice([None, 1])))
        case 2:
            alerts.append(node.cancel(alert))
        case 3:
            alerts.append(node.alert(plate, kind="update", links=[{"relation": "updates", "to": alert.hex()}]))
        case 4:
            node.step(node.mia, alert, "end", cause="cancelled")
        case 5:
            node.step(node.mia, alert, "amend", set={"targets": [plate]})
        case 6:
            node.step(node.mia, alert, "amend", set={"handling": {"tlp": "AMBER"}})
        case 7:
            node.step(node.mia, alert, "retract", reason="mistake")
        case 8:
            node.erase(alert)
        case 9:
            node.step(visitor, alert, "amend", set={"targets": [plate]})
            node.request("wanted")
            node.revoke(node.key("mia"), visitor.public, None)
        case _:
            node.now_ms += draw.choice([2 * DAY_MS, 8 * MONTH_MS])


@pytest.mark.parametrize("seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.medium) for seed in range(2, 6))])
def test_the_kept_list_equals_a_fresh_reading(seed, monkeypatch):
    monkeypatch.setattr(kept_list, "UNINDEXED_MAX", 1)
    node, draw, sought = FeedNode(), random.Random(seed), [Sought("plate", plate) for plate in PLATES]
    alerts = [node.alert(plate) for plate in PLATES]
    for _step in range(25):
        act_at_random(node, alerts, draw)
        answers, kept = [node.request("wanted"), node.request("wanted", why="post")], node.wanted_list
        node.wanted_list = fresh = KeptWantedList()
        assert answers == [node.request("wanted"), node.request("wanted", why="post")]
        node.wanted_list = kept
        in_force = WantedList(alert.wanted for alert in fresh.alerts.values() if alert.wanted)
        assert {*in_force.list_matches(sought)} <= {*kept.compare(sought, lambda: None)}


@pytest.mark.parametrize("unindexed_max", [0, 200])
def test_alerts_that_a_plan_ends_are_left_out_and_no_other(monkeypatch, unindexed_max):
    monkeypatch.setattr(kept_list, "UNINDEXED_MAX", unindexed_max)
    node = FeedNode()
    ended, other = (node.alert(PLATES[0]) for _ in range(2))
    node.request("wanted")
    sought = Sought("plate", PLATES[0])
    assert other.hex() in {match.alert for _sought, match in node.wanted_list.compare([sought], lambda: None, [ended])}
    for candidates in (None, [ended, other]):
        answer = node.request("wanting", sought=[sought.pack()], other_than=[ended], candidates=candidates)
        assert [row["id"] for row in answer["hits"]] == [other.hex()]


def test_an_unchanged_list_is_not_read_again(monkeypatch):
    node = FeedNode()
    node.alert(PLATES[0])
    node.request("wanted")
    node.alert(PLATES[1])
    read, list_targets = [], kept_list.list_targets
    monkeypatch.setattr(kept_list, "list_targets", lambda row: read.append(row["id"]) or list_targets(row))
    assert (node.plates(), len(read)) == (PLATES[:2], 1)


def test_the_list_is_far_behind_only_when_many_alerts_have_changed(monkeypatch):
    monkeypatch.setattr(reader, "UNINDEXED_MAX", 3)
    node, behind = FeedNode(), []
    for plates in (PLATES[:1], PLATES[1:], []):
        for plate in plates:
            node.alert(plate)
        assert node.index.cursor() == node.ledger.arrival()
        behind.append(trio.run(reader.is_wanted_list_far_behind, node))
        trio.run(reader.follow_wanted_list, node)
    assert (behind, len(node.wanted_list.alerts)) == ([False, True, False], len(PLATES))


def test_indexing_a_long_list_gives_way_and_comparing_with_it_builds_nothing_more(monkeypatch):
    monkeypatch.setattr(kept_list, "UNINDEXED_MAX", 1)
    node, pauses = FeedNode(), []
    alerts = [node.alert(plate) for plate in PLATES]
    node.request("wanted")
    give_way = partial(pauses.append, "pause")
    node.wanted_list.compare([], give_way)
    assert len(pauses) >= len(PLATES)
    pauses.clear()
    matches = node.wanted_list.compare([Sought("plate", PLATES[2])], give_way)
    assert ([match.alert for _value, match in matches if not match.doubt], pauses) == ([alerts[2].hex()], [])


def test_a_list_is_one_row_of_a_short_board_apart_from_marked_and_sighted_rows():
    node = FeedNode()
    rows = [node.alert(plate, **LIST_ROW) for plate in PLATES]
    marked = node.alert("01A200BC", handling={"tlp": "AMBER"}, **LIST_ROW)
    node.step(node.scc, rows[3], "sighting", target=PLATES[3], outcome="seen")
    node.step(node.mia, rows[4], "retract", reason="caught")
    board = node.request("alerts", settled_max=0, open_max=10)
    sizes = {row["id"]: row.get("wanted_list", {}).get("size") for row in board["rows"]}
    assert (sizes, board["total"]) == ({rows[0].hex(): 4, rows[3].hex(): None, marked.hex(): None}, 3)
    assert len(node.request("alerts", settled_max=0)["rows"]) == 6


def test_an_alert_that_a_sealed_one_may_end_gets_a_row_beyond_the_limit():
    node = FeedNode()
    oldest, *_others = [node.alert(plate) for plate in PLATES]
    short = node.request("alerts", settled_max=0, open_max=2)
    told = node.request("alerts", settled_max=0, open_max=2, elsewhere={"followed": [oldest]})
    assert (short["open_unlisted"], told["open_unlisted"], told["rows"][-1]["id"]) == (4, 3, oldest.hex())


def test_further_rows_of_a_list_are_counted_and_other_alerts_are_listed():
    node = FeedNode()
    single = node.alert("01A200BC")
    for plate in PLATES:
        node.alert(plate, **LIST_ROW)
    answer = node.request("find", words="stop", list_rows_max=2)
    assert (len(answer["hits"]), answer["hits"][-1]["id"], answer["list_rows_left_out"]) == (3, single.hex(), 4)


@pytest.mark.medium
@pytest.mark.live
def test_a_running_node_compares_many_values_with_its_list():
    with hamkor.testing.network("mia", "scc") as net:
        client, table = net.client("mia"), net.folder / "cars.csv"
        plates = [f"01A{100 + number}BC" for number in range(2 * list_limits.SOUGHT_BY_WORDS)]
        table.write_text("Гос. номер;Марка\n" + "".join(f"{plate};Nexia\n" for plate in plates))

        def count_wanted():
            return run(net, "mia", "import", table, "--dry-run")[2].count("is WANTED")

        assert count_wanted() == 0
        first, _second = (client.add("alert", ALERT | {"targets": [plate]}).id for plate in plates[-2:])
        assert count_wanted() == 2
        client.retract(first, "caught")
        assert count_wanted() == 1
