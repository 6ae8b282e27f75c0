"""What the commands make of typed values, from the words to the signed record."""

from pathlib import Path

import pytest

from node.app.forms.end_times import parse_end
from tests.support.sealed_town import town as town
from tests.support.typed_seizure import NOW, nobody

SEIZURE = "add seizure seized_at='2026-03-14 22:40' region=UZ-SU --yes"


@pytest.mark.medium
def test_unset_removes_an_item_with_its_words(town):
    record = town.json(f"{SEIZURE} items='героин? 2 кг; опий около 500 г'", "Karimov")["ids"][0]
    assert "no such item" in town.refused(f"fix {record} --unset items[2]", "Karimov")
    town.ok(f"fix {record} --unset items[0]", "Karimov")
    [row] = town.json("stats")["rows"]
    assert (row["key"], [*row["qualified"]]) == ("opium", ["approximate"])
    assert "items" in town.refused(f"fix {record} --unset items[0]", "Karimov")


@pytest.mark.parametrize("region", ["UZ-SU", "TJ-SU"])
def test_unodc_table_keeps_its_qualifiers(town, region):
    line = f"add seizure seized_at=now region={region} items='предположительно героин, 2 кг брутто'"
    record = town.json(line, "Karimov")["ids"][0]
    town.ok("export u.csv --format unodc")
    town.ok(f"retract {record} test", "Karimov")
    town.ok("import u.csv --yes", "Karimov")
    assert {*town.json("stats")["rows"][0]["qualified"]} == {"suspected", "gross"}
    assert [row["key"] for row in town.json("stats --by region")["rows"]] == [region]


@pytest.mark.medium
def test_usual_headers_of_a_list_of_people(town):
    Path("t.csv").write_text("ФИО;birthday;Автомашина\nНоров Умид;09.11.1982 г.р.;01 A 123 BC\n")
    town.ok("import t.csv --yes", "Karimov")
    fields = town.json("find type:person")["hits"][0]["fields"]
    assert (fields["date_of_birth"], fields["vehicles"]) == ("1982-11-09", ["01A123BC"])


@pytest.mark.parametrize(("other", "expected"), [("13-45", "T10:11"), ("12-14", "with a colon")])
@pytest.mark.medium
def test_column_of_times_shows_whether_it_has_ranges(town, other, expected):
    rows = "".join(f"14.03.2026;{time};Навои;опий;5\n" for time in ("10-11", other))
    Path("t.csv").write_text(f"Дата;Время;Область;Вид;Вес, г\n{rows}")
    said = town.run("import t.csv --yes", "Karimov")
    assert expected in " ".join(f"{said} {town.run('find type:seizure --json')}".split())


@pytest.mark.parametrize("command", ["find", "stats"])
@pytest.mark.parametrize("words", ["героин больше 1 кг", "героин кроме Навои"])
@pytest.mark.medium
def test_misread_search_is_not_answered_with_nothing(town, command, words):
    town.ok(f"{SEIZURE} items='героин 2 кг'", "Karimov")
    assert "substance:heroin" in town.refused(f"{command} {words}")


@pytest.mark.parametrize("words", ["--unset items[0] items[2].amount=8", "items-=опий items[1].amount=8"])
@pytest.mark.medium
def test_item_is_not_removed_and_another_corrected_at_once(town, words):
    record = town.json(f"{SEIZURE} items='опий 5 г порошок; гашиш 2 г; героин? 7 г'", "Karimov")["ids"][0]
    assert "two commands" in town.refused(f"fix {record} {words}", "Karimov")
    town.ok(f"fix {record} 'items-=опий 5 г порошок'", "Karimov")
    assert {row["key"] for row in town.json("stats")["rows"]} == {"hashish", "heroin"}


@pytest.mark.medium
def test_item_is_not_mistaken_for_one_that_differs_only_in_a_qualifier(town):
    record = town.json(f"{SEIZURE} items='героин 5 г; героин? 5 г'", "Karimov")["ids"][0]
    assert "whole list" in town.refused(f"fix {record} --unset items[0]", "Karimov")


@pytest.mark.medium
def test_header_gives_the_unit_of_a_field_in_grams(town):
    Path("e.csv").write_text("n;o;Масса, кг\nB1;пакет;1,25\n")
    Path("m.toml").write_text('[fields]\nexhibit_no="n"\nobject="o"\nnet_mass_g="Масса, кг"\n')
    town.ok("import e.csv --type evidence --map m.toml --yes", "Karimov")
    assert town.json("evidence list --all")["rows"][0]["net_mass_g"] == "1250"


@pytest.mark.medium
def test_deadline_in_a_cell_lasts_to_the_end_of_its_day(town):
    Path("c.csv").write_text("title;deadline\nBurgut;15.02.2031\n")
    town.ok("import c.csv --type case --yes", "Karimov")
    assert town.json("find type:case")["hits"][0]["fields"]["deadline"] == "2031-02-15T23:59:00+05:00"


@pytest.mark.parametrize(
    ("text", "end"),
    [("завтра до 17:00", "2026-12-19T17:00"), ("5 января до 17 часов", "2027-01-05T17:00"),
     ("до понедельника 10:00", "2026-12-21T10:00"), ("к 5 января", "2027-01-05T23:59")],
)  # fmt: skip
def test_ordinary_deadline_is_read(text, end):
    assert parse_end(text, NOW, nobody)[:16] == end


@pytest.mark.medium
def test_words_beside_a_drug_are_understood_or_get_a_filter(town):
    seizure = town.json("add seizure seized_at=now region=UZ-BU items='опий 5 г без упаковки'", "Karimov")["ids"][0]
    assert seizure[:7] in town.ok("find сколько опия изъято в Бухаре")
    assert "cannot leave something out" in town.refused("find опий без Бухары")
    for command in ("find", "stats"):
        said = " ".join(str(town.run(f"{command} опий потяжелее")).split())
        assert "substance:opium" in said
        assert "nothing on record" not in said


@pytest.mark.medium
def test_script_imports_a_gross_mass_but_not_that_of_the_packaging(town):
    table = "Дата;Область;Вид;{}\n14.03.2026;Навои;опий;5\n"
    Path("t.csv").write_text(table.format("Вес упаковки (г)"))
    assert "something else" in town.refused("import t.csv --yes", "Karimov")
    Path("t.csv").write_text(table.format("Вес с упаковкой (г)"))
    town.ok("import t.csv --yes", "Karimov")
    assert "gross" in town.ok("find type:seizure")


@pytest.mark.medium
def test_column_with_times_in_several_styles_may_have_a_range(town):
    rows = "".join(f"14.03.2026;{time};Навои;опий;5\n" for time in ("14-16", "14-45", "9.05"))
    Path("t.csv").write_text(f"Дата;Время;Область;Вид;Вес, г\n{rows}")
    assert "with a colon" in " ".join(str(town.run("import t.csv --dry-run", "Karimov")).split())


@pytest.mark.parametrize(("columns", "cells", "expected"), [
    ("Изъято", "гашиш 2,5 г, героин 1,5 г", "two columns"),
    ("Изъято", "опий 5 г", "two columns"), ("Вид;Вес, г", "марихуана (кг);2", "another unit"),
    ("Вид;Вес, г", "марихуана;2 кг", "2 kg"),
    ("Вид;Количество;Ед. изм.", "конопля (кустов);45;кустов", "45 plant"),
    ("Вид;Вес, г;Примечание", "гашиш;2;вес в кг", "вес в кг: the remark"),
    ("Вид;Вес, г;Примечание", "гашиш;2;наркотиком не является", "является: the remark"),
    ("Вид;Количество флаконов;Объем, мл", "тропикамид;30;10", "would not be read"),
    ("Вид;Упаковка;Объем, мл", "тропикамид;40 флаконов;10", "would not be read"),
    ("Вид;Упаковок;Масса, г", "Лирика;6;0,3", "would not be read"),
    ("Вид;Упаковок;Масса", "Лирика;6;300 мг", "would not be read"),
    ("Вид;Упаковок;Масса, г", "героин;6;0,3", "1 would be written"),
])  # fmt: skip
def test_import_says_what_stands_in_the_wrong_cell(town, columns, cells, expected):
    Path("t.csv").write_text(f"Дата;Область;{columns}\n14.03.2026;Навои;{cells}\n")
    assert expected in " ".join(" ".join(town.run("import t.csv --dry-run", "Karimov")[1:]).split())


@pytest.mark.medium
def test_hour_stays_approximate_when_only_the_day_is_corrected(town):
    line = "add seizure region=UZ-SU items='опий 5 г' seized_at='05.10.2025 около 22:00'"
    record = town.json(line, "Karimov")["ids"][0]
    assert "→ 2025-10-06 22:00 (approximate)" in town.ok(f"fix {record} seized_at=06.10.2025", "Karimov")
    assert "22:15 (approximate)" not in town.ok(f"fix {record} seized_at=22:15", "Karimov")


@pytest.mark.medium
def test_correction_stops_at_a_place_outside_the_region(town):
    record = town.json("add seizure seized_at=now region=UZ-BU items='опий 5 г'", "Karimov")["ids"][0]
    assert "does not seem to lie" not in town.ok(f"fix {record} place=Гиждуван", "Karimov")
    assert "does not seem to lie" in town.refused(f"fix {record} place='Таджикистан, Пенджикент'", "Karimov")


@pytest.mark.medium
@pytest.mark.parametrize(
    ("columns", "qualifier"),
    [("Вид;Примерный вес, г", "approximate"), ("Вещество (предположительно);Вес, г", "suspected")],
)
def test_script_imports_the_qualifier_in_a_header(town, columns, qualifier):
    Path("t.csv").write_text(f"Дата;Область;{columns}\n14.03.2026;Навои;опий;5\n")
    town.ok("import t.csv --yes", "Karimov")
    assert {*town.json("stats")["rows"][0]["qualified"]} == {qualifier}


def test_search_reads_an_abbreviated_region(town):
    record = town.json("add seizure seized_at=now region=UZ-TO items='опий 5 г'", "Karimov")["ids"][0]
    for words in ("Таш. обл.", "Таш. обл. опий"):
        assert record[:7] in town.ok(f"find {words}")


@pytest.mark.medium
@pytest.mark.parametrize(("columns", "cells"), [
    ("Лирика 300 мг", "56"), ("Лирика (300 мг)", "56"), ("Лирика 300мг", "56"), ("Опий, г;Лирика 300 мг", "5;56"),
    ("Вид;Кол-во упаковок;Вес нетто, г", "героин;4;146"), ("Героин, г;Героин, пакетов", "41;3"),
    ("Героин, г;Героин, г", "42;42"),
])  # fmt: skip
def test_script_signs_nothing_under_a_header_that_leaves_the_amount_unclear(town, columns, cells):
    Path("t.csv").write_text(f"Дата;Область;{columns}\n14.03.2026;Навои;{cells}\n")
    said = town.run("import t.csv --yes", "Karimov")
    assert not town.json("find type:seizure")["hits"], said
