"""Reads the words by which a laboratory says that it has found no drug, or confirms one."""

import re
from typing import Final, Literal, TypeAlias

from keys.patterns import LazyPattern
from ledger.search.language.folding import fold, words_of

Finding: TypeAlias = Literal["named", "none", "unclear"]

# All patterns are for folded words.
_NEGATIVE: Final = r"negative|otri(?:t?s)atel\w*|manfiy|salbiy"
_DENIAL: Final = LazyPattern(
    rf"no|not|none|nothing|nil|absent|undetected|ne|net|netu|bez|nichego|otsut?stv\w*|{_NEGATIVE}"
    r"|ne(?:obnaruj|viyavl|nayden|narkot)\w*|yoq|emas|hech|(?:topil|aniqlan|hisoblan|kir|bol)ma(?:di|gan|ydi)"
)
_OTHER_DENIAL: Final = LazyPattern(r"\w{3,}ma(?:di|gan|ydi)|ne(?:ustanovl|opredel|issledov|prigod)\w*")
_DRUG: Final = LazyPattern(
    r"drugs?|narcotics?|controlled|psychotropic|narkot\w*|psixotrop\w*|prekursor\w*|zapreshen\w*|kontrolir\w*"
    r"|podkontroln\w*|giyo[hx]vand\w*"
)
_SUBSTANCE: Final = LazyPattern(r"substances?|sredstv\w*|veshestv\w*|modda\w*|vosita\w*")
_RESULT: Final = LazyPattern(r"result|rezultat|natija\w*")
_GENERAL: Final = LazyPattern(
    r"found|detected|present|was|were|is|are|a|any|or|and|obnaruj\w*|viyavl\w*|nayden\w*|yavlya\w*|soderj\w*"
    r"|otnosi\w*|sled\w*|i|ili|k|ix|mavjud|narsa|va|yoki|tarkibida"
)
_CATHINONES: Final = r"\w*cathinone|mephedrone|alpha_pvp|mdpv|methylone"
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
    if words == ["n", "o"] or any(map(_OTHER_DENIAL.fullmatch, (w for w in words if not _DENIAL.fullmatch(w)))):
        return "unclear"  # «н/о» may be "not found" or "not determined"
    others = [word for word in words if not _DENIAL.fullmatch(word)]
    if len(others) == len(words):
        return "named"
    known_patterns = [_GENERAL, _DRUG]
    if any(map(_DRUG.fullmatch, others)):  # "modda aniqlanmadi" may say that the substance was not identified
        known_patterns.append(_SUBSTANCE)
    if any(re.fullmatch(_NEGATIVE, word) for word in words):  # "no result" is no finding
        known_patterns.append(_RESULT)
    return "none" if all(any(pattern.fullmatch(word) for pattern in known_patterns) for word in others) else "unclear"
