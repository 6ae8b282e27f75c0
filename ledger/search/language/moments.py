"""Parses dates and times as people write them into spans of time.

This is the only parser of dates. `moments` accepts absolute dates, as imports need them. `typed_moments` also accepts
dates relative to now, for forms and arguments. `span` serves `since:`, `until:`, `--since` and `as-of`.
"""

import re
from collections.abc import Sequence
from contextlib import suppress
from datetime import date, datetime, timedelta
from typing import Final, Literal

from keys.errors import UsageError
from keys.patterns import LazyPattern
from ledger.search.language.date_words import (
    END_OF_DAY,
    DateParts,
    date_parts,
    distance_from_now,
    month_number,
    read_clock_as_day,
    says_night,
)
from protocol.zone import ZONE, ZONE_SUFFIX, local, parse_iso

_MOMENT: Final = LazyPattern(
    r"(?:(?P<first>\d{4})(?P<mark>[./-])(?P<month>\d{1,2})(?P=mark)(?P<last>\d{1,2})"
    r"|(?P<one>\d{1,2})(?P<between>[./-])(?P<two>\d{1,2})(?P=between)(?P<year>\d{4}|(?<=\.)\d{2})"
    r"|(?P<day>\d{1,2})[ -]+(?P<name>[^\W\d_]{3,9})\.?,?[ -]+(?P<of>\d{4}))(?: ?(?:yil|йил|года|г)\b\.?)?"
    r"(?:(?P<gap>,? +|T)(?P<hour>\d{1,2})[:.](?P<minute>\d{2})(?:[:.](?P<second>\d{2})(?:[.,]\d{1,9})?)?"
    r"(?: ?(?P<zone>Z|[+-]\d{2}(?::?\d{2})?))?)?",
    re.IGNORECASE,
)
_USUAL: Final = LazyPattern(r"(\d\d)\.(\d\d)\.(\d{4})(?: ((?:[01]\d|2[0-3]):[0-5]\d))?", re.ASCII)
type Tense = Literal["past", "nearest", "future"]  # How to complete a time whose day or year is left out.
_SECOND: Final = LazyPattern(r":\d\d:\d\d")
_NEW_YEAR_SLACK: Final = timedelta(days=31)  # a corrected date may cross the new year if it moves no further
_NAMED_DAY_SLACK: Final = timedelta(days=1)  # after midnight, people mistake the date
_RECENT_DAY_SLACK: Final = timedelta(days=31)
_DAY_CHARS: Final = len("2026-03-14")
WESTERN_HOURS_MAX: Final = 12  # no zone lies further behind UTC
_AGO: Final = {"d": 86_400_000, "h": 3_600_000}


def span(name: str, text: str, now_ms: int, tense: Tense = "past") -> tuple[int, int]:
    """Return (first ms, ms after the last) of the year, month, day, minute or second that `text` names.

    "7d" and "8h" mean the instant that long before now. A time of day alone means its latest occurrence, unless `tense`
    says otherwise. `name` is the option's name, for the error message. Raises UsageError if the text is not a time, or
    is ambiguous.
    """
    cleaned = " ".join(text.split())
    try:
        if cleaned[-1:] in _AGO and cleaned[:-1].isdigit() and len(cleaned) < 8:
            time_ms = now_ms - int(cleaned[:-1]) * _AGO[cleaned[-1]]
            return time_ms, time_ms + 1
        begin, end = _parse_period(cleaned, now_ms, tense) or (None, None)
        if begin is not None and end is not None:
            return round(begin.timestamp() * 1000), round(end.timestamp() * 1000)
    except ValueError, OverflowError:
        pass
    if len(readings := typed_moments(cleaned, now_ms, tense)) > 1:
        raise UsageError("{name} may be any of: {choices}; write one of these", name=text, choices=", ".join(readings))
    raise UsageError(
        "{name}:{text} is not a valid time; write 2026, 2026-03, 2026-03-14, 2026-03-14 22:40, 22:40 or, for days "
        "ago, 7d",
        name=name,
        text=text,
    )


def _parse_period(text: str, now_ms: int, tense: Tense) -> tuple[datetime, datetime] | None:
    """Return the start and end of the period that a text names, or None if it is ambiguous.

    Raises ValueError if the text is not a time.
    """
    if re.fullmatch(r"\d{4}", text):
        return datetime(int(text), 1, 1, tzinfo=ZONE), datetime(int(text) + 1, 1, 1, tzinfo=ZONE)
    if year_and_month := _parse_month(text, local(now_ms), tense):
        year, month = year_and_month
        return datetime(year, month, 1, tzinfo=ZONE), datetime(year + month // 12, month % 12 + 1, 1, tzinfo=ZONE)
    readings = typed_moments(text, now_ms, tense)
    if len(readings) > 1:
        return None
    iso_text = readings[0] if readings else text
    begin = parse_iso(iso_text)
    begin = begin if begin.tzinfo is not None else begin.replace(tzinfo=ZONE)
    with suppress(ValueError):
        date.fromisoformat(iso_text)
        return begin, begin + timedelta(days=1)
    return begin, begin + (timedelta(seconds=1) if _SECOND.search(text) else timedelta(minutes=1))


def _parse_month(text: str, now: datetime, tense: Tense) -> tuple[int, int] | None:
    """Return (year, month) for a text such as 2026-03, «март 2026» or "mart", or None for any other text."""
    if re.fullmatch(r"\d{4}-\d\d", text):
        return int(text[:4]), int(text[5:])
    for parts in date_parts(text):
        if parts.month and parts.day is None and parts.clock is None:
            if parts.years_ahead is not None:
                return now.year + parts.years_ahead, parts.month
            latest_year = now.year - (parts.month > now.month)
            return parts.year or latest_year + (tense == "future"), parts.month
    return None


def is_time(text: str) -> bool:
    """Return True if a text is written like a time, a day or a month."""
    return bool(moments(text) or date_parts(text)) or distance_from_now(text) is not None


def typed_moments(text: str, now_ms: int, tense: Tense = "past", earlier: str = "") -> list[str]:
    """Return every RFC 3339 time or day that a typed text may mean, which may be relative to now.

    Besides absolute dates, this accepts "now", "+8h", 22:40, «вчера в 23:40» and «15 декабря». 05.12 gives both a day
    and a time of day. If the text corrects the ISO time or date `earlier`, that supplies the parts that it omits.
    """
    now = local(now_ms)
    if (distance := distance_from_now(text)) is not None:
        with suppress(OverflowError):
            return [(now + distance).isoformat()]
    old = _parse_earlier(earlier)
    readings = moments(text)
    for parts in () if readings else date_parts(text):
        full_parts = parts
        if parts.years_ahead is not None:
            full_parts = parts._replace(year=now.year + parts.years_ahead)
        elif parts.month and parts.days_ahead is not None:
            full_parts = parts._replace(year=parts.year or (now + timedelta(days=parts.days_ahead)).year)
        elif old is not None and parts.year is None and parts.month:
            full_parts = parts._replace(year=_corrected_year(parts, old, now, tense))
        elif (
            old is not None and parts == DateParts(parts.clock, is_range=parts.is_range) and len(earlier) >= _DAY_CHARS
        ):
            full_parts = DateParts(parts.clock, old.year, old.month, old.day)
        is_later_today = parts.days_ahead == 0 and (parts.clock or (0, 0)) > (max(now.hour, 17), 59)
        if tense == "past" and is_later_today and says_night(text):  # «сегодня ночью в 23:30», said in the morning
            readings += filter(None, [_complete_parts(full_parts._replace(days_ahead=-1), now, tense)])
        readings += filter(None, [moment := _complete_parts(full_parts, now, tense)])
        if moment and parts.clock:
            readings += filter(None, [_find_day_in_clock(text, parts, parse_iso(moment), now)])
        if moment and tense != "past" and _may_end_its_day(parts, text):
            readings.append((parse_iso(moment) + timedelta(days=1)).isoformat())
        names_only_weekday = parts == DateParts(parts.clock, weekday=now.weekday())
        if tense == "future" and names_only_weekday:  # «до субботы», said on a Saturday
            readings += filter(None, [_complete_parts(parts, now + timedelta(days=1), tense)])
    readings = [*dict.fromkeys(readings)]
    if old is not None and len(earlier) > _DAY_CHARS:
        return [reading if "T" in reading else f"{reading}T{old.timetz().isoformat()}" for reading in readings]
    return readings


def _find_day_in_clock(text: str, parts: DateParts, moment: datetime, now: datetime) -> str:
    """Return another reading of a text whose hour and minute may be a day and month; "" if that is unlikely."""
    day_parts = read_clock_as_day(text)
    iso_day = _complete_parts(day_parts, now, "nearest") if day_parts and parts.year is None else ""
    if day_parts is None or not iso_day:
        return ""
    day = date.fromisoformat(iso_day)
    if abs(day - moment.date()) <= _NAMED_DAY_SLACK or day.weekday() == parts.weekday:  # «в четверг 12.03»
        return iso_day
    if not parts.is_plain or abs(day - now.date()) > _RECENT_DAY_SLACK:
        return ""
    if parts.day is None or parts.month is None:  # «примерно 10.12»
        return iso_day
    is_nearer = abs(day - now.date()) < abs(moment - now)  # "21.10 17.12" may have its hour first
    swapped = day_parts._replace(clock=(parts.day, parts.month))
    return _complete_parts(swapped, now, "nearest") if is_nearer and text.count(".") > 1 else ""


def _may_end_its_day(parts: DateParts, text: str) -> bool:
    """Return whether a coming time may be on the date after its day: «завтра до 00:00», «сегодня ночью в 2»."""
    is_coming_day = parts.days_ahead is not None and parts.days_ahead >= 0
    if says_night(text):
        return is_coming_day and parts.clock is not None and parts.clock[0] < 6
    return parts.clock == (0, 0) and (is_coming_day or parts.weekday is not None)


def _parse_earlier(earlier: str) -> datetime | None:
    """Return the start of an ISO year, month, day or time in the local zone, or None for any other text."""
    try:
        start = parse_iso(earlier + "0000-01-01"[len(earlier) :])
        return start.replace(tzinfo=ZONE) if start.tzinfo is None else start.astimezone(ZONE)
    except ValueError, OverflowError:
        return None


def _corrected_year(parts: DateParts, old: datetime, now: datetime, tense: Tense) -> int:
    """Return the year of a day and month that correct the time `old`. Usually it is the old year.

    It is the year before or after if the date moves by a few days across the new year, or if the old year would move an
    event far into the future, or an end far into the past.
    """
    days = {}
    for year in (old.year, old.year - 1, old.year + 1):
        with suppress(ValueError):
            days[year] = old.replace(year, parts.month or 0, parts.day or 0)
    for year, day in days.items():
        if abs(day - old) <= _NEW_YEAR_SLACK:
            return year
    day = days.get(old.year, old)
    if tense == "past" and old <= now and day.date() > now.date():
        return old.year - 1
    return old.year + (tense == "future" and old >= now and day.date() < now.date())


def _complete_parts(parts: DateParts, now: datetime, tense: Tense) -> str:
    """Fill in the missing parts of a date from `now` and `tense`.

    Return an RFC 3339 time, or only the day if no hour was given, or "" if there is no such time.
    """
    if parts.clock == END_OF_DAY:
        last_minute = _complete_parts(parts._replace(clock=(23, 59)), now, tense)
        with suppress(ValueError, OverflowError):
            return (parse_iso(last_minute) + timedelta(minutes=1)).isoformat()
        return ""
    now = now.replace(second=0) if parts.clock else now.replace(hour=0, minute=0, second=0)
    times = _list_candidate_times(parts, now, tense)
    if parts.year is None and parts.days_ahead is None and tense != "nearest":
        # Today's date with a later hour is a slip or a slow clock, and does not mean last year.
        latest = now.replace(hour=23, minute=59) if parts.month else now
        times = [candidate for candidate in times if (candidate <= latest if tense == "past" else candidate >= now)]
    if not times:
        return ""
    nearest = min(times, key=lambda candidate: abs(candidate - now))
    if not _agrees_with_words(parts, nearest.date(), now.date()):
        return ""
    return nearest.isoformat() if parts.clock else nearest.date().isoformat()


def _list_candidate_times(parts: DateParts, now: datetime, tense: Tense) -> list[datetime]:
    """Return the times around `now` that have these parts: for "14 March", those of last, this and next year."""
    hour, minute = parts.clock or (0, 0)
    is_fixed = parts.year is not None or parts.days_ahead is not None
    times = []
    for offset in (0,) if is_fixed else (-1, 0, 1):
        with suppress(ValueError, OverflowError):  # such as 29 February
            candidate = now.replace(hour=hour, minute=minute)
            if parts.month:
                year = now.year + offset if parts.year is None else parts.year
                times.append(candidate.replace(year, parts.month, parts.day or 0))
            elif parts.weekday is not None and parts.days_ahead is None:
                times.append(candidate + timedelta(days=parts.weekday - now.weekday(), weeks=offset))
            elif tense != "nearest" or not offset:  # for "nearest", an hour alone means today
                times.append(candidate + timedelta(days=parts.days_ahead or offset))
    return times


def _agrees_with_words(parts: DateParts, day: date, today: date) -> bool:
    """Return whether a day is the weekday, or the "yesterday", that its text also calls it."""
    return parts.weekday in (None, day.weekday()) and parts.days_ahead in (None, (day - today).days)


def moments(text: str) -> list[str]:
    """Return every RFC 3339 time that a written date may mean, or every day if it has no hour; [] if it is no date.

    >>> moments("01.02.2026 10:00"), moments("14 mart 2026"), moments("01/02/2026")
    (['2026-02-01T10:00:00+05:00'], ['2026-03-14'], ['2026-02-01', '2026-01-02'])
    """
    if usual := _USUAL.fullmatch(text):  # the usual form in tables; this path takes a quarter of the time
        with suppress(ValueError):
            date.fromisoformat(written := f"{usual[3]}-{usual[2]}-{usual[1]}")
            return [f"{written}T{usual[4]}:00{ZONE_SUFFIX}" if usual[4] else written]
    match = _MOMENT.fullmatch(" ".join(text.split()))
    if match is None or match["hour"] == "24":
        dated_parts = [parts for parts in date_parts(text) if parts.year]
        return [moment for parts in dated_parts if (moment := _complete_parts(parts, local(0), "past"))]
    days, zones = _list_possible_days(match), [match["zone"] or ""]
    # "10:00-12:00" may be a range of hours, not a time with an offset.
    if zones[0][:1] == "-" and match["gap"] not in "Tt":
        if int(zones[0][1:3]) > WESTERN_HOURS_MAX:
            return []
        if match["second"] is None:
            zones.insert(0, "")
    readings = [_format_moment(day, match, zone) for day in days for zone in zones]
    return list(dict.fromkeys(reading for reading in readings if reading))


def _list_possible_days(match: re.Match[str]) -> list[tuple[str, str, str]]:
    """Return each (year, month, day) that a match of `_MOMENT` may mean, the likelier first."""
    if match["first"]:  # 2026-03-14
        return [(match["first"], match["month"], match["last"])]
    if not match["one"]:  # 14 mart 2026
        return [(match["of"], str(month_number(match["name"]) or 0), match["day"])]
    year = match["year"] if len(match["year"]) == 4 else f"20{match['year']}"
    day_first, month_first = (year, match["two"], match["one"]), (year, match["one"], match["two"])
    if match["between"] == ".":  # with dots nobody puts the month first
        return [day_first]
    return [day_first, month_first]


def _format_moment(day: Sequence[str], match: re.Match[str], zone: str) -> str:
    """Combine (year, month, day) with the time in `match` and an optional zone.

    Return an RFC 3339 time, or only the day if no hour was given, or "" if there is no such time.
    """
    year, month, date = map(int, day)
    hour, minute, second = (int(match[part] or 0) for part in ("hour", "minute", "second"))
    try:
        moment = datetime(year, month, date, hour, minute, second, tzinfo=ZONE)
        if not match["hour"]:
            return moment.date().isoformat()
        return moment.isoformat() if not zone else parse_iso(moment.isoformat()[:19] + zone.upper()).isoformat()
    except ValueError:
        return ""
