"""Gives the rows of a workbook the cells that its author sees: error texts, and the values of merged cells."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from node.app.tables.sheet import Row
from node.app.tables.workbooks.layout import SheetLayout


class ShownRow(NamedTuple):
    """A row with its cells as they are shown. `row` has them as they are stored, which is what identifies it."""

    row: Row
    cells: list[str]
    merged_columns: frozenset[int] = frozenset()  # whose cells continue one from a row above


def shown_rows(rows: Iterable[Row], layout: SheetLayout) -> Iterator[ShownRow]:
    """Yield these rows as they are shown. A merged cell counts only if it begins in one of them, not in the header."""
    if not (layout.errors or layout.merges):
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
        for column, text in restored.items():
            cells[column] = text
        yield ShownRow(row, cells, frozenset(open_merges))
        for column, last_line in starts.get(row.line, ()):
            if column < len(cells):
                open_merges[column] = (last_line, cells[column])
