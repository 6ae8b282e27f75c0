"""After any history, every output of every node says what the model says."""

import pytest

from node.app.tables.export_formats import FORMATS
from tests.histories.machine import LONG_RUN_SEEDS, play
from tests.histories.model import Event, View
from tests.histories.outputs import CHECKS, EXPORT_CHECKS, contentless_requests
from tests.histories.page import list_unknown_screens
from tests.support.request_table import REQUESTS


def test_every_output_is_compared() -> None:
    view = View("mia-hq", [Event("00", "create", "Karimov", "00", frozenset(), "seizure", {})])
    assert sorted([*CHECKS, *contentless_requests(view)]) == sorted(REQUESTS)
    assert EXPORT_CHECKS.keys() == FORMATS.keys()
    assert not list_unknown_screens()


@pytest.mark.history
@pytest.mark.slow
@pytest.mark.live
def test_outputs_follow_a_few_histories() -> None:
    play(0, steps=7)


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.parametrize("seed", LONG_RUN_SEEDS)
def test_outputs_follow_many_histories(seed: int) -> None:
    play(seed)
