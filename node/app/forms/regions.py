"""Finds the region in which a place lies."""

import re
from collections.abc import Sequence
from typing import Final

from keys.errors import UsageError
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import (
    UNKNOWN_REGION,
    concepts,
    is_kind,
    named,
    places_spelt_like,
    region_codes,
    region_name,
    region_of,
)
from ledger.search.language.unused_words import is_negation
from node.app.core.interaction import Choose, Unranked
from node.text.i18n import _, language
from protocol.country import COUNTRY

_REGION_CODE: Final = re.compile(r"[A-Z]{2}-[A-Z0-9]{1,3}")  # of any country's region
_ROUTE_WORDS: Final = frozenset(
    fold(  # next to these words, a place name does not say where the event happened
        "ул улица улице пр проспект проспекте шоссе трасса трассе трассы дорога дороге автодорога автодороге рынок "
        "рынке поезд поезде рейс из ko‘cha ko‘chasi ko‘chasida yo‘l yo‘li yo‘lida bozor bozori bozorida poyezdi "
        "poyezdida reysi street st avenue road highway market train flight from"
    ).split()
)
# Next to a word that begins like this, a name is that of a border post, even if a district elsewhere has it too.
_POST_WORDS: Final = tuple(fold("тамож погран кпп пост bojxona chegara customs border checkpoint").split())


def find_regions(place: str) -> list[str]:
    """Return the codes of the regions in which a place may lie. A street, a road or «кроме Навои» names none.

    Names narrow each other down: "Tashkent" is a city and a region, but "Tashkent, Bekabad district" is in the region.
    """
    if _REGION_CODE.fullmatch(place.upper()):
        return [place.upper()]
    last_part = place.rpartition(",")[2]
    if (region := region_of(last_part)) and (region != UNKNOWN_REGION or last_part == place):
        return [region]
    known_codes = set(region_codes())
    candidates = [codes for names in list_places_named(place) if (codes := _regions_of(names) & known_codes)]
    return sorted(set.intersection(*candidates) or set.union(*candidates)) if candidates else []


def is_abroad(place: str) -> bool:
    """Return whether a text names a foreign town or province, or is just the name of another country."""
    words = words_of(fold(place))
    return any(
        name[:2].isupper() and name[:2] != COUNTRY and ("/" in name or end - start == len(words))
        for start, end, names in named(words)
        for name in names
    )


def _regions_of(names: Sequence[str]) -> set[str]:
    return {name.partition("/")[0] for name in names}


def list_places_named(place: str) -> list[Sequence[str]]:
    """Return, for each name in a text, the gazetteer's concepts that it may stand for."""
    candidates: list[Sequence[str]] = []
    for part in place.split(","):
        words = words_of(fold(part))
        if not _ROUTE_WORDS.isdisjoint(words) or any(word != "no" and is_negation(word) for word in words):
            continue
        is_post = any(word.startswith(_POST_WORDS) for word in words)
        posts = [name for word in words if is_post for name in concepts(["post", word]) if name.endswith("posti")]
        exact = [posts] if posts else [names for _start, _end, names in named(words)]
        own_words = [word for word in words if not is_kind(word)]
        candidates += exact or [places_spelt_like("".join(own_words))]
    return candidates


def parse_region(place: str, choose: Choose) -> str:
    """Return the region of a place, asking if its name occurs in several. Raises UsageError if it occurs in none."""
    codes = find_regions(place)
    if not codes:
        raise UsageError(
            "{place}: its region is not known; write the region after a comma, or in a column of its own", place=place
        )
    return codes[0] if len(codes) == 1 else ask_region(region_question(place), codes, choose)


def region_question(place: str) -> str:
    """Return the question that asks in which region a place lies."""
    return f"{place}: {_('in which region?')}"


def ask_region(question: str, codes: Sequence[str], choose: Choose) -> str:
    """Ask which of these regions is meant, or of all regions if there are none. The last option is "region unknown"."""
    choices = [*(codes or region_codes()), UNKNOWN_REGION]
    return choices[choose(question, Unranked(region_name(code, language()) for code in choices))]
