"""Settles the unit of an amount for which a cell's format, or a heading, names one besides the header."""

from collections.abc import Sequence

from keys.errors import UsageError
from ledger.records.field_values import decimal
from ledger.records.seized_items import GRAMS
from node.app.core.interaction import Unranked, choose
from node.app.forms.amount_phrases import split_name_qualifiers
from node.app.forms.amounts import multiplied
from node.app.forms.drug_forms import NEVER_IN_TABLETS, form_of, may_count_packages
from node.app.forms.parse_values import has_unknown_remark
from node.app.forms.substances import known_substance
from node.app.tables.headers.header_names import unit_named
from node.app.tables.read_workbook import FormattedNumber
from node.app.tables.rows.header_columns import HeaderColumns
from node.app.tables.rows.row_fields import TO_BE_FIXED, FieldPlan, cell_at
from node.app.tables.rows.row_sorter import RowSorter
from node.app.tables.workbooks.layout import SCALED, cell_name
from node.text.i18n import _
from protocol.codec import Value


class UnitChecker:
    """Checks the units of one table, whose headings `sorter` has found."""

    def __init__(self, sorter: RowSorter) -> None:
        self._sorter = sorter
        self._answers: dict[tuple[object, ...], str] = {}

    def check(self, fields: dict[str, Value], cells: Sequence[str], line: int, columns: HeaderColumns) -> None:
        """Give each item the unit of its cell's format. If two units disagree, ask; or else raise UsageError."""
        items = fields["items"]
        for amount, _substance, unit in columns.items:
            number = amount.item_index
            drug = items[number] if isinstance(items, list) and number < len(items) else None
            if not isinstance(drug, dict) or "amount" not in drug:
                continue
            cell, given_unit = cell_at(cells, amount.indexes[0]), unit_named(str(drug.get("unit", "")))
            if amount.factor == 1 and not any(map(str.isalpha, cell)):
                self._apply_heading_factor(drug, line, number)
            if amount.grams:
                _check_kilograms_and_grams(amount, amount.grams, cells, line)
            elif isinstance(cell, FormattedNumber):
                cell_unit = unit_named(cell.word) or cell.word
                if given_unit not in ("", cell_unit):
                    question = _format_conflict(cell_name(line, amount.indexes[0]), cell.word, given_unit)
                    cell_unit = self._ask((columns, number), question, cell_unit, given_unit)
                drug["unit"] = cell_unit
            elif given_unit in GRAMS and not unit.indexes and not any(map(str.isalpha, cell)):
                self._apply_heading_unit(drug, line, number, given_unit)

    def _apply_heading_unit(self, drug: dict[str, Value], line: int, number: int, column_unit: str) -> None:
        """Ask which unit is meant if the heading above a row names another one than its column."""
        heading_line, stated = self._sorter.unit_above(line)
        if stated not in ("", column_unit):
            question = _("line {line} says {stated}, but the column is in {unit}.").format(
                line=heading_line, stated=_(stated), unit=_(column_unit)
            )
            drug["unit"] = self._ask((heading_line, number), question, stated, column_unit)

    def _apply_heading_factor(self, drug: dict[str, Value], line: int, number: int) -> None:
        """Ask whether the factor in the heading above a row applies to its column, and multiply if it does."""
        heading_line, factor = self._sorter.factor_above(line)
        if factor == 1:
            return
        conflict = _("line {line} says that amounts are in units of {factor}, but the column does not.")
        options = "× 1", f"× {factor}"
        if self._ask((heading_line, number), conflict.format(line=heading_line, factor=factor), *options) != options[0]:
            amount = str(drug["amount"])
            drug["amount"] = f"{amount} {options[1]}" if decimal(amount) is None else multiplied(amount, factor)

    def _ask(self, place: tuple[object, int], conflict: str, *units: str) -> str:
        """Return the unit that the person chooses, once for each column or heading."""
        if (key := (*place, *units)) not in self._answers:
            self._answers[key] = units[choose(f"{conflict} {_('Which unit is meant?')}", Unranked(map(_, units)))]
        return self._answers[key]


def doubt_pieces(fields: dict[str, Value], columns: HeaderColumns) -> None:
    """Give back the header's «шт.» to each item that may not be tablets, so that it is read as if it were typed."""
    items = fields["items"]
    for number, word in columns.items_in_pieces.items():
        drug = items[number] if isinstance(items, list) and number < len(items) else None
        if isinstance(drug, dict) and drug.get("unit") == "tablet":
            form = form_of(str(drug.get("form", "")))
            name = split_name_qualifiers(str(drug.get("substance"))).text
            is_other_drug = form != "tablet" and known_substance(name) in NEVER_IN_TABLETS
            may_be_packs = may_count_packages(f"{name} {drug.get('form')}") or has_unknown_remark(name)
            if is_other_drug or may_be_packs or form not in (None, "tablet", "unspecified"):
                drug["unit"] = word


def _check_kilograms_and_grams(kilograms: FieldPlan, grams: FieldPlan, cells: Sequence[str], line: int) -> None:
    """Raise UsageError if one of the two cells of a weight is shown in another unit than its column has."""
    for index, expected in ((kilograms.indexes[0], "kg"), (grams.indexes[0], "g")):
        cell = cell_at(cells, index)
        if isinstance(cell, FormattedNumber) and unit_named(cell.word) != expected:
            raise UsageError(_format_conflict(cell_name(line, index), cell.word, expected))


def _format_conflict(cell: str, word: str, unit: str) -> str:
    text = _("cell {cell} is shown in «{word}», but its column is in {unit}.")
    return text.format(cell=cell, word=word, unit=_(unit))


def with_format_words(cells: list[str], columns: HeaderColumns) -> list[str]:
    """Return a row's cells with the words of their amounts' formats, which a table of refused rows must keep."""
    saved = [*cells]
    for index, cell in enumerate(cells):
        if isinstance(cell, FormattedNumber) and index in columns.of_items:
            saved[index] = TO_BE_FIXED + cell if cell.word == SCALED else f"{cell} {cell.word}"
    return saved
