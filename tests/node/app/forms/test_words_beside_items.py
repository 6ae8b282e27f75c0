"""What the rest of a row says of its drug, and what a phrase was read as, reach the officer before the signature."""

from pathlib import Path

import pytest

from keys.errors import UsageError
from node.app.forms.item_lines import parse_item_line
from node.app.forms.parse_values import time_of
from node.text.notices import notice_of
from tests.support.sealed_town import answering
from tests.support.sealed_town import town as town
from tests.support.typed_seizure import NOW

pytestmark = pytest.mark.medium


def write_table(columns, cells):
    Path("t.csv").write_text(f"Дата;Область;Вид;Вес, г;{columns}\n14.03.2026;Навои;героин;50;{cells}\n")


def test_script_stops_at_an_unread_column_that_changes_the_item(town):
    for columns, cells in [
        ("Результат экспертизы", "не подтвердилось"), ("Подтверждено", "нет"), ("Экспертиза", "кокаин"),
        ("Вид 2;Вес 2", "опий;7"), ("Также изъято", "гашиш 5 г"), ("Гашиш, г", "5"), ("Взвешено", "с упаковкой"),
        ("Статус", "предположительно"), ("Предположительно", "да"), ("Мера", "кг"),
        ("Общий вес, г", "500"), ("Нетто", "41"), ("С упаковкой", "да"), ("Статус", "аннулировано"),
        ("Вид 2;Вес 2", "героин;50"), ("Прочее", "по экспертизе 41 г"),
        ("Результат экспертизы", "сода"), ("Вес по экспертизе, г", "41"),
    ]:  # fmt: skip
        write_table(columns, cells)
        assert "would not be read" in " ".join(town.refused("import t.csv --yes", "Karimov").split()), columns


def test_other_unread_columns_need_no_decision(town):
    write_table(
        "Экспертиза;Судимость;Ориентир;Тара;Смена;Всего, г;Брутто, г", "героин;нет;около рынка;пакет;Каримов Г.;50;54"
    )
    town.ok("import t.csv --yes", "Karimov")
    assert len(town.json("find type:seizure")["hits"]) == 1


def test_remark_is_quoted_before_anything_is_signed(town):
    write_table("Примечание", "также опий 7 г")
    assert "line 2: также опий 7 г: the remark" in town.refused("import t.csv", "Karimov")


@pytest.mark.parametrize("command", ["add seizure", "seizure"])
def test_person_sees_what_a_phrase_was_read_as(town, command):
    line = f"{command} seized_at='14.03.2026 в 9 вечера' region=Навои items='героин? 2 кг порошок'"
    with answering("no"):
        output = town.refused(line, "Karimov")
    assert "2026-03-14 21:00" in output
    assert "heroin 2 kg" in output
    assert not town.json("find type:seizure")["hits"]
    with answering("yes"):
        town.ok(line, "Karimov")
    assert len(town.json("find type:seizure")["hits"]) == 1


def test_messages_name_a_zero_a_span_and_blotters(town):
    line = "add seizure region=Навои seized_at='{}' items='{}'"
    assert "is zero" in town.refused(line.format("now", "опий 0 г"), "Karimov")
    assert "span of time" in town.refused(line.format("вчера 22:00-23:00", "опий 5 г"), "Karimov")
    assert "blotters have no unit" in town.refused(line.format("now", "ЛСД 5 марок"), "Karimov")


@pytest.mark.parametrize(("columns", "cells", "expected"), [
    ("Героин (предположительно), г;Гашиш брутто, г", "63;64", {"heroin": ["suspected"], "hashish": ["gross"]}),
    ("Вид;Количество;Ед. изм.", "героин;58;г (брутто)", {"heroin": ["gross"]}),
    ("Героин брутто, г;Героин нетто, г", "64;60", {}), ("Героин брутто, кг;Героин, г", "1;950", {}),
    ("Вид;Вес, г", "героин*;58", {}), ("Вид;Вес, г", "не обнаружено;58", {}), ("Опий, г;Итого опий, г", "30;150", {}),
    ("Опий, г;Опий всего, кг", "30;1", {}), ("Трамадол, шт;Трамадол, г", "100;40", {}),
    ("Гашиш, г;Всего каннабис, г", "5;5", {}),
])  # fmt: skip
def test_qualifier_anywhere_in_a_table_is_kept_or_stops_the_row(town, columns, cells, expected):
    Path("t.csv").write_text(f"Дата;Область;{columns}\n14.03.2026;Навои;{cells}\n")
    said = town.run("import t.csv --yes", "Karimov")
    assert {row["key"]: [*row["qualified"]] for row in town.json("stats")["rows"]} == expected, said


def test_coming_day_is_not_moved_into_the_past_in_silence(capsys):
    assert time_of("20.12 10:00", NOW).startswith("2025-12-20")
    assert "has no year" in capsys.readouterr().err
    with pytest.raises(UsageError, match="in the future"):
        time_of("25.12.26 10:00", NOW)


def test_title_that_qualifies_the_rows_stops_a_script(town):
    title = "Изъятия за январь (вес брутто)"
    Path("t.csv").write_text(f"{title}\nДата;Область;Вид;Вес, г\n14.01.2026;Навои;героин;50\n")
    assert f"{title}: this is not applied" in town.refused("import t.csv --yes", "Karimov")


def test_person_sees_what_a_deadline_was_read_as(town):
    with answering("no"):
        assert " 18:00" in town.refused("add rfi to=imt-4 question=Kim urgency=normal due_at='до 18 ч.'", "Karimov")


def test_search_for_a_day_finds_no_other_day(town):
    town.ok("add seizure region=Навои seized_at='2021-01-20 10:00' items='опий 5 г'", "Karimov")
    days = ("2021-01-05", "05.01.2021", "2021-01-20", "20.01.2021")
    assert [len(town.json(f"find {day}")["hits"]) for day in days] == [0, 0, 1, 1]


def write_rows(columns, *rows):
    lines = [f"Дата;Область;Вид;{columns}", *(f"14.03.2026;Навои;героин;{cells}" for cells in rows)]
    Path("t.csv").write_text("\n".join(lines))


def test_gross_and_net_rows_of_one_seizure_are_warned_of(town):
    for second_mass, is_doubted in [("45 нетто", True), ("45 брутто", False)]:
        write_rows("Вес, г", "50 брутто", second_mass)
        assert ("line 3: These amounts are all added up" in town.refused("import t.csv", "Karimov")) == is_doubted


def test_minus_beside_a_plus_denies_a_test(town):
    write_rows("Вес, г;Экспресс-тест", "50;-", "45;+")
    assert "«-» in it may change" in town.refused("import t.csv --yes", "Karimov")
    write_rows("Вес, г;Экспресс-тест", "50;-", "45;-")
    town.ok("import t.csv --yes", "Karimov")


def test_mass_in_a_remark_is_compared_with_its_unit(town):
    for remark, is_doubted in [("по акту 0,05 кг", False), ("по акту 50 кг", True)]:
        write_table("Примечание", remark)
        assert ("the remark is kept" in town.refused("import t.csv", "Karimov")) == is_doubted


def test_page_is_told_how_to_write_a_refused_item():
    for text, advice in [("прегабалин 300 мг 56 капсул", "put a strength"), ("geroinsimon 5 g", "question mark")]:
        with pytest.raises(UsageError) as refusal:
            parse_item_line(text)
        assert advice in notice_of(refusal.value).text


def test_person_sees_what_a_phrase_from_the_editor_was_read_as(town, monkeypatch):
    Path("edited.json").write_text(
        '{"seized_at": "14.03.2026 в 9 вечера", "region": "Навои", "items": "героин 5 г порошок"}'
    )
    monkeypatch.setenv("VISUAL", "cp edited.json")
    monkeypatch.setattr("sys.stdin.isatty", lambda: True)
    with answering("no"):
        assert "2026-03-14 21:00" in town.refused("add seizure --edit", "Karimov")


def test_code_that_no_country_has_stops_a_script(town):
    line = "add seizure region=Навои seized_at=now items='опий 5 г' departure_country=RT"
    assert "RT is not a known country" in town.refused(line, "Karimov")


def test_unit_that_does_not_suit_its_drug_is_named_in_any_layout(town):
    for columns, cells, message in [
        ("Кукнар, туп", "40", "not counted in plants"), ("Героин, капсул", "9", "are packages"),
        ("Вид;Кол-во;Ед. изм.", "героин;73;капсулы", "are packages"), ("Вид;Кол-во", "Лирика;300 мг", "the strength"),
    ]:  # fmt: skip
        Path("t.csv").write_text(f"Дата;Область;{columns}\n14.03.2026;Навои;{cells}\n")
        assert message in town.refused("import t.csv", "Karimov"), columns


def test_cell_that_a_person_may_mean_otherwise_is_warned_of(town):
    for cells, is_doubted in [(("1.250;AF", "300;NA"), True), (("1.250;AF", "3.5;TJ"), False)]:
        write_rows("Вес, г;Страна отправления", *cells)
        output = "".join(town.run("import t.csv --yes --dry-run", "Karimov")[1:])
        assert ("if 1250 is meant" in output, "Namibia" in output) == (is_doubted, is_doubted)


def test_count_that_may_be_in_thousands_is_not_signed_as_a_fraction(town):
    def preview(columns, *rows):
        lines = [f"Дата;Область;Вид;{columns}", *(f"14.03.2026;Навои;трамадол;{cells}" for cells in rows)]
        Path("t.csv").write_text("\n".join(lines))
        return " ".join("".join(town.run("import t.csv --yes --dry-run", "Karimov")[1:]).split())

    for table in [("Количество, таб.", "12.000", "850"), ("Кол-во;Ед. изм.", "1.200;шт", "2.350;кг")]:
        output = preview(*table)
        assert "new: 1," in output
        assert "which do you mean?" in output
    assert "if 12000 is meant" in preview("Кол-во;Ед. изм.", "12,000;таб.", "2,5;кг")
    assert "if 1500 is meant" in preview("Кол-во;Ед. изм.", "1.500;мл")
    assert "1250 tablets" in preview("Количество, тыс. шт.", "1.250")
