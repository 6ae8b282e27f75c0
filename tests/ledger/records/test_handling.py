"""The handling mark of a record, on which the logging of its readings depends (SPEC.md 12)."""

import pytest

from ledger.records.document import fold
from ledger.records.handling import document_mark, handling_level, strictest, with_mark
from tests.support.record_steps import Record, Writer


@pytest.mark.parametrize(
    ("handling", "mark"),
    [
        ({"tlp": "RED"}, "RED"),
        ({"tlp": "AMBER+STRICT"}, "AMBER+STRICT"),
        ({"tlp": "AMBER", "codes": ["H3", "H2", "H1", "H0"]}, "AMBER H0 H1 H2 H3"),
        ({"tlp": "GREEN", "codes": ["H1"]}, "H1"),
        ({"tlp": "CLEAR"}, ""),
        ({"tlp": ["RED"], "codes": [{}, "H9", "H2"]}, "H2"),
        ({"tlp": "RED", "codes": 1}, "RED"),
        (None, ""),
    ],
)
def test_mark_has_each_level_above_green_and_each_handling_code(handling, mark):
    assert handling_level(handling) == mark


def test_several_marks_combine_into_the_strictest_level_and_all_their_codes():
    assert strictest("AMBER H3", "", "AMBER+STRICT H0", "H1") == "AMBER+STRICT H0 H1 H3"
    assert strictest("RED", "AMBER+STRICT") == "RED"


def test_record_whose_handling_is_in_conflict_keeps_the_protection_of_every_value():
    first, second, third = (Writer(key, "mia", "hq") for key in (b"first", b"second", b"third"))
    record = Record(first)
    assert document_mark(fold(record.creation, [])) == ""
    record.step(first, "amend", set={"handling": {"tlp": "AMBER", "codes": ["H1"]}})
    record.step(second, "amend", set={"handling": {"tlp": "RED"}})
    record.step(third, "amend", set={"handling": {"tlp": "GREEN", "codes": ["H2"]}})
    assert document_mark(fold(record.creation, record.steps)) == "RED H1 H2"


@pytest.mark.parametrize(
    ("handling", "mark", "expected"),
    [
        (None, "", {}),
        (None, "AMBER H1", {"tlp": "AMBER", "codes": ["H1"]}),
        ({"tlp": "GREEN"}, "H2", {"tlp": "GREEN", "codes": ["H2"]}),
        ({"tlp": "RED", "codes": ["H3"]}, "AMBER H0", {"tlp": "RED", "codes": ["H0", "H3"]}),
        ({"tlp": "AMBER", "review_at": "2030"}, "RED", {"tlp": "RED", "review_at": "2030"}),
    ],
)
def test_inherited_mark_raises_the_protection_and_loses_nothing_that_the_writer_chose(handling, mark, expected):
    assert with_mark(handling, mark) == expected
