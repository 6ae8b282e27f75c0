"""The readers of what people type: times, periods, amounts, plates, people, places and queries."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from datetime import datetime
from decimal import Decimal
from typing import Final

from keys.errors import UsageError
from ledger.search.language.gazetteer import UNKNOWN_REGION, region_codes
from ledger.search.language.periods import parse_period
from ledger.search.query import parse_query, with_period
from node.app.forms.amounts import parse_amount
from node.app.forms.parse_values import date_written, parse_item_with_checks, time_written
from node.app.forms.plates import plate_of, split_plate_and_words, split_plates
from node.app.forms.regions import place_of
from node.app.forms.split_answers import split_items, split_people

NOW_MS: Final = 1_797_580_800_000  # 18 December 2026, 13:00 in Tashkent
EXAMPLES: Final = (
    "вчера в 23:40", "2025-yil 12-yanvar", "05.12", "14.03.2026 22:40", "2026-03-14T22:40:00+05:00", "+2d", "2 pm",
    "1990-05", "с 1 по 15 декабря", "o‘tgan oy", "III квартал 2026 года", "last 7 days", "martdan beri",
    "героин 2 кг 350 гр порошок", "tramadol 1 200 dona tabletka, opium 2,410 g", "heroin 600 kg", "2.410",
    "75\xa0В\xa0443\xa0КА", "01A777BC white Cobalt, 10B204CA", "Каримов А., Normatov Sherzod 1984 г.р.",
    "Термез, ул. Навои 5", 'geroin "a b" type:seizure since:2026-03 until:7d near:38.4,67.9,20 phone:901234567',
    "since:2026 until:2025", "since:14.03.2025, 22:40 until:,",
)  # fmt: skip


def check_typed(raw: bytes) -> None:
    """Each reader gives a sound value or a UsageError. Accepted is what can be searched for."""
    text = raw.decode("utf-8", "surrogateescape")  # as Python hands over a command line
    readers: tuple[Callable[[str], None], ...] = (_times, _period, _amount, _items, _plates, _people, _place)
    for read in readers:
        with suppress(UsageError):
            read(text)
    parse_query(text, NOW_MS)


def _last(_question: str, options: Sequence[str]) -> int:
    return len(options) - 1


def _times(text: str) -> None:
    for now_ms, tense in ((None, "past"), (NOW_MS, "past"), (NOW_MS, "future")):
        if (time := time_written(text, _last, now_ms, tense)) is not None:
            datetime.fromisoformat(time)
        date_written(text, _last, now_ms, tense)


def _period(text: str) -> None:
    days = parse_period(text, NOW_MS)
    assert days is None or days[0] <= days[1]
    parse_query(with_period(text, NOW_MS), NOW_MS)


def _amount(text: str) -> None:
    found = parse_amount(text, "g", _last)
    assert found is None or Decimal(found[0]) >= 0


def _items(text: str) -> None:
    for part in split_items(text):
        assert Decimal(str(parse_item_with_checks(part, _last)["amount"])) >= 0


def _plates(text: str) -> None:
    for part in split_plates(text):
        assert plate_of(split_plate_and_words(part)[0])


def _people(text: str) -> None:
    kept = "".join(split_people(text, _last))
    assert [char for char in text if char.isdigit()] == [char for char in kept if char.isdigit()]


def _place(text: str) -> None:
    assert place_of(text, _last)["region"] in (*region_codes(), UNKNOWN_REGION)
