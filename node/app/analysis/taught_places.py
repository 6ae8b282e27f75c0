"""The names that `location` records teach the map, such as those of the border posts, which no public list has.

They are read again for each map, by an ordinary search. So a reader learns only from the records that they may read, a
marked one is logged, and one that is erased, retracted or void teaches nothing. They never reach a signed value.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache
from typing import Final

from ledger.records.field_values import position
from ledger.records.workflow import distance_m
from ledger.search.language.gazetteer import region_of
from node.api.calls.search import FindRequest, SearchMatch
from node.api.row_state import is_standing
from node.app.core.session import Session
from node.app.forms.place_names import NameKey, key_of_name, list_name_keys
from node.app.forms.points import list_towns
from node.app.reading.all_matches import find_all
from node.client import Node
from node.reports.atlas import distance_to_region_km, is_on_map

_FIELDS: Final = ("place", "address", "region", "position")
_SAME_PLACE_M: Final = 500  # a post is this large, so two positions within it agree
_NEAR_REGION_KM: Final = 30  # a post on the line between two regions may be written with either


@dataclass(eq=False, slots=True)
class TaughtPlace:
    """A name at one position, with the records that say so."""

    name: str
    latitude: float
    longitude: float
    rows: list[SearchMatch]  # the oldest first
    _fitting_regions: dict[str, bool] = field(default_factory=dict)

    @property
    def agencies(self) -> list[str]:
        return sorted({row["author"]["agency"] for row in self.rows})

    def fits_region(self, code: str) -> bool:
        """Return whether a record of this region may mean this place, and not a namesake elsewhere."""
        if code not in self._fitting_regions:
            is_stated = any(row["fields"].get("region") == code for row in self.rows)
            outside_km = distance_to_region_km(code, (self.latitude, self.longitude)) or 0
            self._fitting_regions[code] = is_stated or outside_km <= _NEAR_REGION_KM
        return self._fitting_regions[code]


class TaughtPlaces:
    """What some `location` records teach. Their order does not matter."""

    def __init__(self, rows: Iterable[SearchMatch] = ()) -> None:
        self.places: list[TaughtPlace] = []
        self._places_by_key: dict[NameKey, list[TaughtPlace]] = {}
        for row in sorted(filter(_is_readable_location, rows), key=lambda row: (row["time_ms"], row["id"])):
            if names := _list_names(row):
                for point in _list_positions(row):
                    self._learn(row, names, point)

    def find(self, text: str, region: str) -> Sequence[TaughtPlace]:
        """Return the place that a record's text names, or several if the locations of that name disagree."""
        for key in list_name_keys(text) if self.places else ():
            if places := [place for place in self._places_by_key.get(key, ()) if place.fits_region(region)]:
                return places
        return []

    def _learn(self, row: SearchMatch, names: dict[NameKey, str], point: tuple[float, float]) -> None:
        namesakes = (place for key in names for place in self._places_by_key.get(key, ()))
        agreeing = (place for place in namesakes if distance_m(*point, place.latitude, place.longitude) < _SAME_PLACE_M)
        place = next(agreeing, None)
        if place is None:
            place = TaughtPlace(next(iter(names.values())), *point, [])
            self.places.append(place)
        if row not in place.rows[-1:]:
            place.rows.append(row)
        for key in names:
            if place not in self._places_by_key.setdefault(key, []):
                self._places_by_key[key].append(place)


def load_taught_places(session: Session, node: Node) -> TaughtPlaces:
    """Return what this reader's `location` records teach. Raises UsageError as `find_all` does."""
    request = FindRequest(words="type:location", brief_fields=_FIELDS, earlier=False, **session.purpose())
    return TaughtPlaces(find_all(node, request)["hits"])


def _is_readable_location(row: SearchMatch) -> bool:
    return row["type"] == "location" and is_standing(row) and not row.get("masked")


def _list_names(row: SearchMatch) -> dict[NameKey, str]:
    """Return a location's names by their keys: its place, its address, and a post that begins either."""
    names: dict[NameKey, str] = {}
    for text in (row["fields"].get("place"), row["fields"].get("address")):
        if not isinstance(text, str):
            continue
        first_part = text.partition(",")[0]  # the other parts of "Oybek posti, Bekobod tumani" only say where it is
        for name in (first_part, text) if key_of_name(first_part).is_post else (text,):
            if not _is_built_in(name):
                names.setdefault(key_of_name(name), name.strip())
    return names


def _is_built_in(name: str) -> bool:
    """Return whether a name says no more than the names of towns and regions do, as "Boysun, Surxondaryo"."""
    keys = ((part, key_of_name(part)) for part in name.split(","))
    return not any(key.letters and key not in _town_keys() and not region_of(part) for part, key in keys)


@cache
def _town_keys() -> frozenset[NameKey]:
    return frozenset(key_of_name(name) for town in list_towns() for name in town.names)


def _list_positions(row: SearchMatch) -> Iterator[tuple[float, float]]:
    """Yield a location's position, or each of them while two corrections conflict."""
    versions = row.get("conflicts", {}).get("position", ())
    for value in (row["fields"].get("position"), *(version.get("value") for version in versions)):
        point = position(value)
        if point is not None and is_on_map(*point):
            yield point
