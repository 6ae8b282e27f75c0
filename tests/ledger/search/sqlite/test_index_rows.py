"""The short ways for what most tables hold give what the long ways give."""

import re
from random import Random

import pytest

from ledger.search.language import moments
from node.app.forms import plates as plate_reader

NOTHING = re.compile("(?!)")


def test_usual_dates(monkeypatch: pytest.MonkeyPatch) -> None:
    rng = Random(1)
    days = [
        f"{rng.randrange(33):02}.{rng.randrange(14):02}.{rng.choice((0, 1, 2024, 2025, 9999)):04}" for _ in range(1500)
    ]
    texts = days + [f"{day} {rng.randrange(26):02}:{rng.randrange(62):02}" for day in days]
    short = list(map(moments.moments, texts))
    monkeypatch.setattr(moments, "_USUAL", NOTHING)
    assert short == list(map(moments.moments, texts))
    assert 1000 < sum(map(bool, short)) < 2900


def test_usual_plates(monkeypatch: pytest.MonkeyPatch) -> None:
    rng = Random(2)
    texts = [
        rng.choice(("", " ")).join((
            f"{rng.randrange(100):02}", rng.choice("AOKNG"), f"{rng.randrange(1000):03}",
            rng.choice(("KG", "OO", "NO", "BC", "TA")),
        ))
        for _ in range(1000)
    ]  # fmt: skip
    short = list(map(plate_reader.plate_written, texts))
    monkeypatch.setattr(plate_reader, "_USUAL_PLATE", NOTHING)
    assert short == list(map(plate_reader.plate_written, texts))
