"""A cell may hold a whole position, or with a map a whole seized item."""

from pathlib import Path

import pytest
import xlsxwriter

from tests.support.sealed_town import town as town

HEADER = "N;Дата;Область;Изъято"
IMPORT = "import t.csv --type seizure --map m.toml --yes"
each_field = pytest.mark.parametrize("field", ["items", "items[0]"])


def write_map(field, more="", column="Изъято"):
    Path("m.toml").write_text(f'[fields]\nseized_at = "Дата"\nregion = "Область"\n"{field}" = "{column}"\n{more}')


@each_field
def test_every_row_of_a_group_counts(town, field):
    write_map(field, '[options]\ngroup = "N"')
    Path("t.csv").write_text(f"{HEADER}\n1;10.03.2025;Навои;опий 5 г\n1;10.03.2025;Навои;героин 7 г")
    town.ok(IMPORT, "Karimov")
    assert "opium 5 g, heroin 7 g" in town.ok("find type:seizure")


@each_field
def test_changed_amount_corrects_its_record(town, field):
    write_map(field, '[options]\nkey = "N"')
    for amount in ("5 г", "8 кг"):
        Path("t.csv").write_text(f"{HEADER}\n1;10.03.2025;Навои;гашиш {amount}\n")
        town.ok(f"{IMPORT} --source register --allow amount", "Karimov")
    assert "hashish 8 kg" in town.ok("find type:seizure")


@each_field
def test_item_that_is_merged_over_two_suspects_counts_once(town, field):
    write_map(field, 'suspects = "ФИО"')
    with xlsxwriter.Workbook("t.xlsx") as book:
        sheet = book.add_worksheet()
        sheet.write_row(0, 0, ["Дата", "Область", "Изъято", "ФИО"])
        for column, text in enumerate(["10.03.2025", "Навои", "опий 5 г"]):
            sheet.merge_range(1, column, 2, column, text)
        sheet.write_column(1, 3, ["Саидов Рустам", "Назаров Комил"])
    town.ok(IMPORT.replace("csv", "xlsx"), "Karimov")
    assert town.ok("find type:seizure").count("opium 5 g") == 1
    assert town.json("find Назаров")["hits"]


@pytest.mark.parametrize("column", ["Изъято (брутто)", "Изъято, тыс. шт."])
def test_header_that_changes_the_items_is_not_dropped(town, column):
    write_map("items", column=column)
    Path("t.csv").write_text(f"Дата;Область;{column}\n10.03.2025;Навои;трамадол 5 таблеток")
    assert "two columns" in town.refused(IMPORT, "Karimov")


@pytest.mark.parametrize("column", ["Наркотик", "Изъято"])
def test_item_in_one_cell_is_told_what_to_do(town, column):
    Path("t.csv").write_text(f"Дата;Область;{column}\n10.03.2025;Навои;опий 30 г")
    assert "two columns" in town.refused("import t.csv --yes", "Karimov")


def test_column_of_positions_needs_no_map(town):
    rows = "10.03.2025;Навои;опий;5;N40°06' E65°22'\n11.03.2025;Навои;опий;6;у рынка"
    Path("t.csv").write_text(f"Дата;Область;Вид;Вес, г;Координаты\n{rows}")
    assert "2 written" in town.ok("import t.csv --yes", "Karimov")
    assert [len(town.json(f"find {words}")["hits"]) for words in ("near:40.1,65.367,1", "рынка")] == [1, 1]
