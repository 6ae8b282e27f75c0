"""Gathers what a map of records draws. `static/record_map.js` lays it out, since only that knows the size and zoom."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from node.app.analysis.places import MapHappening, MapLine, happening_of
from node.app.analysis.taught_places import TaughtPlace, TaughtPlaces
from node.text.cut_list import CutList, cut_list
from protocol import list_limits


class MapLink(NamedTuple):
    record_id: str
    number: int  # in the list; 0 for an imported record


class MapSpot(NamedTuple):
    """The records that are drawn at the same point with the same shape and colour."""

    source: str
    happening: MapHappening
    latitude: float
    longitude: float
    links: CutList[MapLink]  # the latest first


def gather_spots(lines: Sequence[MapLine], numbers: Mapping[str, int]) -> list[MapSpot]:
    """Return the spots of all records that have a place, in the order of their first records."""
    links: dict[tuple[str, MapHappening, float, float], list[MapLink]] = {}
    for line in lines:
        for row, places in zip(line.rows, line.places, strict=True):
            link = MapLink(row.get("record") or row["id"], numbers.get(row["id"], 0))
            for place in places:
                spot = place.source, happening_of(row), round(place.latitude, 4), round(place.longitude, 4)
                links.setdefault(spot, []).append(link)
    return [MapSpot(*spot, cut_list(rows[::-1], list_limits.PAGE_MAP_LINKS)) for spot, rows in links.items()]


def choose_names(taught: TaughtPlaces, lines: Sequence[MapLine]) -> CutList[TaughtPlace]:
    """Return the taught names that label the map: those by which a record is placed, and then the latest others."""
    places = (place for line in lines for row_places in line.places for place in row_places)
    used = dict.fromkeys(place.taught for place in places if place.taught)
    others = [place for place in reversed(taught.places) if place not in used]
    return cut_list([*used, *others], len(used) + list_limits.PAGE_MAP_NAMES)
