"""The histories find each fault of `faults.txt` when it is put into the product."""

from pathlib import Path

import pytest

from tests.histories.machine import LONG_RUN_SEEDS, play
from tests.support.paths import ROOT
from tests.support.planting import expect_failure, plant


def read_faults():
    file = ""
    for line in Path(__file__).with_name("faults.txt").read_text().splitlines():
        if line.startswith("["):
            file = line.strip("[]")
        elif line and not line.startswith("#"):
            name, seed, right, wrong = line.split("  ::  ")
            yield pytest.param(file, int(seed), right, wrong, id=name)


@pytest.mark.parametrize(("file", "seed", "right", "wrong"), list(read_faults()))
def test_the_fault_quotes_a_line_that_exists(file, seed, right, wrong):
    assert seed in LONG_RUN_SEEDS
    assert right in (ROOT / file).read_text()
    assert right != wrong


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.parametrize(("file", "seed", "right", "wrong"), list(read_faults()))
def test_a_history_finds_the_fault(file, seed, right, wrong, monkeypatch):
    """A history of the long run, which passes without the fault, fails with it."""
    plant(file, right, wrong, monkeypatch)
    expect_failure(play, seed, LONG_RUN_SEEDS)
