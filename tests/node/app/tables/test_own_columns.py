"""A journal comes in with the agency's own columns, and no header is certain unless all its rows are known."""

from pathlib import Path

import pytest
import xlsxwriter

import hamkor
from node.app.tables.propose_map import proposed
from node.text.labels import page_lines
from protocol.field_meanings import texts_holding
from protocol.schema import record_problems
from tests.support.clerk import saying
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.sealed_town import PASSPHRASE, Town, town  # noqa: F401

pytestmark = pytest.mark.usefixtures("store_stays_open")
JOURNAL = "Дата;Место;Вид;Вес, г;КУСП;Дежурный\n02.02.2025;Термез;героин;12;0045;Умаров\n"
# Each of these would mean something to hamkor as the name of a field or of a column.
TEMPTING = {"substance": "2025-03-14T08:00:00+05:00", "amount": "1,500", "a.b[0]": "=1+1", "a": "x", "a (2)": "y"}


def only_fields(office: Town, query: str = "type:seizure") -> dict:
    [hit] = office.json(f"find {query}")["hits"]
    return hit["fields"]


@pytest.mark.parametrize(("columns", "reason"), [
    (["Понятые / Ф.И.О."], "other_meaning"), (["Понятые / Фамилия", "Понятые / Имя"], "other_meaning"),
    (["Очевидцы / Ф.И.О."], "partial"), (["Задержанный / Ф.И.О.", "Задержанный / телефон"], None),
])  # fmt: skip
def test_title_above_a_column_must_be_known_too(columns, reason):
    guesses = proposed("seizure", ["Дата", "Вид", "Вес, г", *columns]).guesses
    assert {guess.reason for guess in guesses} == ({reason} if reason else set())


@pytest.mark.parametrize(("own", "is_valid"), [
    (dict.fromkeys(map(str, range(128)), "x"), True), (dict.fromkeys(map(str, range(129)), "x"), False),
    ({"a=b": "x"}, False), ({"a\nb": "x"}, False), ({"": "x"}, False), ({"a": ["x"]}, False), (TEMPTING, True),
])  # fmt: skip
def test_own_fields_are_at_most_128_labels_with_a_text_each(own, is_valid):
    assert (not record_problems("vehicle", {"plate": "01A123BC", "own": own})) == is_valid


def test_own_texts_are_shown_and_compared_as_they_are():
    assert page_lines("own", TEMPTING).splitlines() == [f"{label}: {text}" for label, text in TEMPTING.items()]
    assert [text for _field, text in texts_holding({"own": TEMPTING}, "prose")] == [*TEMPTING.values()]


def test_nothing_is_kept_without_an_answer_and_an_answer_is_remembered(town):  # noqa: F811
    Path("t.csv").write_text(JOURNAL)
    town.ok("import t.csv --yes", "Karimov")
    assert "own" not in only_fields(town)
    Path("t.csv").write_text(JOURNAL + "03.02.2025;Термез;опий;7;0046;Саидов\n")
    with saying("keep it", "leave it out", "yes", "correct their records"):
        screen = town.ok("import t.csv", "Karimov")
    assert "corrected: 1" in screen
    assert only_fields(town, "0045")["own"] == {"КУСП": "0045"}
    assert only_fields(town, "0046")["own"] == {"КУСП": "0046"}
    Path("u.csv").write_text(JOURNAL.splitlines()[0] + "\n09.03.2025;Навои;гашиш;9;0047;Алиев\n")
    with saying():
        town.ok("import u.csv", "Karimov")
    assert only_fields(town, "0047")["own"] == {"КУСП": "0047"}


@pytest.mark.parametrize("file", ["out.csv", "out.xlsx"])
def test_own_fields_are_corrected_by_label_and_survive_an_export(town, file):  # noqa: F811
    words = " ".join(f"'own.{label}={text}'" for label, text in TEMPTING.items())
    town.ok(f"add vehicle plate=01A123BC {words} own.shift=day", "Karimov")
    [hit] = town.json("find type:vehicle")["hits"]
    town.ok(f"fix {hit['id']} own.shift=night", "Karimov")
    assert only_fields(town, "night")["own"] == TEMPTING | {"shift": "night"}
    town.ok(f"export {file} type:vehicle")
    answer = town.json(f"import {file} --yes", "Karimov")
    assert (answer["written"], answer["known"], answer["changed"]) == (0, 1, [])


def test_dialogue_reads_a_drug_and_its_amount_from_one_cell(town):  # noqa: F811
    Path("t.csv").write_text("Дата;Место;Находка\n02.02.2025;Термез;героин 12 г\n")
    with saying("it is one of", "drug and amount", "yes"):
        town.ok("import t.csv", "Karimov")
    assert [(drug["substance"], drug["amount"]) for drug in only_fields(town)["items"]] == [("heroin", "12")]


def test_book_without_any_known_column_is_no_dead_end(town):  # noqa: F811
    Path("t.csv").write_text("Шифр;Что принято;Стеллаж\nВД-17;телефон Nokia;4\n")
    with saying("exhibit", "it is one of", "exhibit number", "it is one of", "object", "keep it", "yes"):
        town.ok("import t.csv", "Karimov")
    fields = only_fields(town, "type:evidence")
    assert (fields["exhibit_no"], fields["object"], fields["own"]) == ("ВД-17", "телефон Nokia", {"Стеллаж": "4"})


def test_conditional_format_that_strikes_text_out_gets_one_warning(town):  # noqa: F811
    with xlsxwriter.Workbook("t.xlsx") as book:
        sheet = book.add_worksheet()
        for line, row in enumerate(JOURNAL.splitlines()):
            sheet.write_row(line, 0, row.split(";"))
        struck = book.add_format({"font_strikeout": True})
        sheet.conditional_format("A2:F9", {"type": "formula", "criteria": '=$F2="x"', "format": struck})
    warnings = town.json("import t.xlsx --yes --allow struck-out", "Karimov")["warnings"]
    assert sum("struck out" in warning for warning in warnings) == 1


def test_source_corrects_an_own_field_and_keeps_one_whose_column_is_gone(town):  # noqa: F811
    for own, row in (('"Пост" = "Пост", "Смена" = "Смена"', "Айритом,ночь"), ('"Пост" = "Пост"', "Яллама,день")):
        Path("m.toml").write_text(f'[fields]\nplate = "plate"\n[options]\nkey = "no"\nown = {{ {own} }}\n')
        Path("t.csv").write_text(f"no,plate,Пост,Смена\nB1,01A555BC,{row}\n")
        town.ok("import t.csv --type vehicle --map m.toml --source register --yes", "Karimov")
    assert only_fields(town, "type:vehicle")["own"] == {"Пост": "Яллама", "Смена": "ночь"}


def test_row_that_differs_only_in_its_own_fields_is_not_taken_for_known(town):  # noqa: F811
    Path("m.toml").write_text('[options]\nown = { "КУСП" = "КУСП" }\n')
    for number in ("0045", "0046"):
        Path("t.csv").write_text(JOURNAL.replace("0045", number))
        answer = town.json("import t.csv --map m.toml --yes", "Karimov")
    assert answer["known"] == 0


def test_own_text_is_printed_proven_sealed_and_erased_with_its_record(town):  # noqa: F811
    case = town.ok("add case title=Burgut status=open", "Karimov").split()[0]
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    seizure = {"seized_at": "2025-03-14", "region": "UZ-SU", "items": "heroin 5 g", "own": {"КУСП": "zebrafish"}}
    client.add("seizure", seizure | {"links": [{"relation": "part_of", "to": case}]})
    plain = town.json("find zebrafish")["hits"][0]["short"]
    sealed = town.ok("add vehicle plate=01A124BC own.КУСП=pangolin --to Karimov --yes", "Karimov").split()[0]
    assert "КУСП: zebrafish" in town.ok(f"show {case}", "Karimov")  # the lines of the printed case file
    town.run(f"prove {plain} --partial -o proof.html", "Karimov")
    assert "zebrafish" in Path("proof.html").read_text()
    town.carry("mia-hq", "scc-hq")
    assert town.json("find pangolin", "Karimov")["hits"][0]["id"].startswith(sealed)
    assert "pangolin" not in town.run(f"show {sealed}", "Tosheva", "scc-hq")[1]
    assert town.json("find pangolin", "Tosheva", "scc-hq")["hits"] == []
    for signer in ("Karimov", "mia"):
        town.ok(f"erase {plain} --reason mistake --yes", signer)
    assert town.json("find zebrafish")["hits"] == []
    assert not [path for path in Path("mia-hq").rglob("*") if path.is_file() and b"zebrafish" in path.read_bytes()]
