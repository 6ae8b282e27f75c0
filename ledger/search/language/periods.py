"""Reads a period as people say it: "this month", «за декабрь», "o‘tgan oy", «с 1 по 15 декабря», "3-chorak".

A single day or month is read by `moments.py`. All words here are folded. A week begins on Monday.
"""

import re
from contextlib import suppress
from datetime import date, timedelta
from typing import Final, TypeAlias

from keys.errors import UsageError
from ledger.search.language.date_words import date_parts
from ledger.search.language.folding import fold
from ledger.search.language.moments import is_time, span
from protocol.zone import local

Days: TypeAlias = tuple[date, date]  # the first day and the last day

_UNITS: Final = {
    "day": "days?|den|dn(?:ya|ey)|kun(?:lik|da)?",
    "week": "weeks?|nedel(?:ya|yu|e|i)?|[hx]afta(?:lik|da)?",
    "month": "months?|mesya[sc](?:a|e|ev)?|oy(?:lik|da)?",
    "quarter": "quarters?|kvartal(?:a|e)?|chorak(?:da)?",
    "year": "years?|god(?:a|u)?|let|g|yil(?:lik|da)?",
}
_UNIT: Final = "(?:" + "|".join(f"(?P<{name}>{words})" for name, words in _UNITS.items()) + r")\.?"
MONTHS_IN: Final = {"month": 1, "quarter": 3, "year": 12}
_THIS: Final = "this|current|et(?:ot|u|a|om|oy)|tekush[a-z]+|shu|bu|ushbu|joriy"
_LAST: Final = "last|previous|proshl[a-z]+|proshedsh[a-z]+|predidush[a-z]+|[ou]tgan|oldingi|avvalgi"
_CALENDAR: Final = re.compile(f"(?:(?P<this>{_THIS})|{_LAST}) {_UNIT}")
_RECENT: Final = re.compile(rf"(?P<recent>(?:last|past|posledn[a-z]+|oxirgi|songgi) )?(?P<count>[1-9][0-9]?) {_UNIT}")
_YEAR: Final = re.compile(rf"((?:19|20)[0-9]{{2}})(?:[ -]?(?:{_UNITS['year']})\.?)?")
_QUARTER: Final = re.compile(
    rf"(?:(?P<before>[0-9]{{4}})[ -]yil )?(?:q(?P<short>[1-4])|(?P<number>[1-4]|i{{1,3}}|iv)(?:st|nd|rd|th|-?y)?[ -]"
    rf"(?:kvartal|chorak|quarter))(?: (?:of )?(?P<after>[0-9]{{4}})(?: (?:{_UNITS['year']}))?)?"
)
_RANGES: Final = tuple(
    map(
        re.compile,
        (
            r"(?:from |s )?(.+?) (?:to|until|till|po|do|[-–—]) (.+)",
            r"(.+?) ?dan (.+?) ?gacha",
            r"(?:since|from|s) (.+)()",
            r"(.+?) ?dan(?: beri| buyon)?()",
        ),
    )
)
_FILLER_WORDS: Final = re.compile(r"^(?:(?:for|in|during|the|za|vo?|na) )+|(?: (?:uchun|davomida|boyicha))+$")
_MONTH_WORD: Final = re.compile(f"(?<=[a-z]) (?:{_UNITS['month']}|oyi(?:da)?)$")  # "dekabr oyi", «декабрь месяц»
_CHARS_MAX: Final = 80


def parse_period(text: str, now_ms: int) -> Days | None:
    """Return the first and last day of the period that a text names, or None if it names none or is ambiguous."""
    if len(text) > _CHARS_MAX:
        return None
    words, today = _FILLER_WORDS.sub("", " ".join(fold(text).split())), local(now_ms).date()
    if single := _parse_single_period(words, now_ms):
        return single
    for match in filter(None, (pattern.fullmatch(words) for pattern in _RANGES)):
        last = _parse_single_period(match[2], now_ms) if match[2] else (today, today)
        if last is None:
            continue
        is_day = match[1].isdecimal() and len(match[1]) <= 2  # «с 1 по 15 декабря»
        end_ms = span("until", last[1].isoformat(), now_ms)[0]  # a beginning without a year lies before the end
        first = _parse_single_period(f"{match[1]}.{last[0]:%m.%Y}" if is_day else match[1], now_ms, end_ms)
        if first is not None and first[0] <= last[1]:
            return first[0], last[1]
    return None


def _parse_single_period(words: str, now_ms: int, before_ms: int | None = None) -> Days | None:
    """Parse one day, week, month, quarter or year, or a number of them up to today. Return None for other words.

    If `before_ms` is given, a date without a year is placed before it instead of before now.
    """
    today = local(now_ms).date()
    if match := _CALENDAR.fullmatch(words):
        current = find_calendar_period(today, _get_unit(match))
        return current if match["this"] else find_calendar_period(current[0] - timedelta(days=1), _get_unit(match))
    if match := _YEAR.fullmatch(words):
        return find_calendar_period(date(int(match[1]), 1, 1), "year")
    if match := _QUARTER.fullmatch(words):
        quarter_text = match["short"] or match["number"]
        month = (
            3 * (int(quarter_text) if quarter_text.isdecimal() else ("i", "ii", "iii", "iv").index(quarter_text) + 1)
            - 2
        )
        year = int(match["before"] or match["after"] or today.year - (month > today.month))
        return find_calendar_period(date(year, month, 1), "quarter") if 1900 <= year < 2100 else None
    if (match := _RECENT.fullmatch(words)) and (match["recent"] or _get_unit(match) in ("day", "week")):
        return _subtract_units(today, int(match["count"]), _get_unit(match)) + timedelta(days=1), today
    words = _MONTH_WORD.sub("", words)
    if is_time(words) or re.fullmatch(r"[0-9]{4}-[0-9]{2}", words):
        with suppress(UsageError):  # it is ambiguous, or no such date exists
            has_month = any(parts.month for parts in date_parts(words))  # "yesterday" counts from now in any case
            begin_ms, end_ms = span("since", words, before_ms if before_ms and has_month else now_ms)
            if end_ms - begin_ms >= 86_400_000:
                return local(begin_ms).date(), local(end_ms - 1).date()
    return None


def _get_unit(match: re.Match[str]) -> str:
    """Return the unit that the match names: "day", "week", "month", "quarter" or "year"."""
    return next(name for name in _UNITS if match[name])


def find_calendar_period(day: date, unit: str) -> Days:
    """Return the first and last day of the calendar day, week, month, quarter or year that contains `day`."""
    if unit == "day":
        return day, day
    if unit == "week":
        return day - timedelta(days=day.weekday()), day + timedelta(days=6 - day.weekday())
    first = date(day.year, day.month - (day.month - 1) % MONTHS_IN[unit], 1)
    return first, month_start(first, MONTHS_IN[unit]) - timedelta(days=1)


def _subtract_units(day: date, count: int, unit: str) -> date:
    """Return the day `count` units before `day`. If that month is too short, return its last day."""
    if unit not in MONTHS_IN:
        return day - timedelta(days=count * (7 if unit == "week" else 1))
    first, last = find_calendar_period(month_start(day, -count * MONTHS_IN[unit]), "month")
    return min(first + timedelta(days=day.day - 1), last)


def month_start(day: date, months_later: int) -> date:
    """Return the first day of the month that is `months_later` months after the month of `day`."""
    year, month = divmod(day.year * 12 + day.month - 1 + months_later, 12)
    return date(year, month + 1, 1)
