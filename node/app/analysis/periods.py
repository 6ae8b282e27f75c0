"""Calendar months, quarters and years, and the days that each is compared with."""

from dataclasses import dataclass
from datetime import date, timedelta
from typing import Final, Self

from keys.errors import UsageError
from ledger.search.language.periods import MONTHS_IN, find_calendar_period, month_start

_YEARS: Final = range(1990, 2100)
_DAY: Final = timedelta(days=1)


@dataclass(frozen=True, slots=True)
class Period:
    """Whole days in Uzbekistan's zone. `kind` is "month", "quarter" or "year", or "dates" for any others."""

    kind: str
    first: date
    last: date

    @classmethod
    def around(cls, kind: str, day: date) -> Self:
        """Return the calendar month, quarter or year that contains a day."""
        return cls(kind, *find_calendar_period(day, kind))

    @property
    def query(self) -> str:
        return f"since:{self.first} until:{self.last}"

    def up_to(self, today: date) -> "Period":
        """Return the days of this period that have begun."""
        return Period(self.kind, self.first, min(self.last, today))

    def before(self) -> "Period":
        if self.kind in MONTHS_IN:
            return self.around(self.kind, self.first - _DAY)
        return Period(self.kind, self.first - (self.last - self.first) - _DAY, self.first - _DAY)

    def after(self) -> "Period":
        if self.kind in MONTHS_IN:
            return self.around(self.kind, self.last + _DAY)
        return Period(self.kind, self.last + _DAY, self.last + (self.last - self.first) + _DAY)

    def compared_days(self, today: date) -> "Period":
        """Return the period before. While this one runs, only as much of it as has passed of this one."""
        if self.kind not in MONTHS_IN:
            return self.up_to(today).before()
        earlier = self.before()
        if today >= self.last:
            return earlier
        same_month = self.around("month", month_start(today, -MONTHS_IN[self.kind]))
        return earlier.up_to(min(same_month.first + (today.day - 1) * _DAY, same_month.last))


def choose_period(kind: str, first: date, last: date, today: date) -> Period:
    """Return the calendar period that contains `first`, or else the days up to `last`. Raises UsageError."""
    if first > today or first.year not in _YEARS or last.year not in _YEARS:
        raise UsageError("Choose a period that begins between {year} and today.", year=_YEARS[0])
    if kind in MONTHS_IN:
        return Period.around(kind, first)
    if last < first:
        raise UsageError(
            "since {since} is later than until {until}, so nothing can match", since=str(first), until=str(last)
        )
    return Period("dates", first, last)
