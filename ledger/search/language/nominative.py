"""Puts a name that stands in a sentence, as in «задержать Норматова Шухрата», into the form that a document has.

Only a word that can be nothing else proves a case: «Норматова» alone may be a woman, but «Шухрата» is no given name.
"""

import re
from collections.abc import Sequence
from typing import Final

from ledger.search.language.folding import fold
from ledger.search.language.name_words import is_given_name, is_surname

_UZBEK_ENDING: Final = re.compile(r"(?:ning|ni|ga|dan|нинг|ни|га|дан)$")
_GIVEN_NAME_ENDINGS: Final = (  # an ending, and what the name may have in its place
    ("ом", ""), ("ем", "й"), ("ем", "ь"), ("ой", "а"), ("ей", "я"), ("а", ""), ("я", "й"), ("я", "ь"), ("у", ""),
    ("у", "а"), ("ю", "й"), ("ю", "я"), ("е", ""), ("е", "а"), ("ы", "а"), ("и", "я"),
)  # fmt: skip
_OF_MAN: Final = re.compile(r"(ов|ев|ёв|ин|вич)(?:а|у|ым|ем|е)$")
_OF_WOMAN: Final = re.compile(r"(ов|ев|ёв|ин|вн)(?:у|ой|ы|е)$")
_MAY_BE_WOMAN: Final = re.compile(r"и[^аеиоуыэюя]а$")  # Arabic names have such pairs as Карим and Карима
_DECLINED_SON: Final = re.compile(r"вич(?:а|у|ем|е)$")


def to_nominative(words: Sequence[str]) -> list[str]:
    """Return the words of one name without their case endings, as far as those are certain.

    >>> to_nominative(["Норматова", "Шухрата"]), to_nominative(["Норматова", "Дилноза"])
    (['Норматов', 'Шухрат'], ['Норматова', 'Дилноза'])
    """
    words = [_without_uzbek_ending(word) for word in words]
    has_son = any(map(_DECLINED_SON.search, words))
    given = {word: name for word in words if (name := _find_given_name(word, is_man=has_son))}
    if not (given or has_son):
        return words
    is_woman = not has_son and all(name.endswith(("а", "я")) for name in given.values())
    ending, plain = (_OF_WOMAN, r"\1а") if is_woman else (_OF_MAN, r"\1")
    return [given.get(word) or ending.sub(plain, word) for word in words]


def _without_uzbek_ending(word: str) -> str:
    stem = _UZBEK_ENDING.sub("", word)
    is_name = is_surname(fold(stem)) or is_given_name(fold(stem)) or stem.endswith(("vich", "vna", "вич", "вна"))
    return stem if is_name and not is_given_name(fold(word)) else word


def _find_given_name(word: str, *, is_man: bool) -> str:
    """Return the given name of which a word is a case form, or "". «Карима» is one only if its bearer is a man."""
    if (is_given_name(fold(word)) or _MAY_BE_WOMAN.search(word)) and not is_man:
        return ""
    names = (word.removesuffix(ending) + plain for ending, plain in _GIVEN_NAME_ENDINGS if word.endswith(ending))
    return next((name for name in names if is_given_name(fold(name))), "")
