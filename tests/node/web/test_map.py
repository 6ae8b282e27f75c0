"""Records on the map: where each is put, and the screens of a plate, a case and the last 24 hours."""

import gzip
import re
from collections.abc import Iterator

import pytest

from node.app.analysis.places import find_place
from node.app.forms.points import list_towns
from node.reports.map import MAP_REGIONS
from node.system.clock import wall_ms
from node.web.core.rendering import static_files
from protocol import list_limits
from protocol.zone import written
from tests.support.cluster import until
from tests.support.page_world import Units, Window, running_units, serving

POINT = {"latitude": "38.27", "longitude": "67.90"}


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"position": POINT, "place": "Termiz", "region": "UZ-SU"}, "position the centre of Denov"),
        ({"area": {"point": POINT}}, "position the centre of Denov"),
        ({"position": POINT | {"accuracy_m": 30}}, "position the centre of Denov"),
        ({"position": POINT | {"accuracy_m": 25000}}, "rough the centre of Denov"),
        ({"place": "Sariosiyo posti"}, "region Surxondaryo"),
        ({"place": "Vodilda", "region": "UZ-FA"}, "town Vodil"),
        ({"place": "Amir Timur, 12", "region": "UZ-TO"}, "region T"),
        ({"place": "Chirchiq, Amir Timur", "region": "UZ-TO"}, "town Chirchiq"),
        ({"place": "Boysun posti", "region": "UZ-SU"}, "town Boysun"),
        ({"place": "в Термезе"}, "town Termiz"),
        ({"address": "Termiz, A. Navoiy ko‘chasi 12", "region": "UZ-SU"}, "town Termiz"),
        ({"place": "Jizzaxda", "region": "UZ-JI"}, "town Jizzax"),
        ({"place": "Samarqand, Urgut", "region": "UZ-SA"}, "town Urgut"),
        ({"place": "Самаркандская область", "region": "UZ-SA"}, "region Samar"),
        ({"place": "Toshkent", "region": "UZ-TO"}, "region T"),
        ({"place": "Termiz-Denov yo‘li", "region": "UZ-SU"}, "region Surxondaryo"),
        ({"place": "Termiz, Denov", "region": "UZ-SU"}, "region Surxondaryo"),
        ({"place": "Termiz", "region": "UZ-SA"}, "region Samar"),
        ({"position": {"latitude": "x"}, "place": 7, "region": "UZ-SU"}, "region Surxondaryo"),
        ({"position": {"latitude": "4.6", "longitude": "-74.1"}, "region": "UZ-SU"}, ""),
        ({"place": "nowhere", "region": "TJ-DU"}, ""),
        ({"region": ["UZ-SU"], "area": "x"}, ""),
    ],
)
def test_record_is_placed_by_position_then_town_then_region(fields: dict[str, object], expected: str) -> None:
    place = find_place(fields)
    assert f"{place.source} {place.name}".startswith(expected) if expected else place is None


def test_every_town_and_region_has_its_place() -> None:
    for town in list_towns():
        assert {find_place({"place": name, "region": town.region}).name for name in town.names} == {town.name}
    assert all(find_place({"region": code}) for code in MAP_REGIONS)


def test_files_of_a_map_are_small_even_without_compression() -> None:
    sizes = [
        len(content) for path, (content, _media) in static_files().items() if re.search("/(atlas|record_map)", path)
    ]
    assert len(sizes) == 6
    assert sum(sizes) < 150_000


@pytest.fixture
def night(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Units, Window]]:
    with running_units(tmp_path_factory.mktemp("map"), 1) as units, serving(units) as served:
        served.window.enter()
        yield units, served.window


def pins(screen: str) -> list[tuple[str, str, str]]:
    """Return the shape, the number and the record of each numbered pin, by their numbers."""
    spots = re.findall(r'<g class="pin (\w+) \w+"[^>]*>(.*?)</g>', screen)
    links = ((source, re.findall(r'/r/(\w+)" data-number="(\d+)"', inner)) for source, inner in spots)
    return sorted(((source, number, id_) for source, pairs in links for id_, number in pairs), key=lambda pin: pin[1])


@pytest.mark.live
@pytest.mark.medium
def test_points_are_numbered_in_order_of_time(night: tuple[Units, Window], monkeypatch: pytest.MonkeyPatch) -> None:
    units, window = night

    def seize(hours: int, *fields: str) -> str:
        common = "region=UZ-SU", f"items=opium {hours} kg powder", "vehicles=75K917MA"
        at = written(wall_ms() - hours * 3_600_000)
        return units.write("karimov", "add", "seizure", f"seized_at={at}", *common, *fields)[:20]

    by_town, old = seize(5, "place=Boysun"), seize(100, "place=Termiz")
    by_position = seize(9, "position.latitude=38.3", "position.longitude=67.9")
    sealed, retracted = seize(2, "--to=imt-4", "--yes"), seize(3, "place=Denov")
    marked = seize(4, "place=Sherobod", "handling.tlp=AMBER")
    units.write("karimov", "retract", retracted, "A mistake")
    units.write("karimov", "add", "vehicle", "plate=75K917MA")
    table = units.folder / "cars.csv"
    table.write_text("plate\n" + "".join(f"01A{number}BC\n" for number in range(100, 130)))
    units.run("karimov", "import", str(table), "--type=vehicle", "--yes")
    entries = units.run("tosheva", "status")["records"]

    plate_map = window.get(
        re.search('id="map" href="(.*?)"', window.get(window.send("/find", {"words": "75K917MA"})))[1]
    )
    expected = [("town", old), ("position", by_position), ("town", by_town), ("region", sealed)]
    assert pins(plate_map) == [(source, str(number), id_) for number, (source, id_) in enumerate(expected, 1)]
    assert "Records that are not on the map: 2" in plate_map
    assert "by the town: Boysun" in plate_map
    route = re.findall(r"\[([\d.]+),", re.search('data-stops="(.*?)"', plate_map)[1])
    assert route == ["37.22", "38.3", "38.21", "38.02"]

    last_day = window.get("/map")
    assert [id_ for _source, _number, id_ in pins(last_day)] == [by_position, by_town, sealed]
    assert (last_day.count("oct imported cars.csv; records: 30"), "01A100BC" in last_day) == (1, False)
    assert ('action="/purpose"' in last_day, "Sherobod" in last_day) == (True, False)
    assert marked in window.get(window.send("/purpose", {"why": "case 7", ":back": "/map"}))
    assert units.run("tosheva", "status")["records"] == entries, "nothing that is derived is signed"

    news = window.get("/").partition('id="news"')[2]
    assert (news.count("oct imported cars.csv; records: 30"), "01A129BC" in news) == (1, False)
    assert "01A129BC" in window.get("/?all=1")

    case = units.write("tosheva", "add", "case", "title=Onions", "status=open")
    for record in (by_town, old):
        units.write("tosheva", "link", record, case, "--relation=part_of")
    assert [id_ for *_rest, id_ in pins(window.get(f"/r/{case}/map"))] == [old, by_town]
    monkeypatch.setattr(list_limits, "PAGE_MAP_LINES", 1)
    latest, earlier = (window.get(f"/r/{case}/map?page={page}") for page in ("x", "99"))
    assert pins(latest) == pins(earlier) == [("town", "1", old), ("town", "2", by_town)]
    assert [re.findall(r'id="line-(\w+)"', screen) for screen in (latest, earlier)] == [[by_town], [old]]
    assert "shown: 1 of 2" in latest

    address = next(path for path in static_files() if path.endswith("/atlas.json"))
    ground = window.request("GET", address, Accept_Encoding="gzip")
    assert gzip.decompress(ground.content) == window.request("GET", address).content
    assert "immutable" in ground.headers["cache-control"]


@pytest.mark.live
@pytest.mark.medium
def test_location_teaches_only_its_readers_and_only_while_it_stands(night: tuple[Units, Window]) -> None:
    units, window = night

    def teach(officer: str, name: str, latitude: str, *more: str) -> str:
        return units.write(officer, "add", "location", f"address={name}", f"position={latitude}, 69.2", *more)

    def taught(screen: str) -> list[str]:
        return sorted(re.findall(r'<text data-at="([\d.]+) [^>]*>([^<]*)', screen))

    fields = "seized_at=1 hour ago", "region=UZ-TO", "place=пост Ойбек", "items=opium 1 kg powder", "vehicles=75K917MA"
    seizure = units.write("karimov", "add", "seizure", *fields)
    address = window.send("/find", {"words": "75K917MA"}) + "/map"
    assert pins(window.get(address)) == [("region", "1", seizure[:20])]

    plain = teach("karimov", "Oybek posti", "40.55")
    sealed = teach("tosheva", "Oybek posti", "40.65", "--to=imt-4", "--yes")
    teach("karimov", "Ombor", "40.7", "--to=oct", "--yes")
    marked = teach("karimov", "Garaj", "40.8", "handling.tlp=AMBER")
    screen = window.get(address)
    assert taught(screen) == [("40.55", "Oybek posti · mia"), ("40.65", "Oybek posti · scc")]
    assert pins(screen) == [("taught", "1", seizure[:20])] * 2
    assert ("the locations disagree" in screen, 'action="/purpose"' in screen) == (True, True)
    assert "position" not in units.run("karimov", "show", seizure)["fields"]

    assert marked[:7] not in str(units.run("karimov", "consultations"))
    screen = window.get(window.send("/purpose", {"why": "case 7", ":back": address}))
    assert ("40.8", "Garaj · mia") in taught(screen)
    until(lambda: marked[:7] in str(units.run("karimov", "consultations")), "the reading is logged")
    window.get("/")  # which ends the purpose

    units.write("tosheva", "retract", sealed, "A mistake")
    assert taught(window.get(address)) == [("40.55", "Oybek posti · mia")]
    units.run("karimov", "erase", plain, "--reason=A mistake", "--yes")
    screen = window.get(address)
    assert (taught(screen), pins(screen)) == ([], [("region", "1", seizure[:20])])


@pytest.mark.live
def test_sightings_are_joined_in_order_of_time_on_every_map(night: tuple[Units, Window]) -> None:
    units, window = night
    alert = units.write("karimov", "alert", "send", "--to=imt-4", "--target=75K917MA", "--target=01A777BC", "Stop them")
    for hours, target, outcome, place in (
        (1, "75K917MA", "stopped", "Qarshi"),
        (5, "75K917MA", "seen", "Termiz"),
        (2, "01A777BC", "seen", "Nukus"),
        (3, "75K917MA", "seen", "Boysun"),
    ):
        at = written(wall_ms() - hours * 3_600_000)
        units.write(
            "tosheva", "alert", "sighting", alert, outcome, f"--target={target}", f"--place={place}", f"--at={at}"
        )
    case = units.write("tosheva", "add", "case", "title=Onions", "status=open")
    units.write("tosheva", "link", alert, case, "--relation=part_of")
    addresses = {window.send("/find", {"words": "75K917MA"}) + "/map": 3, f"/r/{case}/map": 4, "/map": 4}

    for address, count in addresses.items():
        screen = window.get(address)
        routes = [re.findall(r"\[([\d.]+),", stops) for stops in re.findall('data-stops="(.*?)"', screen)]
        assert routes == [["37.22", "38.21", "38.86"]], address
        assert [id_ for *_rest, id_ in pins(screen)] == [alert[:20]] * count
        assert screen.count('<g class="pin town stopped"') == 1
        assert "by the town: Qarshi" in screen
    units.write("karimov", "retract", alert, "A mistake")
    assert [len(pins(window.get(address))) for address in addresses] == [0, 4, 0], "a case keeps what has happened"
