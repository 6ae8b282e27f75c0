"""Reads a plate that was typed by itself: after a label, with O for 0, with or without its country's letters."""

import re
from itertools import combinations, product
from typing import Final

from keys.patterns import LazyPattern
from ledger.records.lookalikes import compact_number
from ledger.search.language.labels import split_label
from ledger.search.language.selectors import CASE_ENDING, has_plate_shape, plates

_COUNTRY: Final = "UZB?|KZ|KAZ|KGZ?|TJK?|TM|TKM|RUS?|AFG?"
_WITH_COUNTRY: Final = (LazyPattern(rf"(?:{_COUNTRY})(.+)"), LazyPattern(r"(.+?)(?:" + _COUNTRY + ")"))
_MASS: Final = LazyPattern(r" \d ?kg\W{0,3}$", re.IGNORECASE)
_KYRGYZ: Final = LazyPattern(r"(0[1-9])(KG)?(\d{3}[A-Z]{2,3})")  # its regions are 01 to 09
_UZBEK: Final = LazyPattern(r"\d\d(?:[A-Z]\d{3}[A-Z]{2}|\d{3}[A-Z]{3})")
_AFTER_AMOUNT: Final = (  # «20 500 сум» is no plate, although «20 500 СУМ» may be one
    "сум|сом|дол|усд|тыс|млн|грн|евр|тнг|кап|амп|пач|шту|гра|мин|сек|час|дня|лет|год|йил|кун|раз|чел|дан|тон"
    "|для|при|под|над|без|или|это|был|его|как|что|все|уже|тел|дом|бор|эди"
)
_LETTER: Final = "[А-ЯҚҲ]"
_OTHER_SHAPES: Final = (  # a trailer, a Kazakh plate and a Tajik one. In small letters they may be «2025 по 01»
    rf"(?:01|[1-9][05])[ -]?\d{{4}}[ -]?{_LETTER}{{2}}"
    rf"|\d{{3}}[ -]?{_LETTER}{{3}}[ -]?[0-2]\d|\d{{4}}[ -]?{_LETTER}{{2}}[ -]?0\d"
)
_IN_CYRILLIC: Final = LazyPattern(
    rf"\b(?:(?:01|[1-9][05])[ -]?(?:{_LETTER}[ -]?\d{{3}}[ -]?{_LETTER}{{2}}"
    rf"|\d{{3}}(?! (?-i:{_AFTER_AMOUNT}))[ -]?{_LETTER}{{3}})"
    rf"|(?-i:{_OTHER_SHAPES})|^(?:{_OTHER_SHAPES})$)(?=(?-i:{CASE_ENDING})?\b)",
    re.IGNORECASE,
)
_SOUNDS: Final = str.maketrans("АБВГДЕЖЗИЙКЛМНОПРСТУФХЦҚҲ", "ABVGDEJZIYKLMNOPRSTUFXCQH")
_LOOK_AND_SOUND: Final = {  # of the Cyrillic letters В, Н, Р, С and У
    letter: pair for pair in ("BV", "HN", "PR", "CS", "YU") for letter in pair
}
_LENGTH_MIN: Final = 6
PLATE_CHARS_MAX: Final = 13  # letters and digits, with those of a country


def read_plate(text: str) -> str | None:
    """Return the plate of a known shape that the whole text means, or None.

    >>> read_plate("гос. номер O1 A 777 BC uz")
    '01A777BC'
    """
    key = _read_key(text)
    plate = _guess_plate(key)
    # With a letter in front, an O may be meant: BO123AB is Italian, and B0123AB Kyrgyz.
    return plate if plate is not None and (plate in key or plate[:2].isdigit()) else None


def plate_readings(text: str) -> list[str]:
    """Return the plates that a text may mean, the likeliest first; [] if it has no known shape.

    These are good for searching and comparing, but only `read_plate` is certain enough to be signed. A Kyrgyz plate
    without its letters KG looks like that of an Uzbek company, and a zero may have been typed for the letter O.
    """
    key = _read_key(text)
    plate = _guess_plate(key)
    if kyrgyz := _KYRGYZ.fullmatch(plate or key):
        with_letters, without = f"{kyrgyz[1]}KG{kyrgyz[3]}", kyrgyz[1] + kyrgyz[3]
        return [without, with_letters] if plate == without else [with_letters, without]
    if plate is not None:
        return [plate]
    zeros = [index for index, sign in enumerate(key) if sign == "0"] if len(key) <= PLATE_CHARS_MAX else []
    return [] if key.isdigit() else list(filter(_is_plate, (f"{key[:at]}O{key[at + 1 :]}" for at in zeros)))


def read_wanted_plates(text: str) -> list[str]:
    """Return those of `plate_readings` for which a car is stopped. A Kyrgyz plate is not its Uzbek double."""
    readings = plate_readings(text)
    if len(readings) == 2 and _KYRGYZ.fullmatch(readings[0]):
        return [readings[0] if has_uzbek_shape(readings[0]) else max(readings, key=len)]
    return readings


def latinize_plates(text: str) -> str:
    """Return a text with 40 D 318 LB for «40 д 318 лб». Only a letter that looks like no Latin one shows that."""

    def latinize(match: re.Match[str]) -> str:
        words = {*re.findall(r"[^\W\d]+", match[0].upper())}
        is_by_sound = not compact_number(match[0]).isascii() and words.isdisjoint(
            ("ГР", "КГ", "МГ", "МЛ", "РУБ", "ТАБ")
        )
        return match[0].upper().translate(_SOUNDS) if is_by_sound else match[0]

    return text if text.isascii() else _IN_CYRILLIC.sub(latinize, text)


def list_searched_plates(text: str) -> list[str]:
    """Return `plate_readings` for a text that may be typed by its sound, wholly or in part."""
    latin_text = latinize_plates(text)
    readings = plate_readings(latin_text)
    return readings + list_sound_doubles(readings[0]) if readings and latin_text != text else readings


def list_sound_doubles(plate: str) -> list[str]:
    """Return the other Uzbek plates that the same Cyrillic letters may mean: «50Р612НА» is 50P612HA or 50R612NA.

    One plate may mix the two ways, since a letter such as D can only be typed by its sound.
    """
    if not has_uzbek_shape(plate):
        return []
    spellings = product(*(_LOOK_AND_SOUND.get(sign, sign) for sign in plate))
    return [double for double in map("".join, spellings) if double != plate]


def has_doubtful_letter(plate: str) -> bool:
    """Return whether a plate has a letter whose Cyrillic form looks like one Latin letter and sounds like another."""
    return not _LOOK_AND_SOUND.keys().isdisjoint(plate)


def move_region(plate: str) -> str | None:
    """Return an Uzbek plate with its region last, as Russian plates have it, or the reverse. None for any other."""
    if has_uzbek_shape(plate):
        return plate[2:] + plate[:2] if plate[2].isalpha() else None
    region_first = plate[-2:] + plate[:-2]
    return region_first if has_uzbek_shape(region_first) and plate[0].isalpha() else None  # 123ABC01 is Kazakh


def has_uzbek_shape(plate: str) -> bool:
    return _UZBEK.fullmatch(plate) is not None


def _read_key(text: str) -> str:
    """Return the letters and digits after a label; none if they end in a mass, whose KG would pass for a country."""
    return "" if _MASS.search(text) else compact_number(split_label(text).value)


def _guess_plate(key: str) -> str | None:
    """Return the plate that these letters and digits are, if need be without a country's letters or with 0 for O."""
    if not _LENGTH_MIN <= len(key) <= PLATE_CHARS_MAX or not key.isascii() or key.isdigit():
        return None
    candidates = [key, *(match[1] for pattern in _WITH_COUNTRY if (match := pattern.fullmatch(key)))]
    exact = next(filter(_is_plate, candidates), None)
    plate = exact or next(filter(None, map(_replace_letter_o, candidates)), None)
    kyrgyz = _KYRGYZ.fullmatch(plate or "")
    if kyrgyz and key.count("KG") > kyrgyz[0].count("KG"):  # without these letters it would be an Uzbek plate
        return f"{kyrgyz[1]}KG{kyrgyz[3]}"
    return plate


def _is_plate(key: str) -> bool:
    return plates(key) == [key]


def _replace_letter_o(key: str) -> str | None:
    """Return the one plate that results from reading as few letters O as possible as zeros, or None."""
    may_be_mistyped = re.search(r"\d", key) and not has_plate_shape(key)  # 123 OCT 02 is meant as it is
    positions = [index for index, sign in enumerate(key) if sign == "O"] if may_be_mistyped else []
    for count in range(1, min(len(positions), 5) + 1):
        spellings = (
            "".join("0" if index in chosen else sign for index, sign in enumerate(key))
            for chosen in combinations(positions, count)
        )
        if valid_spellings := list(filter(_is_plate, spellings)):
            return valid_spellings[0] if len(valid_spellings) == 1 else None
    return None
