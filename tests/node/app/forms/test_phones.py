"""Phones and plates in fields are signed only as the text gives them, or as the officer has chosen."""

from collections.abc import Sequence

import pytest

from node.app.forms.phones import parse_phone
from node.app.forms.plates import plate_written


@pytest.mark.parametrize(
    ("text", "phone", "offered"),
    [
        ("90 123 45 67", "+998901234567", []),
        ("тел. 8 701 234 56 78", "+77012345678", []),
        ("+93 (0) 79 555 1234", "+93795551234", []),
        ("070 123 4567", "+996701234567", ["+93701234567", "+996701234567"]),
        ("101234567", "+992101234567", ["+992101234567"]),
        ("96 490 15 42", "+998964901542", ["+992964901542", "+998964901542"]),  # a new operator's
        ("123", None, []),
    ],
)
def test_a_number_of_uncertain_country_is_asked_about(text: str, phone: str | None, offered: list[str]) -> None:
    seen: list[str] = []

    def choose_last(_: str, options: Sequence[str]) -> int:
        seen.extend(options)
        return len(options) - 1

    assert (parse_phone(text, choose_last), seen) == (phone, offered)


@pytest.mark.parametrize(
    ("text", "plate"), [("гос. номер O1 A 777 BC", "01A777BC"), ("A123BC77 RUS", "A123BC77"), ("BO 123 AB", "BO123AB")]
)
def test_a_plate_loses_its_label_and_country_but_no_letter_that_may_be_meant(text: str, plate: str) -> None:
    assert plate_written(text) == plate
