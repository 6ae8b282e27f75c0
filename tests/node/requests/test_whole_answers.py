"""Answers that once came from a cut list. `tests/histories/` tries the same with shrunk limits and with large cases."""

import pytest

from ledger.search.likeness import SeizureFacts, find_alike_pairs
from node.text.cut_list import cut_by_option, cut_list
from protocol.body import encode_record, encode_step
from tests.support.changing_ledger import ChangingLedger, drug
from tests.support.shrunk_limits import limits_of


@pytest.fixture
def world() -> ChangingLedger:
    return ChangingLedger()


def test_a_list_of_exactly_the_limit_is_not_cut() -> None:
    assert (cut_list("abc", 3).lines(), cut_list("abc", 3).json_keys()) == ([], {})
    assert cut_list("abcd", 3, "--all").lines() == ["shown: 3 of 4; more: --all"]
    assert cut_by_option("ab", 9, limit_max=5).json_keys() == {"cut": {"shown": 2, "total": 9, "more": "--limit 5"}}


@pytest.mark.medium
def test_an_acknowledgement_counts_after_a_thousand_comments(world: ChangingLedger) -> None:
    alert = world.add(world.mia, "alert", kind="alert", to=["unit-scc"])
    world.write(world.mia, [("step", encode_step(alert, "comment", {"text": "seen"}), [alert])] * 1001)
    assert len(world.ask("waiting", unit="unit-scc")["rows"]) == 1
    world.step(world.scc, alert, "ack")
    assert world.ask("alerts")["rows"][0]["units"][0]["acknowledged_ms"] is not None
    assert world.ask("waiting", unit="unit-scc")["total"] == 0


def test_an_acknowledgement_that_names_a_comment_counts(world: ChangingLedger) -> None:
    alert = world.add(world.mia, "alert", kind="alert", to=["unit-scc"])
    world.step(world.scc, alert, "ack", [world.step(world.mia, alert, "comment", text="seen")])
    assert world.ask("alerts")["rows"][0]["units"][0]["acknowledged_ms"] is not None


@pytest.mark.medium
def test_every_link_to_a_record_is_listed(world: ChangingLedger) -> None:
    case = world.add(world.mia, "case", title="Large")
    member = encode_record("vehicle", {"links": [{"to": case.hex(), "relation": "part_of"}]})
    world.write(world.mia, [("record", member, ())] * 1001)
    assert len(world.index.links_to(case)) == 1001


def test_news_counts_every_record_by_its_kind_and_looks_behind_an_import(world: ChangingLedger) -> None:
    people = [world.add(world.scc, "person").hex() for _ in range(5)]
    world.write(world.scc, [("record", encode_record("vehicle", {"import_file": "cars.csv"}), ())] * 30)
    with limits_of(2):
        brief, latest = world.ask("news", brief=True, limit=2), world.ask("news")
    assert {(group["type"], group["count"]) for group in brief["groups"]} == {("vehicle", 26), ("person", 4)}
    assert brief["rows"][-1]["id"] == people[-1]
    assert (brief["total"], latest["total"], len(latest["rows"]), latest["more"]) == (35, 35, 2, True)
    assert not world.ask("news", limit=35)["more"]


def test_a_duty_with_news_is_listed_and_not_counted_again(world: ChangingLedger) -> None:
    oldest, *_others = [world.add(world.scc, "rfi", to=["unit-mia"], question="Whose?") for _ in range(5)]
    answer = world.ask("waiting", unit="unit-mia", owed_max=2, also=[oldest])
    assert (len(answer["rows"]), answer["unlisted"]["owed_questions"], answer["total"]) == (3, 2, 5)
    assert oldest.hex() in {row["id"] for row in answer["rows"]}


def test_overlaps_are_counted_beyond_their_list(world: ChangingLedger) -> None:
    plan = {
        "window": {"from": "2999-03-14T22:00:00Z", "to": "2999-03-15T06:00:00Z"},
        "area": {"point": {"latitude": "38.4", "longitude": "67.9"}, "radius_m": 100},
    }
    ours = world.add(world.mia, "operation", lead_unit="unit-mia", **plan)
    for _ in range(4):
        world.add(world.scc, "operation", lead_unit="unit-scc", **plan)
    with limits_of(2):
        [row] = [row for row in world.ask("operations")["rows"] if row["id"] == ours.hex()]
    assert (len(row["meets"]), row["meets_total"]) == (2, 4)


def test_statistics_add_up_every_item_of_a_long_list(world: ChangingLedger) -> None:
    world.record(world.mia, items=[*[drug("heroin", 1)] * 120, drug("opium", 5), drug("opium", 6)])
    rows = world.ask("stats", by="substance")["rows"]
    assert [(row["key"], row["count"], row["mass_g"]) for row in rows] == [("heroin", 1, "120"), ("opium", 1, "11")]


def test_every_one_of_many_equal_reports_finds_its_twin() -> None:
    reports = [
        SeizureFacts(bytes([side, number]), unit, unit, 1000, "UZ-SU", (), [("heroin", "g", 1000.0)])
        for side, unit in enumerate(("mia", "scc"))
        for number in range(60)
    ]
    assert len(find_alike_pairs(reports, ())) == 60
