"""The forms in which selectors are compared. Kept targets hold them: a change needs a new version of the forms."""

from hashlib import sha256
from pathlib import Path

import pytest

from keys.errors import UsageError
from ledger.hits.forms import read_selector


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
    ["", "777", "Karimov Olim", "Karimov 1985", "truck 01A777BC", "+998 90 123", "01A\x1b777BC", "1" * 300, "\udc8012"],
)
def test_what_cannot_be_compared_is_refused(text: str) -> None:
    with pytest.raises(UsageError):
        read_selector(text)


def test_the_forms_of_version_1_never_change() -> None:
    lines = (Path(__file__).parent / "names_spelled.txt").read_text().splitlines()
    words = [word for line in lines[:120] if line[:1] != "#" for word in line.split() if word[:2].isalpha()]
    forms = [read_selector(f"{word} Olimjon 1985").forms for word in words]
    assert sha256(repr(forms).encode()).hexdigest()[:16] == "04fcaa6f74c996ac"
