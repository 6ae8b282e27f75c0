"""Gives rows the cells that its author sees: error texts, merged values, and the words of formats."""

import re
from collections.abc import Container, Iterable, Iterator, Sequence
from typing import NamedTuple

from node.app.tables.read_workbook import FormattedNumber, NumberCell
from node.app.tables.rows.row_words import is_ditto
from node.app.tables.sheet import Row
from node.app.tables.workbooks.layout import (
    DIALLING_CODE,
    PADDED_NUMBER,
    STRUCK_OR_RAISED,
    WITHOUT_DAY,
    WITHOUT_MONTH,
    SheetLayout,
    cell_name,
)
from node.text.i18n import _


class StruckText(str):
    """The text of a cell in which something is struck out or raised."""

    __slots__ = ()


class ShownRow(NamedTuple):
    """A row with its cells as they are shown. `row` has them as they are stored, which is what identifies it."""

    row: Row
    cells: list[str]
    merged_columns: frozenset[int] = frozenset()  # whose cells continue one from a row above


def shown_rows(rows: Iterable[Row], layout: SheetLayout, headers: Container[int] = ()) -> Iterator[ShownRow]:
    """Yield these rows as they are shown. A merged cell does not count if it begins in a line of `headers`."""
    if not (layout.errors or layout.merges or layout.format_words):
        yield from (ShownRow(row, row.cells) for row in rows)
        return
    starts: dict[int, list[tuple[int, int]]] = {}
    for merge in layout.merges:
        starts.setdefault(merge.first_line, []).append((merge.column, merge.last_line))
    open_merges: dict[int, tuple[int, str]] = {}  # column -> (its last line, its text)
    for row in rows:
        open_merges = {column: merge for column, merge in open_merges.items() if merge[0] >= row.line}
        restored = layout.errors.get(row.line, {}) | {column: text for column, (_last, text) in open_merges.items()}
        cells = [*row.cells, *[""] * (max(restored, default=0) + 1 - len(row.cells))]
        for column, words in layout.format_words.items():
            if row.line in words and column < len(cells):
                cells[column] = _apply_format(cells[column], words[row.line])
        for column, text in restored.items():
            cells[column] = text
        yield ShownRow(row, cells, frozenset(open_merges))
        for column, last_line in starts.get(row.line, ()) if row.line not in headers else ():
            if column < len(cells):
                open_merges[column] = (last_line, cells[column])


def _apply_format(cell: str, word: str) -> str:
    if word == STRUCK_OR_RAISED:
        return StruckText(cell)
    if word == WITHOUT_DAY:  # a spreadsheet adds the first day to a month that is typed
        return re.sub(r"^(\d{4}-\d\d)-01$", r"\1", cell)
    if word == WITHOUT_MONTH:
        return re.sub(r"^(\d{4})-\d\d-01$", r"\1", cell)
    if PADDED_NUMBER.fullmatch(word):
        return cell.zfill(len(word)) if isinstance(cell, NumberCell) and cell.isdigit() else cell
    if DIALLING_CODE.match(word):
        return word + cell if re.fullmatch(r"\d{8,10}", cell) else cell
    if isinstance(cell, NumberCell):
        cell = FormattedNumber(cell)
        cell.word = word
    return cell


def without_dittos(shown: ShownRow, above: Sequence[str]) -> ShownRow:
    """Return a row with the cells of the record `above` in place of its ditto marks. One under nothing is a problem."""
    row, cells = shown.row, list(shown.cells)
    for column, cell in enumerate(cells):
        if is_ditto(cell.strip()):
            if column < len(above) and above[column].strip() and not is_ditto(above[column].strip()):
                cells[column] = above[column]
            else:
                text = _("cell {cell} repeats the one above it, which is empty")
                row = row._replace(problem=text.format(cell=cell_name(row.line, column)))
    return ShownRow(row, cells, shown.merged_columns)
