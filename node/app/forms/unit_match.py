"""Which units or agencies a person means by "customs", «таможня» or "imt 5 va imt 6". Nothing here asks or prints."""

import re
from collections.abc import Iterable, Mapping
from os.path import commonprefix
from typing import Final

from ledger.authority.units import owner_of
from ledger.search.language.folding import fold, words_of

AND: Final = frozenset({"and", "и", "va", "ва", "hamda", "ҳамда", "&", "+"})
_SAME: Final = (  # an agency's title is in one language, and its colleagues speak three
    "customs таможня таможенный bojxona",
    "police interior internal полиция милиция внутренних мвд politsiya militsiya ichki iiv",
    "security безопасности сгб xavfsizlik dxx",
    "border пограничники пограничные chegara",
    "hq headquarters штаб shtab",
)
_STEM_LETTERS: Final = 5  # words that begin with so many equal letters differ only in their endings


def phrases(text: str) -> list[str]:
    """The parts of a list, between commas and words for "and"."""
    words = ["," if word.casefold() in AND else word for word in re.findall(r"[,;]|[^\s,;]+", text)]
    return [part.strip() for part in re.split("[,;]", " ".join(words)) if part.strip()]


def agencies_called(phrase: str, titles: Mapping[str, str]) -> list[str]:
    """The codes of the agencies that every word fits. titles: by code."""
    return [code for code, title in titles.items() if _fits(phrase, f"{code} {title}")]


def units_called(phrase: str, units: Mapping[str, str], agencies: Mapping[str, str]) -> list[str]:
    """The units of that name in any script; else those that every word fits. Both maps have titles, by name.

    An agency's title stands for the units that are named for it, as scc-hq, and for no joint team.
    """
    if phrase.casefold() in units:
        return [phrase.casefold()]
    if same := [unit for unit in units if "".join(_words(unit)) == "".join(_words(phrase))]:
        return same
    return [
        unit
        for unit, title in units.items()
        if _fits(phrase, f"{unit} {title} {agencies.get(owner_of(unit, agencies) or '', '')}")
    ]


def _words(text: str) -> list[str]:
    return words_of(fold(text))


def _fits(phrase: str, names: str) -> bool:
    known = _words(names)
    for group in map(_words, _SAME):
        known += group if any(_is_among(word, known) for word in group) else []
    typed = _words(phrase)
    return bool(typed) and all(_is_among(word, known) for word in typed)


def _is_among(word: str, known: Iterable[str]) -> bool:
    stem = _STEM_LETTERS if word.isalpha() else len(word) + 1
    return any(word == one or len(commonprefix([word, one])) >= stem for one in known)  # noqa: RUF071
