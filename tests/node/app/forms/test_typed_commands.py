"""What the commands make of typed values, from the words to the signed record."""

from pathlib import Path

import pytest

from tests.support.sealed_town import town as town

SEIZURE = "add seizure seized_at='2026-03-14 22:40' region=UZ-SU --yes"


def test_unset_removes_an_item_with_its_words(town):
    record = town.json(f"{SEIZURE} items='героин? 2 кг; опий около 500 г'", "Karimov")["ids"][0]
    assert "no such item" in town.refused(f"fix {record} --unset items[2]", "Karimov")
    town.ok(f"fix {record} --unset items[0]", "Karimov")
    [row] = town.json("stats")["rows"]
    assert (row["key"], [*row["qualified"]]) == ("opium", ["approximate"])
    assert "items" in town.refused(f"fix {record} --unset items[0]", "Karimov")


def test_unodc_table_keeps_its_qualifiers(town):
    record = town.json(f"{SEIZURE} items='предположительно героин, 2 кг брутто'", "Karimov")["ids"][0]
    town.ok("export u.csv --format unodc")
    town.ok(f"retract {record} test", "Karimov")
    town.ok("import u.csv --yes", "Karimov")
    assert {*town.json("stats")["rows"][0]["qualified"]} == {"suspected", "gross"}


def test_usual_headers_of_a_list_of_people(town):
    Path("t.csv").write_text("ФИО;birthday;Автомашина\nНоров Умид;09.11.1982 г.р.;01 A 123 BC\n", "utf-8")
    town.ok("import t.csv --yes", "Karimov")
    fields = town.json("find type:person")["hits"][0]["fields"]
    assert (fields["date_of_birth"], fields["vehicles"]) == ("1982-11-09", ["01A123BC"])


@pytest.mark.parametrize(("other", "expected"), [("13-45", "T10:11"), ("12-14", "with a colon")])
def test_column_of_times_shows_whether_it_has_ranges(town, other, expected):
    rows = "".join(f"14.03.2026;{time};Навои;опий;5\n" for time in ("10-11", other))
    Path("t.csv").write_text(f"Дата;Время;Область;Вид;Вес, г\n{rows}", "utf-8")
    said = town.run("import t.csv --yes", "Karimov")
    assert expected in " ".join(f"{said} {town.run('find type:seizure --json')}".split())


@pytest.mark.parametrize("command", ["find", "stats"])
@pytest.mark.parametrize("words", ["героин больше 1 кг", "героин кроме Навои"])
def test_misread_search_is_not_answered_with_nothing(town, command, words):
    town.ok(f"{SEIZURE} items='героин 2 кг'", "Karimov")
    assert "substance:heroin" in town.refused(f"{command} {words}")
