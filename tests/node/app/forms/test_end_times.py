"""The end of an alert, the words for all units, and a unit's code, as people type them."""

from datetime import datetime

import pytest

from node.app.forms.normalize import fit
from node.app.forms.unit_match import means_every_unit, unit_code
from protocol.schema import type_schema

NOW_MS = int(datetime.fromisoformat("2026-12-23T14:10:00+05:00").timestamp()) * 1000  # a Wednesday
ENDS = {
    "2026-12-23T23:59": "today; bugun; до конца дня; kun oxirigacha",
    "2026-12-24T23:59": "ertaga; ertagacha; эртага; завтра; до завтра; tomorrow; until tomorrow",
    "2026-12-24T14:10": "на сутки; сутки; 24 часа; на 24 ч; bir kunga; 1 sutka; for a day; +1d",
    "2026-12-25T14:10": "2 kun; 2 kunga; ikki kun; 2 кун; 2 дня; на двое суток; в течение 2 дней; 2 days; 2d; 48 soat",
    "2026-12-25T23:59": "до пятницы; jumagacha; till Friday; indinga; послезавтра",
    "2026-12-24T18:00": "ertaga 18:00; до завтра 18:00; ertaga soat 18:00 gacha",
    "2026-12-27T23:59": "до конца недели; until the end of the week",
    "2026-12-30T14:10": "на неделю; bir hafta; a week",
    "2026-12-31T23:59": "31.12.2026; до 31.12.2026; 31.12.2026 gacha; 31 декабря; 31-dekabrgacha; до конца года",
    "2027-01-23T14:10": "на месяц; 1 oy; one month",
    "2027-01-05T08:00": "2027-01-05T08:00:00+05:00; 05.01.2027 08:00",
}


def end_of(text: str, *, typed: bool = True) -> object:
    return fit(type_schema("alert"), {"valid_until": text}, NOW_MS, typed=typed)["valid_until"]


@pytest.mark.parametrize(("end", "texts"), ENDS.items())
def test_end_is_read_as_people_say_it(end: str, texts: str) -> None:
    assert {text: end_of(text) for text in texts.split("; ")} == dict.fromkeys(texts.split("; "), f"{end}:00+05:00")


def test_no_end_is_guessed() -> None:
    for text in ("2", "0 kun", "bir necha kun", "скоро", "2027 yil", "31.02.2027", "полтора дня", "2 kg", "до"):
        assert end_of(text) == text
    assert end_of("2 kun", typed=False) == "2 kun"


def test_all_units_are_named_in_three_languages() -> None:
    words = ("all", "All units", "всем", "Все подразделения", "hammaga", "ҳаммага", "barcha bo‘linmalarga")
    assert [text for text in words if not means_every_unit(text)] == []
    assert not any(map(means_every_unit, ("all customs", "imt-4", "", "всем таможням")))


@pytest.mark.parametrize(
    ("typed", "code"),
    [
        ("IMT 4", "imt-4"), ("imt4", "imt-4"), ("ИМТ №4", "imt-4"), ("4-IMT", "imt-4"), ("Termiz guruhi", "imt-4"),
        ("IMT 7", "imt-7"), ("k9", "k9"), ("imt", "imt"), ("IMT 44", "imt-44"), ("", ""), ("?", "?"),
    ],
)  # fmt: skip
def test_unit_is_understood_as_it_is_written(typed: str, code: str) -> None:
    assert unit_code(typed, {"imt-4": "Termiz guruhi", "oct": ""}) == code
