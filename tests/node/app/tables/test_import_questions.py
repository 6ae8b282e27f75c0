"""An office's table as it is: places without regions, and columns with names that nobody foresaw."""

import re
from pathlib import Path

import pytest

from node.app.forms.regions import find_regions
from tests.support.clerk import saying
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.sealed_town import Town, town  # noqa: F401

pytestmark = pytest.mark.usefixtures("store_stays_open")
HEAD = "No;Date;Place;Substance;Weight, g;Whose\n"


def write(*places: str) -> None:
    rows = [f"{at};0{at}.02.2025;{place};heroin;{at}0;Rahimov {at}\n" for at, place in enumerate(places, 1)]
    Path("t.csv").write_text(HEAD + "".join(rows))


def written(office: Town, field: str) -> dict[str, object]:
    return {hit["fields"]["place"]: hit["fields"].get(field) for hit in office.json("find type:seizure")["hits"]}


@pytest.mark.parametrize(("place", "regions"), [
    ("Termez", ["UZ-SU"]), ("Денау", ["UZ-SU"]), ("пост Сариасия", ["UZ-SU"]), ("Samarqand", ["UZ-SA"]),
    ("г. Ташкент", ["UZ-TK"]), ("Tashkent", ["UZ-TK", "UZ-TO"]), ("tj-du", ["TJ-DU"]),
    ("ул. Навои 5", []), ("Navoiy ko‘chasi", []), ("трасса Термез", []), ("ул. Навои 5, Бухара", ["UZ-BU"]),
    ("граница с Афганистаном", []), ("г. Термез, ул. Навои 5", ["UZ-SU"]), ("трасса Ташкент - Термез, 45 км", []),
])  # fmt: skip
def test_the_region_of_a_place(place: str, regions: list[str]) -> None:
    assert find_regions(place) == regions


@pytest.mark.medium
def test_without_a_terminal_no_region_is_guessed(town: Town) -> None:  # noqa: F811
    write("Termez", "Tashkent", "Qorasuv ko‘chasi")
    told = town.json("import t.csv --yes", "Karimov")
    assert written(town, "region") == {"Termez": "UZ-SU", "Tashkent": "UZ-XX", "Qorasuv ko‘chasi": "UZ-XX"}
    assert told["warnings"] == ['seizures that are written with "region unknown": 2 (Tashkent, Qorasuv ko‘chasi)']


@pytest.mark.medium
def test_a_person_says_where_it_was_and_what_a_column_holds(town: Town) -> None:  # noqa: F811
    write("Termez", "Qorasuv ko‘chasi")
    with saying("it is one of", "suspects", "Andijan", "yes"):
        screen = town.ok("import t.csv", "Karimov")
    assert "left out: No, Whose\n" in screen
    assert "line 3 would be signed" not in screen
    assert written(town, "region") == {"Termez": "UZ-SU", "Qorasuv ko‘chasi": "UZ-AN"}
    assert written(town, "suspects") == {"Termez": ["Rahimov 1"], "Qorasuv ko‘chasi": ["Rahimov 2"]}
    write("Termez", "Qorasuv ko‘chasi", "Denov")
    with saying():  # all answers are kept
        assert "1 written, 2 were already imported" in town.ok("import t.csv", "Karimov")
    assert written(town, "suspects")["Denov"] == ["Rahimov 3"]


@pytest.mark.medium
def test_an_unclear_place_is_asked_about_after_an_answer_has_changed_the_map(town: Town) -> None:  # noqa: F811
    rows = "01.02.2025;Termez;heroin;10\n02.02.2025;Qorasuv ko‘chasi;heroin;20\n"
    Path("t.csv").write_text("Date;Place;Substance;Amount\n" + rows)
    with saying("mg", "Andijan", "yes"):
        town.ok("import t.csv", "Karimov")
    assert written(town, "region") == {"Termez": "UZ-SU", "Qorasuv ko‘chasi": "UZ-AN"}


@pytest.mark.medium
def test_a_reading_that_refused_rows_is_shown_again_and_can_be_left(town: Town) -> None:  # noqa: F811
    Path("t.csv").write_text(HEAD + "1;soon;Termez;heroin;10;Rahimov\n")
    with saying("leave it out", "yes"):
        assert "--refused refused.xlsx" in town.refused("import t.csv", "Karimov")
    with saying("no", "none: stop"):
        screen = town.refused("import t.csv", "Karimov")
    assert 'region = "Place"' in screen
    assert "Every agency will read it." in screen  # though nothing came to be signed


@pytest.mark.medium
def test_unknown_columns_are_asked_about_and_errors_are_told_once(town: Town) -> None:  # noqa: F811
    rows = "10.03.2026,Termez,heroin,120 g,75 A 111 AA,Aliyev Vali\n13.03,Boysun,marihuana,300,,\n"
    Path("t.csv").write_text("Date,Place,Drug,Weight,Car,Name\n" + rows)
    assert "left out: Car, Name" in town.refused("import t.csv --yes --dry-run", "Karimov")
    with saying("it is one of", "vehicles", "leave it out", "yes"):
        screen = town.refused("import t.csv", "Karimov")
    assert (written(town, "vehicles"), written(town, "suspects")) == ({"Termez": ["75A111AA"]}, {"Termez": None})
    assert screen.count('line 3: the amount "300" has no unit, such as g or kg; the date "13.03" has no year') == 1


@pytest.mark.medium
def test_refused_rows_name_their_columns_before_the_question(town: Town) -> None:  # noqa: F811
    rows = [
        "14.03.2025;Buxoro;geroin;2;kg", "soon;Buxoro;geroin;2;kg", "14.03.2025;Buxoro;opiy;much;kg",
        ";Buxoro;opiy;3;kg", "14.03.2025;Buxoro;;3;kg", "14.03.2025;Buxoro;opiy;;kg",
    ]  # fmt: skip
    Path("t.csv").write_text("\n".join(["Sana;Viloyat;Modda;Miqdor;Birlik", *rows]))
    with saying("yes"):
        screen = town.refused("import t.csv", "Karimov")
    before, _readers, after = screen.partition("Every agency will read it.")
    assert re.findall(r"line (\d): column «(\w+)»: ", before) == [
        ("3", "Sana"), ("4", "Miqdor"), ("5", "Sana"), ("6", "Modda"), ("7", "Miqdor"),
    ]  # fmt: skip
    assert "line 5: column «Sana»: the value is missing" in before
    assert not re.search(r"seized_at|items\[", screen)
    assert "column «" not in after
