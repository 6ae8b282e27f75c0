"""Finds the units or agencies that a person means by "customs", «таможня» or "imt 5", without asking."""

from collections.abc import Iterable, Mapping
from typing import Final

from ledger.authority.units import owner_of
from ledger.search.language.folding import fold, words_of

_SYNONYMS: Final = (  # an agency's title is in one language, but its colleagues speak three
    "customs таможня таможенный гтк bojxona dbq",
    "police interior internal полиция милиция внутренних мвд politsiya militsiya ichki iiv",
    "security безопасности сгб xavfsizlik dxx",
    "border пограничники пограничные chegara",
    "hq headquarters штаб shtab",
)
_STEM_LETTERS: Final = 5  # words that begin with this many equal letters may differ only in their endings
_ENDING_LETTERS: Final = 2  # of the shorter one; with more, "Interpol" would be "internal"


def match_agencies(phrase: str, titles: Mapping[str, str]) -> list[str]:
    """Return the codes of the agencies with this title, or else that match its every word. `titles` is by code."""
    same_title = [code for code, title in titles.items() if _fold_words(title) == _fold_words(phrase) != []]
    return same_title or [code for code, title in titles.items() if _matches(phrase, f"{code} {title}")]


def match_units(phrase: str, units: Mapping[str, str], agencies: Mapping[str, str]) -> list[str]:
    """Return the units with this name in any script, or else those that match every word. The maps give titles by name.

    An agency's title also matches the units that are named after it, such as scc-hq, but no joint team.
    """
    if phrase.casefold() in units:
        return [phrase.casefold()]
    if same_name := [unit for unit in units if "".join(_fold_words(unit)) == "".join(_fold_words(phrase))]:
        return same_name
    return [
        unit
        for unit, title in units.items()
        if _matches(phrase, f"{unit} {title} {agencies.get(owner_of(unit, agencies) or '', '')}")
    ]


def is_agency_word(word: str) -> bool:
    """Return whether a word says what kind of agency is meant, as «таможня» does and "state" does not."""
    return any(_is_among(fold(word), _fold_words(group)) for group in _SYNONYMS[:-1])


def _fold_words(text: str) -> list[str]:
    return words_of(fold(text))


def _matches(phrase: str, names: str) -> bool:
    """Return whether each word of the phrase is among the words of `names` or their synonyms."""
    name_words = _fold_words(names)
    for group in map(_fold_words, _SYNONYMS):
        name_words += group if any(_is_among(word, name_words) for word in group) else []
    typed_words = _fold_words(phrase)
    return bool(typed_words) and all(_is_among(word, name_words) for word in typed_words)


def _is_among(word: str, candidates: Iterable[str]) -> bool:
    """Return whether a word equals one of the candidates, or differs from it only in its ending."""
    return any(word == candidate or (word.isalpha() and _share_a_stem(word, candidate)) for candidate in candidates)


def _share_a_stem(word: str, other: str) -> bool:
    stem_length = max(_STEM_LETTERS, min(len(word), len(other)) - _ENDING_LETTERS)
    return word[:stem_length] == other[:stem_length]
