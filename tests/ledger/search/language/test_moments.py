"""Times are read as they are shown, whatever the machine's zone is."""

import time
from collections.abc import Iterator

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from keys.errors import UsageError
from ledger.search.language.moments import span
from ledger.search.query import parse_query
from node.cli.run import _with_hours
from node.cli.terminal.output import print_zone_note
from node.reports.html import when_of
from node.text.formatting import moment, when
from protocol.zone import ZONE_NAME

NOW = 1_773_500_000_000  # 2026-03-14 19:53 in Tashkent
MINUTE, DAY = 60_000, 86_400_000


@pytest.fixture
def far_away(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    with monkeypatch.context() as patched:
        patched.setenv("TZ", "EST5")
        time.tzset()
        yield
    time.tzset()


@given(st.integers(0, 2 * NOW), st.integers(0, 2 * NOW))
@example(NOW, NOW)
@example(NOW - 20 * 3_600_000, NOW)  # yesterday here, today in London
def test_a_time_as_shown_is_the_minute_that_it_was(time_ms: int, now_ms: int) -> None:
    first, after = span("since", when(time_ms), now_ms)
    assert first <= time_ms < after == first + MINUTE
    assert when_of(time_ms) == when(time_ms)
    if time_ms <= now_ms:
        first, after = span("since", moment(time_ms, now_ms), now_ms)
        assert first <= time_ms < after


@pytest.mark.parametrize(
    ("text", "first", "size_ms"),
    [
        ("2026-03-14", 1_773_428_400_000, DAY), ("20260314", 1_773_428_400_000, DAY),
        ("14.03.2026", 1_773_428_400_000, DAY), ("14 mart 2026", 1_773_428_400_000, DAY),
        ("2026-03-14 19:53", 1_773_499_980_000, MINUTE), ("2026-03-14T19:53", 1_773_499_980_000, MINUTE),
        ("2026-03-14T14:53:20Z", NOW, 1000), ("2026-03-14T19:53:20+05:00", NOW, 1000),
        ("19:53", 1_773_499_980_000, MINUTE), ("19:54", 1_773_500_040_000 - DAY, MINUTE),
        ("2026", 1_767_207_600_000, 365 * DAY), ("2026-02", 1_769_886_000_000, 28 * DAY), ("3d", NOW - 3 * DAY, 1),
    ],
)  # fmt: skip
def test_a_time_is_as_long_as_it_is_exact(text: str, first: int, size_ms: int) -> None:
    assert span("since", text, NOW) == (first, first + size_ms)


@pytest.mark.parametrize("text", ["", "25:00", "2026-13-01", "2026-02-30 10:00", "soon", "²d", "9999", "99999999d"])
def test_what_is_no_time_is_refused(text: str) -> None:
    with pytest.raises(UsageError, match="is not a valid time"):
        span("since", text, NOW)


def test_a_date_that_may_be_two_is_not_guessed() -> None:
    with pytest.raises(UsageError, match="2026-02-01, 2026-01-02"):
        span("since", "01/02/2026", NOW)


def test_the_hour_after_a_day_belongs_to_it() -> None:
    query = parse_query("denov since:2026-03-14 10:00 until:2026-03-14 19:53 konvoy", NOW)
    assert (query.since_ms, query.until_ms) == (1_773_464_400_000, 1_773_500_040_000)
    assert query.exact == parse_query("denov konvoy", NOW).exact
    assert parse_query("since:2026-03 10:00", NOW).exact
    assert _with_hours(["as-of", "imt-4", "2026-03-14", "22:40", "find", "x"])[2] == "2026-03-14 22:40"
    assert _with_hours(["x", "--since=2026-03-14", "22:40", "22:41"]) == ["x", "--since=2026-03-14 22:40", "22:41"]
    assert _with_hours(["comment", "3f", "at 22:40"]) == ["comment", "3f", "at 22:40"]


@pytest.mark.usefixtures("far_away")
def test_where_the_clock_on_the_wall_differs_the_zone_is_named(capsys: pytest.CaptureFixture[str]) -> None:
    assert when(NOW) == "2026-03-14 19:53"
    print_zone_note()
    assert ZONE_NAME in capsys.readouterr().err
    print_zone_note()  # nothing was shown since
    assert not capsys.readouterr().err


def test_where_it_does_not_nothing_is_said(capsys: pytest.CaptureFixture[str]) -> None:
    when(NOW)
    print_zone_note()
    assert not capsys.readouterr().err
