"""Parses a date in Uzbek, Russian or English words into its parts: «вчера в 23:40», "2025-yil 12-yanvar", "March 14".

This file knows the phrases. `moments.py` knows the calendar. All words here are folded.
"""

import re
from datetime import timedelta
from functools import cache
from typing import Final, NamedTuple

from keys.patterns import LazyPattern
from ledger.search.language.folding import fold, words_of
from ledger.search.language.word_kinds import ABOUT, count_of
from ledger.search.language.word_lists import WordPattern, expand, is_listed, list_words, meaning_of

_MONTH_ENDINGS: Final = ("", *fold("а я da ida").split(), "e")  # «марта», "martda", and «марте»
_WEEKDAYS: Final = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
_DISTANCE: Final = WordPattern(  # «через 2 часа», «2 часа назад», "3 kundan keyin"
    r"(?P<ahead>\+|@distance.ahead )?(?P<count>[0-9]{1,5})? ?(?P<unit>[a-z]+?)"
    r"(?:(?P<back> @distance.back)|(?P<later>dan @distance.later))?"
)
_HOURS_AND_MINUTES: Final = WordPattern(  # «через 2 ч 30 мин»
    r"(@distance.ahead |)([0-9]{1,2}) ?@distance_part.hours\.? ([0-5]?[0-9]) ?@distance_part.minutes\.?"
)
_PART_OF_HOUR: Final = WordPattern(  # «через полчаса», «1,5 часа»
    r"^(@distance.ahead |)(?:(@part_of_hour)|1[.,]5 @after_one_and_a_half)"
)
_UNIT_FIRST: Final = WordPattern(r"^(@distance_part.first) (\S+)(?= @distance.back:ru$)")  # «минут 20 назад»: about 20
_DAYS_AGO: Final = WordPattern(r"(\d\d?|[a-z]+) @distance_part.days @distance.back(?=,? \S)")  # «2 дня назад в 15:00»
_LAST_NIGHT: Final = WordPattern(r"^@night_before.last\b")  # «прошлой ночью»
_ONE_O_CLOCK: Final = WordPattern(  # «в час ночи»
    r"\b(@makes_an_hour.at_one) @makes_an_hour.one(?= @makes_an_hour.after_one)"
)
_CLOCK_OR_HOUR: Final = r"\d\d?(?:[:.]\d\d)?"  # 22 or 22:30
_SPAN_OF_HOURS: Final = WordPattern(  # "22:00-23:00", «с 22 до 23», "22 dan 23 gacha"
    rf"(?<![\d:t])\d\d?:\d\d ?[-–—] ?\d\d?:\d\d|\b@span_of_hours.from {_CLOCK_OR_HOUR} @span_of_hours.to \d"
    rf"|\d ?dan {_CLOCK_OR_HOUR} ?gacha"
)
END_OF_DAY: Final = (24, 0)  # as a time of day
_FILLERS: Final = WordPattern(  # «года», the ending in «14-го», and punctuation
    r"(?<![a-z])(?:@in_date|(?<=\d)(?:st|nd|rd|th|-go))(?![a-z])\.?" r'|[,«»"“”()|]|(?<= )/(?= )'
)
_ABOUT: Final = WordPattern(rf"(?<![a-z])(?:{ABOUT})(?![a-z])\.?")  # «около»
_DAY_PART: Final = WordPattern(  # «рано утром»
    "(?<![a-z])(?:(?P<morning>(?:@early_or_late.morning )?@day_part.morning)|(?P<day>@day_part.day)"
    "|(?P<evening>(?:@early_or_late.evening )?@day_part.evening)"
    "|(?P<night>(?:@early_or_late.night )?@day_part.night))(?![a-z])"
)
_NEAR_YEAR: Final = WordPattern(  # «прошлого года», «т.г.»
    r"(?<![a-z])(?:(?:@this|(?P<last>@last)) @year.near|@this_year)(?![a-z])\.?"
)
_NIGHT_BEFORE: Final = WordPattern(  # «в ночь с 14 на 15 марта». It leaves the day that the night leads to
    r"@night_before.start (?:@with.before:ru \d\d?(?: [a-z]+)? )?@night_before.to "
    r"|(?:\d\d?[ -]?[a-z]*dan )?(?P<day>\d\d?[ -][a-z]+?)ga @night_before.end"
)
_HOURS: Final = r"@clock.hours(?![a-z])\.?"  # «ч.»
_UZBEK_HOUR: Final = WordPattern(r"\b(@makes_an_hour.before) (?=\d\d? ?(?:lar)?da\b)")  # "kecha kechqurun 8 da"
_HALF_PAST: Final = WordPattern(  # "soat 1 yarimda" and «в половине второго» are 1:30
    r"\b(?:@at:uz ([1-9]|1[01]) @clock.half_past|@clock.half_to (@coming_hour))\b"
)
_AT: Final = r"(?<!\S)@at "  # «в»
_NOON: Final = WordPattern(r"(?<![a-z])@noon(?![a-z])")  # «полдень»
_CLOCKS: Final = {  # the first that matches counts
    "with am or pm": r"(?<!\S)(?P<hour>0?[1-9]|1[0-2])(?:[:.](?P<minute>\d\d))? ?(?P<half>[ap])\.?m\.?(?![^\s,])",
    # «10 часов 5 минут»
    "with both units": r"(?<![^\s,(])(?P<hour>\d{1,2}) ?@clock.hour\.? ?(?P<minute>\d\d?) ?@clock.minute(?![a-z])\.?",
    "minutes past": r"@at:uz (?P<hour>\d{1,2}) ?dan (?P<minute>\d\d?) @clock.past",  # "soat 9 dan 5 daqiqa o‘tganda"
    # «23:40 ч.»
    "with a colon": rf"(?<![^\s,(])(?P<hour>\d{{1,2}}):(?P<minute>\d\d)"
    rf"(?: ?(?P<half>[ap])m| ?{_HOURS}| min\.?)?(?![\d:])",
    "point, then hours": rf"(?<![^\s,(])(?P<hour>\d{{1,2}})[.-](?P<minute>\d\d) ?{_HOURS}",  # «23.40 ч»
    "at, then a point": rf"{_AT}(?P<hour>\d{{1,2}})[.-](?P<minute>\d\d)(?![.-]?\d)",  # «в 23.40»
    "whole hours": rf"(?:{_AT}|(?<=\S ))(?P<hour>\d{{1,2}}) ?{_HOURS}",  # «в 2 часа»; alone, that is a length of time
    "Uzbek hour": r"(?<!\S)@at:uz (?:at )?(?P<hour>\d{1,2})(?![\d.:-])",  # "soat 9"
    "Russian hour": r"(?<=\S )@at:ru (?P<hour>\d{1,2})$",  # «вчера в 9»
}
_HOUR_OF_DAY_PART: Final = (  # «в 6 утра», «9 часов вечера»; but «2 дня» are two days
    rf"(?:{_AT}|(?<!\S)(?!\d+ @makes_an_hour.days))(?P<hour>\d{{1,2}})(?:[.-](?P<minute>\d\d))?"
    rf"(?: ?{_HOURS})?(?= @makes_an_hour.after)"
)
_HOUR_AFTER_DAY_PART: Final = rf"{_AT}(?P<hour>\d{{1,2}})$"  # «вчера вечером в 8»
_SPOKEN_CLOCK: Final = r"[1-7] ?@query_hour.after \d|@at:uz \d+ ?dan"  # «3 часа 20 минут», "soat 3 dan 20"
_NOT_ONE_DAY: Final = WordPattern(  # «март 25 г.» has a year and no day; «20.12 - 21.12» has two days and no hour
    r"^\D+ \d\d ?@year.bare\b"
    r"|\d.* @at \d{4}$"  # «30 декабря в 2015» may be at 20:15
    r"|(?:\d\.\d\d(?:\.\d+)? ?[-–—]|^\d\d?\.\d\d,) ?\d\d?\.(?:0[1-9]|1[0-2])$"
)
_SHORT_YEAR: Final = WordPattern(r"(\d\W{0,2}[a-z]{3,9}\.? )([0-2]\d ?@year.short\b)")  # «12 марта 26 г.»
_CLOCK_LIKE_DAY: Final = LazyPattern(r"\S (\d\d?)[.-](0[1-9]|1[0-2])$")  # «вчера, 13.03»
_LAST_CLOCK: Final = LazyPattern(r"(?<=\S )(\d{1,2})[.-](\d\d)$")  # only after a day: 05.12 alone may be a day itself
_DOTTED_CLOCK: Final = LazyPattern(r" ?(?P<hour>\d{1,2})\.(?P<minute>00|1[3-9]|[2-5]\d)")  # 9.12 may be a day
_HOURS_OF: Final = {  # the hours of each part of a day; one before noon may also be meant 12 hours later
    "morning": range(1, 12),
    "day": range(10, 19),
    "evening": range(16, 24),
    "night": (*range(6), 21, 22, 23),
}
_DAYS: Final = {
    "day and month": r"(?P<day>\d{1,2})\.(?P<month>\d\d)\.?",  # 14.03
    "with points": r"(?P<day>\d{1,2})\.(?P<month>\d{1,2})\.(?P<year>\d{4}|\d\d)",  # 14.03.26
    "ISO": r"(?P<year>\d{4})-(?P<month>\d\d)-(?P<day>\d\d)",  # 2026-03-14
    "day first": r"(?P<day>\d{1,2})[ -]*(?P<month>[a-z]+)\.?(?:[ -]+(?P<year>\d{4}))?",  # «14 марта 2026»
    "year first": r"(?P<year>\d{4})[ -]+(?P<day>\d{1,2})[ -]*(?P<month>[a-z]+)",  # "2026-yil 14-mart"
    "month first": r"(?P<month>[a-z]+)\.?(?: (?P<day>\d{1,2}))?(?: (?P<year>\d{4}))?",  # "March 14 2026"
    "year and month": r"(?P<year>\d{4})- (?P<month>[a-z]+)",  # "2026-yil mart"
}
_DAYS_BESIDE_CLOCK: Final = _DAYS | {  # without an hour, 2.5 is an amount, and `moments` reads the slashes
    "short month": r"(?P<day>\d{1,2})\.(?P<month>\d)\.?",  # 2.5
    "slashes": r"(?P<day>\d{1,2})[/-](?P<month>\d{1,2})[/-](?P<year>\d{4})",  # 14/3/2026
    "slashes, month first": r"(?P<month>\d{1,2})[/-](?P<day>\d{1,2})[/-](?P<year>\d{4})",  # 3/14/2026
}
_CHARS_MAX: Final = 120
type _Clock = tuple[int, int]


class DateParts(NamedTuple):
    """The parts of a date that a text gives; None for the others. `clock` is (hour, minute); `weekday` 0 is Monday.

    Beside a day and month, `days_ahead` and `weekday` must agree with them. `years_ahead` is 0 for "this year".
    """

    clock: tuple[int, int] | None = None
    year: int | None = None
    month: int | None = None
    day: int | None = None
    days_ahead: int | None = None
    weekday: int | None = None
    years_ahead: int | None = None
    is_range: bool = False  # `clock` is the start of a range of hours

    @property
    def is_plain(self) -> bool:
        """Whether the text says nothing of its day but the day of the month, the month and the year's number."""
        return (self.days_ahead, self.weekday, self.years_ahead) == (None, None, None)


def month_number(word: str) -> int | None:
    """Return 1 to 12 for the full or shortened name of a month, or None for any other word."""
    return _list_months().get(fold(word))


@cache
def _list_months() -> dict[str, int]:
    """Return the number of a month for each abbreviation and case form of its name."""
    months: dict[str, int] = {}
    for name, number in list_words("month").items():
        spellings = name[:3], name[:4], name[:5], *(name + ending for ending in _MONTH_ENDINGS)
        months |= dict.fromkeys(spellings, int(number))
    return months


def distance_from_now(text: str) -> timedelta | None:
    """Return the offset from now that "now", "+8h", «2 часа назад» or "3 kundan keyin" means; None for other texts."""
    words = " ".join(_ABOUT.sub(" ", fold(text[:_CHARS_MAX])).split())
    if is_listed(words, "now"):
        return timedelta()
    words = _PART_OF_HOUR.sub(_write_in_minutes, _UNIT_FIRST.sub(r"\2 \1", words))
    count, _gap, rest = words.partition(" ")
    if count_of(count) and not any(map(str.isdigit, rest)):  # «три часа назад»
        words = f"{count_of(count)} {rest}"
    if both := _HOURS_AND_MINUTES.match(words):
        words = f"{both[1]}{int(both[2]) * 60 + int(both[3])} min{words[both.end() :]}"
    match = _DISTANCE.fullmatch(words)
    if not match or bool(match["ahead"] or match["later"]) == bool(match["back"]):
        return None
    if not (unit_minutes := meaning_of(match["unit"], "distance_unit")):
        return None
    return timedelta(minutes=int(match["count"] or 1) * int(unit_minutes) * (-1 if match["back"] else 1))


def _write_in_minutes(match: re.Match[str]) -> str:
    return f"{match[1]}{meaning_of(match[2], 'part_of_hour') if match[2] else 90} min"


def says_about(text: str) -> bool:
    """Return whether the text of a time says that it is approximate, as «около 23:30» and "23:30 larda" do."""
    return bool(_ABOUT.search(fold(text)) or _UNIT_FIRST.match(fold(text)))


def says_from_and_to(text: str) -> bool:
    """Return whether a text plainly has both ends of a span, as «с 22 до 23» and "22:00-23:00" do."""
    return _SPAN_OF_HOURS.search(fold(text[:_CHARS_MAX])) is not None


def count_days_ago(text: str) -> int:
    """Return the 2 in «2 дня назад в 15:00», and 0 for a text that does not begin so."""
    match = _DAYS_AGO.match(fold(text))
    if match is None:
        return 0
    return int(match[1]) if match[1].isdecimal() else count_of(match[1]) or 0


def is_day_part(text: str) -> bool:
    """Return whether a text only names a part of the day, as «рано утром» does."""
    return _DAY_PART.fullmatch(fold(text).strip(" ,")) is not None


def is_time_word(word: str) -> bool:
    """Return whether a word says something of a day or an hour."""
    bare = "".join(words_of(fold(word)))
    stems = (bare, re.sub("(?:dagi|dan?|gi)$", "", bare))
    if any(stem in _list_months() or is_listed(stem, "weekday", "near_day", "distance_unit", "now") for stem in stems):
        return True
    return is_day_part(bare) or is_listed(bare, "other_time", "this", "last", "noon")


def may_be_hours(first: int, second: int) -> bool:
    """Return whether the numbers in "10-11" may be a range of hours, which may pass midnight. 13-45 is none."""
    return first < second <= 24 or (first >= 17 and 0 < second <= 9)


def has_range_of_hours(text: str) -> bool:
    """Return whether the time of day in a text may be a range of hours. Its second reading is the first hour."""
    return "-" in text and any(parts.is_range for parts in date_parts(text))


def read_clock_as_day(text: str) -> DateParts | None:
    """Return the day that the last numbers in «вчера, 13.03» may be, unless a word says that they are an hour."""
    words = fold(text)
    match = _CLOCK_LIKE_DAY.search(_without_fillers(words))
    if match is None or any(re.search(expand(pattern), words) for pattern in _CLOCKS.values()):
        return None
    return DateParts(day=int(match[1]), month=int(match[2]))


def says_night_before(text: str) -> bool:
    """Return whether a text is like «в ночь с 14 на 15 марта», which may name the day before its own."""
    return _NIGHT_BEFORE.search(fold(text)) is not None


def is_last_night(text: str) -> bool:
    """Return whether a text has "yesterday" and "night", which people also say of the hours after midnight."""
    if _LAST_NIGHT.match(fold(text)):
        return True
    return says_night(text) and any(int(meaning_of(word, "near_day") or 0) < 0 for word in words_of(fold(text)))


def says_night(text: str) -> bool:
    return any(part.lastgroup == "night" for part in _DAY_PART.finditer(fold(text)))


def date_parts(text: str) -> list[DateParts]:
    """Return each way to read a text as a date: two for 05.12 and for «в 3 часа», none if a word is unknown.

    "About" and a part of the day are known only beside an hour. The numbers may be out of range.
    """
    if len(text) > _CHARS_MAX or not _may_be_date(fold(text)) or _NOT_ONE_DAY.search(fold(text)):
        return []
    if _LAST_NIGHT.match(fold(text)):
        return date_parts(_LAST_NIGHT.sub(fold("вчера ночью"), fold(text)))
    if days_ago := count_days_ago(text):
        as_yesterday = date_parts(_DAYS_AGO.sub("kecha", fold(text), 1))
        return [parts._replace(days_ahead=(parts.days_ahead or 0) + 1 - days_ago) for parts in as_yesterday]
    words = _UZBEK_HOUR.sub(r"\1 soat ", re.sub(expand("@local_time"), " ", fold(text)))
    words = _HALF_PAST.sub(_spell_out_half_past, _SHORT_YEAR.sub(r"\g<1>20\2", words))
    words, is_about = _ABOUT.subn(" at ", _ONE_O_CLOCK.sub(r"\1 1", words))
    years_ahead = None
    if near_year := _NEAR_YEAR.search(words):
        years_ahead, words = -bool(near_year["last"]), _without(near_year)
    words, is_night_before = _NIGHT_BEFORE.subn(r" \g<day> ", words)
    clocks, rest, is_range = _split_clock(" ".join(_NOON.sub("12:00", words).split()))
    if clocks is None:
        return [] if is_about or is_night_before else _read_without_clock(rest, years_ahead)
    if is_night_before:  # an hour before midnight would be on a day that is not named
        clocks = [clock for clock in clocks if clock[0] in _HOURS_OF["night"] and clock[0] < 12]
    readings = [
        parts._replace(clock=clock) for parts in _read_day(rest, years_ahead, has_clock=True) for clock in clocks
    ]
    early = [parts for parts in readings if parts.month is None and (parts.clock or (0, 0))[0] < 6]
    if is_last_night(text):
        readings += [parts._replace(days_ahead=(parts.days_ahead or 0) + 1) for parts in early]
    elif says_night(text):  # «в четверг ночью в 2:00» may be on Friday
        readings += [parts._replace(weekday=(parts.weekday + 1) % 7) for parts in early if parts.weekday is not None]
    if is_range:
        readings += [parts._replace(clock=(parts.clock[0], 0), is_range=True) for parts in readings if parts.clock]
    return readings


def _spell_out_half_past(match: re.Match[str]) -> str:
    """Return the spoken form in `_CLOCKS`, which may be before or after noon."""
    hour = match[1] or meaning_of(match[2], "coming_hour")
    return fold(f"soat {hour} dan 30 daqiqa o‘tganda")


def _may_be_date(words: str) -> bool:
    """Return whether folded words have a digit, a month, a day or noon. Most parts of a query have none."""
    if any(map(str.isdigit, words)) or _NOON.search(words) or _ONE_O_CLOCK.search(words):
        return True
    return any(word in _list_months() or is_listed(word, "near_day", "weekday") for word in words_of(words))


def _without(match: re.Match[str]) -> str:
    return f"{match.string[: match.start()]} {match.string[match.end() :]}"


def _without_fillers(words: str) -> str:
    return " ".join(_FILLERS.sub(" ", words).split()).strip(" -")


def _is_range(clock: re.Match[str]) -> bool:
    pair = re.search(r"(\d+)-(\d+)", clock[0])
    return pair is not None and may_be_hours(int(pair[1]), int(pair[2]))


def _split_clock(words: str) -> tuple[list[_Clock] | None, str, bool]:
    """Return each time of day that the words may give or None, the words for the day, and if it may be a range."""
    day_part = _DAY_PART.search(words)
    patterns = [*_CLOCKS.values(), *((_HOUR_OF_DAY_PART, _HOUR_AFTER_DAY_PART) if day_part else ())]
    match = next(filter(None, (re.search(expand(pattern), words) for pattern in patterns)), None)
    if match is None and day_part and words[: day_part.start()].strip():  # «вчера вечером 9.30»
        match = _DOTTED_CLOCK.fullmatch(words, day_part.end())
    if match is None:
        rest = _without_fillers(words)
        last = _LAST_CLOCK.search(rest)
        if last is None or (int(last[1]), int(last[2])) > END_OF_DAY:  # «вчера 27.11» has no hour
            return None, rest, False
        return [(int(last[1]), int(last[2]))], rest[: last.start()].strip(" -"), _is_range(last)
    rest, groups = _without(match), match.groupdict()
    hour, minute = int(match["hour"]), groups.get("minute")
    if groups.get("half") and hour <= 12:
        hours = [hour % 12 + 12 * (groups["half"] == "p")]
    elif day_part := _DAY_PART.search(rest):
        rest = _without(day_part)
        if (hour, int(minute or 0), day_part.lastgroup) == (12, 0, "night"):  # it may begin or end its day
            return [(0, 0), END_OF_DAY], _without_fillers(rest), False
        candidates = (hour, (hour + 12) % 24) if 0 < hour <= 12 else (hour,)
        hours = [each for each in candidates if each in _HOURS_OF[str(day_part.lastgroup)]][:1]
    else:
        # «в 10 часов 5 минут» is how a protocol says 10:05, but «в 3 часа 20 минут» is as likely in the afternoon.
        is_in_words = minute is None or re.match(expand(_SPOKEN_CLOCK), match[0]) is not None
        is_spoken = is_in_words and hour < 12 and match["hour"][0] != "0"  # «в 3 часа» is 03:00 or 15:00
        hours = [hour, hour + 12] if is_spoken else [hour]
    return [(each, int(minute or 0)) for each in hours], _without_fillers(rest), _is_range(match)


def _read_without_clock(words: str, years_ahead: int | None) -> list[DateParts]:
    readings = _read_day(words, years_ahead, has_clock=False) if words else []
    if years_ahead is None and (match := re.fullmatch(r"(\d{1,2})\.(\d\d)", words)):
        readings.append(DateParts((int(match[1]), int(match[2]))))
    return readings


def _read_day(words: str, years_ahead: int | None, *, has_clock: bool) -> list[DateParts]:
    """Return each way to read the words for a day, which may name it twice: «вчера, 19 ноября»."""
    days_ahead = [int(days) for word in words.split() if (days := meaning_of(word, "near_day"))]
    weekdays = [_WEEKDAYS.index(day) for word in words.split() if (day := meaning_of(word, "weekday"))]
    if len(days_ahead) > 1 or len(weekdays) > 1:
        return []
    named = DateParts(days_ahead=min(days_ahead, default=None), weekday=min(weekdays, default=None))
    rest = " ".join(word for word in words.split() if not is_listed(word, "near_day", "weekday"))
    if not rest:
        return [named] if years_ahead is None else []
    return _read_calendar_day(rest, named, years_ahead, has_clock=has_clock)


def _read_calendar_day(words: str, named: DateParts, years_ahead: int | None, *, has_clock: bool) -> list[DateParts]:
    """Return each way to read the words as a day or a month. `named` has what other words say of that day."""
    readings = []
    for pattern in (_DAYS_BESIDE_CLOCK if has_clock else _DAYS).values():
        if (match := re.fullmatch(pattern, words)) is None:
            continue
        year, name, day = (match.groupdict().get(part) or "" for part in ("year", "month", "day"))
        month = int(name) if name.isdecimal() else _list_months().get(name)
        if not month or (year and years_ahead is not None):
            continue
        if day or named.is_plain:
            full_year = int(year) + 2000 * (len(year) == 2) if year else None
            readings.append(
                named._replace(year=full_year, month=month, day=int(day) if day else None, years_ahead=years_ahead)
            )
    return list(dict.fromkeys(readings))
