"""Finds what in an alert's target may not be wanted as its sender means: a denial, or a plate's other spelling."""

import re
from collections.abc import Iterator
from itertools import product
from typing import Final

from keys.patterns import LazyPattern
from ledger.search.language.document_numbers import LONG_NUMBER
from ledger.search.language.folding import fold
from ledger.search.language.name_words import is_surname
from ledger.search.language.phone_numbers import HOME_CODE
from ledger.search.language.plate_bounds import NUMBER_LIKE_PLATE
from ledger.search.language.plate_numbers import read_plate
from ledger.search.language.selectors import phone_written
from ledger.search.language.targets import find_plates
from ledger.search.language.unused_words import denies, is_negated_verb
from ledger.search.language.word_lists import WordPattern, is_listed

# All patterns are for text as it is written.
_NOT_THIS_ONE: Final = WordPattern(  # «уже не нужен», «отбой»
    r",? ?\b(?:(?:%not_this_one.lead )?%not_this_one.not %not_this_one.word|%not_this_one.alone)\b", re.IGNORECASE
)
_FILLER: Final = WordPattern(r"[():]| [-–—](?= )| %not_this_one.filler:ru| %not_this_one.filler:en\b")  # «путать с»
_ALTERNATIVE: Final = LazyPattern(r" \(?(?:или|либо|yoki|ёки|or) | ?[/\\] ?|\(")  # "426/427", «EA (или EB)»
_SERIES_AND_DIGITS: Final = LazyPattern(r"(?:[A-Z]{0,3}|[A-Z]{3}U)\d+")  # a passport's AA1234567, or a container's
_PLATE_CHARS: Final = 16  # with its spaces
_DENIED_WORDS: Final = 5  # as in +998 90 123 45 67


def denies_target(target: str) -> bool:
    """Return whether a target is like «не 01A123BC» or "Karimov Olim emas". «не останавливать» denies none."""
    for clause in re.split("[,;]", _NOT_THIS_ONE.sub(" emas", target)):
        words = _FILLER.sub(" ", clause).split()
        for index, word in enumerate(words):
            denies_previous = is_listed(fold(word), "not.after")
            is_letters_or_name = not word.islower() and not denies_previous and (index > 0 or len(word) > 3)
            if not denies(word) or is_letters_or_name or _tells_of_target(fold(word).rstrip(".")):
                continue
            counts = range(1, _DENIED_WORDS + 1)
            phrases = [] if denies_previous else [words[index + 1 :][:count] for count in counts]
            phrases += [] if is_listed(fold(word), "denies_next") else [words[:index][-count:] for count in counts]
            if any(map(_is_one_target, phrases)):
                return True
    return False


def _tells_of_target(denial: str) -> bool:
    """Return whether a denial says that the target is false or missing, or did not stop."""
    return is_listed(denial, "tells_of_target") or is_negated_verb(denial)


def _is_one_target(words: list[str]) -> bool:
    text = " ".join(words).rstrip(".")
    is_name = all(word[0].isupper() for word in words) and any(is_surname(fold(word)) for word in words)
    return is_name or bool(read_plate(text) or phone_written(text))


def list_alternative_plates(target: str) -> Iterator[str]:
    """Yield both plates that "50 D 426/427 EA" or «50 D 466 EA (или EB)» stands for."""
    for sign, length in product(_ALTERNATIVE.finditer(target), (1, 2, 3, 4)):
        before, after = target[: sign.start()][-_PLATE_CHARS:], target[sign.end() :][:_PLATE_CHARS]
        both, rest = before[-length:] + after[:length], after[length:].removeprefix(")")
        if both.isdigit() or both.isalpha():
            first, second = ({*find_plates(start + rest)} for start in (before, before[:-length] + after[:length]))
            if first - second and second - first and not (both.isalpha() and rest[:1].isalpha()):
                yield from sorted(first ^ second)


def has_unknown_shape(number: str, target: str) -> bool:
    """Return whether a number may be a mistyped plate or phone, or may have taken in a word beside it."""
    if number.isdigit():
        return f"+{number}" in re.sub(r"[ ().-]", "", target) or number.startswith(HOME_CODE)
    if _SERIES_AND_DIGITS.fullmatch(number) or NUMBER_LIKE_PLATE.fullmatch(number):
        return False
    return number not in LONG_NUMBER.findall(target.upper())
