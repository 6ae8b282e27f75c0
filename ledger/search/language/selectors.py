"""Normalises phones and plates, as people write them, to one form for comparison.

A phone becomes E.164, a plate upper-case Latin letters and digits: spaces, hyphens and brackets go, and Cyrillic
letters that look like Latin ones become those. A match in free text is a guess: the search index stores it in addition
to the words, so that a wrong one costs little. Dates, amounts, coordinates and document numbers are still excluded, by
how their digits are grouped and by the words next to them.

This file scans running text. A value that was typed by itself is read by `phone_numbers.py`, `plate_numbers.py` and
`person_names.py`.
"""

import re
from collections.abc import Iterator
from typing import Final

from keys.patterns import LazyPattern
from ledger.records.lookalikes import LOOKALIKES, compact_number
from ledger.search.language.folding import Remembered
from ledger.search.language.phone_numbers import (
    HOME_CODE,
    NATIONAL_DIGITS,
    ascii_digits,
    countryless_key,
    dialled_digits,
    has_exit_code,
    home_digits,
    national_readings,
    read_phone,
    usual_phone,
    valid_without_plus,
)

_GAPS: Final = str.maketrans(
    {  # what chats and word processors put in place of a space, a hyphen, or nothing
        **dict.fromkeys("\u00a0\u2002\u2003\u2007\u2009\u200a\u202f", " "),
        **dict.fromkeys("\u2010\u2011\u2012\u2013\u2212", "-"),
        **dict.fromkeys("\u00ad\u200b\u200c\u200d\u200e\u200f\u202a\u202c\u202d\u2060\u2066\u2068\u2069\ufeff", ""),
    }
)
_LATIN_MAX: Final = 1 << 14  # cached words
_DIGITS_MIN: Final = 4
_GAP_MAX: Final = 7  # between two of the digits: " KG ", or " ABC " with a hyphen at each side
_SOME_DIGITS: Final = LazyPattern(rf"\d(?:\D{{0,{_GAP_MAX}}}\d){{{_DIGITS_MIN - 1}}}")

# Uzbek writes a case ending directly after a plate or a number: "01A777BCni", «901234567дан».
_ENDINGS: Final = "ning ni ga ka qa gacha da dagi dan нинг ни га ка қа гача да даги дан"
CASE_ENDING: Final = "|".join(_ENDINGS.split())
_LATIN_ENDING: Final = CASE_ENDING.translate(LOOKALIKES)  # as it is in a text whose lookalikes have been replaced

_SEPARATORS: Final = r" ()\u00a0\u2009\u202f\u2011\u2013-"
_RUN: Final = LazyPattern(  # a digit comes first, so that a search goes from one to the next
    rf"\d(?<!\w\d)(?:[{_SEPARATORS}]{{0,3}}\+?\d){{8,}}(?=(?i:{CASE_ENDING})?(?!\w))"
)
_PLUS: Final = LazyPattern(rf"\+[{_SEPARATORS}]{{0,2}}\Z")  # before a run
_STORED_PHONE: Final = LazyPattern(rf"\+{HOME_CODE}[0-9]{{{NATIONAL_DIGITS}}}")  # the usual value; it needs no parsing
_GROUP: Final = LazyPattern(r"\+?\d+")
_GROUPS_MAX: Final = 8  # 8 10 998 90 123 45 67 has seven
_CUT_BEFORE: Final = LazyPattern(r"\d[.:/]|\w-")  # a run that goes on from a time, a date or the number of a paper
_CUT_AFTER: Final = LazyPattern(r"[:/.]\d|,\d{1,6}(?!\d)")
_PAPER: Final = LazyPattern(  # words before a number that is no phone
    r"(?:инн|стир|inn|stir|пинфл|жшшир|pinfl|jshshir|па[сc]порт\w*|pasport\w*|passport|деклараци\w*|deklara[tc]siya\w*"
    r"|declaration|гтд|бюд|byud|imei|imsi|vin|№|\bno\.?|\bid)[\s:.#№-]*$",
    re.IGNORECASE,
)
_CALLED: Final = LazyPattern(  # after these words, a number is a phone after all
    r"\b(?:тел|tel|моб|mob)|phone", re.IGNORECASE
)
_LOOK_BACK: Final = 24  # characters
AMOUNT_UNIT: Final = LazyPattern(  # words after a number that is no phone
    r"\s{0,2}(?:[$€%]|(?:so.{0,2}m|sum|сум|сўм|usd|uzs|долл|dollar|руб|тенге|тонн|tonna|kg|кг|gramm?|грамм?|g|г|dona|дона"
    r"|ta|та|шт)(?![^\W\d]))",
    re.IGNORECASE,
)
_DOTTED: Final = LazyPattern(r"\+\d{1,3}(?:\.\d{2,4}){3,5}(?!\d)")  # without the plus it may be an IP address
_NATIONAL: Final = frozenset(  # 90 123 45 67, with any of the spaces left out, and 90 12 34 567
    {(9,), (2, 7), (5, 4), (7, 2), (2, 3, 4), (2, 5, 2), (5, 2, 2), (2, 3, 2, 2), (2, 2, 2, 3)}
)
_SPACED_PHONE: Final = (2, 3, 2, 2)  # no amount is written like this
_LONG: Final = frozenset({(11,), (1, 10), (1, 3, 7), (1, 3, 3, 4), (1, 3, 3, 2, 2), (1, 3, 2, 2, 3), (4, 3, 2, 2)})
_WITHOUT_TRUNK: Final = frozenset({(3, 7), (3, 3, 4), (3, 3, 2, 2)})  # 701 234 56 78

UZBEK_REGION: Final = "(?:01|[1-9][05])"
_PERSONS_PLATE: Final = r"\d\d[ -]?[A-Z][ -]?\d{3}[ -]?[A-Z]{2}"
_PLATE_END: Final = rf"(?=(?:{_LATIN_ENDING.upper()})?(?!\w))"
_NO_REGION: Final = r"(?![ -]?\d{2,3}\b(?![ .,:-]?\d| ?(?:KG|KГ)))"  # a phone, a date or a mass may follow
# A model or a colour looks like a foreign plate, together with the region of the next one: "2015 oq 01 A 777 BC".
_NO_PERSONS_PLATE: Final = rf"(?! {_PERSONS_PLATE}{_PLATE_END}{_NO_REGION})"
_PLATE_AFTER_MODEL: Final = LazyPattern(  # here either may be meant. 123 ABC 01 456 DEF 01 are two Kazakh plates
    rf"(?<=[A-Z] ){UZBEK_REGION}[ -]?(?:\d{{3}}[ -]?[A-Z]{{3}}|\d{{4}}[ -]?[A-Z]{{2}}){_PLATE_END}{_NO_REGION}"
)
_PLATE: Final = LazyPattern(  # first those that begin with a digit: so each place is tried for half of them
    r"(?<!\w)(?:(?=\d)(?:"
    rf"{_PERSONS_PLATE}"  # Uzbekistan, a person's: 01 A 777 BC
    r"|\d\d[ -]?\d{3}[ -]?[A-Z]{3}"  # Uzbekistan, a company's: 01 777 ABC
    r"|\d\d[ -]?\d{4}[ -]?[A-Z]{2}"  # Uzbekistan, a trailer's: 01 1234 AB
    r"|\d\d[ -]?[A-Z]{2}[ -]?\d{4}"  # older
    rf"|\d{{3}}[ -]?[A-Z]{{2,3}}{_NO_PERSONS_PLATE}[ -]?(?:0[1-9]|1\d|20)"  # Kazakhstan: 123 ABC 02
    r"|\d\d[ -]?KG[ -]?\d{3}[ -]?[A-Z]{2,3}"  # Kyrgyzstan: 01 KG 123 ABC
    rf"|\d{{4}}[ -]?[A-Z]{{2}}{_NO_PERSONS_PLATE}[ -]?\d\d"  # Tajikistan: 1234 AB 01
    r")|(?=[A-Z])(?:"
    r"[ABEKMHOPCTYX][ -]?\d{3}[ -]?[ABEKMHOPCTYX]{2}[ -]?\d{2,3}"  # Russia: A 123 BC 77
    r"|[A-Z]\d{4}[A-Z]{1,2}"  # Kyrgyzstan, older
    r"|[A-Z]{2}[ -]?\d{4}[ -]?(?:AG|AH|BN|DZ|LB|MR)|[A-Z]{2}\d{4}[A-Z]{2}"  # Turkmenistan: AB 1234 AH
    r"|(?:KBL|HRT|KDR|BLK|NGR|KDZ)[ -]?\d{4,5}"  # Afghanistan
    r"|[DTX][ -]?\d{3}[ -]?\d{3}|C\d{6}|CMD[ -]?\d\d-?\d\d|UN[ -]?\d{4}"  # diplomatic
    rf")){_PLATE_END}"
)
_LETTERS: Final = LazyPattern("[A-Z]+")
_GROUPED: Final = LazyPattern(  # capitals and digits, some of them digits; no date. Six groups span 107 characters
    r"(?<![\w-])(?!\d{4}-\d\d-\d\d)(?=[A-Z -]{0,107}\d)[A-Z\d]{1,17}(?:[ \u00a0-][A-Z\d]{1,17}){1,5}"
    rf"(?=(?:{_LATIN_ENDING})?(?![\w-]))"
)
_SOLID: Final = LazyPattern(  # or a VIN
    r"(?<![\w+.,])(?:[A-Z]{0,3}\d{7,17}|(?=[A-Z\d]{13}\d{4})[A-Z\d]{17})" rf"(?=(?:{_LATIN_ENDING})?(?!\w))"
)
_FOUR_DIGITS: Final = LazyPattern(r"\d{4}")
_NUMBER_MIN, _NUMBER_MAX = 7, 20  # letters and digits
_UNITS: Final = frozenset(
    {"KG", "GR", "MG", "ML", "KM", "CM", "MM", "MB", "GB", "TA", "USD", "UZS", "SUM", "SOM", "RUB", "EUR", "KZT", "PCS"}
)
AMOUNT_AND_DATE_WORDS: Final = _UNITS | {  # the only letters in an amount or a date, which is no plate
    "OF", "IN", "AT", "TO", "ON", "BY", "OR", "NO", "AND", "FOR", "THE", "HA", "OT", "CO", "HE", "JAN",
    "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC",
}  # fmt: skip
_COMPANY_PLATE: Final = LazyPattern(rf"(?<!\d[.:/-])(?:0\d|{UZBEK_REGION})[ -]?\d{{3}}[ -]?(?P<letters>[A-Z]{{3}})")


def plain_gaps(text: str) -> str:
    """Return a pasted text with ordinary spaces and hyphens, and without invisible marks."""
    return text if text.isascii() else text.translate(_GAPS)


def may_be_phone(form: str) -> bool:
    """Return True if a text may hold a phone. `form` is the text with every digit replaced by 1."""
    return _RUN.search(form) is not None or ("+" in form and _DOTTED.search(form) is not None)


def may_be_plate(form: str) -> bool:
    """Return True if a text may hold a plate. `form` is the text with every digit replaced by 1."""
    return _PLATE.search(_to_latin(form)) is not None


def _to_latin(text: str) -> str:
    """Return the text in upper case, with Latin letters in place of the Cyrillic ones that look like them."""
    return text.upper() if text.isascii() else " ".join(map(_LATIN.__getitem__, text.split(" ")))


def _word_to_latin(word: str) -> str:
    return plain_gaps(word).translate(LOOKALIKES).upper()


_LATIN: Final = Remembered(_word_to_latin, _LATIN_MAX)


def phones(text: str) -> list[str]:
    """Return the phone numbers in a text, in E.164 form and in the order of the text.

    A number that is dialled like this in Uzbekistan is Uzbek. Any other national number is returned once for each
    country in which it is valid.
    """
    return list(dict.fromkeys(phone for _, readings in _scan_phones(text) for phone in readings))


def phone_index_keys(text: str) -> list[str]:
    """Return the keys under which the phones in a text are indexed; see `phone_search_keys`."""
    if _STORED_PHONE.fullmatch(text):
        return [text[1:]]
    keys = []
    for digits, readings in _scan_phones(text):
        keys += [phone[1:] for phone in readings]
        if len(digits) == NATIONAL_DIGITS:
            keys.append(countryless_key(digits))
    return keys


def _scan_phones(text: str) -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yield the digits of each phone in a text, with its readings."""
    if "+" in text:
        text = _DOTTED.sub(lambda dotted: dotted[0].replace(".", " "), text)
    for run in _RUN.finditer(text):
        groups: list[str] = _GROUP.findall(ascii_digits(run[0]))
        preceding_text = text[max(0, run.start() - _LOOK_BACK) : run.start()]
        if _PAPER.search(preceding_text) and not _CALLED.search(preceding_text):
            continue
        if _PLUS.search(preceding_text):
            groups[0] = "+" + groups[0]
        elif AMOUNT_UNIT.match(text, run.end()):  # a phone may stand before the amount: "90 123 45 67 2 kg"
            has_phone = tuple(map(len, groups[:-1]))[: len(_SPACED_PHONE)] == _SPACED_PHONE
            groups = groups[: len(_SPACED_PHONE)] if has_phone else []
        elif _CUT_BEFORE.fullmatch(preceding_text[-2:]):
            groups.pop(0)
        if groups and _CUT_AFTER.match(text, run.end()):
            groups.pop()
        yield from _find_phones_in_run(groups, preceding_text)


def _find_phones_in_run(groups: list[str], preceding_text: str) -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yield the phones in adjacent groups of digits, taking the longest at each position.

    What follows a country code is never read as a national number, which would be a stranger's.
    """
    index, is_after_code = 0, False
    while index < len(groups):
        is_international = groups[index][0] == "+"
        sizes = range(min(_GROUPS_MAX, len(groups) - index), 0, -1) if is_international or not is_after_code else ()
        for size in sizes:
            if readings := _parse_phone_groups(groups[index : index + size], "" if index else preceding_text):
                yield "".join(groups[index : index + size]), readings
                index, is_after_code = index + size, False
                break
        else:
            is_after_code = is_after_code or (is_international and len(groups[index]) <= 4)
            index += 1


def _parse_phone_groups(groups: list[str], preceding_text: str) -> tuple[str, ...]:
    """Return the readings of these groups of digits; none unless a country code or the grouping shows a phone."""
    digits = "".join(groups)
    if not NATIONAL_DIGITS <= len(digits) <= 18 or "+" in digits[1:]:
        return ()
    if has_exit_code(digits) or _is_usual_grouping(digits, tuple(map(len, groups))):
        return (phone,) if (phone := usual_phone(digits)) else ()
    return _judge_unusual_groups(digits, tuple(map(len, groups)), preceding_text)


def _is_usual_grouping(digits: str, shape: tuple[int, ...]) -> bool:
    """Return True if these digits, in groups of these lengths, are a phone as it is commonly written here."""
    if set(shape) == {3}:  # an amount: 901 234 567
        return False
    if len(digits) == NATIONAL_DIGITS:
        is_taxpayer_number = shape == (9,) and digits.startswith("20")  # companies' taxpayer numbers begin like this
        return shape in _NATIONAL and not is_taxpayer_number and home_digits(digits) is not None
    if len(digits) == 11:
        return digits[:2] in ("89", "87", "79", "77") and shape in _LONG
    if len(digits) == 12:
        return digits.startswith(("992", "996")) or (
            digits.startswith(HOME_CODE) and home_digits(digits[3:]) is not None
        )
    return home_digits(digits) is not None


def _judge_unusual_groups(digits: str, shape: tuple[int, ...], preceding_text: str) -> tuple[str, ...]:
    """Return the valid mobile numbers that these digits are, if their grouping or a word before them suggests one."""
    if len(digits) > 13:
        return ()
    is_called = _CALLED.search(preceding_text) is not None
    has_trunk_zero = digits[0] == "0" and shape[0] > 2 and len(digits) > 9  # 0555 123 456
    has_trunk_eight = digits[0] == "8" and shape[0] == 1  # 8 701 123 45 67
    has_trunk_prefix = has_trunk_zero or has_trunk_eight
    is_national = has_trunk_prefix or shape in _WITHOUT_TRUNK or (is_called and len(digits) > NATIONAL_DIGITS)
    if is_national and (readings := national_readings(digits, mobile_only=not is_called and shape not in _LONG)):
        return readings
    is_amount = shape[0] <= 3 and set(shape[1:]) == {3} and not digits.startswith(("992", "996"))
    has_known_code = len(digits) > 10 and not is_amount and usual_phone(digits) == "+" + digits
    phone = valid_without_plus(digits, mobile_only=True) if has_known_code or is_called else None
    return (phone,) if phone else ()


def plates(text: str) -> list[str]:
    """Return the vehicle plates in a text, in the order of the text. Cost: 10 ns a letter if it has no digits."""
    if _SOME_DIGITS.search(text) is None:
        return []
    unique_plates: dict[str, None] = {}
    for match in _match_plates(_to_latin(text)):
        if not _is_amount_or_date(match, text):
            unique_plates[match[0].replace(" ", "").replace("-", "")] = None
    return list(unique_plates)


def _match_plates(latin_text: str) -> Iterator[re.Match[str]]:
    for match in _PLATE.finditer(latin_text):
        yield match
        if overlapping := _PLATE_AFTER_MODEL.match(latin_text, match.end() - 2):
            yield overlapping


def _is_amount_or_date(match: re.Match[str], typed_text: str) -> bool:
    """Tell "20 500 USD" and "20 500 for" from the plates 01 500 USD and 20 500 FOR."""
    if not AMOUNT_AND_DATE_WORDS.issuperset(_LETTERS.findall(match[0])):
        return False
    company = _COMPANY_PLATE.fullmatch(match.string, *match.span())
    if company is None:
        return True
    has_no_amount = match[0].startswith("0")
    return not has_no_amount and (company["letters"] in _UNITS or company["letters"] not in typed_text)


def has_plate_shape(key: str) -> bool:
    """Return whether letters and digits have a plate's shape, even if a running text would mean an amount by them."""
    return _PLATE.fullmatch(key) is not None


def numbers(text: str) -> list[str]:
    """Return the numbers of documents, devices and cards in a text, without their separators.

    >>> numbers("AA 1234567, IMEI 35-209900-176148-1")[:1]
    ['AA1234567']
    """
    unique_numbers: dict[str, None] = {}
    text = text if text.isascii() else text.translate(LOOKALIKES)
    for run in _GROUPED.findall(text):
        groups = re.split(r"[ \u00a0-]", run)
        for start in range(len(groups)):
            for end in range(start + 2, len(groups) + 1):
                joined = "".join(groups[start:end])
                if _NUMBER_MIN <= len(joined) <= _NUMBER_MAX and sum(map(str.isdigit, joined)) >= _DIGITS_MIN:
                    unique_numbers[joined] = None
    if _FOUR_DIGITS.search(text):
        unique_numbers |= dict.fromkeys(_SOLID.findall(text))
    return list(unique_numbers)


def phone_key(text: str) -> str | None:
    """Normalise a phone that somebody searches for, national or international. Return None if it cannot be one.

    Digits whose country is not recognised are returned after a plus.
    """
    if (phone := phone_written(text)) is not None:
        return phone
    digits = ascii_digits(re.sub(r"\D", "", text))
    return "+" + digits if _DIGITS_MIN < len(digits) <= 15 and not re.search(r"[^\W\d]", text) else None


def phone_written(text: str) -> str | None:
    """Convert a text that holds only a phone to E.164. Return None if it is no phone, or its country is uncertain.

    >>> phone_written("8 495 123-45-67"), phone_written("070 123 4567")  # the second is Afghan or Kyrgyz
    ('+74951234567', None)
    """
    if _STORED_PHONE.fullmatch(text):
        return text
    if (usual := usual_phone(dialled_digits(text))) is not None:
        return usual
    readings, is_certain = read_phone(text)
    return readings[0] if is_certain else None


def plate_key(text: str) -> str | None:
    """Normalise a text that is meant as a plate, from any country. Return None if it cannot be one."""
    if text.isascii() and text.isalnum():  # the usual stored form; this path takes a third of the time
        return None if text.isalpha() or not 3 <= len(text) <= 12 else text.upper()
    compact = compact_number(text)
    is_plausible = 3 <= len(compact) <= 12 and compact.isascii() and any(letter.isdigit() for letter in compact)
    return compact if is_plausible else None
