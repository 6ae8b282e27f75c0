"""Finds the region in which a place lies."""

import re
from collections.abc import Sequence
from typing import Final

from keys.patterns import LazyPattern
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import (
    UNKNOWN_REGION,
    concepts,
    is_kind,
    means_region,
    named,
    places_spelt_like,
    region_codes,
    region_name,
    region_of,
)
from ledger.search.language.word_lists import WordPattern, expand, is_listed
from node.app.core.interaction import Choose, Unranked
from node.app.forms.place_names import PlaceName, read_place_names
from node.text.i18n import _, language
from protocol.codec import Value
from protocol.country import COUNTRY

_REGION_CODE: Final = LazyPattern(r"[A-Z]{2}-[A-Z0-9]{1,3}")  # of any country's region: TJ-SU
# These three are for folded words. -sk- makes the adjective in «Согдийская область».
_ABBREVIATED_COUNTRY: Final = WordPattern(r"^ ?(?:@abroad.republic\.? ?)?@abroad.start(?:\.|-n\b|$)")  # «Р. Тадж-н»
_PROVINCE: Final = WordPattern(  # «Согдийская область», "So‘g‘d viloyati", «провинция Балх»
    r"\b[a-z]{2,30}(?:sk[a-z]{2,3} @area.province| @area.province_after)\b|\b@area.before (?P<name>[a-z]+)"
)
_DISTRICT: Final = WordPattern(  # «Кадамжайский район», "Qadamjoy tumani"
    r"\b[a-z]{2,30}(?:sk[a-z]{2,3} @area.district| @area.district_after)\b"
)
_OPPOSITE: Final = LazyPattern(  # as written: «напротив г. Термеза» may be abroad
    r"(?i)\b(?:напротив|opposite) (?:г\. ?)?[\w-]+(?: (?:района|области))?"
)
_BESIDE_A_COUNTRY: Final = ("beside_country.border", "beside_country.thing")
_NOT_THERE: Final = ("dan", "ga", "lik")  # the Uzbek endings for from, to and a native of


def find_regions(place: str) -> list[str]:
    """Return the codes of the regions in which a place may lie. A street, a road or «кроме Навои» names none.

    Names narrow each other down: "Tashkent" is a city and a region, but "Tashkent, Bekabad district" is in the region.
    """
    if _REGION_CODE.fullmatch(place.upper()):
        return [place.upper()]
    if _names_other_country(place):
        return []
    place = _OPPOSITE.sub("", place)
    first_parts, _comma, last_part = place.rpartition(",")
    region = region_of(last_part)
    if region and not first_parts:
        return [region]
    if region not in (None, UNKNOWN_REGION) and not _may_be_street(last_part, first_parts):
        return [str(region)]
    names = [name for name in read_place_names(place) if _regions_of(name)]
    stated = _common_regions([name for name in names if name.is_stated])
    bare = _common_regions([name for name in names if not name.is_stated])
    if not stated and not any(name.is_region for name in names) and _has_unknown_area(place, _DISTRICT):
        return []  # «Учкурган, Кадамжайский район» is a namesake
    if stated & bare or not stated:
        return sorted(stated & bare or bare)
    # A village may have the name of a district elsewhere, but «в Бухарской и Навоийской области» is two regions.
    return sorted(stated.union(*(_regions_of(name) for name in names if name.is_bare_region)))


def _list_outer_words(part: str) -> list[str]:
    """Return the words that can say where a place lies. The last one of «на границе с РТ» does not."""
    words = words_of(part)
    if any(is_listed(fold(word), "beside_country.border", "karakalpakstan") for word in words):  # it is «РК» too
        return []
    return words[:1] + (words[-1:] if "".join(words[-2:-1]).istitle() else [])


def _has_foreign_initials(part: str) -> bool:
    return any(re.fullmatch(expand("%abroad.initials"), word) for word in _list_outer_words(part))


def _names_other_country(place: str) -> bool:
    """Return whether a text says that it lies abroad, as «Таджикистан, г. Гулистан» does. A border does not."""
    stated = [name for name in read_place_names(place) if name.is_stated]
    has_own_region = any(name.is_region and _regions_of(name) for name in stated)  # it may border on the other
    if not has_own_region and any(all(map(_is_foreign, name.concepts)) for name in stated):
        return True
    if not has_own_region and _has_unknown_area(place, _PROVINCE):
        return True
    parts = re.split("[,;()/]", place)
    if parts[1:] and not has_own_region and any(_is_only_foreign_name(words_of(fold(part))) for part in parts):
        return True  # «Худжанд, Гулистан»
    for part in parts:
        words = [word for word in words_of(fold(part)) if not is_listed(word, "of_a_country")]
        if not has_own_region and words_of(place)[1:] and _has_foreign_initials(part):
            return True
        if _ABBREVIATED_COUNTRY.search(fold(part)):
            return True
        if len(words) == 2 and means_region(words[1]) and _is_unknown_area(part):
            return True
        spans = [*named(words)]
        if not has_own_region and _ends_with_country(words):
            return True
        if not spans or spans[0][0] > 0:
            continue
        named_indexes = {index for start, end, _concepts in spans for index in range(start, end)}
        is_only_names = all(index in named_indexes or is_kind(word) for index, word in enumerate(words))
        has_kind_next = any(map(is_kind, words[spans[0][1] : spans[0][1] + 1]))
        may_lie_there = has_kind_next or not (has_own_region or _is_beside_country(words[spans[0][1] :]))
        countries = [
            start for start, _end, names in spans if any(_is_foreign(name) and "/" not in name for name in names)
        ]
        countries = [start for start in countries if not words[start].endswith(_NOT_THERE)]
        if countries and (is_only_names or (countries[0] == 0 and may_lie_there)):
            return True
    return False


def _is_beside_country(words_after: list[str]) -> bool:
    """Only the next word says so: "Tojikiston bilan davlat chegarasi", but not a road in one of its districts."""
    words = [word for word in words_after if not is_listed(word, "beside_country.link") and not concepts([word])]
    return any(is_listed(word, *_BESIDE_A_COUNTRY) for word in words[:1])


def _is_only_foreign_name(words: list[str]) -> bool:
    spans = (names for start, end, names in named(words) if (start, end) == (0, len(words)))
    return any(all(map(_is_foreign, names)) for names in spans) and not words[-1].endswith(_NOT_THERE)


def _ends_with_country(words: list[str]) -> bool:
    """Return whether words are like «с. Гулистан Таджикистан», and not like «груз из Таджикистана»."""
    if any(is_listed(word, *_BESIDE_A_COUNTRY, "before_country") for word in words):
        return False
    last_names = (name for _start, end, names in named(words) if end == len(words) for name in names)
    return any(_is_foreign(name) and "/" not in name for name in last_names) and not words[-1].endswith(_NOT_THERE)


def _has_unknown_area(place: str, kind: LazyPattern) -> bool:
    """Return whether a text names a province or a district that this country does not have."""
    return any(_is_unknown_area(area[area.lastgroup or 0]) for area in kind.finditer(fold(place)))


def _is_unknown_area(part: str) -> bool:
    """Return whether a name with «область» or «район» is not that of any place in this country, in any spelling."""
    first_word = words_of(fold(part))[0]
    is_known = region_of(part) or places_spelt_like(first_word) or any(map(_regions_of, read_place_names(part)))
    return not is_known and not region_of(first_word)


def _may_be_street(last_part: str, first_parts: str) -> bool:
    """Return whether a region's bare name follows a place in another region, as in «Чирчик, Навои»."""
    own_names = read_place_names(last_part)
    if not own_names or own_names[0].is_stated:
        return False
    other_regions = map(_regions_of, read_place_names(first_parts))
    return any(codes and codes.isdisjoint(_regions_of(own_names[0])) for codes in other_regions)


def _common_regions(names: Sequence[PlaceName]) -> set[str]:
    """Return the regions that have all of these names, or else those that have any."""
    candidates = [*map(_regions_of, names)]
    return (set.intersection(*candidates) or set.union(*candidates)) if candidates else set()


def _regions_of(name: PlaceName) -> set[str]:
    return {concept.partition("/")[0] for concept in name.concepts}.intersection(region_codes())


def is_abroad(place: str) -> bool:
    """Return whether a text names a foreign town or province, or says that it lies in another country."""
    return _names_other_country(place) or any(_is_foreign(name) and "/" in name for name in concepts(fold(place)))


def _is_foreign(concept: str) -> bool:
    """Return whether a concept of the gazetteer begins with the code of another country."""
    return concept[:2].isupper() and concept[:2] != COUNTRY


def parse_region(place: str, choose: Choose) -> str:
    """Return the region that a text names or lies in, asking if that is not certain. Raises UsageError."""
    codes = find_regions(place)
    return codes[0] if len(codes) == 1 and "?" not in place else ask_region(region_question(place), codes, choose)


def place_of(text: str, choose: Choose, earlier_region: str = "") -> dict[str, Value]:
    """Return the fields "region" and "place". The region is asked for unless it is named or follows from the place.

    A corrected place stays in `earlier_region`, unless it is known to lie elsewhere.
    """
    parts = [part.strip() for part in text.split(",") if part.strip()]
    last_region = region_of(parts[-1]) if parts else None
    codes = [last_region] if last_region == UNKNOWN_REGION else find_regions(", ".join(parts))
    codes = [code for code in codes if code in (*region_codes(), UNKNOWN_REGION)]
    if earlier_region and (earlier_region in codes or not (codes or is_abroad(text))):
        codes = [earlier_region]
    region = codes[0] if len(codes) == 1 else ask_region(_("in which region?"), codes, choose)
    place = ", ".join(parts[:-1] if region == last_region else parts)
    fields: dict[str, Value] = {"region": region}
    return fields | ({"place": place} if place else {})


def place_text(fields: Value) -> str:
    """Return a record's place and region as a person would type them."""
    if not isinstance(fields, dict) or not fields.get("region"):
        return ""
    region = region_name(str(fields["region"]), language())
    return f"{fields['place']}, {region}" if fields.get("place") else region


def region_question(place: str) -> str:
    """Return the question that asks in which region a place lies."""
    return f"{place}: {_('in which region?')}"


def ask_region(question: str, codes: Sequence[str], choose: Choose) -> str:
    """Ask which of these regions is meant, or of all regions if there are none. The last option is "region unknown"."""
    choices = [*(codes or region_codes()), UNKNOWN_REGION]
    return choices[choose(question, Unranked(region_name(code, language()) for code in choices))]
