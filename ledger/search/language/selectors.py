"""Normalises phones and plates, as people write them, to one form for comparison.

A phone becomes E.164, a plate upper-case Latin letters and digits: spaces, hyphens and brackets go, and Cyrillic
letters that look like Latin ones become those. A match in free text is a guess: the search index stores it in addition
to the words, so that a wrong one costs little. Dates, amounts, coordinates and document numbers are still excluded, by
how their digits are grouped and by the words next to them.
"""

import re
from typing import Final

from ledger.records.lookalikes import LOOKALIKES, compact_number
from ledger.search.language.folding import Remembered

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
_SOME_DIGITS: Final = re.compile(rf"\d(?:\D{{0,{_GAP_MAX}}}\d){{{_DIGITS_MIN - 1}}}")

_SEPARATORS: Final = r" ()\u00a0\u2009\u202f\u2011\u2013-"
_RUN: Final = re.compile(  # a digit comes first, so that a search goes from one to the next
    rf"\d(?<!\w\d)(?:[{_SEPARATORS}]{{0,3}}\+?\d){{8,}}(?!\w)"
)
_PLUS: Final = re.compile(rf"\+[{_SEPARATORS}]{{0,2}}\Z")  # before a run
_GROUP: Final = re.compile(r"\+?\d+")
_GROUPS_MAX: Final = 8  # 8 10 998 90 123 45 67 has seven
_CUT_BEFORE: Final = re.compile(r"\d[.:/]|\w-")  # a run that goes on from a time, a date or the number of a paper
_CUT_AFTER: Final = re.compile(r"[:/.]\d|,\d{1,6}(?!\d)")
_PAPER: Final = re.compile(  # words before a number that is no phone
    r"(?:инн|стир|inn|stir|пинфл|жшшир|pinfl|jshshir|па[сc]порт\w*|pasport\w*|passport|деклараци\w*|deklara[tc]siya\w*"
    r"|declaration|гтд|бюд|byud|imei|imsi|vin|№|\bno\.?|\bid)[\s:.#№-]*$",
    re.IGNORECASE,
)
_CALLED: Final = re.compile(r"тел|tel|phone|моб|mob", re.IGNORECASE)  # after these words, a number is a phone after all
_LOOK_BACK: Final = 24  # characters
_AMOUNT: Final = re.compile(  # words after a number that is no phone
    r"\s{0,2}(?:[$€%]|(?:so.{0,2}m|sum|сум|сўм|usd|uzs|долл|dollar|руб|тенге|тонн|tonna|kg|кг|gramm?|грамм?|g|г|dona|дона"
    r"|ta|та|шт)(?![^\W\d]))",
    re.IGNORECASE,
)
_OPERATORS: Final = re.compile(  # mobile operators and the regions' area codes in Uzbekistan
    r"20|33|50|55|6[1-25-79]|7[0-9]|8[078]|9[0-57-9]"
)
_LENGTHS: Final = {  # a country's number with its code
    "998": 12,
    "996": 12,
    "992": 12,
    "993": 11,
    "994": 12,
    "995": 12,
    "375": 12,
    "380": 12,
    "7": 11,
    "93": 11,
    "90": 12,
    "86": 13,
    "98": 12,
    "92": 12,
    "91": 12,
}
_CODE: Final = re.compile("998|996|992|993|994|995|375|380|93|90|86|98|92|91|7")
_NATIONAL_DIGITS: Final = 9
_NATIONAL: Final = frozenset(  # 90 123 45 67, with any of the spaces left out, and 90 12 34 567
    {(9,), (2, 7), (5, 4), (7, 2), (2, 3, 4), (2, 5, 2), (5, 2, 2), (2, 3, 2, 2), (2, 2, 2, 3)}
)
_LONG: Final = frozenset({(11,), (1, 10), (1, 3, 7), (1, 3, 3, 4), (1, 3, 3, 2, 2), (1, 3, 2, 2, 3), (4, 3, 2, 2)})

_PLATE: Final = re.compile(  # first those that begin with a digit: so each place is tried for half of them
    r"(?<!\w)(?:(?=\d)(?:"
    r"\d\d[ -]?[A-Z][ -]?\d{3}[ -]?[A-Z]{2}"  # Uzbekistan, a person's: 01 A 777 BC
    r"|\d\d[ -]?\d{3}[ -]?[A-Z]{3}"  # Uzbekistan, a company's: 01 777 ABC
    r"|\d\d[ -]?\d{4}[ -]?[A-Z]{2}"  # Uzbekistan, a trailer's: 01 1234 AB
    r"|\d\d[ -]?[A-Z]{2}[ -]?\d{4}"  # older
    r"|\d{3}[ -]?[A-Z]{2,3}[ -]?(?:0[1-9]|1\d|20)"  # Kazakhstan: 123 ABC 02
    r"|\d\d[ -]?KG[ -]?\d{3}[ -]?[A-Z]{2,3}"  # Kyrgyzstan: 01 KG 123 ABC
    r"|\d{4}[ -]?[A-Z]{2}[ -]?\d\d"  # Tajikistan: 1234 AB 01
    r")|(?=[A-Z])(?:"
    r"[ABEKMHOPCTYX][ -]?\d{3}[ -]?[ABEKMHOPCTYX]{2}[ -]?\d{2,3}"  # Russia: A 123 BC 77
    r"|[A-Z]\d{4}[A-Z]{1,2}"  # Kyrgyzstan, older
    r"|[A-Z]{2}[ -]?\d{4}[ -]?(?:AG|AH|BN|DZ|LB|MR)|[A-Z]{2}\d{4}[A-Z]{2}"  # Turkmenistan: AB 1234 AH
    r"|(?:KBL|HRT|KDR|BLK|NGR|KDZ)[ -]?\d{4,5}"  # Afghanistan
    r"|[DTX][ -]?\d{3}[ -]?\d{3}|C\d{6}|CMD[ -]?\d{4}|UN[ -]?\d{4}"  # diplomatic
    r"))(?!\w)"
)
_LETTERS: Final = re.compile("[A-Z]+")
_GROUPED: Final = re.compile(  # capitals and digits, some of them digits; no date. Six groups span 107 characters
    r"(?<![\w-])(?!\d{4}-\d\d-\d\d)(?=[A-Z -]{0,107}\d)[A-Z\d]{1,17}(?:[ \u00a0-][A-Z\d]{1,17}){1,5}(?![\w-])"
)
_SOLID: Final = re.compile(r"(?<![\w+.,])(?:[A-Z]{0,3}\d{7,17}|(?=[A-Z\d]{13}\d{4})[A-Z\d]{17})(?!\w)")  # or a VIN
_FOUR_DIGITS: Final = re.compile(r"\d{4}")
_NUMBER_MIN, _NUMBER_MAX = 7, 20  # letters and digits
_WORDS: Final = frozenset(  # the only letters in an amount or a date, which is no plate
    {
        "KG", "GR", "MG", "ML", "KM", "CM", "MM", "MB", "GB", "TA", "USD", "UZS", "SUM", "SOM", "RUB", "EUR", "KZT",
        "PCS", "OF", "IN", "AT", "TO", "ON", "BY", "OR", "NO", "AND", "FOR", "THE", "HA", "OT", "CO", "HE", "JAN",
        "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC",
    }
)  # fmt: skip


def plain_gaps(text: str) -> str:
    """Return a pasted text with ordinary spaces and hyphens, and without invisible marks."""
    return text if text.isascii() else text.translate(_GAPS)


def may_be_phone(form: str) -> bool:
    """Return True if a text may hold a phone. `form` is the text with every digit replaced by 1."""
    return _RUN.search(form) is not None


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
    """Return the phone numbers in a text, in E.164 form and in the order of the text."""
    unique_phones: dict[str, None] = {}
    for run in _RUN.finditer(text):
        groups: list[str] = _GROUP.findall(run[0])
        preceding_text = text[max(0, run.start() - _LOOK_BACK) : run.start()]
        if _PAPER.search(preceding_text) and not _CALLED.search(preceding_text):
            continue
        if _PLUS.search(preceding_text):
            groups[0] = "+" + groups[0]
        elif _AMOUNT.match(text, run.end()):
            continue
        elif _CUT_BEFORE.fullmatch(preceding_text[-2:]):
            groups.pop(0)
        if groups and _CUT_AFTER.match(text, run.end()):
            groups.pop()
        unique_phones.update(dict.fromkeys(_find_phones_in_run(groups)))
    return list(unique_phones)


def _find_phones_in_run(groups: list[str]) -> list[str]:
    """Return the phones in adjacent groups of digits, taking the longest at each position."""
    run_phones = []
    index = 0
    while index < len(groups):
        size = min(_GROUPS_MAX, len(groups) - index)
        while size and (phone := _parse_phone_groups(groups[index : index + size])) is None:
            size -= 1
        if size:
            run_phones.append(phone)
        index += max(size, 1)
    return [phone for phone in run_phones if phone is not None]


def _parse_phone_groups(groups: list[str]) -> str | None:
    """Return the groups of digits as an E.164 number, or None unless its country or its grouping shows a phone."""
    digits = "".join(groups)
    if not _NATIONAL_DIGITS <= len(digits) <= 18 or "+" in digits[1:]:
        return None
    if digits[0] in "+0" or (digits.startswith("810") and len(digits) > 12):
        return _to_e164(digits)
    shape = tuple(map(len, groups))
    if set(shape) == {3}:  # an amount: 901 234 567
        return None
    if len(digits) == _NATIONAL_DIGITS:
        is_taxpayer_number = shape == (9,) and digits.startswith("20")  # companies' taxpayer numbers begin like this
        return None if shape not in _NATIONAL or is_taxpayer_number else _to_e164(digits)
    if len(digits) == 11 and digits[:2] in ("89", "79", "77") and shape not in _LONG:
        return None
    return _to_e164(digits)


def _to_e164(digits: str) -> str | None:
    """Convert digits, perhaps after a plus, to E.164. Return None if they are not a phone.

    They may be an international number, or one as it is dialled in Uzbekistan, Russia or Kazakhstan.
    """
    has_prefix = digits.startswith("+")
    digits = digits.removeprefix("+")
    if not has_prefix and digits.startswith("00"):
        digits, has_prefix = digits[2:], True
    elif not has_prefix and digits.startswith("810") and len(digits) > 12:
        digits, has_prefix = digits[3:], True
    if has_prefix:
        code = _CODE.match(digits)
        has_right_length = len(digits) == _LENGTHS[code[0]] if code else 10 <= len(digits) <= 15 and digits[0] != "0"
        return "+" + digits if has_right_length else None
    if len(digits) == _NATIONAL_DIGITS and _OPERATORS.match(digits):
        return "+998" + digits
    if len(digits) == 12 and digits.startswith(("992", "996", "998")):
        return "+" + digits if digits[2] != "8" or _OPERATORS.match(digits, 3) else None
    if len(digits) == 10 and digits[0] == "8" and _OPERATORS.match(digits, 1):
        return "+998" + digits[1:]
    if len(digits) == 11 and digits[:2] in ("89", "79", "77"):  # Russia and Kazakhstan, as dialled there or without +
        return "+7" + digits[1:]
    return None


def plates(text: str) -> list[str]:
    """Return the vehicle plates in a text, in the order of the text. Cost: 10 ns a letter if it has no digits."""
    if _SOME_DIGITS.search(text) is None:
        return []
    unique_plates: dict[str, None] = {}
    for match in _PLATE.findall(_to_latin(text)):
        if not _WORDS.issuperset(_LETTERS.findall(match)):
            unique_plates[match.replace(" ", "").replace("-", "")] = None
    return list(unique_plates)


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
    digits = re.sub(r"\D", "", text)
    if not _DIGITS_MIN < len(digits) <= 15 or re.search(r"[^\W\d]", text):
        return None
    return phone_written(text) or "+" + digits


def phone_written(text: str) -> str | None:
    """Convert a text that holds only a phone to E.164. Return None if it is no phone, or its country is uncertain.

    >>> phone_written("8 495 123-45-67"), phone_written("84951234567")  # the second may be in Vietnam, too
    ('+74951234567', None)
    """
    groups = re.findall(r"\d+", text)
    digits = "".join(groups)
    if not _DIGITS_MIN < len(digits) <= 18 or re.search(r"[^\W\d]", text):
        return None
    if plain_gaps(text).lstrip(" (").startswith("+"):
        is_uzbek = digits.startswith("998")  # Uzbek numbers have one length; for other countries not all are known
        return _to_e164("+" + digits) or (None if is_uzbek or len(digits) > 15 else "+" + digits)
    if groups[0] == "8" and len(digits) == 11:  # as dialled in Russia and Kazakhstan
        return "+7" + digits[1:]
    return _to_e164(digits) or (_to_e164("+" + digits) if _CODE.match(digits) else None)


def plate_key(text: str) -> str | None:
    """Normalise a text that is meant as a plate, from any country. Return None if it cannot be one."""
    if text.isascii() and text.isalnum():  # the usual stored form; this path takes a third of the time
        return None if text.isalpha() or not 3 <= len(text) <= 12 else text.upper()
    compact = compact_number(text)
    is_plausible = 3 <= len(compact) <= 12 and compact.isascii() and any(letter.isdigit() for letter in compact)
    return compact if is_plausible else None
