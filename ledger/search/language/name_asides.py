"""Knows the clauses that officers write beside a name: «Каримов О., белая Нексия, Денов, ул. Навои 5».

The lists need not be complete. `person_text.py` also passes over unknown words after a name that is whole.
"""

import re
from typing import Final

from keys.patterns import LazyPattern
from ledger.search.language import name_words
from ledger.search.language.folding import coarse, fold, words_of
from ledger.search.language.gazetteer import is_kind, named

_CLAUSE_END: Final = LazyPattern(r"[,;()]| [-–—] | (?:на|из|from) |\b\w*\d\w*")
_VEHICLE: Final = LazyPattern(  # folded. Lada, Mercedes and Ford are left out, because people are called so
    r"(?:ne(?:ks|x)i(?:y?a|i|yu)|[ck]obalte?|la[cs]etti|d?[gj]entr[aeu]|matize?|damase?|sparke?|malibu|[ck]aptiv[aeu]"
    r"|tracker|treker|oni(?:x|ks)|chevrolet|shevrole|daewoo|toyot[aeu]|[ck]amr[iy]|hyundai|volvo|s[ck]aniy?a|kamaze?"
    r"|isuzu|jiguli)(?:da)?"
)
_ADDRESS_WORDS: Final = frozenset(
    fold("улица проспект махалля кишлак село шахар шахри ko‘chasi mahallasi mfy qishlog‘i street").split()
)
_PLACE_OR_NAME: Final = frozenset(
    map(
        coarse,
        fold(
            "shirin furqat muborak guliston bo‘ston nishon baxt sharof rashidov "
            "marhamat navbahor gulbahor bektemir tursunzoda"
        ).split(),
    )
)


def split_clauses(text: str) -> list[str]:
    """Split a text at its signs and numbers. The make of a car is a clause of its own."""
    text = re.sub(r"\w+", lambda word: f",{word[0]}," if _VEHICLE.fullmatch(fold(word[0])) else word[0], text)
    return [clause.strip() for clause in _CLAUSE_END.split(text) if any(map(str.isalpha, clause))]


def is_vehicle(clause: str) -> bool:
    return _VEHICLE.fullmatch(fold(clause)) is not None


def is_aside(clause: str) -> bool:
    """Return whether a clause is only a car, an address, a place or a drug."""
    folded = fold(clause)
    words = [word for word in words_of(folded) if word not in name_words.BEFORE_OTHER_WORD]
    if is_vehicle(clause) or folded.startswith("ul.") or not words:
        return True
    if words[0] in _ADDRESS_WORDS or (words[-1] in _ADDRESS_WORDS and len(words) <= 3):
        return True
    known_positions = {position for start, end, _concepts in named(words) for position in range(start, end)}
    other_words = [word for position, word in enumerate(words) if position not in known_positions]
    if not known_positions or any(name_words.is_given_name(word) or coarse(word) in _PLACE_OR_NAME for word in words):
        return False
    has_initial = re.search(r" (?:Г|Ш|G|Sh)\.", clause) is not None  # «Гагарин Г.» is no town
    return all(map(is_kind, other_words)) and not has_initial
