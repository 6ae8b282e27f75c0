"""Finds what may be a plate of an unknown shape among other words, as in "Volvo KLM 482" or "Nexia A 778 BC"."""

import re
from itertools import groupby
from typing import Final

from keys.patterns import LazyPattern
from ledger.records.lookalikes import LOOKALIKES
from ledger.search.language.labels import split_label
from ledger.search.language.selectors import AMOUNT_AND_DATE_WORDS

_THREE_DIGITS: Final = LazyPattern(r"\d{3}")
_PIECE: Final = LazyPattern(r"\d+(?:[.,:/]\d+)+|[\w'‘’ʻʼ`]+|[^\w\s-]")  # an amount or a date, a word, or a sign
_GROUP: Final = LazyPattern(r"(?:[A-Z]{1,3}(?![A-Z])|[0-9]{1,6}(?![0-9]))+")
_YEAR: Final = LazyPattern(r"(?:19|20)\d\d\D*")
_NUMBERED_MODEL: Final = LazyPattern(r"(?:[GMUV]AZ|KAMAZ|ZIL)\d{3,8}")  # other makes have none: KIA 4821 is a plate
_MODEL: Final = LazyPattern(  # LX570 or 313CDI, but neither a passport nor a container
    r"(?![A-Z]{1,2}\d{7}|[A-Z]{3}U\d)[A-Z][A-Z\d]{3,11}|\d{3,4}[A-Z]{1,3}"
)
SHORT_MAKES: Final = ("BMW", "BYD", "DAF", "FAW", "GAZ", "JAC", "KIA", "MAN", "MAH", "MAZ", "UAZ", "VAZ", "ZIL")
_SHORT_WORDS: Final = AMOUNT_AND_DATE_WORDS | frozenset(
    {
        *SHORT_MAKES,
        *("CF", "FH", "FM", "TGA", "TGX", "XF"),  # models of trucks
        *("VA", "DA", "GA", "DAN", "BOR", "YIL", "UY", "DOM", "KV", "KB", "SM", "CT", "YK", "JK"),
    }
)
_DIGITS_MIN, _DIGITS_MAX = 3, 6
_CHARS_MIN, _CHARS_MAX = 5, 10


def find_unknown_plates(text: str) -> list[str]:
    """Return each run of short groups of letters and digits. Plates of a known shape are among them.

    >>> find_unknown_plates("Karimov Ali 1985, BMW klm 482, 180 sm")
    ['KLM482']
    """
    if not _THREE_DIGITS.search(text):
        return []
    runs = ([*run] for is_group, run in groupby(_PIECE.findall(text), _is_group) if is_group)
    groups = [*map(_drop_lower_case_words, runs)]
    candidates = ("".join(run).translate(LOOKALIKES).upper() for run in groups)
    return [*filter(_is_plausible, candidates)]


def may_be_model(number: str) -> bool:
    """Return whether a number beside a plate may be the car's model, as LX570 is, and not its trailer's plate."""
    return _MODEL.fullmatch(number) is not None


def is_model(number: str) -> bool:
    """Return whether a number beside a plate is surely a model, as GAZ3302 is."""
    return _NUMBERED_MODEL.fullmatch(number) is not None


def _is_group(word: str) -> bool:
    latin = word.translate(LOOKALIKES).upper()
    if not _GROUP.fullmatch(latin) or _YEAR.fullmatch(latin) or latin in _SHORT_WORDS:
        return False
    is_name = word.isalpha() and len(word) > 1 and word.istitle()
    return not is_name and not (word.isalpha() and split_label(f"{word} 1").kind)


def _drop_lower_case_words(run: list[str]) -> list[str]:
    """Beside a plate in capitals, small letters are a word of the sentence: «с A 778 BC»."""
    return [word for word in run if not word.islower()] if any(word.isupper() for word in run) else run


def _is_plausible(plate: str) -> bool:
    digits = sum(map(str.isdigit, plate))
    has_letters = not AMOUNT_AND_DATE_WORDS.issuperset(re.findall("[A-Z]+", plate))
    return has_letters and _DIGITS_MIN <= digits <= _DIGITS_MAX and _CHARS_MIN <= len(plate) <= _CHARS_MAX
