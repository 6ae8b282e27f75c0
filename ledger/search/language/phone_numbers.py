"""Reads a phone number, as it is written in Uzbekistan and the countries around it, into E.164.

The usual spellings are recognised by their prefix and length. Everything else is judged by the numbering plans of the
`phonenumbers` library, which takes 20 ms to load and is therefore imported only then.

A number without a country code can be valid in several countries: 070 123 4567 is Afghan and Kyrgyz. Each of these is
one *reading* of it. `selectors.py` finds the candidates in running text.
"""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

lazy import phonenumbers

from keys.patterns import LazyPattern
from ledger.search.language.labels import split_label

HOME_CODE: Final = "998"  # Uzbekistan's
NATIONAL_DIGITS: Final = 9  # in Uzbekistan, Tajikistan, Kyrgyzstan and Afghanistan
_DIGITS_MIN, _DIGITS_MAX = 7, 18  # the longest is dialled with 8 10
_OPERATORS: Final = LazyPattern(  # mobile operators and the regions' area codes in Uzbekistan
    r"20|33|50|55|6[1-25-79]|7[0-9]|8[078]|9[0-57-9]"
)
_LENGTHS: Final = {  # of a country's numbers, with its code
    **dict.fromkeys((HOME_CODE, "996", "992", "994", "995", "375", "380", "90", "98", "92", "91"), 12),
    **dict.fromkeys(("993", "93", "7"), 11),
    "86": 13,
}
_CODE: Final = LazyPattern("|".join(_LENGTHS))
_NINE_DIGIT_NEIGHBOURS: Final = {"TJ": "992", "KG": "996", "AF": "93"}
_NINE_DIGIT_CODES: Final = (HOME_CODE, *_NINE_DIGIT_NEIGHBOURS.values())
_FORMER_AREA_CODE: Final = LazyPattern(r"8?(?:3(6[125679]|7[1-6])|436)(\d{7})")  # 371 is 71 now, and 436 is 79
_FULL_RANGES: Final = LazyPattern(rf"\+{HOME_CODE}(?:20|33|50|55|7[0178]|8[078]|9[0-57-9])\d{{7}}")  # all are assigned
_NEW_HOME_NUMBER: Final = LazyPattern(r"8?([2-9]\d{8})")
_NO_OPERATOR: Final = LazyPattern(rf"\+(?:1|{_CODE.pattern})0")  # 0 is dialled before a code, and begins none
_DECIMAL: Final = LazyPattern(r"\d+[.,]0+")  # as a spreadsheet writes a number
_PHONE_ALONE: Final = LazyPattern(r"[\W\d_]+")


class _Dialling(NamedTuple):
    """How a country's numbers are written without its code: after one of these prefixes, so many digits."""

    code: int
    prefixes: tuple[str, ...]
    digits: int


_DIALLING: Final = (  # the likeliest first
    _Dialling(int(HOME_CODE), ("", "8"), NATIONAL_DIGITS),
    _Dialling(992, ("", "8"), 9),
    _Dialling(93, ("", "0"), 9),
    _Dialling(996, ("", "0"), 9),
    _Dialling(7, ("", "8"), 10),
    _Dialling(993, ("", "8"), 8),
    _Dialling(98, ("0",), 10),
    _Dialling(90, ("0",), 10),
)


class PhoneReadings(NamedTuple):
    """The numbers that a text may mean, the likeliest first.

    `is_certain` means that the first may be signed without asking: the text names its country, or is dialled like
    this in Uzbekistan, Russia or Kazakhstan.
    """

    numbers: tuple[str, ...] = ()
    is_certain: bool = False


def read_phone(text: str) -> PhoneReadings:
    """Return all readings of a text that holds only a phone, perhaps after a label.

    >>> read_phone("tel: +93 (0) 70 123 4567")
    PhoneReadings(numbers=('+93701234567',), is_certain=True)
    """
    digits = dialled_digits(text)
    if (usual := usual_phone(digits)) is not None:
        others = national_readings(digits) if len(digits) <= NATIONAL_DIGITS + 1 and digits[0] != "+" else ()
        return PhoneReadings(tuple(dict.fromkeys((usual, *others))), is_certain=True)
    if not digits or has_exit_code(digits):
        return PhoneReadings()
    former = _read_former_area_code(digits)
    if len(digits) == 11 and re.match(r"\D*8\D", text):  # as dialled in Russia and Kazakhstan
        return PhoneReadings(("+7" + digits[1:], *former), is_certain=True)
    foreign = valid_without_plus(digits)
    if numbers := (*national_readings(digits), *former):
        return PhoneReadings((*numbers, foreign) if foreign else numbers)
    return PhoneReadings((foreign,), is_certain=True) if foreign else PhoneReadings()


def possible_phones(text: str) -> PhoneReadings:
    """Return those readings of a phone that may be signed: the ones that exist, or else one of a possible length.

    Our copy of the numbering plans ages, so a new operator's code is no reason to refuse a number.
    """
    digits = dialled_digits(text)
    if (usual := usual_phone(digits)) is not None and phone_exists(usual):
        return PhoneReadings((usual,), is_certain=True)
    readings = read_phone(text)
    numbers = tuple(filter(phone_exists, readings.numbers))
    if former := _read_former_area_code(digits):
        return PhoneReadings(numbers, is_certain=numbers == former)
    if numbers and readings.is_certain and numbers[0] == readings.numbers[0]:
        return PhoneReadings(numbers, is_certain=True)
    unlisted = usual or _read_new_home_number(digits)
    if unlisted is None or not is_possible_phone(unlisted):
        return PhoneReadings(numbers)
    return PhoneReadings((*numbers, unlisted), is_certain=not numbers)


def find_foreign_double(e164: str, country: str) -> str | None:
    """Return the number of that country which is written like this Uzbek one without a code, if it exists."""
    if country not in _NINE_DIGIT_NEIGHBOURS or not e164.startswith(f"+{HOME_CODE}"):
        return None
    double = f"+{_NINE_DIGIT_NEIGHBOURS[country]}{e164[-NATIONAL_DIGITS:]}"
    return double if phone_exists(double) else None


def is_possible_phone(e164: str) -> bool:
    """Return whether a number has the length that its country uses, and begins as an operator's code may."""
    return usual_phone(e164) == e164 and (phone_exists(e164) or not _NO_OPERATOR.match(e164))


def _read_new_home_number(digits: str) -> str | None:
    """Return the Uzbek number that these digits would be, if they began with an operator's code."""
    match = _NEW_HOME_NUMBER.fullmatch(digits)
    return f"+{HOME_CODE}{match[1]}" if match else None


def phone_exists(e164: str) -> bool:
    """Return whether a number lies in a range that its country has assigned, for any kind of line."""
    if _FULL_RANGES.fullmatch(e164):
        return True
    try:
        return phonenumbers.is_valid_number(phonenumbers.parse(e164))
    except phonenumbers.NumberParseException:
        return False


def _read_former_area_code(digits: str) -> tuple[str, ...]:
    """Return the Uzbek number that is written with a former area code of three digits, if there is one."""
    match = _FORMER_AREA_CODE.fullmatch(digits)
    return (f"+{HOME_CODE}{match[1] or 79}{match[2]}",) if match else ()


def dialled_digits(text: str) -> str:
    """Return the digits of a text that holds only a phone, in ASCII and after its plus if it has one; or else ""."""
    if not _PHONE_ALONE.fullmatch(text):
        kind, text = split_label(text)
        if kind not in ("phone", "") or not _PHONE_ALONE.fullmatch(text):
            return ""
    digits = ascii_digits(re.sub(r"\D", "", text))
    if not _DIGITS_MIN <= len(digits) <= _DIGITS_MAX or _DECIMAL.fullmatch(text):
        return ""
    return "+" + digits if re.match(r"\D*\+", text) else digits


def ascii_digits(digits: str) -> str:
    """Return a text with the digits of other scripts, such as those of Dari, replaced by 0 to 9."""
    return digits if digits.isascii() else "".join(str(int(sign)) if sign.isdecimal() else sign for sign in digits)


def has_exit_code(digits: str) -> bool:
    """Return True if the digits begin with what is dialled before a country code: +, 00 or 8 10."""
    return digits.startswith("+") or (digits.startswith(("00", "810")) and len(digits) > _exit_code_digits(digits) + 9)


def usual_phone(digits: str) -> str | None:
    """Return the number that these digits mean beyond doubt in Uzbekistan, or None.

    That is an international number, with or without its plus, or one as it is dialled in Uzbekistan, Russia or
    Kazakhstan.
    """
    if has_exit_code(digits):
        return _read_international(digits[_exit_code_digits(digits) :])
    if (national := home_digits(digits)) is not None:
        return f"+{HOME_CODE}{national}"
    if len(digits) == 11 and digits.startswith(("89", "87")):
        return "+7" + digits[1:]
    code = _CODE.match(digits)
    return "+" + digits if code and len(digits) == _LENGTHS[code[0]] else None


def home_digits(digits: str) -> str | None:
    """Return the nine digits of a number that is written as it is dialled within Uzbekistan, or None."""
    national = digits[1:] if len(digits) == NATIONAL_DIGITS + 1 and digits[0] == "8" else digits
    return national if len(national) == NATIONAL_DIGITS and _OPERATORS.match(national) else None


def national_readings(digits: str, *, mobile_only: bool = False) -> tuple[str, ...]:
    """Return the valid numbers of the region that are dialled with these digits in their own country."""
    mobile_only = mobile_only or len(digits) < NATIONAL_DIGITS  # eight digits are more often a date or a document
    candidates = (f"+{code}{national}" for code, national in _split_national(digits))
    numbers = tuple(number for number in candidates if _is_valid(number, mobile_only=mobile_only))
    if not numbers and digits[0] == "0" and len(digits) == NATIONAL_DIGITS + 1:  # as foreigners write Uzbek numbers
        number = f"+{HOME_CODE}{digits[1:]}"
        return (number,) if _is_valid(number, mobile_only=mobile_only) else ()
    return numbers


def valid_without_plus(digits: str, *, mobile_only: bool = False) -> str | None:
    """Return the valid international number of which these digits lack only the plus, or None.

    Longer numbers than 13 digits are left out, since they are personal numbers and IMEIs.
    """
    return "+" + digits if 11 <= len(digits) <= 13 and _is_valid("+" + digits, mobile_only=mobile_only) else None


def phone_search_keys(text: str) -> list[str]:
    """Return the keys under which the index has the phones that a text may mean; [] if it is no phone.

    A key is E.164 without the plus, or a `countryless_key`. A number that is not valid finds nothing, so the usual
    spellings need no library.
    """
    digits = dialled_digits(text)
    if (national := home_digits(digits)) is not None:
        return [code + national for code in _NINE_DIGIT_CODES]
    keys = [number[1:] for number in (*read_phone(text).numbers, _read_new_home_number(digits)) if number]
    national_parts = [key.removeprefix(code) for key in keys for code in _NINE_DIGIT_CODES[1:] if key.startswith(code)]
    return list(dict.fromkeys([*keys, *map(countryless_key, national_parts)]))


def countryless_key(national: str) -> str:
    """Return the index key for nine digits that a text gives without a country. No country code begins with 0."""
    return "0" + national


def _exit_code_digits(digits: str) -> int:
    return {"+": 1, "0": 2, "8": 3}[digits[0]]


def _split_national(digits: str) -> Iterator[tuple[int, str]]:
    """Yield (country code, national number) for each country in which a number has this prefix and length."""
    for code, prefixes, length in _DIALLING:
        if len(digits) >= length and digits[:-length] in prefixes:
            yield code, digits[-length:]


def _read_international(digits: str) -> str | None:
    """Convert the digits from the country code on. A trunk prefix after the code, as in +93 (0) 70…, is left out."""
    if code := _CODE.match(digits):
        national = digits[code.end() :]
        if len(digits) == _LENGTHS[code[0]] + 1 and national[0] == ("8" if code[0] in ("7", "993", "375") else "0"):
            return f"+{code[0]}{national[1:]}"
        if len(digits) == _LENGTHS[code[0]]:
            return "+" + digits
        # Some countries have landlines of other lengths.
        return "+" + digits if code[0] != HOME_CODE and _is_valid("+" + digits, mobile_only=False) else None
    try:
        number = phonenumbers.parse("+" + digits)
    except phonenumbers.NumberParseException:
        return None
    is_whole = phonenumbers.is_possible_number_with_reason(number) == phonenumbers.ValidationResult.IS_POSSIBLE
    e164: str = phonenumbers.format_number(number, phonenumbers.PhoneNumberFormat.E164)
    return e164 if is_whole and 8 <= len(e164) <= 16 else None


def _is_valid(e164: str, *, mobile_only: bool) -> bool:
    """Return True if exactly this number belongs to a range that its country has assigned."""
    try:
        number = phonenumbers.parse(e164)
    except phonenumbers.NumberParseException:
        return False
    types = phonenumbers.PhoneNumberType
    allowed = (types.MOBILE, types.FIXED_LINE_OR_MOBILE, *(() if mobile_only else (types.FIXED_LINE,)))
    is_unchanged = phonenumbers.format_number(number, phonenumbers.PhoneNumberFormat.E164) == e164
    return is_unchanged and phonenumbers.number_type(number) in allowed
