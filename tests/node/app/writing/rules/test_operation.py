"""Which windows of an operation are pointed out, and when its writer is told of overlaps."""

import pytest

from protocol import list_limits
from tests.support.writing_officers import FUTURE, KARIMOV, PAST, TOSHEVA, UMAROV, imported

pytestmark = pytest.mark.usefixtures("town")

EARLIER, LATER = "2019-01-01 10:00", "2096-01-02 10:00"
OVERLAP = "operations overlap: talk to the other unit before you act"


def draft_operation(officer=KARIMOV, begin=FUTURE, end=LATER, latitude="38"):
    area = {"point": {"latitude": latitude, "longitude": "67"}, "radius_m": 900}
    return officer.draft_record("operation", kind="search", window={"from": begin, "to": end}, area=area)


def test_window_must_not_end_before_it_begins_and_one_that_is_over_is_pointed_out():
    assert KARIMOV.check(draft_operation()) == []
    assert KARIMOV.check(draft_operation(begin=PAST)) == []
    assert KARIMOV.check(draft_operation(end=FUTURE)) == []
    assert KARIMOV.check(draft_operation(begin=LATER, end=FUTURE)) == [
        f"refusal: the operation ends before it begins: {LATER} – {FUTURE}"
    ]
    over = draft_operation(begin=EARLIER, end=PAST)
    assert KARIMOV.check(over) == [f"note: time window, end: {PAST} has already passed"]
    assert KARIMOV.check(imported(over)) == []
    assert KARIMOV.check_fix(KARIMOV.sign(over), narrative="Nothing was found") == []


def test_each_overlap_is_an_alarm_but_not_for_a_proposal_or_a_change_that_moves_nothing():
    others = {TOSHEVA.sign(draft_operation(TOSHEVA)): "scc-hq", UMAROV.sign(draft_operation(UMAROV)): "sss-hq"}
    operation = KARIMOV.sign(new := draft_operation())
    *alarms, summary = KARIMOV.follow_up(new, ids=[operation])
    assert sorted((alarm.text, alarm.kind, alarm.is_alarm) for alarm in alarms) == sorted(
        (f"overlaps {other[:7]} of {unit} in place and time", "overlap", True) for other, unit in others.items()
    )
    assert (summary.text, summary.kind) == (OVERLAP, "")
    assert KARIMOV.follow_up(KARIMOV.draft_fix(operation, narrative="At dawn")) == []
    assert KARIMOV.follow_up(KARIMOV.draft_step(operation, "retract", reason="mistake")) == []
    proposal = TOSHEVA.draft_fix(operation, window={"from": PAST, "to": LATER})
    assert [notice.kind for notice in TOSHEVA.follow_up(proposal)] == ["proposal"]


def test_overlaps_of_many_operations_are_cut_with_their_true_count(monkeypatch):
    TOSHEVA.sign(draft_operation(TOSHEVA, latitude="40"))
    operations = [draft_operation(latitude=latitude) for latitude in ("39.99", "40.01")]
    ids = [*map(KARIMOV.sign, operations)]
    monkeypatch.setattr(list_limits, "DETAIL_ROWS", 1)
    alarm, count, summary = KARIMOV.follow_up(*operations, ids=ids)
    assert (alarm.kind, count.with_advice(), summary.text) == (
        "overlap",
        "shown: 1 of 2; more: hamkor op list",
        OVERLAP,
    )
