"""Tells the number of a passport from what stands beside it in a list: the line's number, a country or a label."""

import re
from typing import Final

from keys.patterns import LazyPattern
from ledger.records.lookalikes import compact_number
from ledger.search.language.folding import fold
from ledger.search.language.labels import cut_before_labels
from ledger.search.language.name_words import COUNTRY, MONTH
from ledger.search.language.selectors import CASE_ENDING

_LINE_NUMBER: Final = LazyPattern(r"(?:[№#] ?)?\d{1,4} ?(?:[.)]{1,2} (?!.*\d\. )|[.)](?=[^\W\d]))")
_DAY, _MONTH, _YEAR = r"(?:0?[1-9]|[12]\d|3[01])", "(?:0[1-9]|1[0-2])", r"(?:19|20)\d\d"
_DATE: Final = LazyPattern(
    rf"\b\d\d[./]\d\d[./]{_YEAR}\b"
    # With hyphens or spaces, the same digits may be groups of a longer number.
    rf"|(?<![\w+-])(?:{_DAY}-{_MONTH}-{_YEAR}|{_YEAR}-{_MONTH}-{_DAY})(?!-?\d)"
    rf"|(?<![\w+-])(?<![\d)] )(?:{_DAY} {_MONTH} {_YEAR}|{_YEAR} {_MONTH} {_DAY})(?![ -]?\d)"
    rf"|\b{_DAY}[ -](?i:{MONTH.pattern})[ -]{_YEAR}\b"  # as a passport has it: 14 FEB 1987
)
_WORD: Final = LazyPattern(r"[^\W_]+(?:['‘’ʻʼ`][^\W_]+)*")
_WORDS_MAX: Final = 12
_CODES: Final = "uzb|kaz|kgz|tjk|tkm|rus|afg|pak|irn|tur|chn|aze|ukr|blr|ind"
_BESIDE: Final = LazyPattern(  # a folded word that is no part of the number
    rf"{_CODES}|uz|kz|kg|tj|tm|ru|af|ruz|rf|rk|rt|kr|p|gr|ot|vidan|berilgan|issued|of|no|nr|id|karta|kartasi|card"
    r"|(?:zagran|bio)?pass?port\w{0,4}|(?:zagranichn|biometri|xorij|respubli|grajdan|fuqaro|udostoveren|lichnost)\w*"
    r"|do[ck]ument\w?|hujjat\w?|guvohnoma\w{0,2}|seri\w{1,5}|nomer|raqami?|number"
)
_WITH_SERIES: Final = LazyPattern(r"[A-Z]{1,2}\d{7,8}")
_WITHOUT_SERIES: Final = LazyPattern(r"\d{7,14}")
_JOINED_CODE: Final = LazyPattern(rf"\b({_CODES})(?=[a-z]{{2}}\d{{7}}\b)", re.IGNORECASE)
_APART: Final = LazyPattern(rf"{_DATE.pattern}|(?<![\w-])(?:{_CODES}|от)(?![\w-])", re.IGNORECASE)
_SLOT: Final = LazyPattern(r"\b(?:imei|име[йи]|sim|сим)[ -]?[12](?=[\s:])", re.IGNORECASE)  # of a phone with two cards
# An IMEI, a VIN, a parcel or a container. It is whole as it stands, so nothing beside it is its series.
LONG_NUMBER: Final = LazyPattern(
    r"(?<![\w+/-])(?:(?=(?:[A-Z]{0,12}\d){5})[A-Z\d]{13,24}|[A-Z]{3}U ?\d{7})(?![\w/-])", re.ASCII
)
_BETWEEN_SOLID: Final = LazyPattern(r"(?<=\d{9}) (?=\d{9})")
_ENDING: Final = LazyPattern(rf"(?<=\d{{7}})(?:{CASE_ENDING})\b")
_AFTER_SERIES: Final = LazyPattern(
    r"(?<=\b[A-ZА-Я]{2})(?i:,? ?(?:№|номер|nomer|raqami|number)| (?:seriya|серия)\w{0,2},?(?: №| raqami)?) ?(?=\d{7}\b)"
)
_CYRILLIC_SERIES: Final = LazyPattern(r"\b(?:[А-Я]{2}(?=[ -]?(?:№ ?)?\d{7}\b)|[а-я]{2}(?=\d{7}\b))")
# A customs declaration: the post, the date, and a number that restarts every year.
DECLARATION: Final = LazyPattern(r"(?<!\d)\d{5,8} ?/ ?\d\d\.?\d\d\.?(?:\d\d){1,2} ?/ ?\d{6,7}(?!\d)")


def separate_numbers(text: str) -> str:
    """Return a running text in which no number is joined with another, a label, a country, a date or an ending.

    >>> separate_numbers("2. серия AA номер 1234567 UZB")
    'серия AA 1234567 ,'
    """
    text = _AFTER_SERIES.sub(" ", _ENDING.sub("", drop_line_number(text)))
    text = cut_before_labels(_SLOT.sub(", ", text))
    text = LONG_NUMBER.sub(r", \g<0>, ", _BETWEEN_SOLID.sub(", ", text))
    return _APART.sub(",", text)


def latinize_series(text: str) -> str:
    """Return a text in which a passport's series has Latin letters, also those that look different.

    >>> latinize_series("паспорт АД 1234567, фа1234567")
    'паспорт AD 1234567, FA1234567'
    """
    return _CYRILLIC_SERIES.sub(lambda series: fold(compact_number(series[0])).upper(), text)


def drop_line_number(text: str) -> str:
    """Return a line of a list without the "2." or "2)" at its start."""
    number = _LINE_NUMBER.match(text)
    return text[number.end() :] if number else text


def isolate_document(text: str) -> str | None:
    """Return the number of a document that has only labels, countries, a date or a line's number beside it; else None.

    >>> isolate_document("2 паспорт UZB FA 1234567"), isolate_document("KG 1234567")  # there KG is the series
    ('FA1234567', None)
    """
    words = _WORD.findall(_DATE.sub(" ", _JOINED_CODE.sub(r"\1 ", text)))
    if len(words) > _WORDS_MAX or "+" in text or sum(map(str.isdigit, text)) < 7:
        return None
    words = [word for word in words if fold(word) not in ("nomer", "raqami", "number")]  # серия AA номер 1234567
    spans = [(start, end) for start in range(len(words)) for end in range(len(words), start, -1)]
    for shape in (_WITH_SERIES, _WITHOUT_SERIES):
        for start, end in spans:
            number, other_words = compact_number("".join(words[start:end])), [*words[:start], *words[end:]]
            if shape.fullmatch(number) and all(
                _is_beside(word, has_series=shape is _WITH_SERIES) for word in other_words
            ):
                return None if number == compact_number(text) else number
    return None


def _is_beside(word: str, *, has_series: bool) -> bool:
    """Return whether a word is surely no part of the number. A series shows where the number begins, so more is."""
    folded = fold(word)
    is_code_or_line = re.fullmatch(r"[A-Z]{3}|\d{1,4}", word) is not None
    return bool(_BESIDE.fullmatch(folded) or COUNTRY.fullmatch(folded)) or (has_series and is_code_or_line)
