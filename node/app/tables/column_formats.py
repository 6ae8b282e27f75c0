"""Detects a column's format: the one style of numbers, or order of dates, that fits all its values.

The whole column is examined before any of its values is read. `1,200` beside `24,350.5` is 1200, and `03/04/2026`
beside `13/04/2026` is the third of April. But `0,5` alone does not make thousands of `2.345`, nor `0.5` of `2,345`,
since people mix the two separators. If two formats fit and give different values, the person is asked once for the
column. If nobody can be asked, the value stays as it is, and is later refused with both readings.
A workbook's number cells have no format: they neither follow that of the text cells, nor help to detect it.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Final

from keys.errors import UsageError
from keys.patterns import PLAIN_DECIMAL
from ledger.search.language.moments import moments
from node.app.core.interaction import Unranked, can_ask, choose
from node.app.forms.amounts import LIKE_THOUSANDS
from node.app.tables.cell_question import CellQuestion
from node.app.tables.cells import unguard_cell
from node.app.tables.read_workbook import NumberCell
from node.text.i18n import _
from node.text.labels import amount_text
from protocol.zone import ZONE_SUFFIX

ORDERS: Final = ("dmy", "mdy")
NO_NUMBER: Final = (  # in place of a plate or a serial number
    "б/н", "б\\н", "б.н.", "б/н.", "бн", "б/номера", "без номера", "без номеров", "без гос. номера", "без госномера",
    "b/n", "raqamsiz", "рақамсиз", "no plate", "no plates",
)  # fmt: skip
_EMPTY: Final = frozenset((
    "-", "--", "—", "–", "?", "n/a", "#n/a", "null", "none", "нет", "нет данных", "не имеется", "отсутствует", "yo‘q",
    "yo'q", "yo`q", "yoʻq", "yo’q", "yoq", "йўқ", "неизвестно", "не известно", "неизвестен", "не установлен",
    "не установлены", "не установлено", "noma’lum", "noma'lum", "noma‘lum", "nomalum", "aniqlanmagan", "номаълум",
    "#н/д", "unknown", "not known", "not available", "data not available", "not applicable", *NO_NUMBER,
    "йук", "не имеет", "аниқланмаган", "аникланмаган",
))  # fmt: skip
_EMPTY_CHARS_MAX: Final = max(map(len, _EMPTY))
_SPACES: Final = re.compile(r"[ '’\u00a0\u202f\u2009]")
_ONE_READING: Final = re.compile(r"\d+([.,])\d{1,2}")  # as most amounts are written; a shortcut
_PLAIN_DATE: Final = re.compile(r"\d\d\.\d\d\.\d{4}(?: \d\d:\d\d)?|\d{4}-\d\d-\d\d(?: \d\d:\d\d(?::\d\d)?)?")
_NUMBER_BY_SEPARATOR: Final = {
    ".": re.compile(r"-?(?:\d+|[1-9]\d{0,2}(?:[, '’\u00a0\u202f\u2009]\d{3})+)(?:\.\d+)?"),
    ",": re.compile(r"-?(?:\d+|[1-9]\d{0,2}(?:[. '’\u00a0\u202f\u2009]\d{3})+)(?:,\d+)?"),
}
_SLASHED_DATE: Final = re.compile(r"(\d{1,2})([/-])(\d{1,2})\2(\d{4})(?!\d)(.*)", re.DOTALL)
_SPAN: Final = re.compile(r"(.*[ ,]\d{1,2}:\d{2}) ?([-\u2013\u2014]) ?(\d{1,2}):\d{2}", re.DOTALL)
_OWN_ZONE_HOURS: Final = int(ZONE_SUFFIX.partition(":")[0])
_OTHER_ZONE: Final = re.compile(rf"\b(?:(?:utc|gmt)\b(?! ?\+ ?0?{_OWN_ZONE_HOURS}\b)|мск\b|моск|msk\b)", re.I)
_ENDS_WITH_CLOCK: Final = re.compile(r"[ T]\d\d?:\d\d(?::\d\d)?$")
_WEST_HOURS_MAX: Final = 12  # the most that a time zone is behind UTC
_SCIENTIFIC: Final = re.compile(r"\d([.,]\d+)?E[+-]?\d+", re.IGNORECASE)  # a number that was too wide for its column
_SMALL_FLOAT: Final = re.compile(r"\d(\.\d{1,17})?e-0\d", re.ASCII)  # as programs write it, with all its digits
_CLOCK_NUMBER: Final = re.compile(r"(2[0-3]|[01]?\d)(?:[.,]([0-5]\d?)|([0-5]\d))?", re.ASCII)
_SERIAL_DATE: Final = re.compile(r"[1-9]\d{4}([.,]\d+)?")  # days since 1900, or since 1904


def cleaned(text: str) -> str:
    """Return a cell without surrounding spaces, and without the guard that keeps it from being run as a formula."""
    if isinstance(text, NumberCell):
        return text
    text = text.replace("\u00a0", " ").strip(" \t\r\n\ufeff\u200b")
    return unguard_cell(text) if "'" in text or "=" in text else text


def same_name(name: str) -> str:
    """Normalise a column's name for comparison."""
    return " ".join(cleaned(name).casefold().split())


def is_empty(text: str) -> bool:
    """Return whether a cell is empty, or is a placeholder such as "-" or "unknown"."""
    return not text or (len(text) <= _EMPTY_CHARS_MAX and not text[-1].isdigit() and text.casefold() in _EMPTY)


def number_in(text: str, mark: str) -> str | None:
    """Parse a number whose decimal separator is `mark`; None if the text does not fit.

    >>> number_in("1,200", "."), number_in("1,200", ","), number_in("1 250,5", ".")
    ('1200', '1.200', None)
    """
    if _NUMBER_BY_SEPARATOR[mark].fullmatch(text) is None:
        return None
    plain = _SPACES.sub("", text)
    return plain.replace(",", "") if mark == "." else plain.replace(".", "").replace(",", ".")


@dataclass(slots=True)
class Column:
    """The format of a column of numbers or dates, which is narrowed down as its values are seen."""

    name: str
    kind: str  # "number" or "date"
    said: str = ""  # the decimal separator or date order that the map gives, if any
    ways: set[str] = field(default_factory=set)  # the separators or orders that fit all values so far
    plain: bool = True  # all numbers so far are written as a program writes them
    spans: bool | None = None  # "10:00-12:00" means from ten to twelve, not a time zone; None: not known yet
    has_thousands: bool = False  # a value such as "1.250,5" has shown that the other separator marks thousands
    is_undecided: bool = False  # a value such as 1.250 was read as a program means it, and no other value decides
    counts_thousands: bool | None = None  # the answer about such a value of tablets or grams; None: not asked yet
    chosen_mark: str = ""  # the decimal separator that follows from a person's answer about a number, if any
    names_other_zone: bool = False

    def __post_init__(self) -> None:
        """Start with every format, unless the map gives one."""
        all_formats = {".", ","} if self.kind == "number" else set(ORDERS)
        self.ways = {self.said} if self.said else all_formats
        self.names_other_zone = _OTHER_ZONE.search(self.name) is not None

    def see(self, text: str) -> None:
        """Drop the formats that do not fit this value. A value that fits no format is ignored."""
        if self.kind == "number":
            if text.isdigit() or isinstance(text, NumberCell) or _SMALL_FLOAT.fullmatch(text):
                return
            if simple := _ONE_READING.fullmatch(text):
                fitting_formats = {simple[1]}
            else:
                fitting_formats = {mark for mark in _NUMBER_BY_SEPARATOR if number_in(text, mark) is not None}
                self.has_thousands |= len(fitting_formats) == 1 and bool(
                    {".", ","}.intersection(text) - fitting_formats
                )
            self.plain = self.plain and PLAIN_DECIMAL.fullmatch(text) is not None
        else:
            if _PLAIN_DATE.fullmatch(text):
                return
            if (span := _SPAN.fullmatch(text)) and (span[2] != "-" or int(span[3]) > _WEST_HOURS_MAX):
                self.spans = True
            slashed = _SLASHED_DATE.fullmatch(text)
            months = (("dmy", slashed[3]), ("mdy", slashed[1])) if slashed else ()
            fitting_formats = {order for order, month in months if 1 <= int(month) <= 12}
        if fitting_formats and not self.said:
            self.ways &= fitting_formats

    def read(self, text: str) -> str:
        """Return a value in its unambiguous form, or the unchanged text if that cannot be determined.

        Raises UsageError if a spreadsheet has altered the value beyond recovery.
        """
        return self._read_date(text) if self.kind == "date" else self._read_number(text)

    def _read_date(self, text: str) -> str:
        if self.names_other_zone and _ENDS_WITH_CLOCK.search(text):
            raise UsageError(
                "{text}: column {column} names another time zone; give local times, or times such as {example}",
                text=text[:40],
                column=self.name,
                example="2026-03-14T22:40:00+03:00",
            )
        if _PLAIN_DATE.fullmatch(text):
            return text
        if _SCIENTIFIC.fullmatch(text):
            raise _shortened_number_error(text)
        if _SERIAL_DATE.fullmatch(text):
            raise UsageError(
                "{text}: this is a spreadsheet's day number; format the column as a date and save the table again",
                text=text,
            )
        return self._start_of_span(self._choose_reading(text, self._date_readings(text)))

    def _read_number(self, text: str) -> str:
        if isinstance(text, NumberCell):
            return str(text)
        if (simple := _ONE_READING.fullmatch(text)) and simple[1] in self.ways:
            return text.replace(",", ".")
        if _SCIENTIFIC.fullmatch(text):
            if not _SMALL_FLOAT.fullmatch(text):
                raise _shortened_number_error(text)
            return f"{Decimal(text):f}"
        has_two_readings = LIKE_THOUSANDS.fullmatch(text.replace(",", ".")) is not None
        has_other_separator = len(self.ways) == 1 and self.ways.isdisjoint(text)
        if has_two_readings and has_other_separator and not (self.said or self.has_thousands):
            return self._ask_about_separator(text)
        readings = {mark: number for mark in sorted(self.ways) if (number := number_in(text, mark)) is not None}
        number = readings["."] if self.plain and "." in readings else self._choose_reading(text, readings)
        self.is_undecided |= has_two_readings and len(self.ways) != 1
        return number

    def spell_out(self, text: str) -> str | None:
        """Return a cell as it must be written to mean the same without its column; None if that puts it in doubt."""
        if self.kind == "date":
            if len(self.ways) == 1:
                return next(iter(self._date_readings(text).values()), text)
            return None if not self.ways and _SLASHED_DATE.fullmatch(text) else text
        has_two_readings = not isinstance(text, NumberCell) and LIKE_THOUSANDS.fullmatch(text.replace(",", "."))
        if not has_two_readings or not self.ways.isdisjoint(text):
            return text
        return re.sub("[.,]", "", text) if self.ways and (self.said or self.has_thousands) else None

    def may_mean_thousands(self, number: str) -> bool:
        return self.is_undecided and LIKE_THOUSANDS.fullmatch(number) is not None

    def settle_count(self, number: str) -> str:
        """Return the count that a number such as 12.000 stands for. Raises UsageError if nobody can be asked."""
        readings = (f"{Decimal(number).normalize():f}", number.replace(".", ""))
        if self.counts_thousands is None:
            self.counts_thousands = self._ask(number, Unranked(readings)) == 1
            self.chosen_mark = "," if self.counts_thousands else "."
        return readings[self.counts_thousands]

    def _ask(self, text: str, options: Sequence[str]) -> int:
        question = _("{text}: which do you mean?").format(text=f"{self.name}: {text}")
        return choose(
            CellQuestion(f"{question} {_('The answer applies to the whole column.')}", column=self.name), options
        )

    def _ask_about_separator(self, text: str) -> str:
        """Ask whether 2.345 or 2,345 has thousands. Raises UsageError if nobody can be asked."""
        fraction = text.replace(",", ".")
        readings = (fraction, fraction.replace(".", ""))
        self.has_thousands = self._ask(text, Unranked(map(amount_text, readings))) == 1
        if not self.has_thousands:
            self.ways = {".", ","} - self.ways
        self.chosen_mark = min(self.ways)
        return readings[self.has_thousands]

    def _choose_reading(self, text: str, readings: Mapping[str, str]) -> str:
        """Return the only reading, or the one that the person chooses for the whole column; otherwise the text itself.

        `readings` has the value of the text under each format that fits.
        """
        values = dict.fromkeys(readings.values())
        if len(values) > 1 and can_ask():
            options = list(readings.values()) if self.kind == "date" else Unranked(readings.values())
            chosen_format = list(readings)[self._ask(text, options)]
            self.ways = {chosen_format}
            self.chosen_mark = chosen_format if self.kind == "number" else ""
            return readings[chosen_format]
        return next(iter(values)) if len(values) == 1 else text

    def is_span(self, text: str) -> bool:
        """Return whether a value is a range of times. Only its start is read."""
        return bool(self.spans) and _SPAN.fullmatch(text) is not None

    def _start_of_span(self, text: str) -> str:
        """Return the start of a range such as "10:00-12:00", and ask if its end may be a time zone instead.

        Any other text is returned unchanged.
        """
        if (span := _SPAN.fullmatch(text)) is None:
            return text
        readings = moments(text)
        if self.spans is None and len(readings) > 1 and can_ask():
            self.spans = self._ask(text, readings) == 0
        if self.spans:
            return span[1]
        return readings[-1] if readings and self.spans is False else text

    def _date_readings(self, text: str) -> dict[str, str]:
        """Return a date such as 03/04/2026 in ISO form, under each order of day and month that still fits."""
        slashed = _SLASHED_DATE.fullmatch(text)
        if slashed is None:
            return {}
        first, _mark, second, year, rest = slashed.groups()
        month_and_day = {"dmy": (second, first), "mdy": (first, second)}
        readings = {}
        for order, (month, day) in month_and_day.items():
            if order in self.ways and 1 <= int(month) <= 12 and 1 <= int(day) <= 31:
                readings[order] = f"{year}-{int(month):02}-{int(day):02}{rest}"
        return readings


def _shortened_number_error(text: str) -> UsageError:
    return UsageError(
        "{text}: the spreadsheet has shortened this number; make the column wider and save the table again", text=text
    )


def clock_time(text: str) -> str:
    """Return a time of day that was typed as a number, with a colon; "" if the text is no such number.

    >>> [clock_time(text) for text in ("22.4", "9,05", "22", "930", "22.75")]
    ['22:40', '9:05', '22:00', '9:30', '']
    """
    match = _CLOCK_NUMBER.fullmatch(text)
    return f"{match[1]}:{match[2] or match[3] or '':0<2}" if match else ""


def is_total_label(text: str) -> bool:
    """Return whether a text says that its row or column is a total."""
    return _TOTAL.match(text) is not None


_TOTAL: Final = re.compile(r"(?:итого|всего|жами|jami|hammasi|total|sum|summa|сумма)\b[^\d]{0,24}$", re.IGNORECASE)
