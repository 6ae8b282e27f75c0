"""Finds the region in which a place lies."""

import re
from typing import Final

from keys.errors import UsageError
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import concepts, region_codes, region_name, region_of
from node.app.core.interaction import Choose, Unranked
from node.text.i18n import _, language

_REGION_CODE: Final = re.compile(r"[A-Z]{2}-[A-Z0-9]{1,3}")  # of any country's region
_ROUTE_WORDS: Final = frozenset(
    fold(  # next to these words, a place name does not say where the event happened
        "ул улица улице пр проспект проспекте шоссе трасса трассе трассы дорога дороге автодорога автодороге рынок "
        "рынке поезд поезде рейс из ko‘cha ko‘chasi ko‘chasida yo‘l yo‘li yo‘lida bozor bozori bozorida poyezdi "
        "poyezdida reysi street st avenue road highway market train flight from"
    ).split()
)


def find_regions(place: str) -> list[str]:
    """Return the codes of the regions in which a place may lie. The name of a street or a road is ignored."""
    if _REGION_CODE.fullmatch(place.upper()):
        return [place.upper()]
    if region := region_of(place.rpartition(",")[2]):
        return [region]
    parts = [words_of(fold(part)) for part in place.split(",")]
    words = [word for part in parts if _ROUTE_WORDS.isdisjoint(part) for word in part]
    return sorted({concept.partition("/")[0] for concept in concepts(words)}.intersection(region_codes()))


def parse_region(place: str, choose: Choose) -> str:
    """Return the region of a place, asking if its name occurs in several. Raises UsageError if it occurs in none."""
    codes = find_regions(place)
    if not codes:
        raise UsageError(
            "{place}: its region is not known; write the region after a comma, or in a column of its own", place=place
        )
    return codes[0] if len(codes) == 1 else codes[choose(region_question(place), region_options(codes))]


def region_question(place: str) -> str:
    """Return the question that asks in which region a place lies."""
    return f"{place}: {_('in which region?')}"


def region_options(codes: list[str]) -> Unranked:
    """Return the names of these regions, as options to choose from."""
    return Unranked(region_name(code, language()) for code in codes)
