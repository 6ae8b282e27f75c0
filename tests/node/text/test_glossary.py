"""One word for one thing: the translations and the exercises follow `docs/glossary.md`."""

import tomllib
from collections.abc import Iterator

import pytest

from tests.support.catalogues import LANGUAGES, english, forms, translated
from tests.support.glossary import rejected_words, terms
from tests.support.paths import ROOT


def exercise_texts(value: object, code: str) -> Iterator[tuple[str, str]]:
    """Yield (English, translation) for each text in an exercise's file."""
    if isinstance(value, dict) and isinstance(value.get(code), str):
        yield value.get("en", ""), value[code]
    elif isinstance(value, dict | list):
        for part in value.values() if isinstance(value, dict) else value:
            yield from exercise_texts(part, code)


@pytest.mark.medium
@pytest.mark.parametrize("code", LANGUAGES)
def test_translations_use_each_term_and_no_rejected_word(code: str) -> None:
    pairs = [(english(message), form) for message in translated(code) if message.id for form in forms(message)]
    assert {text: words for source, text in pairs if (words := rejected_words(source, text))} == {}
    everything = " ".join(text for _english, text in pairs).lower()
    chosen = [term.uzbek if code == "uz" else term.russian for term in terms()]
    assert len(chosen) >= 40
    assert [word for word in chosen if word[: max(4, len(word) - 4)] not in everything] == []


@pytest.mark.parametrize("code", LANGUAGES)
def test_exercises_use_no_rejected_word(code: str) -> None:
    files = [tomllib.loads(path.read_text()) for path in (ROOT / "sim" / "exercise" / "cases").glob("*.toml")]
    pairs = list(exercise_texts(files, code))
    assert pairs
    assert {text: words for english, text in pairs if (words := rejected_words(english, text))} == {}


@pytest.mark.parametrize(
    ("english", "translation", "is_rejected"),
    [
        ("about alerts", "об ОПОВЕЩЕНИЯХ", True),
        ("of the seizures", "Musodaralarning", True),
        ("operations overlap", "operatsiyalar to'qnashmoqda", True),
        ("the report", "в отчете", True),
        ("plates", "номерных знаков", True),
        ("Close the case", "Закройте дело", True),
        ("locked", "Выйти", True),
        ("leave", "Выйти", False),
        ("the whole ledger", "весь реестр", False),
        ("{region}", "{viloyat}", False),
    ],
)
def test_rejected_word_is_found_in_any_form(english: str, translation: str, is_rejected: bool) -> None:
    assert bool(rejected_words(english, translation)) == is_rejected
