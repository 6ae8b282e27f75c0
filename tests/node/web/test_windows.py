"""The page under load: a slow request holds up no other window, and long lists are counted instead of loaded."""

from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from threading import Event
from typing import Any

import pytest

from node.web.app import ADDRESSES, READING_FORMS
from node.web.screens import cases
from protocol.body import encode_record
from tests.support.cluster import HANGS_S, seeded
from tests.support.page_world import Units, Window, running_units, serving

pytestmark = pytest.mark.live


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("windows"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        running.write("tosheva", "add", "case", "title=The Denov route")
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with serving(units) as served:
        yield served.window


@contextmanager
def slow_cases(window: Window, monkeypatch: pytest.MonkeyPatch) -> Iterator[Future[str]]:
    """Request the list of cases, and keep it from being answered until the block ends."""
    has_read, may_go_on, list_cases = Event(), Event(), cases.list_cases

    def list_slowly(*arguments: Any, **options: Any) -> Any:
        listed = list_cases(*arguments, **options)
        has_read.set()
        may_go_on.wait()
        return listed

    monkeypatch.setattr(cases, "list_cases", list_slowly)
    assert window.enter().status == 200
    with ThreadPoolExecutor(1) as other_window:
        screen = other_window.submit(window.get, "/cases")
        try:
            assert has_read.wait(HANGS_S)
            yield screen
        finally:
            may_go_on.set()


@pytest.mark.medium
def test_other_windows_are_answered_during_a_slow_request(window: Window, monkeypatch: pytest.MonkeyPatch) -> None:
    with slow_cases(window, monkeypatch) as screen:
        assert "The Denov route" in window.get(window.send("/find", {"words": "Denov"}))
        assert window.send("/language", {"language": "en", ":back": "/board"}) == "/board"
        assert not screen.done()
    assert "The Denov route" in screen.result()


@pytest.mark.medium
def test_what_was_read_before_the_page_was_locked_is_not_shown(window: Window, monkeypatch: pytest.MonkeyPatch) -> None:
    with slow_cases(window, monkeypatch) as screen:
        window.send("/lock")
    assert "The Denov route" not in screen.result()
    assert 'action="/enter"' in screen.result()


def test_every_form_that_only_reads_has_an_address() -> None:
    assert ADDRESSES.keys() >= READING_FORMS


@pytest.mark.medium
def test_duties_that_are_not_drawn_are_counted_on_every_screen(units: Units, window: Window) -> None:
    alert = encode_record("alert", {"kind": "alert", "to": ["imt-4"], "instruction": "Stop it."})
    question = encode_record("rfi", {"to": ["imt-4"], "question": "Whose?", "urgency": "routine"})
    units.cluster.write(units.nodes["tosheva"], seeded("karimov"), [alert] * 27 + [question] * 43)
    assert window.enter().status == 200
    assert "<title>(70) " in window.get("/frame")
    now, handover, board = map(window.get, ("/", "/handover", "/board"))
    assert "<title>(70) " in now
    assert (now.count('id="alarm-'), now.count('id="question-'), now.count('id="new-')) == (10, 10, 0)
    assert all(f"shown: 10 of {count}" in now for count in (27, 43))
    assert all(f"shown: 12 of {count}" in handover for count in (27, 43))
    assert all(f"shown: 20 of {count}" in board for count in (27, 43))
    assert window.get("/?all=1").count('id="question-') == window.get("/board?all=1").count('id="question-') == 43
