"""Calendar months, quarters and years, and the days that each is compared with."""

from dataclasses import dataclass
from datetime import date, time, timedelta
from typing import Final, Self

from keys.errors import UsageError
from ledger.search.language.periods import MONTHS_IN, find_calendar_period, month_start
from ledger.search.query import parse_query, split_query
from protocol.zone import local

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

    @classmethod
    def between(cls, first: date, last: date) -> Self:
        """Return the days from `first` to `last`, as a calendar period if they are exactly one."""
        kinds = (kind for kind in MONTHS_IN if find_calendar_period(first, kind) == (first, last))
        return cls(next(kinds, "dates"), first, last)

    @property
    def query(self) -> str:
        return f"since:{self.first} until:{self.last}"

    def up_to(self, today: date) -> "Period":
        """Return the days of this period that have begun."""
        return Period(self.kind, self.first, min(self.last, today))

    def before(self) -> "Period":
        if self.kind in MONTHS_IN:
            return self.around(self.kind, self.first - _DAY)
        if month_count := self._count_whole_months():
            return Period(self.kind, month_start(self.first, -month_count), self.first - _DAY)
        return Period(self.kind, self.first - (self.last - self.first) - _DAY, self.first - _DAY)

    def after(self) -> "Period":
        if self.kind in MONTHS_IN:
            return self.around(self.kind, self.last + _DAY)
        if month_count := self._count_whole_months():
            return Period(self.kind, self.last + _DAY, month_start(self.last, month_count + 1) - _DAY)
        return Period(self.kind, self.last + _DAY, self.last + (self.last - self.first) + _DAY)

    def _count_whole_months(self) -> int:
        """Return how many months these days are, such as 6 for half a year; 0 unless they are whole months."""
        is_whole = self.first.day == 1 == (self.last + _DAY).day
        return is_whole * (12 * (self.last.year - self.first.year) + self.last.month - self.first.month + 1)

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
    return Period.between(first, last)


def words_for_period_before(words: str, now_ms: int) -> str:
    """Return the same query for the time that its period is compared with; "" if the period has no beginning.

    Whole days are compared as on the screen of figures, and any other period with as many hours before it.
    """
    query, now = parse_query(words, now_ms), local(now_ms)
    if query.since_ms is None or query.since_ms > now_ms or local(query.since_ms).year not in _YEARS:
        return ""
    begin, end = local(query.since_ms), now if query.until_ms is None else local(query.until_ms)
    if begin.time() != time() or (query.until_ms is not None and end.time() != time()):
        first, last = begin - (min(end, now) - begin), begin - timedelta(seconds=1)
        period = f"since:{first:%Y-%m-%dT%H:%M:%S} until:{last:%Y-%m-%dT%H:%M:%S}"
    elif query.until_ms is None:
        running = (Period.around(kind, now.date()) for kind in MONTHS_IN)
        days = next((days for days in running if days.first == begin.date()), Period("dates", begin.date(), now.date()))
        period = days.compared_days(now.date()).query
    else:
        period = Period.between(begin.date(), end.date() - _DAY).compared_days(now.date()).query
    terms, filters = split_query(words)
    parts = [f'"{term}"' if is_phrase else term for term, is_phrase in terms]
    return " ".join(
        [*parts, *(f'{name}:"{value}"' for name, value in filters if name not in ("since", "until")), period]
    )
