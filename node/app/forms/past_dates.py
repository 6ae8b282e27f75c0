"""Checks that the date of a past event is possible: nobody is born in 2085, and nothing was seized in 0226."""

import re
from functools import lru_cache
from typing import Final

from keys.errors import UsageError
from keys.patterns import LazyPattern
from ledger.records.field_values import time_ms
from ledger.search.language.date_words import date_parts
from node.app.core.interaction import notify
from node.text.i18n import _
from node.text.notices import Notice
from protocol.zone import local

_FIRST_YEARS: Final = {"date_of_birth": 1900, "issued": 1900, "seized_at": 1970, "seen_at": 1970}  # by field
_SLACK_MS: Final = 24 * 3_600_000  # for a clock that is behind, or a time zone that is ahead
_ALMOST_A_YEAR_MS: Final = 330 * 24 * 3_600_000  # such a day and month are about to come again, and may be a slip
_DAY_MS: Final = 24 * 3_600_000
_FAST_WATCH_MS: Final = 15 * 60_000
_BARE_CLOCK: Final = LazyPattern(r"(?:в |soat |at )?\d\d?[:.]\d\d(?: ?da)?")
_YEAR: Final = LazyPattern(r"\d{4}(?:-|$)", re.ASCII)


def possible_date(field: str, date: str, written: str, now_ms: int) -> str:
    """Return the ISO date or time that was read from the text `written`, if it is possible for this field.

    A year of two digits is the latest such year that is not in the future. Fields that may lie in the future, and texts
    that are no date, are returned unchanged. Raises UsageError.
    """
    first_year = _FIRST_YEARS.get(field)
    if first_year is None or not _YEAR.match(date):
        return date
    last_day = _last_day(now_ms)
    may_be_last_century = date[:10] > last_day and date[:4] not in written and int(date[:4]) - 100 >= first_year
    if may_be_last_century and re.search(rf"\.{date[2:4]}(?!\d)", written):
        date = f"{int(date[:4]) - 100}{date[4:]}"
    if date[:10] > last_day:
        today = local(now_ms).date().isoformat()
        raise UsageError(
            "{text} is in the future; by this computer's clock, today is {today}", text=written, today=today
        )
    if int(date[:4]) < first_year:
        raise UsageError("{text} is before {year}; check the year", text=written, year=first_year)
    notify_of_distant_year(date, written, now_ms)
    if _BARE_CLOCK.fullmatch(written) and 0 < (time_ms(date) or 0) + _DAY_MS - now_ms <= _FAST_WATCH_MS:
        notify(Notice(_("{text} has not come yet today, and is read as {date}").format(text=written, date=date[:10])))
    return date


def notify_of_distant_year(date: str, written: str, now_ms: int, words: str = "") -> None:
    """Say which year a date got, if it is almost a year from now. `words` are what was read of the text `written`."""
    if date[:4] in written:
        return
    is_near = _last_day(now_ms - _ALMOST_A_YEAR_MS) <= date[:10] <= _last_day(now_ms + _ALMOST_A_YEAR_MS)
    if not is_near and _lacks_year(words or written):
        notify(Notice(_("{text} has no year, and is read as {date}").format(text=written, date=date[:10])))


def _lacks_year(text: str) -> bool:
    return any(parts.month and parts.year is None and parts.is_plain for parts in date_parts(text))


@lru_cache(3)
def _last_day(now_ms: int) -> str:
    return local(now_ms + _SLACK_MS).date().isoformat()
