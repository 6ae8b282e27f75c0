"""The phrases of `phrases.toml` are read as it says."""

import tomllib
from pathlib import Path

import pytest

from tests.answers.readers import answer

PHRASES = tomllib.loads(Path(__file__).with_name("phrases.toml").read_text("utf-8-sig"))


@pytest.mark.parametrize("reader", PHRASES)
def test_phrases_are_read(reader):
    faults = []
    for phrase, expected in PHRASES[reader].items():
        reading = answer(reader, phrase)
        if not (reading.startswith("refused:") if expected == "refused" else reading == expected):
            faults.append(f"{phrase}\n  should be: {expected}\n  is: {reading}")
    if faults:
        pytest.fail("\n".join(faults), pytrace=False)
