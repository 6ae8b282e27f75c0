"""The map's data: towns and outlines agree, and what is signed stays as it was."""

import json
from collections import Counter
from itertools import pairwise

import pytest

from ledger.search.language.gazetteer import region_codes
from node.app.forms.points import list_towns
from node.reports.atlas import distance_to_region_km, load_atlas, region_centre, sketch_region
from node.reports.map import MAP_REGIONS
from tests.support.paths import ROOT


def test_few_towns_lie_outside_their_region_and_none_far() -> None:
    towns = list_towns()
    distances = [distance_to_region_km(town.region, (float(town.latitude), float(town.longitude))) for town in towns]
    outside = {town.names[0]: km for town, km in zip(towns, distances, strict=True) if km != 0}
    assert len(towns) > 190
    assert len(outside) <= 5, outside
    assert max(outside.values()) < 7


def test_main_towns_keep_their_names_and_centres() -> None:
    expected = json.loads((ROOT / "tests/support/main_towns.json").read_text())
    main_towns = [[town.region, town.latitude, town.longitude, town.names] for town in list_towns() if town.is_main]
    assert sorted(main_towns) == sorted([*town.values()] for town in expected)


def test_no_region_has_a_name_twice() -> None:
    names = Counter((town.region, name) for town in list_towns() for name in set(town.names))
    assert [name for name, count in names.items() if count > 1] == []


def test_every_region_is_drawn_and_has_its_middle_inside() -> None:
    assert sorted(MAP_REGIONS) == [region["code"] for region in load_atlas()["regions"]] == [*region_codes()]
    assert [distance_to_region_km(code, region_centre(code)) for code in MAP_REGIONS] == [0] * len(MAP_REGIONS)


@pytest.mark.parametrize(
    ("code", "place", "is_inside"),
    [("UZ-FA", (39.96, 71.13), True), ("UZ-TK", (41.31, 69.26), True), ("UZ-TO", (41.31, 69.26), False)],
    ids=["the exclave of Sokh", "the capital", "the hole that the capital leaves"],
)
def test_exclaves_and_holes_count(code: str, place: tuple[float, float], *, is_inside: bool) -> None:
    assert (distance_to_region_km(code, place) == 0) == is_inside


def test_sketches_of_neighbours_still_meet() -> None:
    sides = {code: {frozenset(side) for ring in sketch_region(code) for side in pairwise(ring)} for code in MAP_REGIONS}
    assert sides["UZ-TK"] <= sides["UZ-TO"]
    for code, own_sides in sides.items():
        assert any(own_sides & sides[other] for other in MAP_REGIONS if other != code), code
