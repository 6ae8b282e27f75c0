"""Whatever happens to people, keys and units, what a unit did remains its own."""

from pathlib import Path

import pytest

from tests.histories.personnel import play


@pytest.fixture(autouse=True)
def _in_new_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.mark.history
@pytest.mark.medium
@pytest.mark.live
def test_past_stays_after_a_move() -> None:
    play(1, actions=0, events=("move",))


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.parametrize("number", range(2, 8))
def test_past_stays_after_any_events(number: int) -> None:
    play(number)
