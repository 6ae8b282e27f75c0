"""The country's outlines, roads and towns, which every map draws and by which positions are checked.

`tests/support/make_atlas.py` makes `atlas.json` from Natural Earth (public domain) and GeoNames (CC BY 4.0). Its
borders are accurate to a few kilometres, and are not authoritative.

A line is a text of whole numbers, in thousandths of a degree: the longitude and latitude of its first point, and then
the step to each further one. A ring ends where it began. Of an area's rings, one that lies within another is a hole.
"""

import json
from cmath import phase
from functools import cache
from itertools import accumulate, pairwise, starmap
from math import cos, pi, radians
from pathlib import Path
from typing import Final, TypedDict

type Point = tuple[float, float]  # longitude and latitude, in degrees

_DEGREE_KM: Final = 111  # of latitude


class AtlasRegion(TypedDict):
    code: str
    centre: list[float]  # latitude and longitude
    outline: list[str]
    sketch: list[str]  # a coarser outline, for a picture of the whole country


class AtlasCountry(TypedDict):
    code: str
    name_points: list[list[float]]  # the latitudes and longitudes where its name may stand, the best first


class AtlasTown(TypedDict):
    region: str  # for a foreign town, its country
    latitude: str
    longitude: str
    names: list[str]
    is_main: bool
    population: int


class AtlasFile(TypedDict):
    credit: str
    regions: list[AtlasRegion]
    layers: dict[str, list[str]]  # the areas "country" and "lakes"; "borders", "rivers", "roads" and "main_roads"
    countries: list[AtlasCountry]
    towns: list[AtlasTown]
    foreign_towns: list[AtlasTown]


@cache
def load_atlas() -> AtlasFile:
    atlas: AtlasFile = json.loads(Path(__file__).with_name("atlas.json").read_text())
    return atlas


def is_on_map(latitude: float, longitude: float) -> bool:
    """Return whether a point lies in the country or within about a degree of the rectangle around it."""
    return 36 <= latitude <= 46.5 and 55 <= longitude <= 74


def region_centre(code: str) -> tuple[float, float] | None:
    """Return the latitude and longitude of the middle of a region, or None if the map lacks that region."""
    region = _index_regions().get(code)
    return None if region is None else (region["centre"][0], region["centre"][1])


def sketch_region(code: str) -> list[list[Point]]:
    """Return the rings of a region's coarse outline."""
    return [*map(_decode_line, _index_regions()[code]["sketch"])]


def distance_to_region_km(code: str, place: tuple[float, float]) -> float | None:
    """Return roughly how far a (latitude, longitude) lies outside a region, or None if the map lacks that region."""
    if (region := _index_regions().get(code)) is None:
        return None
    latitude, longitude = place
    narrowing = cos(radians((latitude + region["centre"][0]) / 2))
    sides: list[tuple[complex, complex]] = []
    rings_around = 0
    for ring in map(_decode_line, region["outline"]):
        corners = [complex((x - longitude) * narrowing, y - latitude) for x, y in ring]  # the place is at 0
        turns = sum(phase(end * start.conjugate()) for start, end in pairwise(corners))
        rings_around += abs(turns) > pi  # a full turn if the ring goes around the place
        sides += pairwise(corners)
    return 0 if rings_around % 2 else _DEGREE_KM * min(starmap(_distance_to_side, sides))


def _distance_to_side(start: complex, end: complex) -> float:
    """Return the distance from 0 to the nearest point between two corners."""
    share = (start / (start - end)).real if start != end else 0
    return abs(start + (end - start) * min(1, max(0, share)))


@cache
def _index_regions() -> dict[str, AtlasRegion]:
    return {region["code"]: region for region in load_atlas()["regions"]}


@cache
def _decode_line(line: str) -> list[Point]:
    numbers = [*map(int, line.split())]
    return [(x / 1000, y / 1000) for x, y in zip(accumulate(numbers[::2]), accumulate(numbers[1::2]), strict=True)]
