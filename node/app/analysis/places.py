"""Puts records in order of time, and finds where on the map each belongs. Nothing of this is stored or signed."""

from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from typing import Final, Literal, NamedTuple

from ledger.records.field_values import position
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import means_region, region_name
from node.api.arguments import MATCHES_MAX
from node.api.calls.rows import EntryView, Fields
from node.api.calls.search import FindRequest
from node.api.request import send
from node.api.row_state import is_standing
from node.app.analysis.taught_places import TaughtPlace, TaughtPlaces
from node.app.core.session import Session
from node.app.forms.place_names import NameKey, key_of_name, list_name_keys, read_place_names
from node.app.forms.points import TownCentre, describe_vicinity, list_towns
from node.app.forms.regions import find_regions
from node.app.subjects.events import event_time_ms, is_sighting
from node.client import Node
from node.reports.atlas import is_on_map, region_centre
from node.text.i18n import language
from node.text.record_state import sender_name
from protocol.codec import Value
from protocol.schema import event_time_fields

LAST_DAY_WORDS: Final = "since:24h"
DAY_MS: Final = 24 * 3_600_000
_PLACE_FIELDS: Final = ("position", "area", "place", "address", "region")
_ROUGH_FROM_M: Final = 1000  # a device that is less sure than this has not seen the satellites

type MapHappening = Literal["seized", "stopped", "seen", "operation", "other"]
_HAPPENINGS: Final[Mapping[str, MapHappening]] = {"seizure": "seized", "intel": "seen", "operation": "operation"}


class MapPlace(NamedTuple):
    """Where a record is drawn, and how that is known."""

    source: Literal["position", "rough", "taught", "town", "region"]
    latitude: float
    longitude: float
    name: str  # of the town, the region or the location; for a position, its distance from the nearest town
    taught: TaughtPlace | None = None


@dataclass(frozen=True, slots=True)
class MapLine:
    """One record or sighting, or all records of one import."""

    rows: Sequence[EntryView]  # the oldest first
    places: Sequence[Sequence[MapPlace]]  # for each row: none, one, or several if locations on record disagree
    import_file: str = ""

    @property
    def at_ms(self) -> int:
        return event_time_ms(self.rows[0])


def happening_of(row: EntryView) -> MapHappening:
    """Return what a record or a sighting says has happened at its place."""
    if is_sighting(row):
        return "stopped" if row["fields"].get("outcome") == "stopped" else "seen"
    return _HAPPENINGS.get(row["type"], "other")


def find_places(fields: Fields, taught: TaughtPlaces) -> list[MapPlace]:
    """Return what `find_place` does, unless the record has no position and names a location that is on record."""
    if position(_point_of(fields)) is None and (locations := taught.find(*_read_place(fields))):
        return [MapPlace("taught", place.latitude, place.longitude, place.name, place) for place in locations]
    place = find_place(fields)
    return [] if place is None else [place]


def find_place(fields: Fields) -> MapPlace | None:
    """Return a record's position, else the town that its place names, else its region.

    A position beyond the map gives None, since its region would then be misleading.
    """
    point = _point_of(fields)
    if (degrees := position(point)) is not None:
        source: Literal["position", "rough"] = "rough" if _is_rough(point) else "position"
        return MapPlace(source, *degrees, describe_vicinity(point)) if is_on_map(*degrees) else None
    text, region = _read_place(fields)
    if (town := _find_town(text, region)) is not None:
        return MapPlace("town", float(town.latitude), float(town.longitude), town.name)
    if not region and len(codes := find_regions(text)) == 1:  # a sighting has only a place
        region = codes[0]
    if (centre := region_centre(region)) is not None:
        return MapPlace("region", *centre, region_name(region, language()))
    return None


def list_map_lines(rows: Iterable[EntryView], taught: TaughtPlaces, *, joins_imports: bool = False) -> list[MapLine]:
    """Return a line for each record, the oldest first. A retracted or void record gets no place."""

    places_by_words: dict[tuple[str, str], list[MapPlace]] = {}

    def places_of(row: EntryView) -> list[MapPlace]:
        if not is_standing(row):
            return []
        if _point_of(fields := row["fields"]) is not None:
            return find_places(fields, taught)
        if (words := _read_place(fields)) not in places_by_words:
            places_by_words[words] = find_places(fields, taught)
        return places_by_words[words]

    lines, imports = [], dict[tuple[str, str], list[EntryView]]()
    for row in sorted(rows, key=lambda row: (event_time_ms(row), row["id"])):
        file_name = row["fields"].get("import_file")
        if joins_imports and isinstance(file_name, str):
            imports.setdefault((sender_name(row), file_name), []).append(row)
        else:
            lines.append(MapLine([row], [places_of(row)]))
    for (_unit, file_name), imported in imports.items():
        lines.append(MapLine(imported, [*map(places_of, imported)], file_name if imported[1:] else ""))
    return sorted(lines, key=lambda line: (line.at_ms, line.rows[0]["id"]))


def trace_route(lines: Iterable[MapLine], doubtful_ids: Container[str]) -> list[MapPlace]:
    """Return the places where a vehicle was seen, stopped or caught, in the order of the lines.

    A record that may be about another vehicle is left out, and so is one whose place is disputed.
    """
    route = []
    for line in lines:
        row, places = line.rows[0], line.places[0]
        was_there = happening_of(row) in ("seen", "stopped", "seized") and row["id"] not in doubtful_ids
        if was_there and len(places) == 1 and not row.get("is_of_drill"):
            route.append(places[0])
    return route


def trace_targets(lines: Iterable[MapLine]) -> list[list[MapPlace]]:
    """Return a route through the sightings of each target, for a map that is about more than one."""
    lines_by_target: dict[str, list[MapLine]] = {}
    for line in lines:
        target = line.rows[0]["fields"].get("target")
        if is_sighting(line.rows[0]) and isinstance(target, str):
            lines_by_target.setdefault(fold(target), []).append(line)
    return [trace_route(own_lines, ()) for own_lines in lines_by_target.values()]


def find_last_day(session: Session, node: Node) -> tuple[list[EntryView], int]:
    """Return the records of the last 24 hours, with only their times and places, and how many more there are."""
    names = [*_PLACE_FIELDS, "import_file", *(name for name, _inner in event_time_fields())]
    request = FindRequest(
        words=LAST_DAY_WORDS, limit=MATCHES_MAX, total=True, brief_fields=names, earlier=False, **session.purpose()
    )
    answer = send(node, request)
    records: list[EntryView] = [match for match in answer["hits"] if "record" not in match]
    return records, max(0, answer.get("total", 0) - len(answer["hits"]))


def _point_of(fields: Fields) -> Value:
    area = fields.get("area")
    point: Value = area.get("point") if isinstance(area, dict) else fields.get("position")
    return point


def _is_rough(point: Value) -> bool:
    accuracy_m = point.get("accuracy_m") if isinstance(point, dict) else None
    return isinstance(accuracy_m, int) and accuracy_m > _ROUGH_FROM_M


def _read_place(fields: Fields) -> tuple[str, str]:
    """Return a record's place in words, and the code of its region. Either may be empty."""
    texts = [fields.get("place"), fields.get("address")]
    region = fields.get("region")
    return ", ".join(text for text in texts if isinstance(text, str)), region if isinstance(region, str) else ""


def _find_town(text: str, region: str) -> TownCentre | None:
    """Return the one town of the region that a text names. A street or a road that has a town's name is none."""
    towns = []
    for part in text.split(","):
        is_region = any(map(means_region, words_of(fold(part))))  # most regions have the names of their capitals
        for concept in (concept for name in read_place_names(part) for concept in name.concepts):
            town = _towns_by_concept().get(concept)
            if town is not None and region in ("", town.region) and ("/" in concept or not is_region):
                towns.append((concept, town))
    smaller = {concept: town for concept, town in towns if "/" in concept}  # as in "Samarqand, Urgut"
    candidates = [*(smaller or dict(towns)).values()] or _find_unlisted_towns(text, region)
    return candidates[0] if len(candidates) == 1 else None


def _find_unlisted_towns(text: str, region: str) -> list[TownCentre]:
    """Return the small towns of the region that the gazetteer lacks, and whose name is a whole part of the text."""
    named_towns = (town for key in list_name_keys(text) for town in _small_towns_by_key().get(key, ()))
    own_towns = {(town.region, town.name): town for town in named_towns if region in ("", town.region)}
    return [*own_towns.values()]


@cache
def _small_towns_by_key() -> Mapping[NameKey, Sequence[TownCentre]]:
    towns: dict[NameKey, list[TownCentre]] = {}
    listed_towns = [*_towns_by_concept().values()]
    for town in list_towns():
        for key in map(key_of_name, town.names) if town not in listed_towns else ():
            towns.setdefault(key, []).append(town)
    return towns


@cache
def _towns_by_concept() -> Mapping[str, TownCentre]:
    """Return the towns by the gazetteer's concepts: "UZ-SU/termiz", or its region's code for a region's namesake."""
    namesakes: dict[str, list[TownCentre]] = {}
    for town in list_towns():
        for concept in (concept for name in read_place_names(town.names[0]) for concept in name.concepts):
            if concept.startswith(town.region):
                namesakes.setdefault(concept, []).append(town)
    # A district's concept may cover two of its towns, as Izboskan and Poytug‘. Then only their own names tell.
    towns_by_concept = {}
    for concept, towns in namesakes.items():
        candidates = [town for town in towns if town.is_main] or towns
        if len(candidates) == 1:
            towns_by_concept[concept] = candidates[0]
    return towns_by_concept
