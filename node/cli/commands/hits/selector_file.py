"""Reads the file of `hamkor hit --file`: a text or a table, in any format and encoding that can be imported."""

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import islice
from pathlib import Path
from typing import Final

from keys.errors import UsageError
from ledger.hits.forms import read_selectors
from node.app.core.file_input import read_file
from node.app.tables.sheet import Row, is_workbook, sheet_of
from node.cli.terminal.output import note
from node.system.encodings import encoding_of
from node.text.i18n import _
from protocol.hit import Selector

_BYTES_MAX: Final = 4 * 1024 * 1024
_ROWS_MAX: Final = 10_000


def read_selector_file(path: Path, column: str | None) -> list[Selector]:
    """Return the selectors in the rows below the headings. Raises UsageError naming the first row that has none."""
    with _copy_to_memory(path) as copy:
        if not is_workbook(copy) and encoding_of(iter([copy.read_bytes()])) is None:
            raise UsageError("{file} cannot be read as text or as a table; save it as UTF-8", file=path)
        rows = list(islice(sheet_of(copy, str(path)).rows(), _ROWS_MAX + 1))
    if len(rows) > _ROWS_MAX:
        raise UsageError("{file} has more than {most} rows; nothing was asked", file=path, most=_ROWS_MAX)
    index, start = _locate_column(path, rows, column)
    if start and column is None:
        note(_("skipped as a heading: {text}").format(text=" / ".join(map(_join_cells, rows[:start]))[:200]))
    selectors = []
    for row in rows[start:]:
        try:
            selectors += _read_row(row, index)
        except UsageError as error:
            raise UsageError(
                "{file}, line {line}: {why}; nothing was asked", file=path, line=row.line, why=error.told
            ) from None
    if not selectors:
        raise UsageError("{file} contains nothing to ask about", file=path)
    return selectors


def _read_row(row: Row, index: int) -> list[Selector]:
    """Return the selectors in the cell at `index`: none if it is empty, and all readings of an unclear name."""
    if row.problem:
        raise UsageError(row.problem)
    return [selector for cell in row.cells[index : index + 1] if cell.strip() for selector in read_selectors(cell)]


def _locate_column(path: Path, rows: list[Row], column: str | None) -> tuple[int, int]:
    """Return the index of the column to read, and the number of heading rows.

    The headings end at the row that names `column`, or else before the first row that contains a digit.
    """
    start = next(
        (position for position, row in enumerate(rows) if row.problem or any(map(str.isdigit, _join_cells(row)))),
        len(rows),
    )
    for position, row in enumerate(rows if column else ()):
        names = [cell.strip().casefold() for cell in row.cells]
        if column and not column.isdecimal() and names.count(column.casefold()) == 1:
            return names.index(column.casefold()), position + 1
    filled_columns = {position for row in rows[start:] for position, cell in enumerate(row.cells) if cell.strip()}
    if not filled_columns or (column is None and len(filled_columns) == 1):
        return min(filled_columns, default=0), start
    if column is not None and column.isdecimal() and len(column) < 6 and int(column) - 1 in filled_columns:
        return int(column) - 1, start
    raise UsageError(
        "choose a column of {file} with --column, by its heading or number. The first row is: {row}",
        file=path,
        row=_join_cells(rows[max(0, start - 1)])[:200],
    )


def _join_cells(row: Row) -> str:
    return " | ".join(filter(None, map(str.strip, row.cells)))


@contextmanager
def _copy_to_memory(path: Path) -> Iterator[Path]:
    """Yield the path of an in-memory copy of the file, which can be read several times even if the file is a pipe."""
    raw = read_file(path, _BYTES_MAX, "a list") if path != Path("-") else sys.stdin.buffer.read(_BYTES_MAX + 1)
    if len(raw) > _BYTES_MAX:
        raise UsageError("{file} has more than {most} rows; nothing was asked", file=path, most=_ROWS_MAX)
    with os.fdopen(os.memfd_create("list"), "wb") as file:
        file.write(raw)
        file.flush()
        yield Path(f"/proc/self/fd/{file.fileno()}")
