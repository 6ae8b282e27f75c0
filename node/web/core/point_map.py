"""The drawing of the map on which a form's point is picked. `static/point.js` turns a click back into degrees."""

from math import cos, radians
from typing import Final, NamedTuple

from node.app.forms.points import list_towns
from node.reports.map import region_outlines

_NARROWING: Final = cos(radians(41.3))  # a degree of longitude in the middle of the country, in degrees of latitude


class PointMap(NamedTuple):
    """Shapes in hundredths of a degree of latitude. `x` grows to the east and `y` to the south."""

    box: str
    narrowing: float
    regions: list[str]
    towns: list[tuple[str, float, float]]  # name, x, y


def draw_point_map() -> PointMap:
    regions = [" ".join("{:g},{:g}".format(*project(*point)) for point in outline) for outline in region_outlines()]
    towns = [(town.name, *project(float(town.longitude), float(town.latitude))) for town in list_towns()]
    (west, north), (east, south) = project(55.7, 45.8), project(73.5, 36.9)
    return PointMap(f"{west:g} {north:g} {east - west:g} {south - north:g}", _NARROWING, regions, towns)


def project(longitude: float, latitude: float) -> tuple[float, float]:
    """Return a point in the units of `PointMap`."""
    return round(longitude * _NARROWING * 100, 1), round(-latitude * 100, 1)
