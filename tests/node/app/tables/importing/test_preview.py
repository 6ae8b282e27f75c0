"""The preview comes before any question, and what it shows is what is signed."""

import csv
from collections import Counter
from collections.abc import Iterator
from contextlib import chdir
from decimal import Decimal
from pathlib import Path
from random import Random

import pytest

from node.app.core.session import Session
from node.app.records.drug_totals import DrugTotal
from node.app.tables.import_file import preview_import
from node.app.tables.importing.options import ImportOptions, RowCounts
from node.app.tables.importing.preview import Extreme
from tests.support.clerk import saying
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.sealed_town import Town
from tests.support.workbooks import write_xlsx

pytestmark = pytest.mark.usefixtures("store_stays_open")
UNODC = (
    "REGION;SUBREGION;COUNTRY;ISO_CODE;SEIZURE_DATE;DRUG_NAME;AMOUNT;DRUG_UNIT;PRODUCING_COUNTRY;DEPARTURE_COUNTRY;"
    "DESTINATION_COUNTRY;HIDING_PLACE;TRANSPORT;INSTALLATION;ROUTE;ADMINISTRATIVE_DIVISION;PLACE"
)
DRUGS = {"Heroin": "heroin", "Opium": "opium", "Poppy straw": "poppy_straw", "Cannabis resin (hashish)": "hashish"}
PLACES = (
    ("Surkhandarya", "Termez"), ("", "Музрабадский район"), ("Tashkent", ""), ("", "Tashkent, Bekabad district"),
    ("", ""), ("", 'Таможенный комплекс "Дустлик"'), ("Unknown", "Airport"), ("", "village"),
    ("Fergana region", "None"),
)  # fmt: skip


@pytest.fixture
def town(town_folder: Path) -> Iterator[Town]:
    with chdir(town_folder):
        yield Town()


@pytest.mark.medium
def test_table_laid_out_like_unodcs_goes_in_whole(town: Town) -> None:
    rng, grams = Random(1), Counter[str]()
    with Path("ids.csv").open("w", newline="") as file:
        writer = csv.writer(file, delimiter=";")
        writer.writerow(UNODC.split(";"))
        for at in range(200):
            drug, unit, milligrams = (
                rng.choice(list(DRUGS)),
                rng.choice(("Kilogram", "Gram")),
                rng.randint(50, 9_000_000),
            )
            grams[DRUGS[drug]] += Decimal(milligrams) / 1000
            amount = milligrams * 0.001 * (0.001 if unit == "Kilogram" else 1)
            countries = rng.choices(("Afghanistan", "Unknown", "", "Other", "Russian Federation", "Lithuania"), k=3)
            writer.writerow([
                "Asia", "Central Asia and Transcaucasian countries", "Uzbekistan", "UZB", f"2012-{at % 12 + 1:02}-15",
                drug, amount, unit, *countries, "Luggage", rng.choice(("Private road", "Rail", "None")), "Other", "",
                *rng.choice(PLACES),
            ])  # fmt: skip
    with saying(*["leave"] * 4, 'write "region unknown"', "yes") as questions:
        screen = town.ok("import ids.csv", "Karimov")
    assert (len(questions), "200 rows: 200 written" in screen) == (6, True)
    assert {row["key"]: Decimal(row["mass_g"]) for row in town.json("stats since:2012 until:2012")["rows"]} == grams
    regions = {row["key"] for row in town.json("stats --by region since:2012 until:2012")["rows"]}
    assert regions == {"UZ-SU", "UZ-TO", "UZ-AN", "UZ-FA", "UZ-XX"}
    assert "регион неизвестен" in town.ok("--lang ru stats --by region since:2012 until:2012")


def test_preview_is_a_value_that_asks_and_writes_nothing(town: Town) -> None:
    rows = [
        [f"0{at}.03.2025", "Бухара", "опий", amount, "x"]
        for at, amount in enumerate((1, 2, 0.5, 4, 2345, 7, "1,200"), 1)
    ]
    head = ["Дата протокола", "Область", "Вид", "Вес, кг", "ФИО"]
    write_xlsx(Path("p.xlsx"), [head, *rows], hidden_lines=[7], hidden_columns=[4])
    session = Session(home_option=Path("mia-hq"), key_option=Path("Karimov.key"))
    with saying():
        preview = preview_import(session, Path("p.xlsx"), "p.xlsx", ImportOptions())
    assert (preview.counts, preview.has_questions) == (RowCounts(rows=7, new=5, hidden=1, refused=1), True)
    assert preview.sums == (DrugTotal("opium", "g", Decimal(2_352_500), 5),)
    assert preview.unlisted_drugs == []
    fields = {field.source.field: field for field in preview.fields}
    amount = fields["items[0].amount"]
    assert (amount.smallest, amount.largest) == (Extreme(4, "0.5", "kg"), Extreme(6, "2345", "kg"))
    assert (amount.outlier_factor, [guess.field for guess in preview.guesses]) == (586, ["seized_at"])
    assert [(column.name, column.is_hidden) for column in preview.unread] == [("ФИО", True)]
    assert town.json("find since:2025-03 until:2025-03")["hits"] == []


def test_guess_stops_a_script_and_is_a_question_after_the_preview(town: Town) -> None:
    Path("g.csv").write_text("Дата рождения;Дата протокола;Вид;Вес, г\n04.03.1985;02.02.2024;героин;250\n")
    assert "several columns may be the field seized_at" in town.refused("import g.csv --yes", "Karimov")
    with saying("Дата протокола", "leave it out", "yes"):
        screen = town.ok("import g.csv", "Karimov")
    assert "[a guess]" in screen
    assert town.json("find since:2024 until:2024")["hits"][0]["fields"]["seized_at"].startswith("2024-02-02")
    assert "1 was already imported" in town.ok("import g.csv", "Karimov"), "the answer is remembered"


def test_partial_match_stops_a_script_and_is_asked_at_a_terminal(town: Town) -> None:
    Path("w.csv").write_text("Дата регистрации;Вид;Вес, г\n02.02.2023;героин;250\n")
    for line in ("import w.csv --yes", "import w.csv"):
        assert "matches only partly" in town.refused(line, "Karimov")
    with saying("yes", "yes") as questions:
        town.ok("import w.csv", "Karimov")
    assert questions[0] == "Is column «Дата регистрации» the field «seized on»?"


def test_hidden_rows_are_left_out_until_somebody_wants_them(town: Town) -> None:
    rows = [["Гос. номер", "Марка"], ["01A111AA", "MAN"], ["01A222AA", "DAF"]]
    write_xlsx(Path("h.xlsx"), rows, hidden_lines=[3])
    answer = town.json("import h.xlsx --yes --sheet S", "Karimov")
    assert (answer["written"], answer["hidden"]) == (1, 1)
    with saying("no", "none: read the hidden", "yes"):
        assert "1 written, 1 was already imported" in town.ok("import h.xlsx", "Karimov")


def test_numbers_in_json_keep_their_value_beside_texts(town: Town) -> None:
    rows = ", ".join(f'{{"Дата": "02.02.2022", "Вид": "опий", "Вес, кг": {amount}}}' for amount in ("2.345", '"0,5"'))
    Path("n.json").write_text(f"[{rows}]")
    assert "opium 2 kg 845 g (2)" in town.ok("import n.json --dry-run", "Karimov")
