"""Lays out a map of numbered points, as near as shows them all. No number covers another."""

from collections.abc import Mapping, Sequence
from itertools import product
from typing import Final, NamedTuple

from node.app.analysis.places import MapPlace
from node.app.forms.points import list_towns
from node.reports.map import region_outlines
from node.web.core.point_map import project

WIDTH_PX, HEIGHT_PX = 336, 288  # as on a phone; a larger screen scales it
_CELL_PX: Final = 24  # of a number
_MARGIN_PX: Final = 36
_SPAN_MIN: Final = 170  # hundredths of a degree: the borders are too rough for a nearer view
_COUNTRY: Final = ((56.0, 45.6), (73.1, 37.2))
_DOT_PX: Final = 6
_LETTER_PX, _LINE_PX = 6, 12  # of a town's name
_Pixel = tuple[float, float]


class MapPin(NamedTuple):
    """A number. It stands beside its place if another has taken that."""

    number: int
    source: str
    place: _Pixel
    label: _Pixel


class MapTown(NamedTuple):
    name: str
    x: float
    y: float
    name_y: float  # of the name's baseline, which is above the number that stands on the town


class RecordMap(NamedTuple):
    box: str
    regions: list[str]
    towns: list[MapTown]
    pins: list[MapPin]
    dots: list[tuple[str, float, float]]  # id, x, y


def draw_record_map(numbered: Mapping[int, MapPlace], unnumbered: Sequence[tuple[str, MapPlace]]) -> RecordMap:
    """Return the map. `unnumbered` has ids, which get a dot each unless another dot is there."""
    places = [*numbered.values(), *(place for _id, place in unnumbered)]
    corners = [project(place.longitude, place.latitude) for place in places] or [project(*point) for point in _COUNTRY]
    xs, ys = zip(*corners, strict=True)
    scale = min(
        (WIDTH_PX - 2 * _MARGIN_PX) / max(max(xs) - min(xs), _SPAN_MIN),
        (HEIGHT_PX - 2 * _MARGIN_PX) / max(max(ys) - min(ys), _SPAN_MIN),
    )
    middle_x, middle_y = (max(xs) + min(xs)) / 2, (max(ys) + min(ys)) / 2

    def locate(longitude: float, latitude: float) -> _Pixel:
        x, y = project(longitude, latitude)
        return round(WIDTH_PX / 2 + (x - middle_x) * scale, 1), round(HEIGHT_PX / 2 + (y - middle_y) * scale, 1)

    pins: list[MapPin] = []
    for number, place in numbered.items():
        pixel = locate(place.longitude, place.latitude)
        pins.append(MapPin(number, place.source, pixel, _find_room(pixel, [pin.label for pin in pins])))
    dots = {}
    for id_, place in unnumbered:
        x, y = locate(place.longitude, place.latitude)
        dots[x // _DOT_PX, y // _DOT_PX] = id_, x, y
    regions = [" ".join("{:g},{:g}".format(*locate(*point)) for point in outline) for outline in region_outlines()]
    towns = [(town.name, *locate(float(town.longitude), float(town.latitude))) for town in list_towns()]
    named_towns = _choose_towns(towns, pins, [(x, y) for _id, x, y in dots.values()])
    return RecordMap(f"0 0 {WIDTH_PX} {HEIGHT_PX}", regions, named_towns, pins, [*dots.values()])


def _find_room(place: _Pixel, taken: Sequence[_Pixel]) -> _Pixel:
    """Return the nearest spot on the map where a number covers none of those that are there."""
    steps = range(-WIDTH_PX, WIDTH_PX + 1, _CELL_PX)
    for right, down in sorted(product(steps, steps), key=lambda step: (step[0] ** 2 + step[1] ** 2, -step[0])):
        x, y = round(place[0] + right, 1), round(place[1] + down, 1)
        is_inside = _CELL_PX / 2 <= x <= WIDTH_PX - _CELL_PX / 2 and _CELL_PX / 2 <= y <= HEIGHT_PX - _CELL_PX / 2
        if is_inside and all(max(abs(x - other_x), abs(y - other_y)) > _CELL_PX - 1 for other_x, other_y in taken):
            return x, y
    return place  # the map is full; the list still has every number


def _choose_towns(
    towns: Sequence[tuple[str, float, float]], pins: Sequence[MapPin], dots: Sequence[_Pixel]
) -> list[MapTown]:
    """Return the towns whose names have room, those nearest to a point first."""
    points, labels = [*(pin.place for pin in pins), *dots], {pin.label for pin in pins}
    boxes = [(x, y, _CELL_PX, _CELL_PX - 2) for x, y in labels]  # middle, width and height
    boxes += [(x, y, _DOT_PX, _DOT_PX) for x, y in dots]
    chosen = []

    def distance(town: tuple[str, float, float]) -> float:
        return min((abs(town[1] - x) + abs(town[2] - y) for x, y in points), default=0)

    for name, x, y in sorted(towns, key=distance):
        bottom = y - (_CELL_PX if (x, y) in labels else _DOT_PX + 2) / 2
        width, middle = len(name) * _LETTER_PX, bottom - _LINE_PX / 2
        is_inside = width / 2 < x < WIDTH_PX - width / 2 and _LINE_PX < bottom < HEIGHT_PX - _DOT_PX
        if is_inside and all(
            abs(x - box_x) > (width + box_width) / 2 or abs(middle - box_y) > (_LINE_PX + box_height) / 2
            for box_x, box_y, box_width, box_height in boxes
        ):
            chosen.append(MapTown(name, x, y, round(bottom - 1, 1)))
            boxes.append((x, middle, width + 2 * _LINE_PX, 3 * _LINE_PX))  # with room around it
    return chosen
