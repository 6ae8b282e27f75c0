"""Brief matches and several tables in one answer say the same as the requests that they replace."""

import pytest

from node.api.calls.seizures import StatsRequest
from tests.support.changing_ledger import ChangingLedger, drug


@pytest.fixture(scope="module")
def world() -> ChangingLedger:
    world = ChangingLedger()
    world.add(world.mia, "seizure", place="usual", region="UZ-SU", items=[drug("heroin", 5), drug("opium", 7)])
    world.add(world.scc, "seizure", place="credited", counting_agency="mia", items=[drug("heroin", 9)])
    world.add(world.mia, "seizure", place="no drug", narrative="a packet", items=[{}])
    world.add(world.mia, "seizure", place="marked", items=[drug("heroin", 900)], handling={"tlp": "RED"})
    names = ("corrected", "retracted", "disputed")
    corrected, retracted, disputed = (
        world.add(world.mia, "seizure", place=name, items=[drug("opium", 3)]) for name in names
    )
    world.step(world.mia, corrected, "amend", set={"items": [drug("opium", 4)]})
    world.step(world.mia, retracted, "retract", reason="twice")
    for officer, region in (
        (world.mia, "UZ-SU"),
        (world.certify(world.key("mia"), "officer", "mia", "colleague"), "UZ-TK"),
    ):
        world.step(officer, disputed, "amend", set={"region": region})
    return world


def test_a_brief_match_agrees_with_the_full_one(world: ChangingLedger) -> None:
    full_rows = world.ask("find", words="type:seizure")["hits"]
    rows = world.ask("find", words="type:seizure", brief_fields=["items", "place"])["hits"]
    brief_places = set()
    for row, full_row in zip(rows, full_rows, strict=True):
        if row["short"] != row["id"]:
            assert row == full_row
            continue
        brief_places.add(row["fields"].get("place"))
        assert row["fields"] == {
            name: field for name, field in full_row["fields"].items() if name in ("items", "place")
        }
        for key in ("id", "type", "seq", "time_ms", "author", "status", "marked", "masked", "retracted", "arrival"):
            assert row.get(key) == full_row.get(key), key
    assert brief_places == {"usual", "credited", "corrected", "retracted", None}  # the marked one is masked


def test_further_tables_equal_those_of_single_requests(world: ChangingLedger) -> None:
    request = StatsRequest(by="region", also_by=["substance", "month", "agency"], twins=True)
    answer = world.ask("stats", **request.fields())
    assert answer["tables"] == {by: world.ask("stats", by=by)["rows"] for by in request.also_by}
    assert {row["key"]: row["count"] for row in answer["tables"]["substance"]} == {"opium": 3, "heroin": 2, "": 1}
    assert [(row["agency"], row["reported_by"]) for row in answer["credited"]] == [("mia", "scc")]
