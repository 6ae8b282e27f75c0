"""Whatever a peer has written into a field is read as a sane value, or as none."""

from decimal import Decimal

import pytest

from ledger.records.field_values import decimal, expiry_ms, extract_message, names, time_ms


@pytest.mark.parametrize(
    ("type_name", "fields", "message"),
    [
        ("alert", {"headline": "Stop", "instruction": "Call us", "targets": ["A1", "B2"]}, "Stop — Call us (A1, B2)"),
        ("alert", {"headline": "Stop A1", "instruction": "Stop A1", "targets": ["A1", "B2", "B2"]}, "Stop A1 (B2)"),
        ("alert", {"headline": 5, "instruction": "Call us"}, "Call us"),
        ("rfi", {"question": "Whose car?", "headline": "Stop"}, "Whose car?"),
        ("seizure", {"question": "Whose car?", "headline": "Stop"}, ""),
    ],
)
def test_message_has_everything_that_the_reader_must_know_once(type_name, fields, message):
    assert extract_message(type_name, fields) == message


def test_only_texts_are_names():
    assert [names(value) for value in ("a", ["a", 5, ["b"], "c"], {"a": "b"}, None)] == [["a"], ["a", "c"], [], []]


def test_number_is_read_exactly():
    values = ["0.1", -12, "9e29", "1e-29"]
    assert [decimal(value) for value in values] == [Decimal(value) for value in values]


@pytest.mark.parametrize("value", [True, None, b"1", [0, [1], 0], "", "1,5", "NaN", "-Infinity", "1e30", "1e-30"])
def test_value_that_would_spoil_a_total_is_no_number(value):
    assert decimal(value) is None


def test_time_is_read_only_if_it_has_a_zone():
    assert [time_ms(text) for text in ("1970-01-01T00:00:02Z", "1970-01-01T05:01:00+05:00")] == [2000, 60_000]
    assert {time_ms(value) for value in ("2026-03-14T22:40:00", "2026-03-14", "soon", 2000, None)} == {None}


def test_each_type_expires_by_its_own_field():
    fields = {"valid_until": "1970-01-01T00:00:01Z", "expires_at": "1970-01-01T00:00:02Z"}
    assert [expiry_ms(name, fields) for name in ("alert", "intel", "seizure", "unknown")] == [1000, 2000, None, None]
