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
from ledger.search.language.word_kinds import count_of
from ledger.search.language.word_lists import WordPattern, is_listed, meaning_of
from node.app.core.interaction import Choose
from node.app.forms.parse_values import choose_time, time_written
from node.app.forms.past_dates import notify_of_distant_year
from protocol.zone import ZONE_SUFFIX, local, written

# All patterns are for folded words.
_LEADING_WORDS: Final = WordPattern(r"^@around_deadline.before(?: the)? ")  # «в течение»
_UNTIL_HOUR: Final = WordPattern(  # «до 18 ч», «к шести часам» and «до 3 дня» are no lengths of time
    r"\b@until_hour.word (?:(?P<hour>[01]?\d|2[0-4]|@count) ?|(?=@until_hour.one\b))"
    r"(?:@until_hour.hour\b\.?|(?=@until_hour.day_part))"
)
_UZBEK_UNTIL_HOUR: Final = WordPattern(r"\b(@until_hour.before \d\d?) ?gacha$")  # "kechki 8 gacha"
_UNTIL_CLOCK: Final = WordPattern(r" @until_hour.clock (?=\d\d?:\d\d)")  # «завтра до 17:00»
_ORDINAL_OR_LENGTH: Final = WordPattern(  # «до 27 года» may end in 2027
    r"@doubtful_deadline.until (?!1 )\d+ @doubtful_deadline.unit"
)
_ENDINGS: Final = WordPattern(r" ?@around_deadline.after$")  # "jumagacha"
_LENGTH: Final = LazyPattern(  # "2 kunga", «двое суток»
    r"\+?(?:(?P<digits>[1-9][0-9]{0,2}) ?|(?P<word>[a-z]+) )?(?P<unit>[a-z]+?)(?:ga)?\.?"
)
_ONLY_LENGTH: Final = WordPattern(  # «через», «в течение 2 ч» and «на 2-3 ч» are followed by no time of day
    r"^@only_length.always |^@only_length.number \d\d?(?:[ :-]\d| ?@only_length.hours)"
    r"|^@only_length.range \d+-\d+ @only_length.hours:ru"
)
_PERIOD_END: Final = WordPattern(r"@period_end.before ([a-z]+)|([a-z]+) @period_end.after")  # «конца недели»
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
    plain_text = " ".join(meaning_of(word, "declined_day") or word for word in _UNTIL_CLOCK.sub(" at ", words).split())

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
    if is_listed(fold(text), "doubtful_deadline.today"):
        return [length, end_of_day(written(now_ms)[:10])]
    may_be_clock = len(re.findall(r"\d+", words)) > 1 and not _ONLY_LENGTH.search(fold(text))
    times = typed_moments(words, now_ms, "future") if may_be_clock else []
    return [length, *times] if times and length not in times else []


def _as_time_of_day(match: re.Match[str]) -> str:
    hour = match["hour"] or "1"
    return fold(f"at {count_of(hour) or hour} час ")


def end_of_day(day: str) -> str:
    return f"{day}T23:59:00{ZONE_SUFFIX}"


def _read_length(words: str, now_ms: int) -> str | None:
    """Return the time that is as far from now as "2 kunga" or «двое суток» says."""
    match, now = _LENGTH.fullmatch(words), local(now_ms)
    if match is None or not (unit := meaning_of(match["unit"], "length_unit")):
        distance = distance_from_now(f"in {words}") if not says_about(words) else None  # «полчаса», «2 ч 30 мин»
        return (now + distance).isoformat() if distance else None
    count = count_of(match["word"]) if match["word"] else int(match["digits"] or 1)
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
    unit = meaning_of(match[1] or match[2], "length_unit") if match else ""
    if unit in ("", "minute", "hour"):
        return None
    return find_calendar_period(today, unit)[1].isoformat()
