"""Finds the cells whose look says something else than their text."""

from collections.abc import Iterator

from node.app.tables.rows.header_columns import HeaderColumns
from node.app.tables.rows.row_fields import cell_at
from node.app.tables.rows.row_words import is_ditto
from node.app.tables.rows.shown_cells import ShownRow, StruckText
from node.app.tables.workbooks.layout import SheetLayout, cell_name
from node.text.i18n import _


def find_misleading_cells(shown: ShownRow, columns: HeaderColumns, layout: SheetLayout) -> Iterator[tuple[int, str]]:
    """Yield the column of each such cell that the map reads, and what to do about it."""
    wide_cells = layout.wide_cells.get(shown.row.line, {})
    for index, cell in enumerate(shown.cells):
        if isinstance(cell, StruckText):
            text = _("cell {cell} has text that is struck out or raised; delete what does not count")
        elif index in wide_cells and sum(index <= anchor <= wide_cells[index] for anchor in columns.anchors) > 1:
            text = _("cell {cell} is merged across several columns; put its value into one of them")
        elif (
            index in columns.anchors
            and is_ditto(cell_at(shown.row.cells, index))
            and _adds_only_suspect(shown, columns)
        ):
            text = _("cell {cell} repeats the amount above for another person; join the rows, or write the amount")
        else:
            continue
        if (index in columns.read or index in columns.own) and cell.strip():
            yield index, text.format(cell=cell_name(shown.row.line, index))


def _adds_only_suspect(shown: ShownRow, columns: HeaderColumns) -> bool:
    texts = {index: cell_at(shown.row.cells, index) for index in columns.read}
    own_columns = {index for index, text in texts.items() if text and not is_ditto(text)}
    names_somebody = not own_columns.isdisjoint(columns.of_field("suspects"))
    return names_somebody and own_columns.isdisjoint(columns.of_field("seized_at", "items", "place", "region"))
