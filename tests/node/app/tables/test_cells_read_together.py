"""A cell is not signed with a meaning that its header or its neighbour contradicts."""

from datetime import date
from pathlib import Path
from zipfile import ZipFile

import pytest
import xlsxwriter

from tests.support.sealed_town import town as town
from tests.support.workbooks import write_ods

pytestmark = pytest.mark.medium


def preview(town, header, *rows):
    Path("t.csv").write_text("\n".join([header, *rows]))
    return " ".join("".join(town.run("import t.csv --yes --dry-run --allow column", "Karimov")[1:]).split())


def preview_heroin(town, header, *rows):
    return preview(town, f"{header};Вид;Вес, г", *(f"{row};героин;5" for row in rows))


def test_time_under_the_name_of_another_zone_is_not_read_as_local(town):
    for zone, time, count in [
        ("UTC", "10.03.2026 22:40", 0), ("мск", "10.03.2026 22:40", 0), ("GMT+3", "2026-03-10T22:40:00", 0),
        ("UTC+5", "10.03.2026 22:40", 1), ("UTC", "2026-03-10T22:40:00Z", 1), ("UTC", "2026-03-10T22:40:00+00:00", 1),
    ]:  # fmt: skip
        assert f"new: {count}," in preview_heroin(town, f"Дата и время ({zone});Область", f"{time};Навои"), zone


def test_fraction_of_a_day_is_not_read_as_minutes(town):
    assert "new: 0," in preview_heroin(town, "Дата;Время;Область", "10.03.2026;0,5;Навои", "10.03.2026;0,9444;Навои")


def test_foreign_province_rules_out_the_namesake_of_its_town(town):
    assert "new: 0," in preview_heroin(town, "Дата;Область;Место", "10.03.2026;Согд;Гулистан")


def test_script_stops_at_minutes_a_cancellation_or_the_officers_own_numbers(town):
    for header, cells, message in [
        ("Час;Мин", "22;40", "would not be read"), ("Статус", "дубликат", "would not be read"),
        ("Статус", "отменено", "would not be read"), ("Телефон дежурного", "901234567", "something else"),
        ("Гос. номер служебного авто", "01A123BC", "something else"),
    ]:  # fmt: skip
        assert message in preview_heroin(town, f"Дата;Область;{header}", f"10.03.2026;Навои;{cells}"), header


def test_column_of_forms_may_name_a_product_of_the_drug(town):
    for cells, drug in [
        ("каннабис;смола", "hashish 5 g"), ("гашиш;масло", "cannabis oil 5 g"), ("мак;солома", "poppy straw 5 g"),
        ("опий;смола", "opium 5 g"), ("каннабис?;смола", "suspected"),
    ]:  # fmt: skip
        output = preview(town, "Дата;Область;Вид;Форма;Вес, г", f"10.03.2026;Навои;{cells};5")
        assert drug in output.partition("sum of the new rows")[2]


def test_month_in_a_workbook_is_not_signed_as_its_first_day(town):
    for style, day, count in [("mmmm yyyy", 1, 0), (17, 1, 0), ("yyyy", 1, 0), ("mmm.yy", 9, 1), ("dd.mm.yyyy", 1, 1)]:
        with xlsxwriter.Workbook("t.xlsx") as book:
            sheet = book.add_worksheet()
            sheet.write_row(0, 0, ["Область", "Вид", "Вес, г", "Дата"])
            sheet.write_row(1, 0, ["Навои", "героин", 5])
            sheet.write_datetime(1, 3, date(2026, 1, day), book.add_format({"num_format": style}))
        assert f"new: {count}," in "".join(town.run("import t.xlsx --yes --dry-run", "Karimov")[1:]), style


def test_month_in_an_open_document_is_not_signed_as_its_first_day(town):
    write_ods(Path("plain.ods"), [["Область", "Вид", "Вес, г", "Дата"], ["Навои", "героин", "5", "DAY"]])
    for shown, count in [("январь 2026 г.", 0), ("01.26", 0), ("01.01.26", 1), ("1 янв", 1)]:
        cell = f'"date" office:date-value="2026-01-01"><text:p>{shown}'.encode()
        with ZipFile("plain.ods") as plain, ZipFile("t.ods", "w") as dated:
            for name in plain.namelist():
                dated.writestr(name, plain.read(name).replace(b'"string"><text:p>DAY', cell))
        assert f"new: {count}," in "".join(town.run("import t.ods --yes --dry-run", "Karimov")[1:]), shown


def test_pieces_beside_packs_or_ampoules_are_not_signed_as_tablets(town):
    for header, cells, is_signed in [
        ("Упаковка;Количество, шт", "трамадол;ампулы;15", False), ("Форма;Количество, шт", "трамадол;ампулы;15", False),
        ("Упаковка;Кол-во;Ед. изм.", "прегабалин;пачки;16;шт", False), ("Количество, шт", "трамадол (амп.);15", False),
        ("Количество, шт", "трамадол в ампулах;15", False), ("Упаковка;Количество, таб.", "трамадол;пачки;15", True),
    ]:  # fmt: skip
        assert ("new: 1," in preview(town, f"Дата;Область;Вид;{header}", f"10.03.2026;Навои;{cells}")) == is_signed


def test_year_of_birth_in_a_workbook_gains_no_month(town):
    with xlsxwriter.Workbook("t.xlsx") as book:
        sheet = book.add_worksheet()
        sheet.write_row(0, 0, ["ФИО", "Дата рождения"])
        sheet.write(1, 0, "Саидов Рустам")
        sheet.write_datetime(1, 1, date(1982, 1, 1), book.add_format({"num_format": "yyyy"}))
    assert town.run("import t.xlsx --type person --yes", "Karimov")[0] == 0
    (record,) = town.run("find Саидов type:person --format ids", "Karimov")[1].split()
    assert '"date_of_birth": "1982"' in town.run(f"show {record} --json", "Karimov")[1]


def test_work_phone_of_a_person_is_only_a_partial_match(town):
    Path("t.csv").write_text("ФИО;Телефон служебный\nНосиров Анвар;901234567\n")
    status, output, error = town.run("import t.csv --type person --yes --allow column", "Karimov")
    assert status == 0, output + error


def test_name_is_not_signed_without_its_surname(town):
    for header, cells, message in [
        ("Фамилия, имя;Отчество", "Эргашев Али;Олимович", "Эргашев Али Олимович"),
        ("Familiyasi, ismi;Otasining ismi", "Ergashev Ali;Olimovich", "Ergashev Ali Olimovich"),
        ("Фамилия задержанного;Имя задержанного", "Эргашев;Али", "Эргашев Али"),
        ("Familyasi;Ismi", "Ergashev;Ali", "Ergashev Ali"), ("Фамилия;И.О.", "Эргашев;А.О.", "Эргашев А.О."),
        ("Фамилия латиницей;Имя;Отчество", "Ergashev;Али;Олимович", "something else"),
        ("Кто;Отчество", "Эргашев Али;Олимович", "something else"),
    ]:  # fmt: skip
        assert message in preview(town, f"{header};Год рождения", f"{cells};1983"), header
        assert message in preview_heroin(town, f"Дата;Область;{header}", f"10.03.2026;Навои;{cells}"), header


def test_persons_phones_and_plates_have_the_headers_that_a_seizures_have(town):
    output = preview(town, "ФИО;Тел.;Номер авто", "Эргашев Али;90 777 66 55;01 A 123 BC")
    assert "+998907776655" in output
    assert "01A123BC" in output


def test_rounded_kilograms_are_not_added_to_the_grams_that_they_repeat(town):
    header, row = "Дата;Область;Вид;Вес, г;Вес, кг", "10.03.2026;Навои;гашиш;"
    assert "cannot be combined" in preview(town, header, f"{row}998;1", f"{row}500;0,5")
    assert "4 kg 498 g" in preview(town, header, f"{row}998;1", f"{row}500;2")
