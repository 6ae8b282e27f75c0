"""Answers that each kind of user relies on: linked alerts, the safe, saved figures, and namesakes in a case."""

import csv
import re
from collections.abc import Iterator
from decimal import Decimal
from html import unescape

import pytest

from node.app.analysis.periods import words_for_period_before
from node.text.mass_column import mass_column
from protocol import list_limits
from tests.support.page_world import Units, Window, buttons, entered_window, running_units
from tests.support.workbooks import read_first_sheet

MARCH = "kind=month&first=20240301"


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("days"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


def text_of(html: str, id_: str = "") -> str:
    section = html.partition(f' id="{id_}">')[2].partition("</section>")[0] if id_ else html
    return " ".join(unescape(re.sub("<[^>]*>", " ", section)).split())


def search(window: Window, words: str) -> str:
    return text_of(window.get(window.send("/find", {"words": words})).partition("<main")[2])


def seize(units: Units, day: str, item: str, *fields: str) -> str:
    return units.write("karimov", "add", "seizure", f"seized_at={day} 10:00", "region=UZ-SU", f"items={item}", *fields)


@pytest.mark.medium
@pytest.mark.live
def test_alert_shows_on_what_is_linked_until_it_ends(units: Units, window: Window) -> None:
    units.write("karimov", "add", "person", "names=Saidov Rustam", "date_of_birth=1984", "vehicles=01B204CA")
    units.write("karimov", "add", "vehicle", "plate=75A128BB", "owner=Saidov Rustam")
    lorry = units.write("karimov", "alert", "send", "--to=всем", "--target=01B204CA", "--until=2 kun", "Armed.")
    units.write("karimov", "alert", "send", "--to=imt-4", "--target=Saidov Rustam 1960", "The elder.")
    assert units.run("karimov", "show", lorry)["fields"]["to"] == ["imt-4"]
    assert re.search(r"linked vehicle: 01B204CA · oct · \S+ Armed", search(window, "Saidov Rustam 1984"))
    assert "The elder" not in search(window, "01B204CA")
    assert re.search("linked person: Saidov Rustam .* name only The elder", search(window, "75A128BB"))
    units.write("karimov", "add", "phone", "msisdn=935550011", "owner=Xo‘jayev Baxtiyor 1987")
    units.write("karimov", "alert", "send", "--to=imt-4", "Задержать Ходжаева Бахтиёра, вооружён")
    assert "only in the text Задержать" in search(window, "93 555 00 11")
    units.write("karimov", "alert", "cancel", lorry, "Found.")
    assert "linked vehicle" not in search(window, "Saidov Rustam 1984")


@pytest.mark.medium
def test_handover_has_the_seal_under_which_the_unit_took_an_exhibit(units: Units, window: Window) -> None:
    exhibit = units.write(
        "karimov", "add", "evidence", "exhibit_no=E-9", "object=slabs", "seal_no=A1", "net_mass_g=340"
    )
    units.write("karimov", "evidence", "give", exhibit, "--to=imt-4", "--seal=B2", "--mass=309")
    assert re.search("exhibits to take.*seal B2, 309 g.*exhibits held None", text_of(window.get("/handover")))
    units.write("tosheva", "evidence", "take", exhibit, "--seal=B2", "--mass=308")
    units.write("tosheva", "evidence", "give", exhibit, "--to=oct", "--seal=C3", "--mass=300")
    held = text_of(window.get("/handover")).partition("exhibits held")[2].partition("what changed")[0]
    assert re.search("seal B2, 308 g .* NOT TAKEN YET · seal C3, 300 g", held)
    assert ("seal A1" not in held, "recorded A1, now B2" in held) == (True, True)


def test_overlap_comes_before_alerts_and_ended_ones_are_folded(units: Units, window: Window) -> None:
    units.write(
        "karimov", "alert", "cancel", units.write("karimov", "alert", "send", "--to=imt-4", "Long ago."), "Over"
    )
    for officer in ("karimov", "tosheva"):
        units.write(officer, "op", "add", "--kind=search", "--from=+1h", "--to=+8h", "--at=38.4,67.9", "--radius=900")
    assert re.search("overlaps .*No longer in force .*Long ago", text_of(window.get("/board")))


def test_file_paper_and_map_follow_the_figures(units: Units, window: Window) -> None:
    seize(units, "2024-02-05", "opium 500 g powder")
    seize(units, "2024-03-05", "heroin 1111.25 g powder")
    seize(units, "2024-03-06", "tramadol 40 tablets")
    units.write("karimov", "retract", seize(units, "2024-03-07", "heroin 7777 g powder"), "written twice")
    window_of_march = ("--from=2024-03-30 22:00", "--to=2024-04-01 06:00", "--at=38.4,67.9", "--radius=900")
    units.write("karimov", "op", "add", "--kind=checkpoint", *window_of_march)
    assert text_of(window.get(f"/picture?{MARCH}"), "operations").count("◆") == 1
    assert "◆" not in window.get("/picture?kind=month&first=20240201")
    assert "sealed" not in text_of(window.get(window.send(f"/picture/export?{MARCH}", {"format": "csv"})))
    (path,) = (units.folder / "hamkor-saved").glob("*.csv")
    rows = {row[0]: row[1:] for row in csv.reader(path.read_text("utf-8-sig").splitlines()) if row}
    assert rows["Total"] == rows["oct"] == ["2", "1111.25", "40", "1", "500", "0", "122"]
    assert rows["opium"] == ["0", "0", "0", "1", "500", "0", "-100"]
    window.send(f"/picture/export?{MARCH}", {"format": "xlsx"})
    sheet = read_first_sheet(path.with_suffix(".xlsx"))
    assert ["Total", 2, 1111.25, 40, 1, 500, 0, 122] in sheet
    paper = text_of(window.get(f"/picture/report?{MARCH}"))
    assert "for comparison: from 1 February 2024 to 29 February 2024" in paper
    assert "+122% · before: 500 g" in paper
    assert "By team seizures amount before oct 2 1.111 kg 40 tablet 0.500 kg" in paper


@pytest.mark.parametrize(
    ("words", "before"),
    [
        ("since:2024-03 until:2024-03 heroin", "heroin since:2024-02-01 until:2024-02-29"),
        ('since:2024-01-01 until:2024-03-31 unit:"imt-4"', 'unit:"imt-4" since:2023-10-01 until:2023-12-31'),
        ("since:2024-03-11 until:2024-03-20", "since:2024-03-01 until:2024-03-10"),
        ("since:2024-05", "since:2024-04-01 until:2024-04-10"),
        ("since:24h", "since:2024-05-08T05:00:00 until:2024-05-09T04:59:59"),
        ("until:2024", ""),
    ],
)
@pytest.mark.medium
def test_report_is_compared_with_the_period_before(words: str, before: str) -> None:
    assert words_for_period_before(words, 1_715_299_200_000) == before  # 10 May 2024, 05:00


@pytest.mark.medium
def test_column_has_one_unit_and_one_number_of_decimals() -> None:
    masses = [*map(Decimal, ("51320", "32962", "40", "0.2", "0"))]
    assert [*map(mass_column(masses), masses)] == ["51.320 kg", "32.962 kg", "0.040 kg", "< 0.001 kg", "0.000 kg"]
    assert [*map(mass_column(masses[2:]), masses[2:])] == ["40.0 g", "0.2 g", "0.0 g"]


def test_namesakes_records_are_only_offered_and_keep_their_label(units: Units, window: Window) -> None:
    person = units.write("karimov", "add", "person", "names=Rahimov Aziz", "date_of_birth=1978", "phones=901112233")
    picked, other = (
        seize(units, "2022-01-05", "heroin 2 kg powder", "suspects=Rahimov Aziz", f"place={place}", f"vehicles={plate}")
        for place, plate in (("Boysun", "10A100AA"), ("Denov", "10A200AA"))
    )
    case = window.send("/new/case", {"title": "Namesakes"})
    chart = window.send("/links", {"entity": "Person:Rahimov Aziz 1978"})
    window.send(chart, {"entity": "Vehicle:10A100AA"})
    address = window.send("/find", {"words": "Rahimov Aziz 1978"})
    for start in (address, chart):
        assert {*re.findall('value="([0-9a-f]{64})"', window.post(f"{start}/case").json["dialog"])} == {picked, other}
    fields = {":picked": "1", ":by-name": picked}
    *option, new_case = buttons(window.post(f"{address}/case", fields).json["dialog"])
    assert new_case == "Open a new case"
    story = text_of(window.get(window.send(f"{address}/case", fields, option)), "story")
    assert re.search("matched by name only: heroin 2 kg .*Boysun.* name only .*person", story)
    assert (story.count("name only"), "Denov" in story) == (2, False)
    assert "name only" in text_of(window.get(f"{case}/paper")).partition("Boysun")[2].partition(person[:7])[0]
    assert "Added to the case: 0. Already in it: 2." in window.get(window.send(f"{address}/case", fields, option))
    window.send(f"/r/{picked}/case", {"leave": case[3:]})
    assert units.run("karimov", "show", picked)["links"] == []


@pytest.mark.medium
def test_wide_chart_draws_the_main_points_and_counts_the_rest(
    units: Units, window: Window, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(list_limits, "CHART_DRAWN", 3)
    for phone in ("907770001", "907770002", "907770003", "907770004"):
        units.write("karimov", "add", "phone", f"msisdn={phone}", "owner=Toshev Olim 1990")
    units.write("karimov", "alert", "send", "--to=imt-4", "--target=Toshev Olim", "--target=907770001", "Wanted.")
    chart = window.send("/links", {"entity": "Person:Toshev Olim 1990"})
    screen = window.get(chart)
    drawn = re.findall('data-entity="([^"]*)', screen)
    assert (len(drawn), "Phone:+998907770001" in drawn, ">+2<" in screen) == (3, True, True)
    assert "shown: 3 of 5" in screen
    assert window.get(f"{chart}?points=all").count("data-entity=") == 5


# Tests that seal a record come last, because each later screen takes longer for decrypting it.


def test_file_says_that_it_counts_a_sealed_record_and_lacks_its_text(units: Units, window: Window) -> None:
    seize(units, "2021-05-05", "heroin 9 g powder", "place=Burgut", "--to=imt-4", "--yes")
    screen = window.get(window.send("/picture/export?kind=month&first=20210501", {"format": "csv"}))
    path = max((units.folder / "hamkor-saved").glob("*.csv"), key=lambda path: path.stat().st_mtime_ns)
    text = path.read_text("utf-8-sig")
    assert "include sealed or marked records" in screen
    assert re.match(r"SEALED\W+These figures include sealed", text)
    assert ("Total,1,9," in text, "Burgut" in text, path.stat().st_mode & 0o077) == (True, False, 0)
