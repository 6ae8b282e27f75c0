"""Adds up the amounts of a table while it is read, in order to recognise its totals and to check them.

These sums are evidence only, and are never signed. So they are floats, and a number is read in its likeliest way.
"""

import re
from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from typing import Final, NamedTuple

from ledger.records.seized_items import GRAMS
from node.app.forms.amount_phrases import split_amount_qualifiers
from node.app.forms.amounts import merge_two_units
from node.app.forms.substances import known_substance
from node.app.tables.column_formats import number_in
from node.app.tables.headers.header_names import unit_named
from node.app.tables.read_workbook import FormattedNumber, NumberCell
from node.app.tables.rows.header_columns import HeaderColumns
from node.app.tables.rows.row_fields import cell_at
from node.app.tables.rows.row_words import has_digit

_AMOUNT: Final = re.compile(r"(\d[\d ',.\u202f]{0,30}?) ?(?:([^\W\d]{1,12})\.?)?")
_SIMPLE: Final = re.compile(r"\d{1,12}(?:[.,]\d\d?)?", re.ASCII)  # as most amounts are written; a shortcut
_GRAMS: Final = {unit: float(grams) for unit, grams in GRAMS.items()}
_MARKS_MAX: Final = 100  # a month has about thirty subtotals, and as many headings
_RECENT_MARKS: Final = 3
_KINDS_MAX: Final = 200  # of drugs and units that are added up apart
_NAME_CHARS_MAX: Final = 200
_RELATIVE_ERROR: Final = 1e-9
_unit_named: Final = lru_cache(256)(unit_named)


class Amount(NamedTuple):
    """A number in a row. `drug` and `unit` are "" if the row does not say them."""

    value: float
    drug: str
    unit: str
    digits: str  # as written, with a decimal point


class SumComparison(NamedTuple):
    """How a row's numbers compare with the rows above it, from the place where they agree best."""

    row_count: int
    is_whole: bool  # those are all rows of the table
    differences: list[tuple[Amount, float]]  # each with our sum


class _Mark(NamedTuple):
    """The sums at a place from which a total may count: a header, a heading, another total, or a new day."""

    row_count: int
    sums: Mapping[tuple[str, str], float]


def amounts_in(cells: Sequence[str], columns: HeaderColumns, mark: str) -> list[Amount]:
    """Return the amounts in a row. `mark` is the table's decimal separator, or "" if that is not known."""
    amounts = []
    for amount, substance, unit in columns.items:
        cell = cell_at(cells, amount.indexes[0])
        digits, own_unit = _number(cell, mark)
        if amount.grams and (grams := _number(cell_at(cells, amount.grams.indexes[0]), mark)[0]):
            is_repeated = abs(float(digits or 0) * 1000 - float(grams)) < 1
            digits = digits if is_repeated and digits else f"{float(digits or 0) + float(grams) / 1000:.3f}"
        if digits:
            drug, word = (
                cell_at(cells, plan.indexes[0]) if plan.indexes else plan.source.value for plan in (substance, unit)
            )
            word = cell.word if isinstance(cell, FormattedNumber) else own_unit or word
            drug = listed_drug(drug[:_NAME_CHARS_MAX]) or drug[:_NAME_CHARS_MAX].casefold()
            amounts.append(Amount(float(digits), drug, _unit_named(word[:20]), digits))
    return amounts


def _number(cell: str, mark: str) -> tuple[str, str]:
    """Return the number in a cell and the word after it; ("", "") if it has none."""
    if isinstance(cell, NumberCell):
        return cell, ""
    if _SIMPLE.fullmatch(cell):
        return cell.replace(",", "."), ""
    match = _AMOUNT.fullmatch(cell)
    if match is None and has_digit(cell):  # «ок. 100», «1 кг 200 г»
        match = _AMOUNT.fullmatch(merge_two_units(split_amount_qualifiers(cell[:40]).text)[0])
    if match is None:
        return "", ""
    for separator in (mark, ".", ",") if mark else (",", ".") if "." not in cell else (".", ","):
        if digits := number_in(match[1], separator):
            return digits, match[2] or ""
    return "", ""


listed_drug: Final = lru_cache(1024)(known_substance)


class RunningSums:
    """The sums by drug and unit of the rows so far."""

    def __init__(self) -> None:
        self.row_count = 0
        self._sums: dict[tuple[str, str], float] = {}
        self._start = self._table = self._day = _Mark(0, {})
        self._marks: deque[_Mark] = deque(maxlen=_MARKS_MAX)

    def add(self, amounts: Iterable[Amount]) -> None:
        self.row_count += 1
        sums = self._sums
        for value, drug, unit, _digits in amounts:
            kind = (drug, unit) if len(sums) < _KINDS_MAX or (drug, unit) in sums else ("?", unit * (unit in _GRAMS))
            sums[kind] = sums.get(kind, 0) + value

    def has_drug(self, drug: str) -> bool:
        return any(drug == name for name, _unit in self._sums)

    def mark(self, *, is_new_table: bool = False) -> None:
        """Note that a later total may count from here."""
        if not self._marks or self._marks[-1].row_count < self.row_count:
            self._marks.append(_Mark(self.row_count, dict(self._sums)))
        if is_new_table:
            self._table = self._marks[-1]

    def mark_day(self) -> None:
        self._day = _Mark(self.row_count, dict(self._sums))

    def compare(self, amounts: Sequence[Amount], *, is_total: bool) -> SumComparison | None:
        """Compare a row's amounts with the rows above; None if there are none. The unit "rows" counts them.

        A row that `is_total` for sure may be rounded, and may count from far above.
        """
        marks = [self._table, self._start, self._day, *list(self._marks)[0 if is_total else -_RECENT_MARKS :]]
        best: tuple[float, SumComparison] | None = None
        for mark in (mark for mark in marks if mark.row_count < self.row_count):
            pairs = [(amount, self._sum_since(mark, amount)) for amount in amounts]
            differences = [
                (amount, computed_sum)
                for amount, computed_sum in pairs
                if abs(amount.value - computed_sum)
                > _RELATIVE_ERROR * (1 + computed_sum) + is_total * _rounding(amount)
            ]
            comparison = SumComparison(self.row_count - mark.row_count, mark in (self._table, self._start), differences)
            if not differences:
                return comparison
            distance = sum(
                abs(amount.value - computed_sum) / (abs(amount.value) + abs(computed_sum))
                for amount, computed_sum in differences
            )
            if best is None or distance < best[0]:
                best = distance, comparison
        return best[1] if best else None

    def _sum_since(self, mark: _Mark, amount: Amount) -> float:
        """Return our sum for one number of a total. If that has no unit, take the one in which it comes closest."""
        if amount.unit == "rows":
            return self.row_count - mark.row_count
        parts = [
            (unit, value - mark.sums.get((drug, unit), 0))
            for (drug, unit), value in self._sums.items()
            if amount.drug in ("", drug)
        ]
        grams = sum(value * _GRAMS[unit] for unit, value in parts if unit in _GRAMS)
        if amount.unit in _GRAMS:
            return grams / _GRAMS[amount.unit] + sum(value for unit, value in parts if not unit)
        plain = sum(value for unit, value in parts if not amount.unit or unit in ("", amount.unit))
        return plain if amount.unit else min(plain, grams, grams / 1000, key=lambda ours: abs(ours - amount.value))


def _rounding(amount: Amount) -> float:
    """Return half of a number's last digit."""
    return 0.5 / 10.0 ** min(9, len(amount.digits.partition(".")[2]))
