"""Parses dates and times as people write them into spans of time.

Any time that hamkor shows can be typed back: `since:`, `until:`, `--since` and `as-of` parse it here.
"""

import re
from collections.abc import Sequence
from contextlib import suppress
from datetime import date, datetime, timedelta
from typing import Final

from keys.errors import UsageError
from ledger.search.folding import fold
from protocol.zone import ZONE, local

_MOMENT: Final = re.compile(
    r"(?:(?P<first>\d{4})(?P<mark>[./-])(?P<month>\d{1,2})(?P=mark)(?P<last>\d{1,2})"
    r"|(?P<one>\d{1,2})(?P<between>[./-])(?P<two>\d{1,2})(?P=between)(?P<year>\d{4}|(?<=\.)\d{2})"
    r"|(?P<day>\d{1,2})[ -]+(?P<name>[^\W\d_]{3,9})\.?,?[ -]+(?P<of>\d{4}))(?: ?(?:yil|йил|года|г)\b\.?)?"
    r"(?:(?P<gap>,? +|T)(?P<hour>\d{1,2})[:.](?P<minute>\d{2})(?:[:.](?P<second>\d{2})(?:[.,]\d{1,9})?)?"
    r"(?: ?(?P<zone>Z|[+-]\d{2}(?::?\d{2})?))?)?",
    re.IGNORECASE,
)
_MONTHS: Final = (  # how their names begin, folded, in each language
    ("yanv", "jan"), ("fev", "feb"), ("mar",), ("apr",), ("may",), ("iyun", "jun"), ("iyul", "jul"), ("avg", "aug"),
    ("sen", "sep"), ("okt", "oct"), ("noy", "nov"), ("dek", "dec"),
)  # fmt: skip
_HOUR: Final = re.compile(r"(\d{1,2}):(\d{2})")
_SECOND: Final = re.compile(r":\d\d:\d\d")
_AGO: Final = {"d": 86_400_000, "h": 3_600_000}


def span(name: str, text: str, now_ms: int) -> tuple[int, int]:
    """(first ms, ms after the last) of a year, month, day, minute or second, or of now less so many days or hours.

    A time of day alone means its latest occurrence. name: the option, for the error message. Raises UsageError if the
    text is not a time, or is ambiguous.
    """
    given = " ".join(text.split())
    try:
        if given[-1:] in _AGO and given[:-1].isdigit() and len(given) < 8:
            at = now_ms - int(given[:-1]) * _AGO[given[-1]]
            return at, at + 1
        begin, end = _stretch(given, now_ms) or (None, None)
        if begin is not None and end is not None:
            return round(begin.timestamp() * 1000), round(end.timestamp() * 1000)
    except (ValueError, OverflowError):
        pass
    if len(found := moments(given)) > 1:
        raise UsageError("{name} may be any of: {choices}; write one of these", name=text, choices=", ".join(found))
    raise UsageError(
        "{name}:{text} is no time; write 2026, 2026-03, 2026-03-14, 2026-03-14 22:40, 22:40 or, for days ago, 7d",
        name=name,
        text=text,
    )


def _stretch(text: str, now_ms: int) -> tuple[datetime, datetime] | None:
    """When what the text names begins and ends; None where it names no time, or several. Raises ValueError."""
    if re.fullmatch(r"\d{4}", text):
        return datetime(int(text), 1, 1, tzinfo=ZONE), datetime(int(text) + 1, 1, 1, tzinfo=ZONE)
    if re.fullmatch(r"\d{4}-\d\d", text):
        year, month = int(text[:4]), int(text[5:])
        return datetime(year, month, 1, tzinfo=ZONE), datetime(year + month // 12, month % 12 + 1, 1, tzinfo=ZONE)
    if hour := _HOUR.fullmatch(text):
        now = local(now_ms)
        begin = now.replace(hour=int(hour[1]), minute=int(hour[2]), second=0)
        begin -= timedelta(days=begin > now)
        return begin, begin + timedelta(minutes=1)
    found = moments(text)
    if len(found) > 1:
        return None
    told = found[0] if found else text
    begin = datetime.fromisoformat(told)
    begin = begin if begin.tzinfo is not None else begin.replace(tzinfo=ZONE)
    with suppress(ValueError):
        date.fromisoformat(told)
        return begin, begin + timedelta(days=1)
    return begin, begin + (timedelta(seconds=1) if _SECOND.search(text) else timedelta(minutes=1))


def moments(text: str) -> list[str]:
    """Every time that a written date may mean, or every day if it has no hour; empty if it is not a date.

    >>> moments("01.02.2026 10:00"), moments("14 mart 2026"), moments("01/02/2026")
    (['2026-02-01T10:00:00+05:00'], ['2026-03-14'], ['2026-02-01', '2026-01-02'])
    """
    found = _MOMENT.fullmatch(" ".join(text.split()))
    if found is None:
        return []
    if found["first"]:
        days = [(found["first"], found["month"], found["last"])]
    elif found["one"]:
        year = found["year"] if len(found["year"]) == 4 else f"20{found['year']}"
        days = [(year, found["two"], found["one"])]
        if found["between"] != ".":  # with dots nobody puts the month first
            days.append((year, found["one"], found["two"]))
    else:
        name = fold(found["name"])
        days = [(found["of"], str(at), found["day"]) for at, names in enumerate(_MONTHS, 1) if name.startswith(names)]
    zones = [found["zone"] or ""]
    if zones[0][:1] == "-" and found["second"] is None and found["gap"] not in "Tt":  # from ten to twelve?
        zones.insert(0, "")
    told = [_moment(day, found, zone) for day in days for zone in zones]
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
