"""The forms in which selectors are compared. Kept targets hold them: a change needs a new version of the forms."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from hashlib import sha256
from itertools import takewhile
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from keys.errors import UsageError
from ledger.hits.forms import forms_of, list_compared, read_selector, read_selectors
from ledger.hits.record_targets import list_doubtful_births, read_record
from ledger.search.language.folding import fold
from ledger.search.language.sounds import sounds
from node.cli.commands.hits.selector_file import read_selector_file
from protocol.codec import Value
from protocol.hit import ONCE, Selector, TargetBody, encode_hit, parse_hit
from tests.support.paths import ROOT


@pytest.mark.parametrize(
    ("form", "texts"),
    [
        ("1 number 01A777BC", ["01A777BC", "01 а 777 вс", "01-A-777-BC", "\ufeff01\u00a0A 777 BC ", "０１A777BC"]),
        ("1 number AB1985AH", ["AB 1985 AH"]),
        ("1 number AA1234567", ["АА № 1234567", "aa1234567"]),
        ("1 number 352099001761481", ["35-209900-176148-1"]),
        ("1 phone +998901234567", ["8 (90) 123-45-67", "+998 90 123 45 67", "901234567", "00998901234567"]),
        ("1 person alim karimau 1985", ["Karimov Olim 1985", "Олим Каримов, 2.3.1985 г.р.", "KARIMOV ALIM B. 1985"]),
    ],
)
def test_what_people_write_has_one_form(form: str, texts: list[str]) -> None:
    assert [read_selector(text).forms[0] for text in texts] == [form] * len(texts)


def test_one_person_in_three_scripts_is_one() -> None:
    texts = ("Xo‘jayev G‘ulom Qodirovich 1979", "Хўжаев Ғулом 1979", "Гулям Хужаев 1979", "KHUJAEV GULOM 1979")
    assert set.intersection(*(set(read_selector(text).forms) for text in texts))
    assert set(read_selector("Xo‘jayev G‘ulom 1980").forms).isdisjoint(read_selector(texts[0]).forms)


@pytest.mark.parametrize(
    "text",
    ["", "777", "Karimov Olim", "Karimov 1985", "truck 01A777BC", "+998 90 123", "01A\x1b777BC", "1" * 300, "\udc8012",
     "01A777BC DAF", "01A777BC 01B888CD", "901234567, 931234567", "9.98901E+11", "352099001761481.0",
     "Karimov O. 1985 yil", "Karimov Sh. 1985", "Olim 1985", "Olim Akmalovich 1985", "12.03.1985", "tel 123 45 67",
     "+93 70 123", "the red truck was seen near Termiz in 2024"],
)  # fmt: skip
def test_what_cannot_be_compared_is_refused(text: str) -> None:
    with pytest.raises(UsageError):
        read_selector(text)


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("Karimov Olim Akmalovich 1985", "Olim Akmal o‘g‘li Karimov 1985"),
        ("Каримов Олим 1985", "гр. Республики Узбекистан Олим Акмалович Каримов, 2 марта 1985 г.р."),
        ("ФИО:Каримов Олим 1985", "1985 yilda tug'ilgan Karimov Olim"),
        ("Фамилия: Каримов Имя: Олим 1985", "haydovchi Olim Karimov (1985), Termiz"),
        ("Ahmad Shah Noorzai 1985", "Нурзай Ахмадшах 1985"),
        ("Popal Mohammad Omar 1990", "Haji Mohammad Omar Popal, born 1990"),
        ("Каримов Абдул Азиз 1985", "Abdulaziz Karimov 1985"),
        ("Abdul Rahman Safi 1985", "Safi Abdulrahman 1985"),
        ("Asan uulu Bakyt 1985", "Бакыт Асануулу 1985"),
        ("Серік Нұрланұлы Жұмабаев 1990", "Zhumabayev Serik 1990"),
        ("Олег Петрович Рабинович 1985", "Рабинович Олег 1985"),
        ("Çaryýew Merdan 1990", "Чарыев Мердан 1990"),
        ("Toshpo‘latov Soxibjon 1985", "Ташпулатов Сахибджан 1985"),
        ("+7 701 123 45 67", "87011234567"),
        ("+996 555 123 456", "0555 123 456"),
        ("+93 (0) 70 123 4567", "۰۷۰۱۲۳۴۵۶۷"),
        ("+992 93 555 1234", "тел.: 93 555 12 34"),
        ("+971501234567", "971501234567"),
        ("352099001761481", "IMEI1: 35 209900 176148 1"),
        ("AA1234567", "паспорт серия АА номер 1234567"),
        ("901234567", "ИНН 901234567"),
        ("01 KG 123 ABC", "01 123 ABC"),
        ("01A777BC", "гос. номер O1 A 777 BC UZ"),
        ("01A777BO", "01A777B0"),
    ],
)
def test_two_ways_to_write_one_target_share_a_form(one: str, other: str) -> None:
    assert forms_of(one) & forms_of(other)


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("гражданин Таджикистана Раджабов Фаррух 1985", "гражданин Таджикистана Сафаров Умед 1985"),
        ("1985 yilda tug'ilgan Karimov Olim", "1985 yilda tug'ilgan Saidov Bobur"),
        ("Olim Akmalovich Karimov 1985", "Olim Akmalovich Saidov 1985"),
        ("Asan uulu Bakyt 1985", "Asan uulu Nurlan 1985"),
        ("Asan uulu Bakyt 1985", "Bakyt uulu Asan 1985"),
        ("Ahmad Shah Noorzai 1985", "Ahmad Shah Popal 1985"),
        ("Karimov Abdul Aziz 1985", "Karimov Abdul Karim 1985"),
        ("+93 (0) 70 123 4567", "+998701234567"),
        ("0701234567", "+998701234567"),
    ],
)
def test_two_targets_share_no_form(one: str, other: str) -> None:
    assert set(read_selector(one).forms).isdisjoint(read_selector(other).forms)


def test_the_officer_chooses_among_more_readings_than_fit() -> None:
    text, offered = "Tolo Komol Hotok 1990", list[str]()
    with pytest.raises(UsageError, match="unclear which words"):
        read_selector(text)

    def choose_last(_: str, options: Sequence[str]) -> Sequence[str]:
        offered.extend(options)
        return options[-1:]

    assert [one.text for one in read_selectors(text, choose_last)] == ["Hotok Tolo 1990"]
    assert offered == [one.text for one in read_selectors(text)] == ["Tolo Komol 1990", "Hotok Tolo 1990"]


def test_a_number_beside_a_name_is_asked_about_too() -> None:
    texts = [one.text for one in read_selectors("Karimov Olim 1985, AA 1234567, tel. 90 123 45 67")]
    assert texts[1:] == ["+998901234567", "AA 1234567"]


@pytest.mark.parametrize(
    ("text", "form", "is_right"),
    [
        ("90 123 45 67", "1 phone +998901234567", True),
        ("Алим Каримов 1985", "1 person alim karimau 1985", True),
        ("01 123 ABC", "1 number 01123ABC", True),
        ("87012345678", "1 number 87012345678", False),
        ("IMEI 352099001761481", "1 number IMEI352099001761481", False),
        ("+93 (0) 70 123 4567", "1 phone +930701234567", False),
        ("O1A777BC", "1 number O1A777BC", False),
    ],
)
def test_a_target_that_an_earlier_version_kept_still_matches_its_text(text: str, form: str, is_right: bool) -> None:
    assert form in read_selector(text).forms
    assert (list_compared(Selector(text, (form,))) is not None) == is_right


@pytest.mark.medium
@given(st.text("KarimovОлимuly ‘-.:+()0189O№/", max_size=40) | st.text(max_size=40))
def test_any_text_is_refused_or_has_the_forms_of_its_own_text(text: str) -> None:
    for typed in (text, f"Karimov {text} 1985"):
        with suppress(UsageError):
            for selector in read_selectors(typed):
                assert list_compared(selector)
                assert parse_hit("target", encode_hit(TargetBody((selector,), ONCE, "why")))


def texts_in(type_name: str, fields: Mapping[str, Value]) -> list[str]:
    return [selector.text for selector in read_record(type_name, fields).selectors]


def test_a_record_names_what_its_fields_say_and_no_source_or_witness() -> None:
    person: dict[str, Value] = {"names": [{"name": "Karimov Olim"}, {"name": "Каримов Олим"}]}
    person |= {"date_of_birth": "1985-03-02", "phones": ["+998901234567"], "narrative": "source: +998 93 765 43 21"}
    assert texts_in("person", person) == ["+998901234567", "Karimov Olim 1985"]
    assert texts_in("person", person | {"role": "witness"}) == texts_in("case", {"number": "AA1234567"}) == []
    assert texts_in("operation", {"targets": ["white Nexia 01 B 111 BB", "Aliyev Bek 1990"]}) == [
        "01B111BB",
        "Aliyev Bek 1990",
    ]
    assert read_record("seizure", {"suspects": ["Aliyev", "Aliyev Bek 1990"]}).unread == ["Aliyev"]


@pytest.mark.medium
def test_the_forms_of_version_1_are_never_lost() -> None:
    lines = (ROOT / "tests/support/names_spelled.txt").read_text().splitlines()
    words = [word for line in lines[:120] if line[:1] != "#" for word in line.split() if word[:2].isalpha()]
    assert sha256(repr([sounds(fold(word))[:2] for word in words]).encode()).hexdigest()[:16] == "a0853f77e6d49a4e"
    persons = lines[lines.index("[persons]") + 1 :]
    for name in (name for line in takewhile(lambda line: line[:1] != "[", persons) for name in line.split("; ")):
        surname, given = (sounds(word)[0] for word in fold(name).split())
        assert f"1 person {min(surname, given)} {max(surname, given)} 1985" in read_selector(f"{name} 1985").forms


@pytest.mark.parametrize(
    ("raw", "column"),
    [
        (b"01A777BC\n\n90 123 45 67", None),
        ("\ufeffНомер\r\n01 А 777 ВС\r\n+998901234567\r\n".encode("utf-16-le"), None),
        ("Список за 2026\n№;Номер\n1;01А777ВС\n2;\n3;901234567\n".encode("cp1251"), "номер"),
        (b"no,what\n1,01A777BC\n2,901234567\n", "2"),
    ],
)
def test_a_list_is_read_however_it_was_saved(raw: bytes, column: str | None, tmp_path: Path) -> None:
    (tmp_path / "list").write_bytes(raw)
    found = read_selector_file(tmp_path / "list", column)
    assert [one.forms[0] for one in found] == ["1 number 01A777BC", "1 phone +998901234567"]


@pytest.mark.parametrize(
    ("raw", "cause"),
    [(b"", "nothing"), (b"01A777BC,DAF\n01B888CD,MAN\n", "--column"), (b"01A777BC\nKarimov\n", "line 2"),
     (b"01A777BC\n" * 10_001, "10000 rows"), (b"01A777BC\x00\n901234567\n" * 9, "nothing to ask")],
    ids=range(5),
)  # fmt: skip
def test_a_list_that_cannot_be_read_is_refused_with_its_cause(raw: bytes, cause: str, tmp_path: Path) -> None:
    (tmp_path / "list").write_bytes(raw)
    with pytest.raises(UsageError, match=cause):
        read_selector_file(tmp_path / "list", None)


@pytest.mark.parametrize(
    ("target", "plate"),
    [("DAF 34 ABC 123", "34ABC123"), ("Нексия 60 Д 118 ФА", "60D118FA"), ("Lexus 01 H 123456", "01H123456")],
)
def test_plate_that_an_alert_wants_is_also_watched(target, plate):
    watched = {form for selector in read_record("alert", {"targets": [target]}).selectors for form in selector.forms}
    assert watched >= forms_of(plate) != set()


@pytest.mark.parametrize(
    ("target", "part"),
    [
        ("Sodiqov Farrux 1986, JShShIR 31203861234567", "31203861234567"),
        ("Cobalt 01 A 346 KM, VIN XWB3L32EDCA123457", "XWB3L32EDCA123457"),
        ("тел. +998 93 111 22 33, IMEI 356938035643809", "356938035643809"),
        ("Юсупов Бахтиёр 1990 г.р., " + "уроженец Самаркандской области, " * 4 + "AC 7650001", "Юсупов Бахтиёр 1990"),
        ("Karimov Ali 1980, Olimov Sardor 1985", "Olimov Sardor 1985"),
        ("Cobalt 01 A 346 KM", "01A346KM"),
        ("MAN 01 H 054321", "01H054321"),
    ],
)
def test_each_part_of_a_text_is_watched_and_asked_about(target, part):
    watched = read_record("alert", {"targets": [target]})
    assert {form for selector in watched.selectors for form in selector.forms} & forms_of(part)
    assert forms_of(target) & forms_of(part)
    assert watched.unread == []


@pytest.mark.parametrize("other", ["Karimov Ali", "Karimov A. 1985", "KIA 4821"])
def test_part_that_cannot_be_watched_is_named_and_is_not_dropped_from_a_question(other):
    watched = read_record("alert", {"targets": [f"01 A 777 BC, {other}"]})
    assert ([selector.text for selector in watched.selectors], len(watched.unread)) == (["01A777BC"], 1)
    assert not forms_of(f"01 A 777 BC, {other}")


@pytest.mark.parametrize("text", ["1.23E+14", "IMEI 3,56938E+14"])
def test_number_that_a_spreadsheet_has_rounded_has_no_parts(text):
    assert not forms_of(text)


@pytest.mark.parametrize(
    ("text", "is_doubted"),
    [
        ("Ergashev Bobur, Nexia 2008", True),
        ("Halimov Davron, 2005 yilda sudlangan", True),
        ("Каримов Олим, в розыске с 2009 года", True),
        ("Каримов Олим Рустамович 14.02.1985", False),
        ("Каримов Олим, Термез, 1985 г.р., 01 A 777 BC", False),
    ],
)
def test_year_that_the_wanted_list_takes_for_none_of_birth_is_named(text, is_doubted):
    doubted = list_doubtful_births(read_record("alert", {"targets": [text]}).selectors)
    assert [person.year in text for person in doubted] == [True] * is_doubted
