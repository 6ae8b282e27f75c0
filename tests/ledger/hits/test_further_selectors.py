"""Passport spellings get further selectors, and a document is compared without what a list has beside it."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from keys.errors import UsageError
from ledger.hits.forms import forms_of, list_compared, read_selector, read_selectors
from ledger.hits.keeping import batch_selectors
from node.cli.commands.hits.selector_file import read_selector_file
from tests.support.released import released_program
from tests.support.wanted_names import make_people

NAME = "Фёдоров Олег 1980"
LISTED = ["2. AB7654321", "2) AB 7654321", "2 AB7654321", "2.AB7654321", "№ 5 AB7654321", "UZB AB7654321",
          "AB7654321, UZ", "UZBAB7654321", "паспорт РУз АВ 7654321", "загранпаспорт: AB7654321", "AB7654321 (паспорт)",
          "серия AB номер 7654321 от 01.02.2020", "Passport No. ab7654321"]  # fmt: skip


def test_a_full_selector_keeps_its_forms_and_gets_a_further_one() -> None:
    first, further = read_selectors(NAME)
    assert [form.split()[2:4] for form in first.forms] == [
        ["alig", "fadarau"], ["fadarau", "ulug"], ["alig", "fadurau"], ["fadurau", "ulug"]
    ]  # fmt: skip
    assert read_selector("Федоров Олег 1980").forms[0] in further.forms
    assert list_compared(further) == list_compared(first) is not None
    assert batch_selectors([first, further, read_selector("01A777BC")], of_record=True)[0] == (first, further)


@pytest.mark.medium
def test_no_form_of_the_released_program_is_lost(tmp_path: Path) -> None:
    people = make_people(500, 2)
    names = [text for person in people for text in (" ".join(person[:3]), person.spelt("icao_doc_9303"))]
    texts = [*(f"{name} 1980" for name in (*names, "Ahmad Shah Noorzai", "Ali Ali-Zade", "Tolo Komol Hotok")), *LISTED]
    script = "import json, sys; from ledger.hits.forms import forms_of"
    script += "; print(json.dumps([[*forms_of(text)] for text in json.load(sys.stdin)]))"
    program = released_program(tmp_path)
    printed = subprocess.check_output([sys.executable, "-c", script], input=json.dumps(texts), cwd=program, text=True)
    released = dict(zip(texts, map(set, json.loads(printed)), strict=True))
    assert [text for text in texts if not released[text] <= forms_of(text)] == []


@pytest.mark.parametrize("text", LISTED)
def test_a_passport_is_compared_without_what_stands_beside_it(text: str) -> None:
    (selector,) = read_selectors(text)
    assert selector.forms[0] == "1 number AB7654321"
    assert [meaning.value for meaning in list_compared(selector) or ()] == ["AB7654321"]


@pytest.mark.parametrize(
    ("text", "form"),
    [("KG 1234567", "1 number KG1234567"), ("TJK 401234567", "1 number 401234567"),
     ("1. 01A777BC", "1 number 01A777BC"), ("3) +998 90 123 45 67", "1 phone +998901234567"),
     ("KZ N12345678", "1 number N12345678")],
)  # fmt: skip
def test_a_series_stays_and_any_target_loses_the_number_of_its_line(text: str, form: str) -> None:
    assert read_selector(text).forms[0] == form


@pytest.mark.parametrize(
    ("table", "column"),
    [
        ("Розыск 2026\n№;ФИО;Дата рождения;Адрес\n1;Каримов Олим Акмалович;14.03.1985;дом 1999\n", None),
        ("Фамилия;Имя;Отчество;Год рождения\nКаримов;Олим;Акмалович;1985\n", None),
        ("Tug‘ilgan sanasi,F.I.Sh.\n1985-03-14,Karimov Olim\n", None),
        ("ФИО;г.р.;Паспорт\nКаримов Олим;1985;AB7654321\n", "ФИО"),
        ("Кто;Когда\nКаримов Олим;1985\n", "кто + Когда"),
        ("7;Каримов Олим;1985\n", "2+3"),
        ("№;ФИО;DOB\n1;2;3\n;Бухарская область;\n1;Каримов Олим;14.03.85\n;Всего: 1;\n;Начальник отдела;\n", None),
    ],
)
def test_a_table_may_have_name_and_birth_apart(table: str, column: str | None, tmp_path: Path) -> None:
    (tmp_path / "list").write_text(table)
    assert [one.forms for one in read_selector_file(tmp_path / "list", column)] == [
        read_selector("Karimov Olim 1985").forms
    ]


@pytest.mark.parametrize(("table", "texts"), [
    ("ФИО;Г.р.;Телефон\n;;93 111 22 33\nКаримов Олим;1985;90 123 45 67, 91 765 43 21\nСаидов Рустам;то же;-\n",
     ["93 111 22 33", "Каримов Олим 1985", "90 123 45 67", "91 765 43 21", "Саидов Рустам 1985"]),
    ("Список на 2026 год\nГос. номер;Марка\nЮг;\n01A777BC;MAN\nб/н;DAF\nИтого: 2;\n", ["01A777BC"]),
    ("ФИО;Г.р.\nКаримов Олим;1985\nМарка;Гос. номер\nMAN;01A777BC\n", ["Каримов Олим 1985", "01A777BC"]),
    ("Дата;Вид;Вес, г;Гос. номер\n01.03.2026;опий;5;\n02.03.2026;опий;6;01A777BC\nИтого;;11;\n", ["01A777BC"]),
    ("Телефон 90 123 45 67\nSUM 123\nМайор Олим 1985\n", ["Телефон 90 123 45 67", "SUM 123", "Майор Олим 1985"]),
    ('[{"plate": "01A777BC", "make": "MAN"}]', ["01A777BC"]),
    ("Гос. номер;Марка\n01A777BC;MAN\n95 H 801 AA прицеп без номера;DAF\n", ["01A777BC", "95H801AA"]),
    ("ФИО;Г.р.;Паспорт\nКаримов Олим;1985;-\n;;N12345678\n;;401234567\n",
     ["Каримов Олим 1985", "N12345678", "401234567"]),
    ("ФИО;Г.р.;Гос. номер\nКаримов Олим;1985;-\n;;AG 1234 BH\n", ["Каримов Олим 1985", "AG 1234 BH"]),
])  # fmt: skip
def test_a_table_is_read_as_an_import_reads_it(table: str, texts: list[str], tmp_path: Path) -> None:
    (tmp_path / "list").write_text(table)
    assert [*dict.fromkeys(one.text for one in read_selector_file(tmp_path / "list", None))] == texts


def test_the_passports_in_a_table_of_people_are_asked_about_too(tmp_path: Path, capsys) -> None:
    (tmp_path / "list").write_text("ФИО;Год рождения;Серия;Номер;Адрес\nКаримов Олим;1985;AB;7654321;Термез\n")
    texts = [one.text for one in read_selector_file(tmp_path / "list", None)]
    assert texts == ["Каримов Олим 1985", "AB 7654321"]
    assert "not asked about: Адрес" in capsys.readouterr().err


@pytest.mark.parametrize("row", ["Каримов Олим;", "Каримов Олим;14.03", ";1985", ";14.03.1985", "Каримов;1985"])
def test_a_person_without_a_full_name_or_year_stops_the_table(row: str, tmp_path: Path) -> None:
    (tmp_path / "list").write_text(f"ФИО;Дата рождения\nСаидов Рустам;1984\n{row}\n")
    with pytest.raises(UsageError, match="line 3"):
        read_selector_file(tmp_path / "list", None)
