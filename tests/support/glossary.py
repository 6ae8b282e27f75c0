"""Read the translations in `docs/glossary.md`, and find its rejected words in translations."""

import re
from dataclasses import dataclass
from functools import cache

from tests.support.paths import ROOT

_NOT_PROSE = re.compile(r"\{\w*\}|%\(\w+\)\w|--[\w-]+|hamkor [a-z]+")
_APOSTROPHES = str.maketrans("‘’ʻʼ'`ё", "ʻʻʻʻʻʻе")  # U+02BB counts as a letter


@dataclass(frozen=True)
class Term:
    english: str
    uzbek: str
    russian: str
    in_english: re.Pattern[str]
    rejected_everywhere: re.Pattern[str]
    rejected_for_this_term: re.Pattern[str]


@cache
def terms() -> list[Term]:
    lines = (ROOT / "docs" / "glossary.md").read_text().partition("## Translations")[2].splitlines()
    rows = [line.strip("| ").split(" | ") for line in lines if line.startswith("| ")]
    return [_parse_term(*row) for row in rows[1:]]


def rejected_words(english: str, translation: str) -> list[str]:
    """Return "rejected word (term)" for each word in a translation that the glossary rejects."""
    english, translation = _prose(english), _prose(translation)
    found = []
    for term in terms():
        match = term.rejected_everywhere.search(translation)
        if not match and (match := term.rejected_for_this_term.search(translation)):
            match = term.in_english.search(english) and match
        if match:
            found.append(f"{match[0]} ({term.english})")
    return found


def _parse_term(english: str, uzbek: str, russian: str, rejected: str) -> Term:
    stems = "|".join(word.removesuffix("e") for word in english.partition(" (")[0].split(", "))
    words = rejected.split(", ")
    return Term(
        english,
        uzbek,
        russian,
        re.compile(rf"\b({stems})(e|s|es|ed|ing)?\b"),
        _any_of([word for word in words if not word.startswith("(")]),
        _any_of([word.strip("()") for word in words if word.startswith("(")]),
    )


def _any_of(words: list[str]) -> re.Pattern[str]:
    patterns = [word.translate(_APOSTROPHES).replace("-", r"\w*") for word in words]
    return re.compile(rf"\b({'|'.join(patterns) or '(?!)'})\b")


def _prose(text: str) -> str:
    return _NOT_PROSE.sub("…", text).lower().translate(_APOSTROPHES)
