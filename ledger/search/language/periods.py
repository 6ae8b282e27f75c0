"""Reads a period as people say it: "this month", «за 9 месяцев», "o‘tgan oy", «1-15 декабря», "2025-yil 3-chorak".

All words here are folded. A week begins on Monday. A period without a year is the latest one that has begun. As in
official reports, "9 months" are January to September, and only "the last 9 months" end today.

A period may be open: it then begins with `date.min` or ends with `date.max`. «до марта», "before March" and "martgacha"
end before March. «по март» and "until March" include it, as the filter `until:` does.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from datetime import date, timedelta
from typing import Final

from keys.errors import UsageError
from ledger.search.language.date_words import date_parts
from ledger.search.language.folding import fold
from ledger.search.language.moments import is_time, span
from ledger.search.language.word_kinds import count_of
from ledger.search.language.word_lists import WordPattern, expand, is_listed, meaning_of
from protocol.zone import local

type Days = tuple[date, date]  # the first day and the last day

_UNITS: Final = ("day", "week", "month", "quarter", "half", "year")
_UNIT: Final = "(?:" + "|".join(f"(?P<{name}>@period_unit.{name})" for name in _UNITS) + r")\.?"  # «кв.»
MONTHS_IN: Final = {"month": 1, "quarter": 3, "year": 12}  # the periods by which figures are browsed
_MONTHS_IN: Final = MONTHS_IN | {"half": 6}
_LAST_HOURS: Final = WordPattern(  # «за последние 12 часов». «сутки» are 24 hours, whenever they begin
    r"(?P<before>@last_hours.before )?(?:the )?(?P<last>@recent.latest )?(?P<elapsed>@recent.elapsed )?"
    r"(?:(?P<count>[1-9]\d?\d?|[a-z]+) ?)??(?:(?P<days>@last_hours.day)|@last_hours.hour)(?: @last_hours.after)?"
)
_CALENDAR: Final = WordPattern(f"(?:(?P<this>@this)|@last) {_UNIT}")  # «прошлая неделя»
_RECENT: Final = WordPattern(rf"(?P<recent>@recent.latest )?(?P<count>[1-9]\d?\d? )?{_UNIT}")  # «последние 3 дня»
_YEAR: Final = (  # «2025 года», «прошлого года», «т.г.»
    r"(?:(?P<number>(?:19|20)\d\d)(?:[ -]?@period_unit.year\.?)?"
    r"|(?:(?P<this>@this)|@last) @period_unit.year|(?P<short>@this_year.anywhere\.?))"
)
_YEAR_FIRST: Final = WordPattern(f"{_YEAR}(?:[ ,/-]+(?P<rest>.+))?")  # "2025-yil mart"
_YEAR_LAST: Final = WordPattern(f"(?P<rest>.+?)[ ,/-]+(?:of )?{_YEAR}")  # «март 2025 года»
_YEAR_AFTER_POINT: Final = WordPattern(rf"(?P<rest>\d\d)\.{_YEAR}")  # 03.2025
_NUMBER_WORD: Final = WordPattern(r"\b@period_number\b")  # «третий»
_PART_OF_YEAR: Final = WordPattern(  # «первые 9 месяцев года», «3-й квартал»
    r"(?:(?:1 |@part_of_year.first )?(?P<number>\d\d?)(?P<ordinal>st|nd|rd|th|-?(?:y|y?e|oye|m|go))?[ -]?)?"
    f"{_UNIT}(?: @part_of_year.of_year)?"
)
_SHORT_FORMS: Final = {  # each is rewritten, in this order, into English words that are known below
    "quarter": (r"\bq([1-4])\b", r"\1 quarter"),  # Q3
    "half": (r"\bh([12])\b", r"\1 half"),  # H1
    "months": (r"\b([369])m\b", r"\1 months"),  # 9M
    "year to date": (r"^(?:ytd|year.to.date)$", "since start of year"),  # YTD
    "one unit": (r"^@period_phrase.for (@period_phrase.one_unit)$", r"past \1"),  # «за неделю»
    "to today": (r" @period_phrase.to_today$", " to today"),  # «по настоящее время»
    "all time": (r"^(?:@period_phrase.all_time|@period_phrase.all_time:uz [a-z ]*)$", "all time"),  # «за всё время»
    "by a unit": (r"^@period_phrase.by (.+ @period_phrase.by_unit)$", r"\1"),  # «по 2025 году» is no bound
    "since": (r"^@period_phrase.since ", "since "),  # «начиная с»
    "onwards": (r"^(?:from )?(.+) @period_phrase.onwards$", r"since \1"),  # "March onwards"
    "empty start": (r"^(?:@around_period.before )+", ""),  # «за период»
    "empty end": (r"(?: @around_period.after)+$", ""),  # "davomida"
}
_INCLUSIVE: Final = WordPattern(r",? @period_phrase.inclusive$")  # «включительно»
_ELAPSED: Final = WordPattern(  # «истекший период года»
    "@period_phrase.so_far_before (.+)|(.+) @period_phrase.so_far_after"
)
_BEFORE: Final = WordPattern("@period_bound.until (.+)|(.+?) ?@period_bound.until_ending")  # «до марта»
_THROUGH: Final = WordPattern("@period_bound.through (.+)|(.+) @period_bound.through_after")  # «по март»
_AFTER: Final = WordPattern("@period_bound.after (.+)|(.+?) ?@period_bound.after_ending")  # «после марта»
_RANGE_START: Final = WordPattern("(?:@period_bound.since|@period_bound.range_start) ")  # «с» in «с 1 по 15 мая»
_RANGE_MIDDLE: Final = WordPattern(  # «по», a dash, or the ending in "martdan maygacha"
    r" @period_bound.range_middle | ?(?:[-–—]|\.\.) ?| ?dan (?=.*gacha$)"
)
_OPEN_RANGE: Final = WordPattern("@period_bound.since (.+)|(.+?) ?@period_bound.since_ending")  # «с марта»
_EDGE: Final = WordPattern(  # «начала года», "yil oxiri"
    "(?:@period_edge.start_before|(?P<end_before>@period_edge.end_before)) (?P<after>.+)"
    "|(?P<before>.+) (?:@period_edge.start_after|@period_edge.end_after)"
)
_DAY: Final = timedelta(days=1)
_MONTH_WORD: Final = WordPattern("(?<=[a-z]) (?:@period_unit.month|@period_unit.day)$")  # "dekabr oyi"
_CHARS_MAX: Final = 80


def parse_last_hours(text: str) -> int | None:
    """Return how many hours up to now a text such as «за последние сутки» or "last 12 hours" means, or None."""
    words = " ".join(fold(text[: _CHARS_MAX + 1]).split())
    match = _LAST_HOURS.fullmatch(re.sub(r"\bpast day$", "past 24 hours", words))
    if match is None or not (
        match["last"] or match["elapsed"] or is_listed((match["before"] or "").strip(), "period_phrase.for")
    ):
        return None
    count = match["count"] or "1"
    number = int(count) if count.isdecimal() else count_of(count)
    return None if number is None else number * (24 if match["days"] else 1)


def parse_period(text: str, now_ms: int) -> Days | None:
    """Return the first and last day of the period that a text names, or None if it names none or is ambiguous.

    The last so many hours are no whole days: see `parse_last_hours`.
    """
    if len(text) > _CHARS_MAX or parse_last_hours(text):
        return None
    words, is_inclusive = _INCLUSIVE.subn("", " ".join(fold(text).split()))
    today = local(now_ms).date()
    for pattern, replacement in _SHORT_FORMS.values():
        words = re.sub(expand(pattern), replacement, words)
    if re.fullmatch(r"\d\d?\.\d\d", words):  # alone, it may be an hour or an amount
        return None
    if single := _find_latest(words, now_ms, today):
        return single
    if open_period := _parse_open_period(words, now_ms, is_inclusive=bool(is_inclusive)):
        return open_period
    ranges = (_parse_range(first, last, now_ms) for first, last in _split_range(words))
    return next(filter(None, ranges), None)


def _parse_open_period(words: str, now_ms: int, *, is_inclusive: bool) -> Days | None:
    """Parse a period of which only one end is named, or the part of a year that has passed."""
    today = local(now_ms).date()
    if words == "all time":
        return date.min, date.max
    if match := _ELAPSED.fullmatch(words):
        year_words = match[1] or match[2]
        days = _find_latest(
            "this year" if is_listed(year_words, "period_phrase.the_year") else year_words, now_ms, today
        )
        return (days[0], min(days[1], today)) if days and days[0] <= today else None
    for pattern in (_BEFORE, _THROUGH, _AFTER):
        if (match := pattern.fullmatch(words)) is None:
            continue
        bound_words, edge = _split_edge(match[1] or match[2])
        days = None if _is_length(bound_words) else _find_latest(bound_words, now_ms, today)
        if days is None or days[0] == date.min or days[1] == date.max:
            continue
        if pattern is _AFTER:
            return days[0] if edge == "start" else days[1] + _DAY, date.max
        is_included = edge == "end" if edge else pattern is _THROUGH or is_inclusive
        return date.min, days[1] if is_included else days[0] - _DAY
    return None


def _is_length(words: str) -> bool:
    """Return whether the words are a length of time, such as "10 days", which is no bound."""
    match = _RECENT.fullmatch(words)
    return match is not None and bool(match["count"]) and _get_unit(match) not in ("quarter", "half")


def _split_range(words: str) -> Iterator[tuple[str, str]]:
    """Yield each way to cut the words into the beginning and the end of a range."""
    start = match.end() if (match := _RANGE_START.match(words)) else 0
    for middle in _RANGE_MIDDLE.finditer(words, start):
        if middle[0] != " and " or words.startswith("between"):
            yield words[start : middle.start()], words[middle.end() :].removesuffix("gacha").strip()
    if match := _OPEN_RANGE.fullmatch(words):
        yield match[1] or match[2], "today"


def _parse_range(first_words: str, last_words: str, now_ms: int) -> Days | None:
    """Parse the two ends of a range. One may leave out the year or the month that the other names."""
    today, typed = local(now_ms).date(), (first_words, last_words)
    first_words, last_words = _complete_shortened_end(first_words, last_words, today)
    is_shortened = (first_words, last_words) != typed
    (first_words, first_edge), (last_words, last_edge) = _split_edge(first_words), _split_edge(last_words)
    if first_edge == "end":  # «с конца марта» names no day
        return None
    last = _parse_single_period(last_words, now_ms, 2000)
    if last and last == _parse_single_period(last_words, now_ms, 2004):  # the end has its own year
        first = _find_latest(first_words, now_ms, last[1])
    elif first := _find_latest(first_words, now_ms, today):
        ends = (_parse_single_period(last_words, now_ms, first[0].year + later) for later in (0, 1))
        last = next((days for days in ends if days and days[1] >= first[0]), None)
    if not first or not last or first[0] > last[1]:
        return None
    if is_shortened and first[0].year != last[1].year:  # «с 20 по 5 декабря» is no range of eleven months
        return None
    if last_edge == "start":
        return (first[0], last[0] - _DAY) if first[0] < last[0] else None
    return first[0], last[1]


def _complete_shortened_end(first_words: str, last_words: str, today: date) -> tuple[str, str]:
    """Return the two ends of a range. One that is only a number gets the month or quarter that the other names."""
    year, first_rest = _split_year(first_words, today)
    number = re.fullmatch(r"(\d\d?|i{1,3})\.?", first_rest)
    if number and first_words.endswith(first_rest):  # «с 1 по 15 декабря», «I-II кварталы»
        first_words = re.sub(r"^(?:\d\d?|i{1,3}|iv)\b|$", number[1], last_words, count=1) + (f" {year}" if year else "")
    elif re.fullmatch(r"\d\d?(?:,? \d{4})?", last_words):  # "March 1-15"
        last_words = re.sub(r"(?<=[a-z] )\d\d?$", last_words, first_words) if first_words[-1:].isdecimal() else ""
    return first_words, last_words


def _split_edge(words: str) -> tuple[str, str]:
    """Return the period that the words name, and "start", "end" or "": "the end of the year" is this year's end."""
    if (edge := _EDGE.fullmatch(words)) is None:
        return words, ""
    period = edge["after"] or edge["before"]
    is_end = edge["end_before"] or is_listed(words.rpartition(" ")[2], "period_edge.end_after")
    if re.fullmatch(expand(_UNIT), period):
        period = f"this {period}"
    return period, "end" if is_end else "start"


def _find_latest(words: str, now_ms: int, day: date) -> Days | None:
    """Parse a single period. If it names no year, it is the latest that has begun by `day`."""
    days = _parse_single_period(words, now_ms, day.year)
    return days if days and days[0] <= day else _parse_single_period(words, now_ms, day.year - 1)


def _split_year(words: str, today: date) -> tuple[int | None, str]:
    """Return the year that begins or ends the words, if there is one, and the other words."""
    for match in filter(None, (pattern.fullmatch(words) for pattern in (_YEAR_FIRST, _YEAR_LAST, _YEAR_AFTER_POINT))):
        return int(match["number"] or today.year - (not (match["this"] or match["short"]))), match["rest"] or ""
    return None, words


def _parse_single_period(words: str, now_ms: int, year: int) -> Days | None:
    """Parse a calendar period, or a number of them up to today. `year` applies if the words name none."""
    today = local(now_ms).date()
    numbered = _NUMBER_WORD.sub(lambda match: meaning_of(match[0], "period_number"), words)
    if match := _CALENDAR.fullmatch(words):
        current = find_calendar_period(today, _get_unit(match))
        return current if match["this"] else find_calendar_period(current[0] - timedelta(days=1), _get_unit(match))
    if (match := _RECENT.fullmatch(numbered)) and _ends_today(match, words):
        return _subtract_units(today, int(match["count"] or 1), _get_unit(match)) + timedelta(days=1), today
    stated_year, rest = _split_year(numbered, today)
    if stated_year and not rest:
        return find_calendar_period(date(stated_year, 1, 1), "year")
    with suppress(ValueError, UsageError):  # no such date exists, or it is ambiguous
        if match := _PART_OF_YEAR.fullmatch(rest):
            days = _find_part_of_year(match, stated_year or year, has_year=bool(stated_year))
            # In March, "9 months" without a year are not this year's.
            must_have_passed = match["month"] and not stated_year
            return None if days and must_have_passed and month_start(days[1], 0) > today else days
        if stated_year and re.fullmatch(r"\d\d\.\d{4}|\d{4}-\d\d", words):
            return find_calendar_period(date(stated_year, int(rest), 1), "month")
        return _parse_day_or_month(words, now_ms, stated_year or year)
    return None


def _ends_today(match: re.Match[str], words: str) -> bool:
    """Return whether a match of `_RECENT` counts back from today, as "the last 9 months" do and "9 months" do not."""
    if match["recent"] or is_listed(words, "period_phrase.half_a_year"):
        return True
    return bool(match["count"]) and _get_unit(match) in ("day", "week")  # «за 10 дней»


def _parse_day_or_month(words: str, now_ms: int, year: int) -> Days | None:
    """Parse a date such as «14 марта» or "March". Raises ValueError or UsageError if it is impossible or ambiguous."""
    _year, without_year = _split_year(words, local(now_ms).date())
    for parts in date_parts(_MONTH_WORD.sub("", without_year)):
        if parts.month and not parts.clock and parts.is_plain:
            day = date(parts.year or year, parts.month, 1 if parts.day is None else parts.day)
            return find_calendar_period(day, "month" if parts.day is None else "day")
    begin_ms, end_ms = span("since", words, now_ms) if is_time(words) else (0, 0)
    if end_ms - begin_ms >= 86_400_000:
        return local(begin_ms).date(), local(end_ms - 1).date()
    return None


def _find_part_of_year(match: re.Match[str], year: int, *, has_year: bool) -> Days | None:
    """Return a numbered quarter or half of a year, or its first months. Raises ValueError if the year is too short."""
    unit = _get_unit(match)
    number = int(match["number"] or (unit == "half" and has_year))  # «за полугодие 2025 года» is the first
    if unit not in ("month", "quarter", "half") or not number:
        return None
    first, last = find_calendar_period(date(year, (number - 1) * _MONTHS_IN[unit] + 1, 1), unit)
    is_ordinal = match["ordinal"] or re.search(r"-oy(?!li)", match[0])  # "9-oy" is September
    return first.replace(month=1) if unit == "month" and not is_ordinal else first, last


def _get_unit(match: re.Match[str]) -> str:
    """Return the unit that the match names: "day", "week", "month", "quarter", "half" or "year"."""
    return next(name for name in _UNITS if match[name])


def find_calendar_period(day: date, unit: str) -> Days:
    """Return the first and last day of the calendar day, week, month, quarter, half or year that contains `day`."""
    if unit == "day":
        return day, day
    if unit == "week":
        return day - timedelta(days=day.weekday()), day + timedelta(days=6 - day.weekday())
    first = date(day.year, day.month - (day.month - 1) % _MONTHS_IN[unit], 1)
    return first, month_start(first, _MONTHS_IN[unit]) - timedelta(days=1)


def _subtract_units(day: date, count: int, unit: str) -> date:
    """Return the day `count` units before `day`. If that month is too short, return its last day."""
    if unit not in _MONTHS_IN:
        return day - timedelta(days=count * (7 if unit == "week" else 1))
    first, last = find_calendar_period(month_start(day, -count * _MONTHS_IN[unit]), "month")
    return min(first + timedelta(days=day.day - 1), last)


def month_start(day: date, months_later: int) -> date:
    """Return the first day of the month that is `months_later` months after the month of `day`."""
    year, month = divmod(day.year * 12 + day.month - 1 + months_later, 12)
    return date(year, month + 1, 1)
