"""Detects a column's format: the one style of numbers, or order of dates, that fits all its values.

A column is looked at whole before any of its values is read. `1,200` beside `24,350.5` is 1200, and `03/04/2026` beside
`13/04/2026` is the third of April. Where two ways fit and give different values, a person is asked once for the column;
where nobody can be asked the value stays as it is, and is refused with both readings.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from keys.errors import UsageError
from ledger.search.language.moments import moments
from node.app.core.interaction import Unranked, can_ask, choose
from node.app.tables.cells import unguarded
from node.text.i18n import _

ORDERS: Final = ("dmy", "mdy")
_EMPTY: Final = frozenset((
    "-", "--", "—", "–", "?", "n/a", "#n/a", "null", "none", "нет", "нет данных", "не имеется", "отсутствует", "yo‘q",
    "yo'q", "yo`q", "yoʻq", "yo’q", "yoq", "йўқ", "неизвестно", "не известно", "неизвестен", "не установлен",
    "не установлены", "не установлено", "noma’lum", "noma'lum", "noma‘lum", "nomalum", "aniqlanmagan", "номаълум",
))  # fmt: skip
_EMPTY_CHARS_MAX: Final = max(map(len, _EMPTY))
_SPACES: Final = re.compile(r"[ '’\u00a0\u202f\u2009]")
_PLAIN: Final = re.compile(r"-?\d+(\.\d+)?")
_WRITTEN: Final = {
    ".": re.compile(r"-?(?:\d+|\d{1,3}(?:[, '’\u00a0\u202f\u2009]\d{3})+)(?:\.\d+)?"),
    ",": re.compile(r"-?(?:\d+|\d{1,3}(?:[. '’\u00a0\u202f\u2009]\d{3})+)(?:,\d+)?"),
}
_SLASHED: Final = re.compile(r"(\d{1,2})([/-])(\d{1,2})\2(\d{4})(?!\d)(.*)", re.DOTALL)
_SPAN: Final = re.compile(r"(.*[ ,]\d{1,2}:\d{2}) ?([-\u2013\u2014]) ?(\d{1,2}):\d{2}", re.DOTALL)
_WEST_MAX: Final = 12  # hours that a time zone is behind UTC
_SHORTENED: Final = re.compile(r"\d([.,]\d+)?E[+-]?\d+", re.IGNORECASE)  # to what fitted into its column
_COUNTED: Final = re.compile(r"[1-9]\d{4}([.,]\d+)?")  # from 1900 on, or from 1904


def cleaned(text: str) -> str:
    """A cell without surrounding spaces, and without the apostrophe that protects it from being a formula."""
    text = text.replace("\u00a0", " ").strip(" \t\r\n\ufeff\u200b")
    return unguarded(text) if "'" in text or "=" in text else text


def is_empty(text: str) -> bool:
    """Whether a cell says that there is nothing, or that nothing is known."""
    return not text or (len(text) <= _EMPTY_CHARS_MAX and text.casefold() in _EMPTY)


def number_in(text: str, mark: str) -> str | None:
    """Parse a number whose decimal separator is `mark`; None if the text does not fit.

    >>> number_in("1,200", "."), number_in("1,200", ","), number_in("1 250,5", ".")
    ('1200', '1.200', None)
    """
    if _WRITTEN[mark].fullmatch(text) is None:
        return None
    plain = _SPACES.sub("", text)
    return plain.replace(",", "") if mark == "." else plain.replace(".", "").replace(",", ".")


@dataclass(slots=True)
class Column:
    """A column's format. kind: "number" or "date". said: the separator or order that the user gave, if any."""

    name: str
    kind: str
    said: str = ""
    ways: set[str] = field(default_factory=set)
    plain: bool = True  # all numbers are as a program writes them
    spans: bool | None = None  # "10:00-12:00" is from ten to twelve, and no time zone; None: not known yet

    def __post_init__(self) -> None:
        """Every way fits nothing yet."""
        self.ways = {self.said} if self.said else {".", ","} if self.kind == "number" else {"dmy", "mdy"}

    def see(self, text: str) -> None:
        """Take a value into account. One that no way fits says nothing of the others."""
        if self.kind == "number":
            if text.isdigit():
                return
            found = {mark for mark in _WRITTEN if number_in(text, mark) is not None}
            self.plain = self.plain and _PLAIN.fullmatch(text) is not None
        else:
            if (span := _SPAN.fullmatch(text)) and (span[2] != "-" or int(span[3]) > _WEST_MAX):
                self.spans = True
            slashed = _SLASHED.fullmatch(text)
            if slashed is None:
                return
            found = {way for way, month in (("dmy", slashed[3]), ("mdy", slashed[1])) if 1 <= int(month) <= 12}
        if found and not self.said:
            self.ways &= found

    def read(self, text: str) -> str:
        """The value in its unambiguous form; the unchanged text if that cannot be determined.

        Raises UsageError if a spreadsheet has altered the value beyond recovery.
        """
        if _SHORTENED.fullmatch(text):
            raise UsageError(
                "{text}: a spreadsheet has shortened this number; make its column wider, and save the table again",
                text=text,
            )
        if self.kind == "date" and _COUNTED.fullmatch(text):
            raise UsageError(
                "{text}: a spreadsheet counts days so; give the column the format of a date, and save it again",
                text=text,
            )
        if self.kind == "date":
            return self._begins(self._one_of(text, self._days(text)))
        readings = {way: found for way in sorted(self.ways) if (found := number_in(text, way)) is not None}
        return readings["."] if self.plain and "." in readings else self._one_of(text, readings)

    def _one_of(self, text: str, readings: Mapping[str, str]) -> str:
        """The only reading, or the one that a person chooses for the whole column; else the text as it is."""
        values = dict.fromkeys(readings.values())
        if len(values) > 1 and can_ask():
            asked = _("{text}: which is it?").format(text=f"{self.name}: {text}")
            options = list(readings.values()) if self.kind == "date" else Unranked(readings.values())
            way = list(readings)[choose(f"{asked} {_('The answer applies to the whole column.')}", options)]
            self.ways = {way}
            return readings[way]
        return next(iter(values)) if len(values) == 1 else text

    def is_span(self, text: str) -> bool:
        """Whether a value is a range of dates. Only its start is read."""
        return bool(self.spans) and _SPAN.fullmatch(text) is not None

    def _begins(self, text: str) -> str:
        """When it began, where that is followed by when it ended."""
        if (span := _SPAN.fullmatch(text)) is None:
            return text
        found = moments(text)
        if self.spans is None and len(found) > 1 and can_ask():
            asked = _("{text}: which is it?").format(text=f"{self.name}: {text}")
            self.spans = choose(f"{asked} {_('The answer applies to the whole column.')}", found) == 0
        return span[1] if self.spans else found[-1] if found and self.spans is False else text

    def _days(self, text: str) -> dict[str, str]:
        slashed = _SLASHED.fullmatch(text)
        if slashed is None:
            return {}
        one, _mark, two, year, rest = slashed.groups()
        days = {"dmy": (two, one), "mdy": (one, two)}
        return {
            way: f"{year}-{int(month):02}-{int(day):02}{rest}"
            for way, (month, day) in days.items()
            if way in self.ways and 1 <= int(month) <= 12 and 1 <= int(day) <= 31
        }


def is_total(cells: Sequence[str], width: int) -> bool:
    """Whether a row is a total: it has a label that says so, and otherwise only numbers."""
    filled = [cleaned(cell) for cell in cells if cell.strip()]
    numbers = [cell for cell in filled if any(number_in(cell, mark) is not None for mark in _WRITTEN)]
    words = [cell for cell in filled if cell not in numbers]
    if len(words) == 1 and numbers:
        return _TOTAL.match(words[0]) is not None and len(filled) < max(3, width)
    return False


_TOTAL: Final = re.compile(r"(?:итого|всего|жами|jami|hammasi|total|sum|summa|сумма)\b[^\d]{0,24}$", re.IGNORECASE)
