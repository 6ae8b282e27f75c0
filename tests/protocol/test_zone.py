"""A time reads the same on every supported Python, wherever it is read."""

import pytest

from keys.errors import UsageError
from ledger.records.field_values import time_ms
from ledger.search.language.moments import span
from node.app.forms.normalize import local_time
from protocol.schema_fast_path import is_time
from protocol.zone import ZONE_NAME, local, parse_iso


@pytest.mark.parametrize(
    ("text", "meaning"),
    [
        ("2026-03-14", "2026-03-14T00:00:00"),
        ("2026-03-14 21", "2026-03-14T21:00:00"),
        ("2026-03-14T21:15+05", "2026-03-14T21:15:00+05:00"),
        ("2026-03-14 21:15:07 -0330", "2026-03-14T21:15:07-03:30"),
        ("2026-03-14t21:15:07,123456789Z", "2026-03-14T21:15:07.123456+00:00"),
        ("20260314T211507Z", "2026-03-14T21:15:07+00:00"),
        ("2026-W11-6", "2026-03-14T00:00:00"),
    ],
)
def test_iso_time_is_read(text: str, meaning: str) -> None:
    assert parse_iso(text).isoformat() == meaning


@pytest.mark.parametrize("clock", ["21,15", "21:15.5", "24:00", "24:00:00", "21:15:07.", "21:15:07:30"])
def test_time_that_pythons_read_differently_is_no_time(clock: str) -> None:
    assert local_time(f"2026-03-14T{clock}+05:00", 0) == f"2026-03-14T{clock}+05:00"
    assert time_ms(f"2026-03-14T{clock}+05:00") is None
    assert not is_time(f"2026-03-14T{clock}+05:00")
    with pytest.raises(UsageError, match="not a valid time"):
        span("since", f"2026-03-14T{clock}+05:00", 0)


def test_hour_with_a_comma_is_not_signed_as_a_fraction_of_a_second() -> None:
    assert local_time("2026-03-14 21,15", 0) == "2026-03-14 21,15"


def test_zone_has_its_name_and_its_last_second() -> None:
    assert ZONE_NAME == "UTC+05:00"
    assert local(1 << 62).isoformat() == "9999-12-31T23:59:59+05:00"
