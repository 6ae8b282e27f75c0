"""The region in which a place lies."""

import re
from typing import Final

from keys.errors import UsageError
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import concepts, region_codes, region_name, region_of
from node.app.core.interaction import Choose, Unranked
from node.text.i18n import _, language

_CODE: Final = re.compile(r"[A-Z]{2}-[A-Z0-9]{1,3}")  # of any country's region
_ELSEWHERE: Final = frozenset(
    fold(  # beside these words a name is not where it happened
        "ул улица улице пр проспект проспекте шоссе трасса трассе трассы дорога дороге автодорога "
        "автодороге рынок рынке "
        "поезд поезде рейс из ko‘cha ko‘chasi ko‘chasida yo‘l yo‘li yo‘lida bozor bozori bozorida "
        "poyezdi poyezdida reysi "
        "street st avenue road highway market train flight from"
    ).split()
)


def regions_named(place: str) -> list[str]:
    """The regions in which a place may lie by its names. That of a street or a road tells nothing."""
    if _CODE.fullmatch(place.upper()):
        return [place.upper()]
    if region := region_of(place.rpartition(",")[2]):
        return [region]
    parts = [words_of(fold(part)) for part in place.split(",")]
    words = [word for part in parts if _ELSEWHERE.isdisjoint(part) for word in part]
    return sorted({one.partition("/")[0] for one in concepts(words)}.intersection(region_codes()))


def region_written(place: str, choose: Choose) -> str:
    """The region of a place; asks where its name fits several. Raises UsageError where it fits none."""
    found = regions_named(place)
    if not found:
        raise UsageError(
            "{place}: its region is not known; write the region after a comma, or in a column of its own", place=place
        )
    return found[0] if len(found) == 1 else found[choose(region_question(place), region_options(found))]


def region_question(place: str) -> str:
    """The question in which region a place lies."""
    return f"{place}: {_('in which region?')}"


def region_options(codes: list[str]) -> Unranked:
    """The names of these regions, as answers."""
    return Unranked(region_name(code, language()) for code in codes)
