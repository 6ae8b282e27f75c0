"""Anybody may say what other indexes have found, so only what fits this ledger is believed."""

from ledger.search.index import MatchKind
from ledger.search.query import OutsideStep
from node.requests.elsewhere import add_elsewhere, read_elsewhere
from tests.support.sealed_writers import Writers


def test_only_sealed_steps_on_plain_records_with_a_known_kind_of_match_are_taken():
    writers = Writers()
    record = writers.add("mia", "intel", narrative="caravan")
    first, second = (writers.add_step("mia", record, "comment", "node", text="north") for _ in range(2))
    sound = [[record, first, 1, MatchKind.EXACT, "north"], [record, second, 2, MatchKind.EARLIER_ALIKE, "north"]]
    unsound = [
        [first, second, 3, MatchKind.EXACT, "north"],
        [record, record, 3, MatchKind.EXACT, "north"],
        [record, first, 3, MatchKind.LONE_STEP, "north"],
        [record, first, 3, -1, "north"],
        [record, first],
    ]
    selected = [record, first, bytes(32), b"", bytes(4000), record.hex()]
    found = read_elsewhere(writers.ledger, {"elsewhere": {"steps": [*sound, *unsound], "selected": selected}})
    entry = writers.ledger.entry(record)
    assert found.steps == {
        "north": [OutsideStep(entry, first, 1, MatchKind.EXACT), OutsideStep(entry, second, 2, MatchKind.EARLIER_ALIKE)]
    }
    assert found.selected == {entry}


def test_findings_of_two_indexes_add_up_and_those_of_the_request_come_last():
    request = {"op": "stats", "elsewhere": {"counted_as": [[b"a", b"b"]], "selected": [b"c"], "steps": None}}
    assert add_elsewhere(request, {"counted_as": [[b"a", b"d"]], "steps": [[b"e"]]}) == {
        "op": "stats",
        "elsewhere": {"counted_as": [[b"a", b"d"], [b"a", b"b"]], "selected": [b"c"], "steps": [[b"e"]]},
    }
