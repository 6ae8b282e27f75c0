"""A phone field is signed only with a country that the text gives, or that the officer has chosen."""

from collections.abc import Sequence

import pytest

from node.app.forms.phones import parse_phone


@pytest.mark.parametrize(
    ("text", "phone", "offered"),
    [
        ("90 123 45 67", "+998901234567", []),
        ("тел. 8 701 234 56 78", "+77012345678", []),
        ("+93 (0) 79 555 1234", "+93795551234", []),
        ("070 123 4567", "+996701234567", ["+93701234567", "+996701234567"]),
        ("101234567", "+992101234567", ["+992101234567"]),
        ("123", None, []),
    ],
)
def test_a_number_of_uncertain_country_is_asked_about(text: str, phone: str | None, offered: list[str]) -> None:
    seen: list[str] = []

    def choose_last(_: str, options: Sequence[str]) -> int:
        seen.extend(options)
        return len(options) - 1

    assert (parse_phone(text, choose_last), seen) == (phone, offered)
