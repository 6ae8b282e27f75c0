"""Puts records in order of time, and finds where on the map each belongs. Nothing of this is stored or signed."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from typing import Final, Literal, NamedTuple

from ledger.records.workflow import position
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import means_region, region_name
from node.api.arguments import MATCHES_MAX
from node.api.calls.rows import EntryView, Fields
from node.api.calls.search import FindRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.forms.place_names import read_place_names
from node.app.forms.points import TownCentre, describe_vicinity, list_towns
from node.app.subjects.events import event_time_ms
from node.client import Node
from node.reports.map import is_on_map, region_centre
from node.text.i18n import language
from node.text.record_state import sender_name
from protocol.schema import event_time_fields

LAST_DAY_WORDS: Final = "since:24h"
_PLACE_FIELDS: Final = ("position", "area", "place", "address", "region")


class MapPlace(NamedTuple):
    """Where a record is drawn, and how that is known."""

    source: Literal["position", "town", "region"]
    latitude: float
    longitude: float
    name: str  # of the town or the region; for a position, its distance from the nearest town


@dataclass(frozen=True, slots=True)
class MapLine:
    """One record, or all records of one import."""

    rows: Sequence[EntryView]  # the oldest first
    places: Sequence[MapPlace | None]  # one for each row
    import_file: str = ""

    @property
    def at_ms(self) -> int:
        return event_time_ms(self.rows[0])


def find_place(fields: Fields) -> MapPlace | None:
    """Return a record's position, else the town that its place names, else its region.

    A position beyond the map gives None, since its region would then be misleading.
    """
    area = fields.get("area")
    point = area.get("point") if isinstance(area, dict) else fields.get("position")
    if (degrees := position(point)) is not None:
        return MapPlace("position", *degrees, describe_vicinity(point)) if is_on_map(*degrees) else None
    region = fields.get("region")
    region = region if isinstance(region, str) else ""
    text = ", ".join(fields[name] for name in ("place", "address") if isinstance(fields.get(name), str))
    if (town := _find_town(text, region)) is not None:
        return MapPlace("town", float(town.latitude), float(town.longitude), town.name)
    if (centre := region_centre(region)) is not None:
        return MapPlace("region", *centre, region_name(region, language()))
    return None


def list_map_lines(rows: Iterable[EntryView], *, joins_imports: bool = False) -> list[MapLine]:
    """Return a line for each record, the oldest first. A retracted or void record gets no place."""
    lines, imports = [], dict[tuple[str, str], list[EntryView]]()
    for row in sorted(rows, key=lambda row: (event_time_ms(row), row["id"])):
        file_name = row["fields"].get("import_file")
        if joins_imports and isinstance(file_name, str):
            imports.setdefault((sender_name(row), file_name), []).append(row)
        else:
            lines.append(MapLine([row], [_place_of(row)]))
    for (_unit, file_name), imported in imports.items():
        lines.append(MapLine(imported, [*map(_place_of, imported)], file_name if imported[1:] else ""))
    return sorted(lines, key=lambda line: (line.at_ms, line.rows[0]["id"]))


def find_last_day(session: Session, node: Node) -> tuple[list[EntryView], int]:
    """Return the records of the last 24 hours, with only their times and places, and how many more there are."""
    names = [*_PLACE_FIELDS, "import_file", *(name for name, _inner in event_time_fields())]
    request = FindRequest(
        words=LAST_DAY_WORDS, limit=MATCHES_MAX, total=True, brief_fields=names, earlier=False, **session.purpose()
    )
    answer = send(node, request)
    records: list[EntryView] = [match for match in answer["hits"] if "record" not in match]
    return records, max(0, answer.get("total", 0) - len(answer["hits"]))


def _place_of(row: EntryView) -> MapPlace | None:
    return find_place(row["fields"]) if row["status"] == "ok" and not row.get("retracted") else None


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
    candidates = [*(smaller or dict(towns)).values()]
    return candidates[0] if len(candidates) == 1 else None


@cache
def _towns_by_concept() -> Mapping[str, TownCentre]:
    """Return the towns by the gazetteer's concepts: "UZ-SU/termiz", or its region's code for a region's namesake."""
    return {
        concept: town
        for town in list_towns()
        for name in read_place_names(town.names[0])
        for concept in name.concepts
        if concept.startswith(town.region)
    }
