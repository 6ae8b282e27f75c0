"""Tables as offices write them, and the ledger's own tables when they come back."""

from pathlib import Path
from typing import Any

import pytest

from node.app.tables.import_file import preview_import
from node.app.tables.importing.options import ImportOptions
from node.app.tables.importing.preview import ImportPreview
from node.app.tables.importing.preview_text import warning_notices
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.sealed_town import Town
from tests.support.writing_officers import KARIMOV, listening
from tests.support.writing_officers import town as town

pytestmark = pytest.mark.usefixtures("town", "store_stays_open")
SEIZURE = "Дата;Область;Вид;Вес, г"
ROW = "02.02.2025;Бухара;героин;12"


def preview(*lines: str, name: str = "t.csv") -> ImportPreview:
    if lines:
        Path(name).write_text("\n".join(lines))
    with listening():
        return preview_import(KARIMOV.start_session(), Path(name), name, ImportOptions())


def warnings(described: ImportPreview) -> str:
    return "\n".join(notice.text for notice in warning_notices(described))


def only_row(*lines: str) -> Any:
    """Return the fields of a table's one row, all of whose columns are read without a guess."""
    described = preview(*lines)
    assert (described.guesses, described.unread, described.problems) == ((), (), ())
    return described.samples[0][1]


@pytest.mark.parametrize(("column", "amount"), [
    ("Вес (в граммах)", "12 g"), ("Миқдори (граммда)", "12 g"), ("Вес в кг", "12 kg"), ("Weight (in grams)", "12 g"),
    ("Масса, в килограммах", "12 kg"), ("Miqdori (kg da)", "12 kg"), ("Og‘irligi (gramm hisobida)", "12 g"),
    ("Объем (в литрах)", "12 l"), ("Вес в тоннах", "12000 kg"), ("Вес (в тыс. граммов)", "12000 g"),
])  # fmt: skip
def test_a_header_may_say_in_which_unit(column: str, amount: str) -> None:
    drug = only_row(f"Дата;Область;Вид;{column}", ROW)["items"][0]
    assert f"{drug['amount']} {drug['unit']}" == amount


@pytest.mark.parametrize("header", [
    "Aniqlangan sana;Aniqlangan vaqti;Aniqlangan joy;Aniqlangan modda",
    "Дата выявления;Время выявления;Место обнаружения;Изъятое вещество",
    "Ушланган сана;Вақт;Ҳодиса жойи;Модда", "Date of detection;Time;Place of seizure;Drug",
])  # fmt: skip
def test_a_header_may_say_that_it_is_about_the_seizure(header: str) -> None:
    row = only_row(f"{header};Вес, г", "14.03.2025;22:40;Termiz;geroin;5")
    assert (row["seized_at"], row["region"], row["place"]) == ("2025-03-14T22:40:00+05:00", "UZ-SU", "Termiz")


@pytest.mark.parametrize(("header", "cells"), [
    ("forename;name", "FARRUKH;NAZAROV"), ("Name;First name", "NAZAROV;FARRUKH"),
    ("Surname;Forenames", "NAZAROV;FARRUKH"),
])  # fmt: skip
def test_name_is_the_surname_beside_a_forename(header: str, cells: str) -> None:
    row = only_row(f"{header};date_of_birth", f"{cells};1979/03/12")
    assert row["names"] == [{"name": "NAZAROV FARRUKH"}]


def test_a_whole_name_is_not_joined_with_its_forename() -> None:
    described = preview("name;forename;date_of_birth", "Farrukh Nazarov;Farrukh;1979")
    assert described.samples[0][1]["names"] == [{"name": "Farrukh Nazarov"}]


@pytest.mark.parametrize(("column", "cells", "suspects", "text"), [
    ("Год рождения", "Алиев Вали;1985", ["Алиев Вали, 1985"], None),
    ("Дата рождения", "Алиев Вали;04.03.1985", ["Алиев Вали, 04.03.1985"], None),
    ("Tug‘ilgan yili", "Aliyev Vali, Karimov Olim;1985, 1990", ["Aliyev Vali, 1985", "Karimov Olim, 1990"], None),
    ("Год рождения", "Алиев Вали, Каримов Олим;1985", ["Алиев Вали", "Каримов Олим"], "date_of_birth: 1985"),
    ("Год рождения", "Алиев Вали;около 1985", ["Алиев Вали"], "date_of_birth: около 1985"),
    ("Год рождения", "Алиев Вали;1985.0", ["Алиев Вали, 1985"], None),
    ("Год рождения", "Алиев Вали;", ["Алиев Вали"], None),
])  # fmt: skip
def test_a_suspect_gets_the_birth_that_is_surely_theirs(
    column: str, cells: str, suspects: list[str], text: str | None
) -> None:
    ((_line, fields),) = preview(f"{SEIZURE};Задержанный;{column}", f"{ROW};{cells}").samples
    assert (fields["suspects"], fields.get("narrative")) == (suspects, text)


def test_a_bad_or_doubtful_cell_concerns_only_its_row_and_its_line_is_named() -> None:
    cells = ["Nexia 01 A 123 BC;;", "MAN;;", ";+998 96 490 15 42;", ";;Interpol"]
    columns = 'seized_at = "Дата"\nregion = "Область"\nvehicles = "Авто"\nphones = "Тел"'
    columns += '\nparticipating_agencies = "С кем"'
    Path("t.toml").write_text(f'[fields]\n{columns}\nitems = {{ value = "heroin 5 g powder" }}')
    Path("t.csv").write_text("\n".join([f"{SEIZURE};Авто;Тел;С кем", *(f"{ROW};{rest}" for rest in cells)]))
    options = ImportOptions(type="seizure", map=Path("t.toml"))
    described = preview_import(KARIMOV.start_session(), Path("t.csv"), "t.csv", options)
    assert (described.counts.new, [line for line, _reason in described.problems]) == (3, [5])
    assert described.samples[0][1]["vehicles"] == ["01A123BC"]
    assert "2: Nexia, 3: vehicles: MAN" in warnings(described)
    assert "line 4: +998964901542: this operator code is not known" in warnings(described)


def test_own_tables_are_recognised(town: Town) -> None:
    for time in ("2024-03-14 03:10+03:00", "2024-03-15T19:00:00Z", "2024-03-16T10:00:00.750-08:00"):
        KARIMOV.add("seizure", seized_at=time, region="Navoiy", items="героин 5 г порошок; трамадол 20 таблеток")
    for name, format_name in (
        ("own.xlsx", "xlsx"),
        ("own.csv", "csv"),
        ("excel.csv", "excel"),
        ("un.csv", "unodc"),
    ):
        town.ok(f"export {name} --format {format_name} type:seizure", "Karimov")
    for name in ("own.xlsx", "own.csv", "excel.csv"):
        counts = preview(name=name).counts
        assert (counts.known, counts.changed, counts.new) == (3, 0, 0)
    assert "on record already: 6. If so, they are counted twice" in warnings(preview(name="un.csv"))
    other_year = Path("un.csv").read_text().replace("2024", "2023")
    assert "counted twice" not in warnings(preview(other_year, name="other.csv"))
