"""Doubt takes one line, and names only what can affect the answer. `test_doubt_law.py` tries every command."""

import json
import sys
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from keys.errors import OtherReleaseError, UsageError
from ledger.search.reviews import day_of
from node.api.calls.search import WatchRequest
from node.api.errors import error_from_value, error_value
from node.api.incomplete import REASONS, Claim, Coverage
from node.api.request import follow
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.cli.views.gaps import StreamDoubts, doubt_lines
from node.text.coverage import explain_doubts
from node.text.i18n import use
from tests.support.office import SECRET, Office
from tests.support.page_world import serving_home
from tests.support.past import DAY_MS

ALERT = ("add", "alert", "kind=alert", "status=actual", "to=unit-0", "instruction=Stop")
Later = Callable[[int], None]


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Office:
    """A lone node whose alerts are hidden in 91 days. Only that of 01A111AA is in force by then."""
    office, now_ms = Office(tmp_path_factory.mktemp("doubt"), nodes=1), time.time_ns() // 10**6
    due = f"handling.review_at={day_of(now_ms + DAY_MS)}"
    office.write(0, *ALERT, "targets=01A111AA", due, by=0)
    office.write(0, *ALERT, "targets=01A222AA", due, f"valid_until={day_of(now_ms + 80 * DAY_MS)} 12:00", by=0)
    office.ok(0, "retract", office.write(0, *ALERT, "targets=01A333AA", due, by=0), "a mistake", by=0)
    office.write(0, "add", "vehicle", "plate=01A444AA", due, by=0)
    return office


@pytest.fixture
def later(monkeypatch: pytest.MonkeyPatch) -> Later:
    now_ns = time.time_ns()
    return lambda days: monkeypatch.setattr(time, "time_ns", lambda: now_ns + days * DAY_MS * 10**6)


@pytest.mark.medium
def test_a_healthy_node_has_no_doubt(office: Office) -> None:
    assert office.run(0, "wanted")[2] == ""
    assert "coverage" not in office.json(0, "find", "01A111AA")


def test_the_first_screen_warns_a_month_before_an_alert_lapses(office: Office, later: Later) -> None:
    later(55)
    assert "lapse" not in office.ok(0)
    later(65)
    assert office.ok(0).count("alert lapses on") == 1


def test_only_hidden_records_that_could_be_in_the_answer_are_counted(office: Office, later: Later) -> None:
    later(95)
    for words, count in (("wanted",), 1), (("find", "type:vehicle"), 1), (("find", "01A111AA"), 4), (("stats",), 0):
        answer = json.loads(office.run(0, *words, "--json")[1])
        assert answer.get("coverage", {}).get("unreviewed", 0) == count, words
    assert office.run(0, "wanted")[2].startswith("nothing found in the records that could be searched\nhidden from")


@pytest.mark.medium
@pytest.mark.live
def test_the_page_warns_too(office: Office, later: Later, tmp_path: Path) -> None:
    later(65)
    with serving_home(office.nodes[0].home, office.keys[0], tmp_path) as served:
        served.window.send(
            "/enter", {"officer": office.cluster.officers[0].public.hex(), ":passphrase": SECRET.decode()}
        )
        assert served.window.get("/").count("alert lapses on") == 1


@pytest.mark.medium
def test_no_overlap_is_not_claimed_while_the_key_is_locked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    office = Office(tmp_path, nodes=1)
    operation = "kind=search", "window.from=2036-03-14 22:00", "window.to=2036-03-15 06:00", "lead_unit=unit-1"
    area = "area.point.latitude=38.41", "area.point.longitude=67.95", "area.radius_m=2000"
    office.ok(0, "add", "operation", *operation, *area, "--to=officer 0", "--yes", by=1)
    assert json.loads(office.run(0, "op", "list", "--json")[1])["answer"] == "none"
    monkeypatch.setenv("HAMKOR_KEY", str(office.keys[0]))
    assert json.loads(office.run(0, "op", "list", "--json")[1])["answer"] == "unknown"


@pytest.mark.medium
@pytest.mark.live
def test_a_watch_says_what_it_cannot_search(tmp_path: Path) -> None:
    office = Office(tmp_path, nodes=1)
    office.write(0, "add", "vehicle", "plate=01A111AA", "handling.tlp=AMBER", by=0)
    office.cluster.start()
    try:
        session = Session(command="watch", home_option=office.nodes[0].home.path, key_option=office.keys[0])
        with open_reading(session) as node:
            stream = follow(node, WatchRequest(words="01A111AA", tell_behind=True))
            assert next(stream).get("marked_left_out") == 1
            office.ok(0, "add", "vehicle", "plate=01A111AA", "--to=officer 0", "--yes", by=1)
            assert next(stream).get("locked")
    finally:
        office.cluster.stop()


def every_doubt() -> Coverage:
    coverage = Coverage()
    coverage.add_notes({"behind": {"missing": 3, "why": ""}, "damaged": {"skipped": 2}, "clock": {"now_ms": 0}})
    coverage.add_answer("find", {"marked_left_out": 4, "closed": 5, "sealed_unread": 9})
    coverage.locked = 2
    coverage.claims(Claim.ALL)
    return coverage


@pytest.mark.parametrize("language", ["en", "uz", "ru"])
def test_many_reasons_take_one_line_of_a_terminal(monkeypatch: pytest.MonkeyPatch, language: str) -> None:
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    monkeypatch.setenv("COLUMNS", "80")
    use(language)
    [line] = doubt_lines(every_doubt())
    assert len(line.text) <= 80
    assert line.text.endswith("(--explain)")
    assert len(doubt_lines(every_doubt(), explain=True)) == 7


def test_a_match_that_was_found_is_not_doubted_for_what_others_have_sealed() -> None:
    coverage = Coverage()
    coverage.add_answer("find", {"marked_left_out": 0, "sealed_unread": 9})
    coverage.claims(Claim.MATCHES)
    assert explain_doubts(coverage) == []
    coverage.claims(Claim.ALL)
    assert coverage.reasons() == {"sealed": 9}


def test_a_stream_names_a_reason_once_each_time_that_it_appears(capsys: pytest.CaptureFixture[str]) -> None:
    coverage = Coverage()
    doubts, lines = StreamDoubts(coverage, REASONS), []
    for is_wrong in (False, True, True, False, True):
        coverage.add_notes({"clock": {"now_ms": 0}} if is_wrong else {})
        doubts.print_new()
        lines.append(capsys.readouterr().err.count("clock is wrong"))
    assert lines == [0, 1, 0, 0, 1]


def test_only_an_unknown_request_may_be_taken_for_an_older_node() -> None:
    unknown = UsageError("unknown request 'news'; command line and node differ in version")
    assert isinstance(error_from_value(error_value(unknown)), OtherReleaseError)
    assert not isinstance(error_from_value(error_value(UsageError("the signature is wrong"))), OtherReleaseError)
