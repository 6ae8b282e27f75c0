"""The phrases of `phrases.toml` are read as it says."""

import tomllib
from pathlib import Path

import pytest

from tests.answers.readers import answer

PHRASES = tomllib.loads(Path(__file__).with_name("phrases.toml").read_text("utf-8-sig"))


@pytest.mark.parametrize(("reader", "phrase"), [(reader, phrase) for reader in PHRASES for phrase in PHRASES[reader]])
def test_phrase_is_read(reader, phrase):
    expected, reading = PHRASES[reader][phrase], answer(reader, phrase)
    if not (reading.startswith("refused:") if expected == "refused" else reading == expected):
        pytest.fail(f"{phrase}\n  should be: {expected}\n  is: {reading}", pytrace=False)
