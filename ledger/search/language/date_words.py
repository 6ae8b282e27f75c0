"""Parses a date in Uzbek, Russian or English words into its parts: «вчера в 23:40», "2025-yil 12-yanvar", "March 14".

This file knows the words. `moments.py` knows the calendar. All words here are folded.
"""

import re
from datetime import timedelta
from typing import Final, NamedTuple, TypeAlias

from keys.patterns import LazyPattern
from ledger.search.language import word_kinds as kinds
from ledger.search.language.folding import fold, words_of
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
_MONTH_ENDINGS: Final = ("", "a", "ya", "e", "da", "ida")  # «март», «марта», "martda"


def _list_spellings(name: str) -> list[str]:
    """Return the abbreviations and the case forms of a month's name."""
    return [name[:3], name[:4], name[:5], *(name + ending for ending in _MONTH_ENDINGS)]


_MONTH_OF: Final = {
    word: number for number, names in enumerate(_MONTHS, 1) for name in names.split() for word in _list_spellings(name)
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
_DISTANCE: Final = LazyPattern(
    r"(?P<ahead>\+|in |cherez )?(?P<count>[0-9]{1,5})? ?(?P<unit>[a-z]+?)"
    r"(?:(?P<back> (?:ago|nazad|oldin|avval))|(?P<later>dan (?:keyin|song)))?"
)
_HOURS_AND_MINUTES: Final = LazyPattern(
    r"(cherez |in |)([0-9]{1,2}) ?(?:ch(?:as[a-z]*)?|soat|h(?:ours?)?)\.? ([0-5]?[0-9]) ?(?:min[a-z]*\.?|daqiqa)"
)
_PARTS_OF_HOUR: Final = {  # in minutes
    "poltora chasa|bir yarim soat|1[.,]5 (?:chasa|soat|hours)|an hour and a half": 90,
    "pol ?chasa|yarim soat|half an hour|trid[cs]at minut|ottiz (?:daqiqa|minut)|thirty minutes": 30,
    "chetvert chasa|pyatnad[cs]at minut|on besh (?:daqiqa|minut)|fifteen minutes": 15,
    "dvad[cs]at minut|yigirma (?:daqiqa|minut)|twenty minutes": 20,
    "sorok minut|qirq (?:daqiqa|minut)|forty minutes": 40,
    "pyatdesyat minut|ellik (?:daqiqa|minut)|fifty minutes": 50,
}
_UNIT_FIRST: Final = LazyPattern(r"^(minuti?|chasa|chasov|dnya|dney) (\S+)(?= nazad$)")  # «минут 20 назад» is about 20
_DAYS_AGO: Final = LazyPattern(r"(\d\d?|[a-z]+) (?:den|dnya|dney|kun|days?) (?:nazad|oldin|avval|ago)(?=,? \S)")
_LAST_NIGHT: Final = LazyPattern(r"^(?:(?:proshloy|minuvshey) nochyu|otgan tunda)\b")
_ONE_O_CLOCK: Final = LazyPattern(r"\b(v|at|okolo) chas[au]?(?= (?:nochi|dnya))")
_CLOCK_OR_HOUR: Final = r"\d\d?(?:[:.]\d\d)?"
_SPAN_OF_HOURS: Final = LazyPattern(
    rf"(?<![\d:t])\d\d?:\d\d ?[-–—] ?\d\d?:\d\d|\b(?:s|mejdu|from|between) {_CLOCK_OR_HOUR} (?:do|i|to|and) \d"
    rf"|\d ?dan {_CLOCK_OR_HOUR} ?gacha"
)
END_OF_DAY: Final = (24, 0)  # as a time of day
_FILLERS: Final = LazyPattern(
    rf"(?<![a-z])(?:{empty_words_pattern('date')}|(?<=\d)(?:st|nd|rd|th|-go))(?![a-z])\.?"
    r'|[,«»"“”()|]|(?<= )/(?= )'
)
_LOCAL_TIME: Final = LazyPattern(
    r"po (?:mestnomu|tashkentskomu) vremeni|(?:ma[hx]alliy|toshkent) vaqti? bilan|(?:local|tashkent) time"
)
_ABOUT: Final = rf"(?<![a-z])(?:{kinds.ABOUT})(?![a-z])\.?"
_DAY_PART: Final = (
    "(?<![a-z])(?:" + "|".join(f"(?P<{part}>{words})" for part, words in kinds.DAY_PARTS.items()) + ")(?![a-z])"
)
_NEAR_YEAR: Final = LazyPattern(
    rf"(?<![a-z])(?:(?:{kinds.THIS}|(?P<last>{kinds.LAST})) (?:year|god[au]?|g|yil(?:ning|da|gi)?)|[ts]\. ?g|j\. ?y)"
    r"(?![a-z])\.?"
)
_NIGHT_BEFORE: Final = LazyPattern(  # it leaves the day that the night leads to
    r"v noch (?:so? \d\d?(?: [a-z]+)? )?na |(?:\d\d?[ -]?[a-z]*dan )?(?P<day>\d\d?[ -][a-z]+?)ga otar (?:kechasi|tunda)"
)
_HOURS: Final = r"(?:ch(?:as(?:a|ov|am)?)?|hours?|hrs|h|oclock)(?![a-z])\.?"
_UZBEK_HOUR: Final = LazyPattern(  # "kecha kechqurun 8 da"
    r"\b(kecha|bugun|ertaga|kuni|kech[qk]urun|kechki|ertalab|kunduzi|tungi|kechasi|tunda|tongda|tonggi|saharda"
    r"|tushdan keyin)"
    r" (?=\d\d? ?(?:lar)?da\b)"
)
_COMING_HOURS: Final = fold(  # «в половине второго» is 1:30
    "второго третьего четвертого пятого шестого седьмого восьмого девятого десятого одиннадцатого двенадцатого"
).split()
_HALF_PAST: Final = LazyPattern(rf"\b(?:soat ([1-9]|1[01]) yarimda|v polovine ({'|'.join(_COMING_HOURS)}))\b")
_AT: Final = r"(?<!\S)(?:v|at|soat) "
_NOON: Final = LazyPattern(r"(?<![a-z])(?:polden|poludnya|noon|midday)(?![a-z])")
_CLOCKS: Final = (  # the first that matches counts. Few commands read a time in words, so they are compiled late
    r"(?<!\S)(?P<hour>0?[1-9]|1[0-2])(?:[:.](?P<minute>\d\d))? ?(?P<half>[ap])\.?m\.?(?![^\s,])",
    r"(?<![^\s,(])(?P<hour>\d{1,2}) ?ch(?:as[a-z]*)?\.? ?(?P<minute>\d\d?) ?m(?:in[a-z]*)?(?![a-z])\.?",
    r"soat (?P<hour>\d{1,2}) ?dan (?P<minute>\d\d?) (?:daqiqa|minut) otganda",
    rf"(?<![^\s,(])(?P<hour>\d{{1,2}}):(?P<minute>\d\d)(?: ?(?P<half>[ap])m| ?{_HOURS}| min\.?)?(?![\d:])",
    rf"(?<![^\s,(])(?P<hour>\d{{1,2}})[.-](?P<minute>\d\d) ?{_HOURS}",
    rf"{_AT}(?P<hour>\d{{1,2}})[.-](?P<minute>\d\d)(?![.-]?\d)",
    rf"(?:{_AT}|(?<=\S ))(?P<hour>\d{{1,2}}) ?{_HOURS}",  # alone, «2 часа» is a length of time
    r"(?<!\S)soat (?:at )?(?P<hour>\d{1,2})(?![\d.:-])",
    r"(?<=\S )v (?P<hour>\d{1,2})$",  # «вчера в 9»
)
_HOUR_OF_DAY_PART: Final = (  # «в 6 утра», «9 часов вечера»; but «2 дня» are two days
    rf"(?:{_AT}|(?<!\S)(?!\d+ dnya))(?P<hour>\d{{1,2}})(?:[.-](?P<minute>\d\d))?"
    rf"(?: ?{_HOURS})?(?= (?:utra|dnya|vechera|nochi|in the|at night))"
)
_HOUR_AFTER_DAY_PART: Final = rf"{_AT}(?P<hour>\d{{1,2}})$"  # «вчера вечером в 8»
_NOT_ONE_DAY: Final = LazyPattern(  # «март 25 г.» has a year and no day; «20.12 - 21.12» has two days and no hour
    r"^\D+ \d\d ?(?:g|god[au]?|y|-?yil)\b"
    r"|\d.* (?:v|at|soat) \d{4}$"  # «30 декабря в 2015» may be at 20:15
    r"|(?:\d\.\d\d(?:\.\d+)? ?[-–—]|^\d\d?\.\d\d,) ?\d\d?\.(?:0[1-9]|1[0-2])$"
)
_SHORT_YEAR: Final = LazyPattern(r"(\d\W{0,2}[a-z]{3,9}\.? )([0-2]\d ?(?:g|goda|y|-?yil)\b)")  # «12 марта 26 г.»
_CLOCK_LIKE_DAY: Final = LazyPattern(r"\S (\d\d?)[.-](0[1-9]|1[0-2])$")
_LAST_CLOCK: Final = LazyPattern(r"(?<=\S )(\d{1,2})[.-](\d\d)$")  # only after a day: 05.12 alone may be a day itself
_DOTTED_CLOCK: Final = LazyPattern(r" ?(?P<hour>\d{1,2})\.(?P<minute>00|1[3-9]|[2-5]\d)")  # 9.12 may be a day
_HOURS_OF: Final = {  # the hours of each part of a day; one before noon may also be meant 12 hours later
    "morning": range(1, 12),
    "day": range(10, 19),
    "evening": range(16, 24),
    "night": (*range(6), 21, 22, 23),
}
_DAYS: Final = tuple(
    map(
        LazyPattern,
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
_SHORT_DAY: Final = LazyPattern(r"(?P<day>\d{1,2})\.(?P<month>\d)\.?")  # without an hour, 2.5 is an amount
_SLASHED_DAYS: Final = (  # without an hour, `moments` reads them
    LazyPattern(r"(?P<day>\d{1,2})[/-](?P<month>\d{1,2})[/-](?P<year>\d{4})"),
    LazyPattern(r"(?P<month>\d{1,2})[/-](?P<day>\d{1,2})[/-](?P<year>\d{4})"),
)
_CHARS_MAX: Final = 120
_Clock: TypeAlias = tuple[int, int]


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
    return _MONTH_OF.get(fold(word))


def distance_from_now(text: str) -> timedelta | None:
    """Return the offset from now that "now", "+8h", «2 часа назад» or "3 kundan keyin" means; None for other texts."""
    words = " ".join(re.sub(_ABOUT, " ", fold(text[:_CHARS_MAX])).split())
    if words in _NOW:
        return timedelta()
    words = _UNIT_FIRST.sub(r"\2 \1", words)
    for pattern, minutes in _PARTS_OF_HOUR.items():
        words = re.sub(f"^(cherez |in |)(?:{pattern})", rf"\g<1>{minutes} min", words)
    count, _gap, rest = words.partition(" ")
    if count in kinds.COUNT_WORDS and not any(map(str.isdigit, rest)):  # «три часа назад»
        words = f"{kinds.COUNT_WORDS[count]} {rest}"
    if both := _HOURS_AND_MINUTES.match(words):
        words = f"{both[1]}{int(both[2]) * 60 + int(both[3])} min{words[both.end() :]}"
    match = _DISTANCE.fullmatch(words)
    if not match or match["unit"] not in _MINUTES_IN or bool(match["ahead"] or match["later"]) == bool(match["back"]):
        return None
    return timedelta(minutes=int(match["count"] or 1) * _MINUTES_IN[match["unit"]] * (-1 if match["back"] else 1))


def says_about(text: str) -> bool:
    """Return whether the text of a time says that it is approximate, as «около 23:30» and "23:30 larda" do."""
    return bool(re.search(_ABOUT, fold(text)) or _UNIT_FIRST.match(fold(text)))


def says_from_and_to(text: str) -> bool:
    """Return whether a text plainly has both ends of a span, as «с 22 до 23» and "22:00-23:00" do."""
    return _SPAN_OF_HOURS.search(fold(text[:_CHARS_MAX])) is not None


def count_days_ago(text: str) -> int:
    """Return the 2 in «2 дня назад в 15:00», and 0 for a text that does not begin so."""
    match = _DAYS_AGO.match(fold(text))
    if match is None:
        return 0
    return int(match[1]) if match[1].isdecimal() else kinds.COUNT_WORDS.get(match[1], 0)


def is_day_part(text: str) -> bool:
    """Return whether a text only names a part of the day, as «рано утром» does."""
    return re.fullmatch(_DAY_PART, fold(text).strip(" ,")) is not None


def is_time_word(word: str) -> bool:
    """Return whether a word says something of a day or an hour."""
    bare = "".join(words_of(fold(word)))
    stems = (bare, re.sub("(?:dagi|dan?|gi)$", "", bare))
    tables = (_MONTH_OF, _WEEKDAY_OF, _DAYS_AHEAD, _MINUTES_IN, _NOW)
    is_listed = any(stem in words for stem in stems for words in tables)
    return is_listed or is_day_part(bare) or re.fullmatch(f"{kinds.OTHER_TIME_WORD}|{_NOON.pattern}", bare) is not None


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
    if match is None or any(re.search(pattern, words) for pattern in _CLOCKS):
        return None
    return DateParts(day=int(match[1]), month=int(match[2]))


def says_night_before(text: str) -> bool:
    """Return whether a text is like «в ночь с 14 на 15 марта», which may name the day before its own."""
    return _NIGHT_BEFORE.search(fold(text)) is not None


def is_last_night(text: str) -> bool:
    """Return whether a text has "yesterday" and "night", which people also say of the hours after midnight."""
    if _LAST_NIGHT.match(fold(text)):
        return True
    return says_night(text) and any(_DAYS_AHEAD.get(word, 0) < 0 for word in words_of(fold(text)))


def says_night(text: str) -> bool:
    return any(part.lastgroup == "night" for part in re.finditer(_DAY_PART, fold(text)))


def date_parts(text: str) -> list[DateParts]:
    """Return each way to read a text as a date: two for 05.12 and for «в 3 часа», none if a word is unknown.

    "About" and a part of the day are known only beside an hour. The numbers may be out of range.
    """
    if len(text) > _CHARS_MAX or not _may_be_date(fold(text)) or _NOT_ONE_DAY.search(fold(text)):
        return []
    if _LAST_NIGHT.match(fold(text)):
        return date_parts(_LAST_NIGHT.sub("vchera nochyu", fold(text)))
    if days_ago := count_days_ago(text):
        as_yesterday = date_parts(_DAYS_AGO.sub("kecha", fold(text), 1))
        return [parts._replace(days_ahead=(parts.days_ahead or 0) + 1 - days_ago) for parts in as_yesterday]
    words = _UZBEK_HOUR.sub(r"\1 soat ", _LOCAL_TIME.sub(" ", fold(text)))
    words = _HALF_PAST.sub(_spell_out_half_past, _SHORT_YEAR.sub(r"\g<1>20\2", words))
    words, is_about = re.subn(_ABOUT, " at ", _ONE_O_CLOCK.sub(r"\1 1", words))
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
    hour = match[1] or _COMING_HOURS.index(match[2]) + 1
    return f"soat {hour} dan 30 daqiqa otganda"


def _may_be_date(words: str) -> bool:
    """Return whether folded words have a digit, a month, a day or noon. Most parts of a query have none."""
    if any(map(str.isdigit, words)) or _NOON.search(words) or _ONE_O_CLOCK.search(words):
        return True
    return any(word in _MONTH_OF or word in _DAYS_AHEAD or word in _WEEKDAY_OF for word in words_of(words))


def _without(match: re.Match[str]) -> str:
    return f"{match.string[: match.start()]} {match.string[match.end() :]}"


def _without_fillers(words: str) -> str:
    return " ".join(_FILLERS.sub(" ", words).split()).strip(" -")


def _is_range(clock: re.Match[str]) -> bool:
    pair = re.search(r"(\d+)-(\d+)", clock[0])
    return pair is not None and may_be_hours(int(pair[1]), int(pair[2]))


def _split_clock(words: str) -> tuple[list[_Clock] | None, str, bool]:
    """Return each time of day that the words may give or None, the words for the day, and if it may be a range."""
    day_part = re.search(_DAY_PART, words)
    patterns = (*_CLOCKS, _HOUR_OF_DAY_PART, _HOUR_AFTER_DAY_PART) if day_part else _CLOCKS
    match = next(filter(None, (re.search(pattern, words) for pattern in patterns)), None)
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
    elif day_part := re.search(_DAY_PART, rest):
        rest = _without(day_part)
        if (hour, int(minute or 0), day_part.lastgroup) == (12, 0, "night"):  # it may begin or end its day
            return [(0, 0), END_OF_DAY], _without_fillers(rest), False
        candidates = (hour, (hour + 12) % 24) if 0 < hour <= 12 else (hour,)
        hours = [each for each in candidates if each in _HOURS_OF[str(day_part.lastgroup)]][:1]
    else:
        # «в 10 часов 5 минут» is how a protocol says 10:05, but «в 3 часа 20 минут» is as likely in the afternoon.
        is_in_words = minute is None or re.match(r"[1-7] ?chas[a-z]* \d|soat \d+ ?dan", match[0]) is not None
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
    days_ahead = [_DAYS_AHEAD[word] for word in words.split() if word in _DAYS_AHEAD]
    weekdays = [_WEEKDAY_OF[word] for word in words.split() if word in _WEEKDAY_OF]
    if len(days_ahead) > 1 or len(weekdays) > 1:
        return []
    named = DateParts(days_ahead=min(days_ahead, default=None), weekday=min(weekdays, default=None))
    rest = " ".join(word for word in words.split() if word not in _DAYS_AHEAD and word not in _WEEKDAY_OF)
    if not rest:
        return [named] if years_ahead is None else []
    return _read_calendar_day(rest, named, years_ahead, has_clock=has_clock)


def _read_calendar_day(words: str, named: DateParts, years_ahead: int | None, *, has_clock: bool) -> list[DateParts]:
    """Return each way to read the words as a day or a month. `named` has what other words say of that day."""
    readings = []
    for pattern in (*_DAYS, _SHORT_DAY, *_SLASHED_DAYS) if has_clock else _DAYS:
        if (match := pattern.fullmatch(words)) is None:
            continue
        year, name, day = (match.groupdict().get(part) or "" for part in ("year", "month", "day"))
        month = int(name) if name.isdecimal() else _MONTH_OF.get(name)
        if not month or (year and years_ahead is not None):
            continue
        if day or named.is_plain:
            full_year = int(year) + 2000 * (len(year) == 2) if year else None
            readings.append(
                named._replace(year=full_year, month=month, day=int(day) if day else None, years_ahead=years_ahead)
            )
    return list(dict.fromkeys(readings))
