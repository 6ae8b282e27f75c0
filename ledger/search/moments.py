"""Parses dates and times as people write them into spans of time.

This is the only reader of dates. `moments` takes what means the same on any day, as imports need it. `typed_moments`
also takes what counts from now, for forms and arguments. `span` serves `since:`, `until:`, `--since` and `as-of`.
"""

import re
from collections.abc import Sequence
from contextlib import suppress
from datetime import date, datetime, timedelta
from typing import Final, Literal, TypeAlias

from keys.errors import UsageError
from ledger.search.date_words import DateParts, date_parts, distance_from_now, month_number
from protocol.zone import ZONE, local

_MOMENT: Final = re.compile(
    r"(?:(?P<first>\d{4})(?P<mark>[./-])(?P<month>\d{1,2})(?P=mark)(?P<last>\d{1,2})"
    r"|(?P<one>\d{1,2})(?P<between>[./-])(?P<two>\d{1,2})(?P=between)(?P<year>\d{4}|(?<=\.)\d{2})"
    r"|(?P<day>\d{1,2})[ -]+(?P<name>[^\W\d_]{3,9})\.?,?[ -]+(?P<of>\d{4}))(?: ?(?:yil|йил|года|г)\b\.?)?"
    r"(?:(?P<gap>,? +|T)(?P<hour>\d{1,2})[:.](?P<minute>\d{2})(?:[:.](?P<second>\d{2})(?:[.,]\d{1,9})?)?"
    r"(?: ?(?P<zone>Z|[+-]\d{2}(?::?\d{2})?))?)?",
    re.IGNORECASE,
)
_USUAL: Final = re.compile(r"(\d\d)\.(\d\d)\.(\d{4})(?: ((?:[01]\d|2[0-3]):[0-5]\d))?", re.ASCII)
_OFFSET: Final = datetime(2000, 1, 1, tzinfo=ZONE).isoformat()[-6:]
Tense: TypeAlias = Literal["past", "nearest", "future"]  # where a time lies whose day or year is left out
_SECOND: Final = re.compile(r":\d\d:\d\d")
_AGO: Final = {"d": 86_400_000, "h": 3_600_000}


def span(name: str, text: str, now_ms: int, tense: Tense = "past") -> tuple[int, int]:
    """(first ms, ms after the last) of a year, month, day, minute or second, or of now less so many days or hours.

    A time of day alone means its latest occurrence. name: the option, for the error message. Raises UsageError if the
    text is not a time, or is ambiguous.
    """
    given = " ".join(text.split())
    try:
        if given[-1:] in _AGO and given[:-1].isdigit() and len(given) < 8:
            at = now_ms - int(given[:-1]) * _AGO[given[-1]]
            return at, at + 1
        begin, end = _stretch(given, now_ms, tense) or (None, None)
        if begin is not None and end is not None:
            return round(begin.timestamp() * 1000), round(end.timestamp() * 1000)
    except (ValueError, OverflowError):
        pass
    if len(found := typed_moments(given, now_ms, tense)) > 1:
        raise UsageError("{name} may be any of: {choices}; write one of these", name=text, choices=", ".join(found))
    raise UsageError(
        "{name}:{text} is no time; write 2026, 2026-03, 2026-03-14, 2026-03-14 22:40, 22:40 or, for days ago, 7d",
        name=name,
        text=text,
    )


def _stretch(text: str, now_ms: int, tense: Tense) -> tuple[datetime, datetime] | None:
    """The start and end of the period in a text; None if it is not a time, or ambiguous. Raises ValueError."""
    if re.fullmatch(r"\d{4}", text):
        return datetime(int(text), 1, 1, tzinfo=ZONE), datetime(int(text) + 1, 1, 1, tzinfo=ZONE)
    if whole_month := _month(text, local(now_ms), tense):
        year, month = whole_month
        return datetime(year, month, 1, tzinfo=ZONE), datetime(year + month // 12, month % 12 + 1, 1, tzinfo=ZONE)
    found = typed_moments(text, now_ms, tense)
    if len(found) > 1:
        return None
    told = found[0] if found else text
    begin = datetime.fromisoformat(told)
    begin = begin if begin.tzinfo is not None else begin.replace(tzinfo=ZONE)
    with suppress(ValueError):
        date.fromisoformat(told)
        return begin, begin + timedelta(days=1)
    return begin, begin + (timedelta(seconds=1) if _SECOND.search(text) else timedelta(minutes=1))


def _month(text: str, now: datetime, tense: Tense) -> tuple[int, int] | None:
    """(year, month) of 2026-03, «март 2026» or "mart"."""
    if re.fullmatch(r"\d{4}-\d\d", text):
        return int(text[:4]), int(text[5:])
    for parts in date_parts(text):
        if parts.month and parts.day is None and parts.clock is None:
            last = now.year - (parts.month > now.month)
            return parts.year or last + (tense == "future"), parts.month
    return None


def is_time(text: str) -> bool:
    """Whether a text is written like a time, a day or a month."""
    return bool(moments(text) or date_parts(text)) or distance_from_now(text) is not None


def typed_moments(text: str, now_ms: int, tense: Tense = "past") -> list[str]:
    """Like `moments`, and also "now", "+8h", 22:40, «вчера в 23:40», «15 декабря». 05.12 is a day or an hour."""
    now = local(now_ms)
    if (distance := distance_from_now(text)) is not None:
        with suppress(OverflowError):
            return [(now + distance).isoformat()]
    return moments(text) or [moment for parts in date_parts(text) if (moment := _completed(parts, now, tense))]


def _completed(parts: DateParts, now: datetime, tense: Tense) -> str:
    """RFC 3339, or the day alone, with what is left out taken from now; empty if there is no such time."""
    hour, minute = parts.clock or (0, 0)
    now = now.replace(second=0) if parts.clock else now.replace(hour=0, minute=0, second=0)
    times = []
    for step in (0,) if parts.year is not None or parts.days_ahead is not None else (-1, 0, 1):
        with suppress(ValueError, OverflowError):  # such as 29 February
            at = now.replace(hour=hour, minute=minute)
            if parts.month:
                year = now.year + step if parts.year is None else parts.year
                times.append(at.replace(year, parts.month, parts.day or 0))
            elif parts.weekday is not None:
                times.append(at + timedelta(days=parts.weekday - now.weekday(), weeks=step))
            elif tense != "nearest" or not step:  # there an hour alone is today's
                times.append(at + timedelta(days=parts.days_ahead or step))
    if parts.year is None and parts.days_ahead is None and tense != "nearest":
        times = [at for at in times if (at <= now if tense == "past" else at >= now)]
    if not times:
        return ""
    nearest = min(times, key=lambda at: abs(at - now))
    return nearest.isoformat() if parts.clock else nearest.date().isoformat()


def moments(text: str) -> list[str]:
    """Every time that a written date may mean, or every day if it has no hour; empty if it is not a date.

    >>> moments("01.02.2026 10:00"), moments("14 mart 2026"), moments("01/02/2026")
    (['2026-02-01T10:00:00+05:00'], ['2026-03-14'], ['2026-02-01', '2026-01-02'])
    """
    if usual := _USUAL.fullmatch(text):  # as in most tables; in a quarter of the time
        with suppress(ValueError):
            date.fromisoformat(written := f"{usual[3]}-{usual[2]}-{usual[1]}")
            return [f"{written}T{usual[4]}:00{_OFFSET}" if usual[4] else written]
    match = _MOMENT.fullmatch(" ".join(text.split()))
    if match is None:
        whole = [parts for parts in date_parts(text) if parts.year]
        return [moment for parts in whole if (moment := _completed(parts, local(0), "past"))]
    if match["first"]:
        days = [(match["first"], match["month"], match["last"])]
    elif match["one"]:
        year = match["year"] if len(match["year"]) == 4 else f"20{match['year']}"
        days = [(year, match["two"], match["one"])]
        if match["between"] != ".":  # with dots nobody puts the month first
            days.append((year, match["one"], match["two"]))
    else:
        days = [(match["of"], str(month_number(match["name"]) or 0), match["day"])]
    zones = [match["zone"] or ""]
    if zones[0][:1] == "-" and match["second"] is None and match["gap"] not in "Tt":  # from ten to twelve?
        zones.insert(0, "")
    told = [_moment(day, match, zone) for day in days for zone in zones]
    return list(dict.fromkeys(one for one in told if one))


def _moment(day: Sequence[str], found: re.Match[str], zone: str) -> str:
    """RFC 3339, or the day alone; empty where there is no such time."""
    year, month, date = map(int, day)
    hour, minute, second = (int(found[part] or 0) for part in ("hour", "minute", "second"))
    try:
        at = datetime(year, month, date, hour, minute, second, tzinfo=ZONE)
        if not found["hour"]:
            return at.date().isoformat()
        return at.isoformat() if not zone else datetime.fromisoformat(at.isoformat()[:19] + zone.upper()).isoformat()
    except ValueError:
        return ""
