"""A name in a sentence is offered as a document has it, and nobody's name is made another's."""

import pytest

from ledger.search.language.nominative import to_nominative
from ledger.search.named_targets import list_named_targets


@pytest.mark.parametrize(
    ("written", "expected"),
    [
        ("Норматова Шухрата", "Норматов Шухрат"),
        ("Норматовым Шухратом", "Норматов Шухрат"),
        ("Иванова Сергея", "Иванов Сергей"),
        ("Норматову Дилнозу", "Норматова Дилноза"),
        ("Алиева Карима Олимовича", "Алиев Карим Олимович"),
        ("Normatov Shuhratni", "Normatov Shuhrat"),
        ("Shuhrat Normatovning", "Shuhrat Normatov"),
        ("Норматова Дилноза", "Норматова Дилноза"),
        ("Алиева Карима", "Алиева Карима"),
        ("Норматова", "Норматова"),
    ],
)
def test_only_a_certain_case_ending_is_removed(written, expected):
    assert to_nominative(written.split()) == expected.split()


def test_name_is_offered_with_its_year():
    assert list_named_targets("Задержать Норматова Шухрата (1979 г.р.)", []) == ["Норматов Шухрат 1979"]
