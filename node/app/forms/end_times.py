"""Reads the end of an alert, or a deadline, as people say it: "ertaga", "2 kun", «на сутки», «до пятницы», 31.12.2026.

A day without an hour lasts to its last minute. A length of time counts from now.
"""

import re
from collections.abc import Sequence
from datetime import timedelta
from typing import Final

from keys.patterns import LazyPattern
from ledger.records.field_values import time_ms
from ledger.search.language.date_words import distance_from_now, month_number, says_about
from ledger.search.language.folding import fold
from ledger.search.language.moments import typed_moments
from ledger.search.language.periods import find_calendar_period, month_start
from ledger.search.language.word_kinds import COUNT_WORDS
from node.app.core.interaction import Choose
from node.app.forms.parse_values import choose_time, time_written
from node.app.forms.past_dates import notify_of_distant_year
from protocol.zone import ZONE_SUFFIX, local, written

_UNITS: Final = {
    fold(word): unit
    for unit, words in {
        "minute": "min minute minutes мин минута минуту минуты минут daqiqa",
        "hour": "h hour hours ч час часа часов soat",
        "day": "d day days д дн день дня дней сут сутки суток kun sutka",
        "week": "week weeks неделя неделю недели недель hafta",
        "month": "month months мес месяц месяца месяцев oy",
        "year": "year years год года лет yil",
    }.items()
    for word in words.split()
}
_LEADING_WORDS: Final = LazyPattern(r"^(?:until|till|through|for|in|do|ko?|by|po|na|cherez|v techeniy?e)(?: the)? ")
_UNTIL_HOUR: Final = LazyPattern(  # «до 18 ч», «к шести часам» and «до 3 дня» are no lengths of time
    rf"\b(?:do|ko?|po|by|until|till) (?:(?P<hour>[01]?\d|2[0-4]|{'|'.join(COUNT_WORDS)}) ?|(?=chas[au]\b))"
    r"(?:(?:ch|chas[a-z]*|h|hours?)\b\.?|(?=utra|dnya|vechera|nochi))"
)
_UZBEK_UNTIL_HOUR: Final = LazyPattern(r"\b((?:kechki|kech[qk]urun|ertalab|kunduzi|tungi|tonggi) \d\d?) ?gacha$")
_UNTIL_CLOCK: Final = LazyPattern(r" (?:do|k|by|until) (?=\d\d?:\d\d)")  # «завтра до 17:00»
_ORDINAL_OR_LENGTH: Final = LazyPattern(r"do (?!1 )\d+ (?:goda|mesyasa)")  # «до 27 года» may end in 2027
_ENDINGS: Final = LazyPattern(r" ?(?:gacha|davomida|muddatga|ichida|vklyuchitelno|inclusive)$")
_LENGTH: Final = LazyPattern(r"\+?(?:(?P<digits>[1-9][0-9]{0,2}) ?|(?P<word>[a-z]+) )?(?P<unit>[a-z]+?)(?:ga)?\.?")
_ONLY_LENGTH: Final = LazyPattern(  # what follows these is no time of day
    r"^cherez |^(?:v techeniy?e|in|for) \d\d?(?:[ :-]\d| ?(?:ch|h))|^na \d+-\d+ ch"
)
_DURING_THE_DAY: Final = ("v techeniye dnya", "kun davomida")
_PERIOD_END: Final = LazyPattern(r"(?:end of (?:the )?|kon[ct]?sa )([a-z]+)|([a-z]+) oxiri")
_PLAIN_FORMS: Final = {  # of the days that «до» and "-gacha" change
    fold(declined): day
    for declined, day in {
        "понедельника": "monday", "вторника": "tuesday", "среды": "wednesday", "четверга": "thursday",
        "пятницы": "friday", "субботы": "saturday", "воскресенья": "sunday", "erta": "tomorrow", "indin": "indinga",
        "понедельнику": "monday", "вторнику": "tuesday", "среде": "wednesday", "четвергу": "thursday",
        "пятнице": "friday", "субботе": "saturday", "воскресенью": "sunday",
    }.items()
}  # fmt: skip
_MONTHS: Final = {"month": 1, "year": 12}


def parse_end(text: str, now_ms: int, choose: Choose, earlier: str = "") -> str | None:
    """Return the RFC 3339 time at which something ends, or None if the text is no time.

    `earlier` is the end that the text corrects. It supplies the day or the year, but a day still lasts to its end.
    """
    if _ORDINAL_OR_LENGTH.fullmatch(fold(text)):
        return None
    old_ms = time_ms(earlier)
    old_day = "" if old_ms is None else written(old_ms)[:10]
    words = " ".join(_UNTIL_HOUR.sub(_as_time_of_day, " ".join(fold(text).split())).split())
    words = _UZBEK_UNTIL_HOUR.sub(r"\1 da", words)
    words = _ENDINGS.sub("", _LEADING_WORDS.sub("", words))
    plain_text = " ".join(_PLAIN_FORMS.get(word, word) for word in _UNTIL_CLOCK.sub(" at ", words).split())

    def choose_as_typed(question: str, options: Sequence[str]) -> int:
        return choose(question.replace(plain_text, text), options)

    length = _read_length(words, now_ms)
    if length and (ends := _list_doubtful_ends(text, words, length, now_ms)):
        return choose_time(text, ends, choose)
    end = time_written(text, choose, now_ms, "future", old_day)
    end = end or length or _read_period(words, now_ms)
    if end is None and not _ONLY_LENGTH.search(fold(text)):
        end = time_written(plain_text, choose_as_typed, now_ms, "future", old_day)
    if end is None:
        return None
    notify_of_distant_year(end, text, now_ms, plain_text)
    return end if "T" in end else end_of_day(end)


def _list_doubtful_ends(text: str, words: str, length: str, now_ms: int) -> list[str]:
    """Return the ends of a text that is either a length or a time, as «на 1 ч 30 мин» is; otherwise []."""
    if fold(text) in _DURING_THE_DAY:
        return [length, end_of_day(written(now_ms)[:10])]
    may_be_clock = len(re.findall(r"\d+", words)) > 1 and not _ONLY_LENGTH.search(fold(text))
    times = typed_moments(words, now_ms, "future") if may_be_clock else []
    return [length, *times] if times and length not in times else []


def _as_time_of_day(match: re.Match[str]) -> str:
    hour = match["hour"] or "1"
    return f"at {COUNT_WORDS.get(hour, hour)} chas "


def end_of_day(day: str) -> str:
    return f"{day}T23:59:00{ZONE_SUFFIX}"


def _read_length(words: str, now_ms: int) -> str | None:
    """Return the time that is as far from now as "2 kunga" or «двое суток» says."""
    match, now = _LENGTH.fullmatch(words), local(now_ms)
    if match is None or (unit := _UNITS.get(match["unit"])) is None:
        distance = distance_from_now(f"in {words}") if not says_about(words) else None  # «полчаса», «2 ч 30 мин»
        return (now + distance).isoformat() if distance else None
    count = COUNT_WORDS.get(match["word"]) if match["word"] else int(match["digits"] or 1)
    if count is None:
        return None
    if unit not in _MONTHS:
        return (now + timedelta(**{f"{unit}s": count})).isoformat()
    last = find_calendar_period(month_start(now.date(), count * _MONTHS[unit]), "month")[1]
    return now.replace(last.year, last.month, min(now.day, last.day)).isoformat()


def _read_period(words: str, now_ms: int) -> str | None:
    """Return the last day of the period that «конца недели» or "oy oxiri" names."""
    match = _PERIOD_END.fullmatch(words)
    today = local(now_ms).date()
    if match and (month := month_number(match[1] or match[2])):  # «конца апреля»
        return find_calendar_period(month_start(today, (month - today.month) % 12), "month")[1].isoformat()
    unit = _UNITS.get(match[1] or match[2]) if match else None
    if unit is None or unit in ("minute", "hour"):
        return None
    return find_calendar_period(today, unit)[1].isoformat()
