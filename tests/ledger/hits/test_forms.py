"""The forms in which selectors are compared. Kept targets hold them: a change needs a new version of the forms."""

from hashlib import sha256
from pathlib import Path

import pytest

from keys.errors import UsageError
from ledger.hits.forms import extract_selectors, read_selector
from node.cli.commands.hits.selector_file import read_selector_file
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
     "01A777BC DAF", "01A777BC 01B888CD", "901234567, 931234567", "9.98901E+11", "352099001761481.0"],
)  # fmt: skip
def test_what_cannot_be_compared_is_refused(text: str) -> None:
    with pytest.raises(UsageError):
        read_selector(text)


def test_a_record_names_what_its_fields_say_and_no_source_or_witness() -> None:
    person = {"names": [{"name": "Karimov Olim"}, {"name": "Каримов Олим"}], "date_of_birth": "1985-03-02"}
    person |= {"phones": ["+998901234567"], "narrative": "source: +998 93 765 43 21"}
    assert [one.text for one in extract_selectors("person", person)] == ["+998901234567", "Karimov Olim 1985"]
    assert (
        extract_selectors("person", person | {"role": "witness"})
        == extract_selectors("case", {"number": "AA1234567"})
        == []
    )
    assert [one.text for one in extract_selectors("intel", {"persons": ["Aliyev", "Aliyev Bek 1990"]})] == [
        "Aliyev Bek 1990"
    ]


def test_the_forms_of_version_1_never_change() -> None:
    lines = (ROOT / "tests/support/names_spelled.txt").read_text().splitlines()
    words = [word for line in lines[:120] if line[:1] != "#" for word in line.split() if word[:2].isalpha()]
    forms = [read_selector(f"{word} Olimjon 1985").forms for word in words]
    assert sha256(repr(forms).encode()).hexdigest()[:16] == "04fcaa6f74c996ac"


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
    assert [one.forms for one in found] == [("1 number 01A777BC",), ("1 phone +998901234567",)]


@pytest.mark.parametrize(
    ("raw", "cause"),
    [(b"", "nothing"), (b"01A777BC,DAF\n01B888CD,MAN\n", "--column"), (b"01A777BC\nKarimov\n", "line 2"),
     (b"01A777BC\n" * 10_001, "10000 rows"), (b"01A777BC\x00\n901234567\n" * 9, "UTF-8")],
    ids=range(5),
)  # fmt: skip
def test_a_list_that_cannot_be_read_is_refused_with_its_cause(raw: bytes, cause: str, tmp_path: Path) -> None:
    (tmp_path / "list").write_bytes(raw)
    with pytest.raises(UsageError, match=cause):
        read_selector_file(tmp_path / "list", None)
