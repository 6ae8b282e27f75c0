"""What `location` records teach the map. `tests/node/web/test_map.py` shows who may learn from them."""

from typing import Any

import pytest

from node.app.analysis.places import find_places
from node.app.analysis.taught_places import TaughtPlaces


def point(latitude: str) -> dict[str, str]:
    return {"latitude": latitude, "longitude": "67.9"}


def location(address: str, latitude: str = "38.5", agency: str = "scc", **more: Any) -> dict[str, Any]:
    row = {"id": address + latitude + agency, "type": "location", "status": "ok", "time_ms": 1}
    return row | {"author": {"agency": agency}, "fields": {"address": address, "position": point(latitude)}} | more


def placed(rows: list[dict[str, Any]], place: str, **fields: Any) -> list[tuple[str, float]]:
    places = find_places({"place": place, "region": "UZ-SU"} | fields, TaughtPlaces(rows))
    return [(found.source, found.latitude) for found in places]


@pytest.mark.parametrize(
    ("address", "place"),
    [
        ("Sariosiyo posti", "Сариосиё пости"),
        ("Sariosiyo posti", "на таможенном посту Сариасия"),
        ("Sariosiyo posti", "Sariosiyo chegara postida"),
        ("Sariosiyo posti", "Denov, Sariosiyo posti yaqinida"),
        ("Sariosiyo posti, Uzun tumani", "КПП «Сариасия», 2-я полоса"),
        ("Boysun posti", "Boysun posti"),
        ("Qora tepa ombori", "Qoratepa omborida"),
        ("Denov, Bobur ko‘chasi 12", "Денов, Бобур кўчаси 12"),
    ],
)
def test_record_is_placed_by_a_taught_name_in_any_spelling(address: str, place: str) -> None:
    assert placed([location(address)], place) == [("taught", 38.5)]


@pytest.mark.parametrize(
    ("address", "place"),
    [
        ("Boysun", "Boysun"),
        ("г. Байсун", "Boysun"),
        ("Boysun, Surxondaryo viloyati", "Boysun, Surxondaryo viloyati"),
        ("Surxondaryo", "Surxondaryo"),
        ("Boysun posti", "Boysun"),
        ("Sariosiyo posti", "Sariosiyo postidan"),
        ("Sariosiyo posti, Uzun tumani", "Uzun tumani"),
        ("пост", "пост"),
        ("Denov, Bobur ko‘chasi 12", "Termiz, Bobur ko‘chasi 12"),
        ("Bobur ko‘chasi 11", "Bobur ko‘chasi 1"),
    ],
)
def test_location_neither_overrides_a_built_in_name_nor_takes_another_place(address: str, place: str) -> None:
    assert placed([location(address)], place) == placed([], place)


@pytest.mark.parametrize(
    "state", [{"status": "void"}, {"retracted": "A mistake"}, {"masked": True}, {"type": "comment"}]
)
def test_only_a_standing_location_teaches(state: dict[str, Any]) -> None:
    assert TaughtPlaces([location("Uzun posti", **state)]).places == []


def test_own_position_and_another_region_come_first() -> None:
    rows = [location("Uzun posti")]
    assert placed(rows, "Uzun posti", position=point("38.1")) == [("position", 38.1)]
    assert placed(rows, "Uzun posti", region="UZ-AN") == placed([], "Uzun posti", region="UZ-AN")


def test_locations_that_agree_are_one_place_and_others_are_all_shown() -> None:
    rows = [location("Uzun posti"), location("пост Узун", "38.501", "mia"), location("Uzun posti", "38.6", "sss")]
    for ordered in (rows, rows[::-1]):
        places = [(place.latitude, place.agencies) for place in TaughtPlaces(ordered).places]
        assert places == [(38.5, ["mia", "scc"]), (38.6, ["sss"])]
    conflict = {"position": [{"value": point("38.5")}, {"value": point("38.7")}, {"removed": True}]}
    assert placed([location("Uzun posti", conflicts=conflict)], "Uzun posti") == [("taught", 38.5), ("taught", 38.7)]
