"""The page warns of the same things as the terminal when it searches, shows and counts."""

import io
import json
from collections.abc import Iterator
from contextlib import redirect_stderr, redirect_stdout
from html import unescape

import pytest

from node.cli import main
from tests.support.page_world import Units, Window, entered_window, running_units

pytestmark = pytest.mark.live


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("reading"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        patch.setenv("COLUMNS", "300")
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


def on_terminal(units: Units, *words: str) -> str:
    screen = Terminal()
    with redirect_stdout(screen), redirect_stderr(screen):
        main(["--home", str(units.nodes["tosheva"].home.path), "--lang", "en", *words])
    return screen.getvalue()


def on_page(window: Window, address: str) -> str:
    content = unescape(window.get(address).partition("<main")[2].partition("</main>")[0])
    assert "hamkor " not in content
    assert "--why" not in content
    return content


@pytest.mark.medium
def test_alert_in_force_is_not_lost_behind_newer_matches(units: Units, window: Window) -> None:
    alert = units.write("karimov", "alert", "send", "--to=imt-4", "--target=Saidov Rustam", "Armed. Detain him.")
    people = units.folder / "people.jsonl"
    people.write_text("\n".join(json.dumps({"names": [f"Saidov Number{number}"]}) for number in range(45)))
    units.write("karimov", "add", "person", "--file", str(people))
    assert "ALERTS IN FORCE that are not shown: 1" in on_terminal(units, "find", "Saidov")
    content = on_page(window, window.send("/find", {"words": "Saidov"}))
    assert content.index(alert[:7]) < content.index("Saidov Number")


@pytest.mark.medium
def test_search_warns_of_a_dead_link(units: Units, window: Window, monkeypatch: pytest.MonkeyPatch) -> None:
    links = {"answering": 1, "silent": [{"name": "scc-hq", "heard_ms": 0}], "resting": [], "not_heard": []}
    monkeypatch.setattr("node.app.network.freshness.send", lambda _node, _request: links)
    warning = "NO ANSWER from scc-hq since"
    assert warning in on_terminal(units, "find", "Nobody")
    assert warning in on_page(window, window.send("/find", {"words": "Nobody"}))


@pytest.mark.medium
def test_mistyped_id_gets_the_nearest_one(units: Units, window: Window) -> None:
    record = units.write("karimov", "add", "case", "title=Mistyped")
    mistyped = record[:9] + ("0" if record[9] != "0" else "1")
    suggestion = f"the nearest id is {record[:10]}"
    assert suggestion in on_terminal(units, "show", mistyped)
    assert suggestion in on_page(window, f"/r/{mistyped}")


def test_record_says_that_its_review_is_due(units: Units, window: Window) -> None:
    record = units.write("karimov", "add", "case", "title=Old", "handling.review_at=2020-01-01T00:00:00Z")
    advice = f"(hamkor --home {units.nodes['tosheva'].home.path} review keep {record[:7]}, or erase)"
    assert advice in on_terminal(units, "show", record)
    assert "review due since" in on_page(window, f"/r/{record}")


def test_history_says_that_a_seal_differed(units: Units, window: Window) -> None:
    exhibit = units.write("tosheva", "add", "evidence", "exhibit_no=4-1", "object=a bag", "seal_no=A1")
    units.write("tosheva", "evidence", "give", exhibit, "--to=oct", "--seal=A1", "--mass=10", "--reason=analysis")
    units.write("karimov", "evidence", "take", exhibit, "--seal=B2", "--mass=10")
    warning = "the seal differs: given A1, taken B2"
    assert warning in on_terminal(units, "show", exhibit)
    assert warning in on_page(window, f"/r/{exhibit}")


def test_record_under_an_erasure_order_shows_the_order_and_no_content(units: Units, window: Window) -> None:
    record = units.write("karimov", "add", "case", "title=Termiz")
    units.run("karimov", "erase", record, "--ground=unfounded", "--reason=entered by mistake", "--yes")
    content = on_page(window, f"/r/{record}")
    assert "entered by mistake" in content
    assert "Termiz" not in content


@pytest.mark.medium
def test_figures_say_that_similar_reports_count_twice(units: Units, window: Window) -> None:
    fields = ("seized_at=yesterday 12:00", "place=Termiz", "region=UZ-SU", "items=geroin 2 kg kukun")
    for officer in ("karimov", "tosheva"):
        units.write(officer, "add", "seizure", *fields, "vehicles=01A777BC")
    warning = "They are counted twice until both units answer"
    assert f"{warning} (hamkor same)" in on_terminal(units, "stats", "since:30d")
    assert warning in on_page(window, "/picture?since=7d")
