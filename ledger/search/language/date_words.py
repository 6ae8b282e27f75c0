"""Parses a date in Uzbek, Russian or English words into its parts: «вчера в 23:40», "2025-yil 12-yanvar", "March 14".

This file knows the words. `moments.py` knows the calendar. All words here are folded.
"""

import re
from datetime import timedelta
from typing import Final, NamedTuple

from ledger.search.language.folding import fold
from ledger.search.language.unused_words import empty_words_pattern

_MONTHS: Final = (
    "yanvar january",
    "fevral february",
    "mart march",
    "aprel april",
    "may",
    "iyun june",
    "iyul july",
    "avgust august",
    "sentyabr sentabr september",
    "oktyabr oktabr october",
    "noyabr november",
    "dekabr december",
)
_MONTH_OF: Final = {
    word: number
    for number, names in enumerate(_MONTHS, 1)
    for name in names.split()
    for word in (name[:3], name[:4], name[:5], *(name + ending for ending in ("", "a", "ya", "e", "da")))
}
_WEEKDAYS: Final = (
    "monday dushanba ponedelnik",
    "tuesday seshanba vtornik",
    "wednesday chorshanba sreda sredu",
    "thursday payshanba chetverg",
    "friday juma pyatnisa pyatnisu",
    "saturday shanba subbota subbotu",
    "sunday yakshanba voskresenye",
)
_WEEKDAY_OF: Final = {word: number for number, names in enumerate(_WEEKDAYS) for word in names.split()}
_DAYS_AHEAD: Final = {
    "today": 0,
    "bugun": 0,
    "segodnya": 0,
    "yesterday": -1,
    "kecha": -1,
    "vchera": -1,
    "pozavchera": -2,
    "tomorrow": 1,
    "ertaga": 1,
    "zavtra": 1,
    "indinga": 2,
    "poslezavtra": 2,
}
_NOW: Final = ("now", "hozir", "xozir", "seychas")
_MINUTES_IN: Final = {
    word: minutes
    for minutes, words in {
        1: "min minute minutes minut minuti minutu daqiqa",
        60: "h hour hours ch chas chasa chasov soat",
        1440: "d day days den dnya dney kun",
        10_080: "week weeks nedelyu nedeli nedel hafta",
    }.items()
    for word in words.split()
}
_DISTANCE: Final = re.compile(
    r"(?P<ahead>\+|in |cherez )?(?P<count>[0-9]{1,5})? ?(?P<unit>[a-z]+?)"
    r"(?:(?P<back> (?:ago|nazad|oldin|avval))|(?P<later>dan (?:keyin|song)))?"
)
_FILLERS: Final = re.compile(  # a time of day is never exact, so «около» before one says nothing
    rf"(?<![a-z])(?:{empty_words_pattern('date')}|(?<=\d)(?:st|nd|rd|th|-go))(?![a-z])\.?"
    r'|okolo(?= \d\d?(?::| ?ch|[.-]\d\d$))|[,«»"“”]'
)
_CLOCKS: Final = (
    re.compile(r"(?<!\S)(0?[1-9]|1[0-2])(?:[:.](\d\d))? ?([ap])\.?m\.?(?!\S)"),
    re.compile(r"(?<!\S)(\d{1,2}):(\d\d)(?: ?([ap])m)?(?!\S)"),
    re.compile(r"(?<!\S)(\d{1,2}) ?ch(?:as[a-z]*)?\.? ?(\d\d) ?m(?:in[a-z]*)?\.?()"),  # 23 ч. 40 мин.
    re.compile(r"(?<=\S )(\d{1,2})[.-](\d\d)()$"),  # only after a day: 05.12 alone may be a day itself
)
_DAYS: Final = tuple(
    map(
        re.compile,
        (
            r"(?P<day>\d{1,2})\.(?P<month>\d\d)\.?",
            r"(?P<day>\d{1,2})\.(?P<month>\d{1,2})\.(?P<year>\d{4}|\d\d)",
            r"(?P<year>\d{4})-(?P<month>\d\d)-(?P<day>\d\d)",
            r"(?P<day>\d{1,2})[ -]*(?P<month>[a-z]+)\.?(?:[ -]+(?P<year>\d{4}))?",
            r"(?P<year>\d{4})[ -]+(?P<day>\d{1,2})[ -]*(?P<month>[a-z]+)",
            r"(?P<month>[a-z]+)\.?(?: (?P<day>\d{1,2}))?(?: (?P<year>\d{4}))?",
            r"(?P<year>\d{4})- (?P<month>[a-z]+)",
        ),
    )
)
_SHORT_DAY: Final = re.compile(r"(?P<day>\d{1,2})\.(?P<month>\d)\.?")  # without an hour, 2.5 is an amount
_CHARS_MAX: Final = 80


class DateParts(NamedTuple):
    """The parts of a date that a text gives; None for the others. `clock` is (hour, minute); `weekday` 0 is Monday."""

    clock: tuple[int, int] | None = None
    year: int | None = None
    month: int | None = None
    day: int | None = None
    days_ahead: int | None = None
    weekday: int | None = None


def month_number(word: str) -> int | None:
    """Return 1 to 12 for the full or shortened name of a month, or None for any other word."""
    return _MONTH_OF.get(fold(word))


def distance_from_now(text: str) -> timedelta | None:
    """Return the offset from now that "now", "+8h", «2 часа назад» or "3 kundan keyin" means; None for other texts."""
    words = " ".join(fold(text[:_CHARS_MAX]).split())
    if words in _NOW:
        return timedelta()
    match = _DISTANCE.fullmatch(words)
    if not match or match["unit"] not in _MINUTES_IN or bool(match["ahead"] or match["later"]) == bool(match["back"]):
        return None
    return timedelta(minutes=int(match["count"] or 1) * _MINUTES_IN[match["unit"]] * (-1 if match["back"] else 1))


def date_parts(text: str) -> list[DateParts]:
    """Return each way to read a text as a date: two for 05.12, none if a word is unknown.

    The numbers may be out of range.
    """
    if len(text) > _CHARS_MAX:
        return []
    rest = " ".join(_FILLERS.sub(" ", fold(text)).split())
    clock = None
    if match := next(filter(None, (pattern.search(rest) for pattern in _CLOCKS)), None):
        hour = int(match[1])
        clock = (hour % 12 + 12 * (match[3] == "p") if match[3] and hour <= 12 else hour), int(match[2] or 0)
        rest = rest[: match.start()] + rest[match.end() :]
    rest = rest.rstrip(" -").lstrip()
    if not rest:
        return [DateParts(clock)] if clock else []
    if rest in _DAYS_AHEAD or rest in _WEEKDAY_OF:
        return [DateParts(clock, days_ahead=_DAYS_AHEAD.get(rest), weekday=_WEEKDAY_OF.get(rest))]
    readings = []
    for pattern in (*_DAYS, _SHORT_DAY) if clock else _DAYS:
        if match := pattern.fullmatch(rest):
            year, name, day = (match.groupdict().get(part) or "" for part in ("year", "month", "day"))
            if month := int(name) if name.isdecimal() else _MONTH_OF.get(name):
                full_year = int(year) + 2000 * (len(year) == 2) if year else None
                readings.append(DateParts(clock, full_year, month, int(day) if day else None))
    if clock is None and (match := re.fullmatch(r"(\d{1,2})\.(\d\d)", rest)):
        readings.append(DateParts((int(match[1]), int(match[2]))))
    return readings
