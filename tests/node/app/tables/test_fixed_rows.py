"""Refused rows that are fixed and imported give the records that they would have given in their own table."""

from pathlib import Path

import pytest
import xlsxwriter

from node.app.tables.rows.row_words import unit_stated
from tests.support.clerk import saying
from tests.support.sealed_town import town as town

HEADER, GOOD, BAD = "Дата;Область;Вид;Вес, г", "01.02.2026;Навои;опий;4", "30.02.2026;Бухара;трамадол;17"


def refuse_and_fix(town, *lines, words="t.csv --yes"):
    Path("t.csv").write_text("\n".join(lines))
    town.refused(f"import {words} --refused r.csv", "Karimov")
    Path("r.csv").write_text(Path("r.csv").read_text().replace("30.02", "20.02"))


def test_stamp_stays(town):
    refuse_and_fix(town, "Секретно TLP:AMBER", HEADER, GOOD, BAD)
    assert "AMBER" in town.ok("import r.csv --yes", "Karimov")
    assert not town.json("find трамадол")["hits"]


def test_rows_of_a_sealed_table_are_not_published(town):
    refuse_and_fix(town, HEADER, GOOD, BAD, words="t.csv --yes --to scc")
    assert "--publish" in town.refused("import r.csv --yes", "Karimov")
    assert "1 written" in town.ok("import r.csv --yes --to scc", "Karimov")


def test_next_table_after_a_sealed_one_is_asked_about(town):
    for month in "1234":
        Path(f"{month}.csv").write_text(f"{HEADER}\n01.0{month}.2025;Навои;опий;4")
    town.ok("import 1.csv --yes --to scc", "Karimov")
    with saying("no"):
        assert "was sealed" in town.refused("import 2.csv", "Karimov")
    assert "was sealed" in town.refused("import 2.csv --yes", "Karimov")
    town.ok("import 3.csv --yes --publish", "Karimov")
    assert "was sealed" not in town.ok("import 4.csv --yes", "Karimov")


@pytest.mark.parametrize(
    ("title", "words"),
    [
        ("Изъято (в тыс.)", "units of 1000"),
        ("Изъято (в кг)", "says kg"),
        ("Изъято (вес в кг, нетто)", "says kg"),
        ("Vazni kg hisobida", "says kg"),
        ("Изъято (тыс. шт.) за февраль", "units of 1000"),
    ],
)
def test_unit_of_the_title_stays(town, title, words):
    refuse_and_fix(town, title, HEADER, GOOD, BAD)
    assert town.refused("import r.csv --yes --refused again.xlsx", "Karimov").count(words) == 2
    assert town.refused("import again.xlsx --yes", "Karimov").count(words) == 2


def test_hidden_column_stays_out(town):
    with xlsxwriter.Workbook("t.xlsx") as book:
        sheet = book.add_worksheet()
        sheet.set_column("E:E", options={"hidden": True})
        for index, line in enumerate([f"{HEADER};Примечание", GOOD, f"{BAD};брат жены"]):
            sheet.write_row(index, 0, line.split(";"))
    refuse_and_fix(town, words="t.xlsx --yes")
    assert "1 written" in town.ok("import r.csv --yes", "Karimov")
    assert not town.json("find брат")["hits"]


def test_map_by_position_fits_again(town):
    Path("m.toml").write_text('[options]\nignore = ["#5"]\n')
    refuse_and_fix(town, f"{HEADER};Примечание", GOOD, f"{BAD};брат жены", words="t.csv --yes --map m.toml")
    assert "1 written" in town.ok("import r.csv --yes --map m.toml", "Karimov")
    assert not town.json("find брат")["hits"]


def test_reason_of_one_row_does_not_stop_the_others(town):
    refuse_and_fix(town, HEADER, GOOD, BAD, "02.02.2026;Навои;трамадол;40 таб.")
    assert "1 written" in town.refused("import r.csv --yes", "Karimov")


def test_thousands_stay_thousands(town):
    refuse_and_fix(town, HEADER, f"{GOOD}.340,5", f"{BAD}.250")
    town.ok("import r.csv --yes", "Karimov")
    assert town.json("find трамадол")["hits"][0]["fields"]["items"][0]["amount"] == "17250"


@pytest.mark.parametrize(
    "lines",
    [
        [HEADER, f"{GOOD},6", f"{BAD}.345"],
        [f"{HEADER};Время", f"{GOOD};9:05", f"{BAD};10-11", "30.02.2026;Навои;опий;3;14-50"],
        [f"{HEADER};Время", f"{GOOD};2240", f"{BAD};15"],
        ["Дата;Область;Вид;Вес, кг;Вес, г", f"{GOOD};4000", "30.02.2026;Бухара;трамадол;1;950"],
    ],
)
def test_doubt_that_other_rows_raised_stays(town, lines):
    refuse_and_fix(town, *lines)
    assert "#FIX!" in town.refused("import r.csv --yes", "Karimov")
    assert not town.json("find трамадол")["hits"]


def test_column_that_had_only_marked_cells_is_read_once_they_are_fixed(town):
    refuse_and_fix(town, f"{HEADER};Время", f"{GOOD};2240", f"{BAD};15")
    town.refused("import r.csv --yes", "Karimov")
    Path("r.csv").write_text(Path("r.csv").read_text().replace("#FIX! 15", "00:15"))
    town.ok("import r.csv --yes", "Karimov")
    assert "T00:15" in town.json("find трамадол")["hits"][0]["fields"]["seized_at"]


def test_town_or_amount_in_a_heading_is_no_unit():
    headings = ["Изъято в г. Термезе", "Свыше 1 кг", "За 2026 г.", "Граница с KG", "Опий (в г, нетто)"]
    assert [*map(unit_stated, headings)] == ["", "", "", "", "g"]


def test_unit_in_a_note_below_the_table_is_named(town):
    Path("t.csv").write_text(f"{HEADER}\n{GOOD}\nПримечание: вес опия указан в кг")
    assert "not applied to any row" in town.ok("import t.csv --yes --dry-run", "Karimov")


def test_copy_of_a_refused_row_is_a_row_of_its_own_and_a_later_change_is_reported(town):
    refuse_and_fix(town, HEADER, GOOD, BAD)
    header, row = Path("r.csv").read_text().splitlines()
    for amount, words in (("5-6", "1 written"), ("5", "1 written"), ("6", "changed: 1")):
        Path("r.csv").write_text("\n".join([header, row.replace("трамадол;17", f"героин;{amount}"), row]))
        assert words in town.run("import r.csv --yes", "Karimov")[1]
    assert "r.csv is a later edition" in town.refused("import --undo t.csv --yes", "Karimov")
    for _edition in range(2):
        town.ok("import --undo r.csv --yes", "Karimov")
    assert "retracted" in town.run("find трамадол")[1].lower()


def test_sealed_table_is_not_published_when_it_gains_a_column(town):
    Path("a.csv").write_text(f"{HEADER}\n{GOOD}\n")
    town.ok("import a.csv --yes --to scc", "Karimov")
    Path("b.csv").write_text(f"{HEADER};Место\n{GOOD};\n02.02.2026;Навои;героин;7;Кармана\n")
    assert "--publish" in town.refused("import b.csv --yes", "Karimov")
