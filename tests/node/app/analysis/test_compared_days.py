"""Which days a period is compared with."""

from datetime import date

import pytest

from node.app.analysis.periods import choose_period


@pytest.mark.parametrize(
    ("kind", "first", "last", "today", "expected"),
    [
        ("month", "2026-12-09", "2026-12-09", "2026-12-26", "since:2026-11-01 until:2026-11-26"),
        ("month", "2026-03-01", "2026-03-01", "2026-03-30", "since:2026-02-01 until:2026-02-28"),
        ("month", "2026-02-01", "2026-02-01", "2026-12-26", "since:2026-01-01 until:2026-01-31"),
        ("quarter", "2026-02-01", "2026-02-01", "2026-02-10", "since:2025-10-01 until:2025-11-10"),
        ("year", "2028-01-01", "2028-01-01", "2028-02-29", "since:2027-01-01 until:2027-02-28"),
        ("dates", "2026-03-11", "2026-03-20", "2026-12-26", "since:2026-03-01 until:2026-03-10"),
        ("dates", "2026-03-11", "2026-03-20", "2026-03-12", "since:2026-03-09 until:2026-03-10"),
    ],
)
def test_running_period_is_compared_with_as_much_of_the_one_before(
    kind: str, first: str, last: str, today: str, expected: str
) -> None:
    period = choose_period(kind, *map(date.fromisoformat, (first, last, today)))
    assert period.compared_days(date.fromisoformat(today)).query == expected
