"""Finds the ISO 3166-1 code of any country, by its name in English, Russian or Uzbek, or by its three-letter code."""

import gettext
import re
from collections.abc import Iterator
from functools import cache
from typing import Final
from unicodedata import combining, normalize

lazy import pycountry

from keys.patterns import LazyPattern
from ledger.search.language.folding import coarse, fold, words_of
from ledger.search.language.gazetteer import country_of
from protocol.country import TRANSLATIONS

_NAME_CHARS_MAX: Final = 120
_PART_OF_NAME: Final = LazyPattern(  # any other bracket may doubt or deny the country, and its field keeps no words
    r"\((?:[A-Z]{2,3}|England and Wales|Scotland|Northern Ireland|[\w ]*(?:Republic|States?|Kingdom) of(?: the)?)\)"
)
_SMALL_WORDS: Final = frozenset({"of", "the", "and", "i", "va"})
_STATE_WORDS: Final = frozenset(  # a name is also tried without these
    fold("republic respublika respublikasi islamic исламская islom kingdom королевство state штаты").split()
)
# These are not ISO codes in Cyrillic. «РУ» may be Uzbekistan or Russia, and «РК» Kazakhstan or Korea.
_NEIGHBOURS_INITIALS: Final = {"КР": "KG", "ҚР": None, "РТ": "TJ", "РУ": None, "РК": None, "ТР": None, "ИН": None}
_CODES_IN_ANY_SCRIPT: Final = frozenset(("UZB", "KAZ", "KGZ", "TJK", "TKM", "AFG", "RUS", "UKR", "PAK", "ARM", "IRN"))
_CODES_LIKE_NEARBY_NAMES: Final = ("KIR", "BEL", "TUR", "AND", "NAM", "SUR")  # these are codes only in capitals
_USUAL_NAMES: Final = {  # that ISO 3166 does not list
    "AN": "Netherlands Antilles",
    "BO": "Боливия", "CD": "DR Congo, ДР Конго", "CI": "Ivory Coast", "CV": "Cape Verde", "CZ": "Чешская Республика",
    "GB": "UK, Great Britain, England, Великобритания, Англия, Buyuk Britaniya, Angliya",
    "HK": "Hong Kong SAR of China, China Hong Kong SAR", "KP": "КНДР, Северная Корея, Shimoliy Koreya",
    "LA": "Лаос, Lao PDR", "LY": "Libyan Arab Jamahiriya", "MD": "Молдова, Молдавия",
    "MK": "Macedonia, Македония, the former Yugoslav Republic of Macedonia", "MM": "Burma, Бирма",
    "MO": "Macau, Macau SAR of China, China Macao SAR", "NL": "Holland, Голландия, Gollandiya",
    "PS": "Palestine, Палестина, Falastin", "SY": "Сирия, Suriya", "SZ": "Swaziland",
    "US": "USA, США, AQSh, Америка, Соединённые Штаты Америки", "XK": "Kosovo, Косово, Kosovo under UNSCR 1244",
    "ZA": "ЮАР, JAR",
}  # fmt: skip


def country_written(text: str) -> str | None:
    """Return the code of the country that a text names; None if it names none, or may be several.

    >>> [country_written(name) for name in ("Кыргызская Республика", "UZB", "Iran, Islamic Republic of", "Litva")]
    ['KG', 'UZ', 'IR', 'LT']
    """
    if len(text) > _NAME_CHARS_MAX or "?" in text:
        return None
    initials = re.sub(r"\W", "", text).upper()
    if initials in _NEIGHBOURS_INITIALS:
        return _NEIGHBOURS_INITIALS[initials]
    if code := country_of(text):  # the neighbours need no further data
        return code
    if re.fullmatch("[A-Za-z]{2}", text):
        return "GB" if text.upper() == "UK" else text.upper()
    if code := _read_three_letter_code(text):
        return code
    for name in (text, _PART_OF_NAME.sub("", text)):
        words = _words(name)
        if codes := _codes_by_name().get(words):
            return next(iter(codes)) if len(codes) == 1 else None
        short_words = [word for word in words if word not in _STATE_WORDS]
        short_name = " ".join(short_words)
        if len(short_name) > 2 and (code := country_of(short_name)):
            return code
        if len(codes := _codes_by_loose_name().get(_loosely(words), set())) == 1:
            return next(iter(codes))
    return None


def find_distant_country(name: str) -> str | None:
    """Return the code of the country that has exactly this name, unless it is one of the gazetteer's."""
    codes = set() if country_of(name) else _codes_by_name().get(_words(name), set())
    return next(iter(codes)) if len(codes) == 1 else None


def is_country_code(code: str) -> bool:
    return country_of(code) == code or code in _USUAL_NAMES or english_country(code) is not None


def _read_three_letter_code(text: str) -> str | None:
    """Return the country of a code in Latin letters. «Кыр.» and "Bel." are not Kiribati and Belgium."""
    letters = (text if text.isascii() else fold(text)).strip(" .").upper()
    pattern = "[A-Z]{3}" if letters in _CODES_LIKE_NEARBY_NAMES else "[A-Za-z]{3}"
    is_code = re.fullmatch(pattern, text) or letters in _CODES_IN_ANY_SCRIPT
    country = pycountry.countries.get(alpha_3=letters) if is_code else None
    return None if country is None else str(country.alpha_2)


def english_country(code: str) -> tuple[str, str] | None:
    """Return the English name and the three-letter code of the country with this two-letter code, or None."""
    country = pycountry.countries.get(alpha_2=code)
    return None if country is None else (country.name, country.alpha_3)


def iso_region_name(code: str) -> str | None:
    """Return the name that ISO 3166-2 gives a region of any country, or None if it has no such code."""
    region = pycountry.subdivisions.get(code=code)  # type: ignore[no-untyped-call]
    return None if region is None else str(region.name)


@cache
def list_iso_regions(country: str) -> tuple[tuple[str, str], ...]:
    """Return the code and the name of each region of a country."""
    regions = pycountry.subdivisions.get(country_code=country) or ()  # type: ignore[no-untyped-call]
    return tuple((region.code, region.name) for region in regions)


def _words(name: str) -> tuple[str, ...]:
    """Return the folded words of a name in alphabetical order, so that "Korea, Republic of" is "Republic of Korea"."""
    letters = "".join(letter for letter in normalize("NFD", fold(name)) if not combining(letter))
    return tuple(sorted(word for word in words_of(letters) if word not in _SMALL_WORDS))


def _loosely(words: tuple[str, ...]) -> tuple[str, ...]:
    """Return a name's words without those for a form of state, and without the differences between transliterations."""
    return tuple(sorted(coarse(word) if len(word) > 4 else word for word in words if word not in _STATE_WORDS))


@cache
def _codes_by_name() -> dict[tuple[str, ...], set[str]]:
    codes: dict[tuple[str, ...], set[str]] = {}
    for code, name in _all_names():
        codes.setdefault(_words(name), set()).add(code)
    return codes


@cache
def _codes_by_loose_name() -> dict[tuple[str, ...], set[str]]:
    codes: dict[tuple[str, ...], set[str]] = {}
    for words, exact_codes in _codes_by_name().items():
        codes.setdefault(_loosely(words), set()).update(exact_codes)
    codes.pop((), None)
    return codes


def _all_names() -> Iterator[tuple[str, str]]:
    """Yield (code, name) for each name of each country."""
    catalogues = [
        gettext.translation("iso3166-1", pycountry.LOCALES_DIR, [code], fallback=True) for code in TRANSLATIONS
    ]
    for country in pycountry.countries:
        for name in filter(None, (getattr(country, kind, "") for kind in ("name", "official_name", "common_name"))):
            yield country.alpha_2, name
            yield from ((country.alpha_2, catalogue.gettext(name)) for catalogue in catalogues)
    for code, names in _USUAL_NAMES.items():
        yield from ((code, name) for name in names.split(", "))
