"""Shows where a plate begins and ends among other words, so that no make, model, year or trailer becomes part of it."""

import re
from typing import Final

from keys.patterns import LazyPattern
from ledger.records.lookalikes import compact_number
from ledger.search.language.plate_numbers import latinize_plates
from ledger.search.language.selectors import AMOUNT_AND_DATE_WORDS, CASE_ENDING, UZBEK_REGION, phones, plates

_NEIGHBOUR_CHARS: Final = 24  # enough for a plate or phone
_TURKISH_PLATE: Final = r"\d\d ?[A-Z]{1,3} ?\d{2,4}\b"
_TRUCK_BEFORE_TRAILER: Final = LazyPattern(rf"\b({_TURKISH_PLATE})(?: | ?[-–—] ?)(?={_TURKISH_PLATE})")
# These look too much like other numbers to be indexed as plates, but their ends are plain.
NUMBER_LIKE_PLATE: Final = LazyPattern(
    rf"(?<!\w)(?<!\d[.:/-])(?:(?P<uzbek>{UZBEK_REGION}[ -]?(?i:[HMНМ])[ -]?\d{{6}})"  # a foreigner's: 01 H 123456
    rf"|\d\d[ -]?(?!(?:{'|'.join(sorted(AMOUNT_AND_DATE_WORDS))})(?![A-Z]))"
    r"(?:[A-Z]{2}[ -]?\d{3}|[A-Z]{3}[ -]?\d{2,3}))(?!\w)"  # Turkey and the Caucasus: 34 KRS 226
)
_SHORT_MAKE: Final = LazyPattern(
    r"(?<!\d )(?<![\w-])(?i:daf|man|bmw|kia|byd|jac|faw|howo|ford|audi|opel|lada|[gvum]az|zil"
    r"|даф|киа|ман|бмв|[гвум]аз|зил) "
    r"(?=\d{2,4} ?[^\W\d]{1,3}[ -]?\d|[A-Z]{1,3}[ -]?\d{3})"
)
_SIGN: Final = r" ?[/|.]? ?"
_PLATE_WITH_SIGNS: Final = LazyPattern(  # 30/K548MA, and «г/н50H731XA»
    rf"(?:(?<![\w/.])|(?<=[гГ]/[нН])){UZBEK_REGION}{_SIGN}"
    rf"(?:[^\W\d]{_SIGN}\d{{3}}{_SIGN}[^\W\d]{{2}}|(?<!\.)\d{{3}}{_SIGN}[A-ZА-Я]{{3}})\b"
    r"(?! \d{2,3}\b)"  # 123 ABC 01 / 456 DEF 01 are two Kazakh plates
)
_PLATE_BEFORE_WORD: Final = LazyPattern(
    r"((?P<foreigner>(?i:[hmнм])[ -]?\d{6})|[A-ZА-Я][ -]?\d{3,6}|\d{3}[ -]?[A-ZА-Я]{1,3})"  # the end of a plate
    rf"(?:(?:{CASE_ENDING})\b"  # "30H007788ni"
    r"|(?= [вксу] [а-яА-Я]{3}| \d{1,3}(?:[.,]\d+)? ?(?:kg|кг)\b))"  # «AG 1234 BH с грузом», "AG 1234 BH 5 kg"
)
_UNDERSCORE_AT_WORD: Final = LazyPattern(r"(?<=[^\W\d_]{4})_(?=\d\d)|(?<=[\dA-Z]{2})_(?=[^\W\d_]{4})")


def set_plates_apart(text: str) -> str:
    """Return a text in which no plate runs into its neighbours.

    >>> set_plates_apart("Volvo FH12 34 KRS 226 oq")
    'Volvo FH12 , 34 KRS 226, oq'
    """
    text = _PLATE_WITH_SIGNS.sub(_replace_signs, _UNDERSCORE_AT_WORD.sub(" ", text))
    text = _TRUCK_BEFORE_TRAILER.sub(r"\1, ", _SHORT_MAKE.sub("", latinize_plates(text)))
    return NUMBER_LIKE_PLATE.sub(_put_between_commas, _PLATE_BEFORE_WORD.sub(_end_with_comma, text))


def find_foreigners_plates(text: str) -> list[str]:
    """Return the Uzbek plates such as 01H123456, which are compared as other numbers are."""
    return [compact_number(match[0]) for match in NUMBER_LIKE_PLATE.finditer(text) if match["uzbek"]]


def _replace_signs(match: re.Match[str]) -> str:
    """Return a plate with spaces for its signs, and with one before it if it touches its label."""
    plate = re.sub(r" ?[/|.] ?", " ", match[0])
    return f" {plate}" if match.start() and match.string[match.start() - 1].isalpha() else plate


def _end_with_comma(match: re.Match[str]) -> str:
    """Leave alone what only looks like an ending, as in "01A123ka"."""
    before, after = _read_neighbours(match)
    ended = f"{match[1]},"
    if match["foreigner"]:  # "10 M 004512ni" has no trailer 00 4512 NI
        return ended
    lost_numbers = _list_known_numbers(before + match[0] + after) - _list_known_numbers(before + ended + after)
    return match[0] if lost_numbers else ended


def _read_neighbours(match: re.Match[str]) -> tuple[str, str]:
    start, end = match.span()
    return match.string[max(0, start - _NEIGHBOUR_CHARS) : start], match.string[end : end + _NEIGHBOUR_CHARS]


def _put_between_commas(match: re.Match[str]) -> str:
    """Leave alone what only looks like a plate, because it ends or begins another number: "A 123 BC 77 DAF 105"."""
    before, after = _read_neighbours(match)
    apart = match[0]
    if before:
        apart = f", {apart}"
    if after:
        apart += ","
    if match["uzbek"]:
        return apart
    lost_numbers = _list_known_numbers(before + match[0] + after) - _list_known_numbers(before + apart + after)
    may_be_longer = re.search(r"(?<!\d )\b[A-Z]{1,2}[ -]$", before) or re.match(r"[ -][A-Z]{1,2}\b", after)
    return match[0] if lost_numbers or may_be_longer else apart


def _list_known_numbers(text: str) -> set[str]:
    return {*plates(text), *phones(text)}
