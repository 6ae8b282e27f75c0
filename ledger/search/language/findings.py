"""Reads the words by which a laboratory says that it has found no drug, or confirms one."""

import re
from typing import Final, Literal

from ledger.search.language.folding import fold, words_of
from ledger.search.language.word_lists import WordPattern, is_listed

type Finding = Literal["named", "none", "unclear"]

_OTHER_DENIAL: Final = WordPattern(r"\w{3,}ma(?:di|gan|ydi)|@finding.unclear")  # "tekshirilmadi", «неустановлено»
CATHINONES: Final = ("alpha_pvp", "mephedrone", "mdpv")  # those that are seized under a name of their own
_CATHINONES: Final = "|".join((*CATHINONES, r"\w*cathinone", "methylone"))  # a laboratory names more
_CANNABINOIDS: Final = r"synthetic_cannabinoid|\w*(?:inaca|pica|mica|bica)\w*|jwh\w*"
_CONFIRMED_BY: Final = {  # an officer names a plant or a family, and a laboratory the substance in it
    **dict.fromkeys(("cannabis", "hashish", "cannabis_oil"), "thc"),
    **dict.fromkeys(("opium", "poppy", "poppy_straw"), "morphine|codeine"),
    "khat": "cathinone",
    "ephedra": "(?:pseudo)?ephedrine",
    "benzodiazepine": r"\w+(?:azepam|azolam)",
    "barbiturate": r"\w*barbital",
    "precursor": "acetic_anhydride|potassium_permanganate|(?:pseudo)?ephedrine",
    "synthetic_cathinone": _CATHINONES,
    "synthetic_cannabinoid": _CANNABINOIDS,
    "nps": f"{_CATHINONES}|{_CANNABINOIDS}",
}


def confirms(found: str, seized: str) -> bool:
    """Return whether the code of a result agrees with that of a seized drug."""
    return found == seized or (seized in _CONFIRMED_BY and re.fullmatch(_CONFIRMED_BY[seized], found) is not None)


def read_finding(text: str) -> Finding:
    """Return whether a result's words or code name a substance, say that there is no drug, or deny something else.

    >>> [read_finding(text) for text in ("sugar", "наркотики не обнаружены", "вещество не установлено", "not heroin")]
    ['named', 'none', 'unclear', 'unclear']
    """
    words = words_of(fold(text.replace("_", " ")))
    others = [word for word in words if not _is_denial(word)]
    if words == ["n", "o"] or any(map(_OTHER_DENIAL.fullmatch, others)):
        return "unclear"  # «н/о» may be "not found" or "not determined"
    if len(others) == len(words):
        return "named"
    known_groups = ["finding.general", "finding.drug", "and", "or"]
    if any(is_listed(word, "finding.drug") for word in others):  # "modda aniqlanmadi" may mean "not identified"
        known_groups.append("finding.substance")
    if any(is_listed(word, "negative_result") for word in words):  # "no result" is no finding
        known_groups.append("finding.result")
    return "none" if all(is_listed(word, *known_groups) for word in others) else "unclear"


def _is_denial(word: str) -> bool:
    stem, _ma, ending = word.rpartition("ma")  # "topilmadi"
    is_denied_verb = ending in ("di", "gan", "ydi") and is_listed(stem, "finding.denied_verb")
    return is_denied_verb or is_listed(word, "finding.denial", "negative_result")
