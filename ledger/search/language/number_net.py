"""Cuts a text into runs of letters and digits, so that a wanted number is found even where no reader understands it.

The net knows no plate, make or country. Two texts that share a run may be about the same thing, if the run is *strong*
in at least one of them:

1. The text is taken as it is, and again without Uzbek case endings. Cyrillic look-alikes count as Latin, and O as 0.
2. Dates, times and decimal amounts are left out. They and punctuation end a phrase.
3. A group is a stretch of digits or of letters. A run is up to eight neighbouring groups of one phrase, without a long
   word between them. It has at least three digits, and does not end with four letters.
4. A run is strong if chance would hardly repeat it: nine digits, or seven characters with letters among them. But one
   that is followed by further digits is *weak*, since it may be only the beginning of a number, or stand before one.
5. Letters and then a few digits, such as TGS 26440, are a model if another number follows or a plate was read beside
   them. A model is no run at all.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from string import ascii_uppercase
from typing import Final, NamedTuple

from keys.patterns import LazyPattern
from ledger.records.lookalikes import LOOKALIKES, compact_number
from ledger.search.language.date_words import month_number

_CASE_ENDINGS: Final = ("ning", "ni", "ga", "dan", "da", "нинг", "ни", "га", "дан", "да")
_PHRASE_END: Final = LazyPattern(
    r"""
    (?<![\d.-]) (?: \d\d?[./-][01]?\d[./-]\d\d(?:\d\d)? | \d{4}-[01]\d-[0-3]\d ) (?![.-]?\d)  # 12.03.2027
    | (?<![\d.]) \d+ [.:] \d+ (?::\d\d)? (?!\.?\d)  # 14:55, or 2.5
    | \b (?:19|20)\d\d (?=[ -]?[а-яё]|[ -]?y)  # «2027 г», «2027 в 14», 2027-yil
    | [,;] | (?<=\d) / (?=\d) | (?<=\w{4}) \. \s
    """,
    re.VERBOSE,
)
_GROUP: Final = LazyPattern(r"\b[A-Z\d]{17}\b|\d+|[^\W\d_]+")  # a VIN is one group, since its beginning is a model's
# A digit or a capital; a few letters that touch a digit; or one or two that stand alone, as in "01 a 777 bcga".
_END_OF_NUMBER: Final = LazyPattern(r"(?:[\dA-ZА-Я]|\d[^\W\d_]{1,3}|(?<![^\W\d_])[^\W\d_]{1,2})\W?$")
_GROUPS_MAX: Final = 8
_CHARS_MAX: Final = 24
_LETTERS_MAX: Final = 4  # of one group, as in a container's number
_WEAK_CHARS_MIN: Final = 5
_STRONG_CHARS_MIN: Final = 7
_DIGITS_MIN: Final = 3
_MODEL_DIGITS_MAX: Final = 5
_PHONE_DIGITS: Final = 9  # without the codes that one side may have left out
_YEAR_DIGITS: Final = 4
_MONTH_LETTERS_MIN: Final = 3
_ROUND_ENDING: Final = "00000"


class NetKeys(NamedTuple):
    """The runs of a text. No run is in both sets."""

    strong: frozenset[str] = frozenset()
    weak: frozenset[str] = frozenset()


class _Run(NamedTuple):
    characters: str
    is_followed: bool  # by further digits in its phrase


def list_net_keys(text: str, plates: Sequence[str] = ()) -> NetKeys:
    """Return the runs of a text in which these plates were read. Cost: linear in its length.

    >>> keys = list_net_keys("MAN TGS 26440, 12.03.2027 в 14:10 Опель 3845 TA 02", ["3845TA02"])
    >>> sorted(keys.strong), sorted(keys.weak)
    (['3845TA02'], ['3845TA'])
    """
    if _count_digits(text) < _DIGITS_MIN:
        return NetKeys()
    strong, weak = set[str](), set[str]()
    for spelling in {text, _drop_case_endings(text)}:
        for phrase in _PHRASE_END.split(spelling):
            for run in _list_runs(_drop_months(_GROUP.findall(phrase.translate(LOOKALIKES).upper()))):
                key = to_net_key(run.characters)
                if not key or _is_model(run, plates):
                    continue
                if _is_strong(run):
                    strong.add(key)
                else:
                    weak.add(key)
    return NetKeys(frozenset(strong), frozenset(weak - strong))


def to_net_key(number: str) -> str:
    """Return the form in which the net compares a number, or "" if it is too short or too long for that."""
    run = compact_number(number)
    if not (_WEAK_CHARS_MIN <= len(run) <= _CHARS_MAX and run.isascii()):
        return ""
    if run.isdigit():
        return run[-_PHONE_DIGITS:] if len(run) > _MODEL_DIGITS_MAX else ""
    return run.replace("O", "0") if _count_digits(run) >= _DIGITS_MIN else ""


def net_token(key: str) -> str:
    """Return what the search index keeps a run under: see `ledger/search/index_terms.py`."""
    return f"zqr{key.lower()}"


def _drop_case_endings(text: str) -> str:
    """Make "01A777BCga" end with the plate. In "273-modda", the same letters are part of a word."""
    words = text.split(" ")
    for index, word in enumerate(words):
        stem = word.rstrip(".,;:)")
        if stem.endswith(_CASE_ENDINGS):
            ending = next(ending for ending in _CASE_ENDINGS if stem.endswith(ending))
            if _END_OF_NUMBER.search(stem.removesuffix(ending)):
                words[index] = stem.removesuffix(ending) + word[len(stem) :]
    return " ".join(words)


def _drop_months(groups: list[str]) -> list[str]:
    """Put a sign that no run crosses in the place of the month in "14 FEB 1987"."""
    for index, (group, following) in enumerate(pairwise(groups)):
        if len(group) >= _MONTH_LETTERS_MIN and _is_year(following) and month_number(group):
            groups[index] = "·"
    return groups


def _is_year(digits: str) -> bool:
    return len(digits) == _YEAR_DIGITS and digits.startswith(("19", "20"))


def _list_runs(groups: Sequence[str]) -> Iterator[_Run]:
    long_indexes = [index for index, group in enumerate(groups) if _count_digits(group) >= _DIGITS_MIN]
    for start in range(len(groups)):
        characters = ""
        for index, group in enumerate(groups[start : start + _GROUPS_MAX], start):
            is_word = group.isalpha() and len(group) > _LETTERS_MAX
            if is_word or not group.isascii() or len(characters) + len(group) > _CHARS_MAX:
                break
            characters += group
            if not (group.isalpha() and len(group) == _LETTERS_MAX):  # at the end, it is a word: "250 dona"
                yield _Run(characters, is_followed=bool(long_indexes) and index < long_indexes[-1])


def _is_model(run: _Run, plates: Sequence[str]) -> bool:
    digits = run.characters.lstrip(ascii_uppercase)
    letters = run.characters.removesuffix(digits)
    if letters and plates and _is_year(digits[-_YEAR_DIGITS:]):  # VAZ 2107 1998
        digits = digits[:-_YEAR_DIGITS] or digits
    if not digits.isdigit() or len(digits) > _MODEL_DIGITS_MAX:
        return False
    is_in_plate = any(digits[:_DIGITS_MIN] in plate or (len(letters) > 1 and letters in plate) for plate in plates)
    return run.is_followed or (bool(plates) and not is_in_plate)


def _is_strong(run: _Run) -> bool:
    characters = run.characters
    is_amount = characters.rstrip(ascii_uppercase).endswith(_ROUND_ENDING)
    if run.is_followed or is_amount:
        return False
    return len(characters) >= (_PHONE_DIGITS if characters.isdigit() else _STRONG_CHARS_MIN)


def _count_digits(text: str) -> int:
    return sum(map(str.isdigit, text))
