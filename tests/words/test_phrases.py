"""The phrases of `phrases.toml` are read as it says."""

import tomllib
from pathlib import Path

import pytest

from tests.answers.readers import answer

PHRASES = tomllib.loads(Path(__file__).with_name("phrases.toml").read_text("utf-8-sig"))


@pytest.mark.parametrize(("reader", "phrase"), [(reader, phrase) for reader in PHRASES for phrase in PHRASES[reader]])
def test_phrase_is_read(reader, phrase):
    reading = answer(reader, phrase)
    if reading != PHRASES[reader][phrase]:
        pytest.fail(f"{phrase}\n  should be: {PHRASES[reader][phrase]}\n  is: {reading}", pytrace=False)
