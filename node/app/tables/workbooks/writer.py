"""Writes xlsx workbooks with one sheet, with XlsxWriter."""

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager
from datetime import datetime
from decimal import Decimal
from itertools import count
from pathlib import Path
from shutil import copyfileobj
from typing import IO, Any, Final, NamedTuple

lazy import xlsxwriter

from keys.errors import UsageError
from keys.files import secret_folder
from node.app.tables.cells import Cell, would_change

_LINES_MAX: Final = 1_048_576
_COLUMNS_MAX: Final = 16_384
_CELL_UNITS_MAX: Final = 32_767  # of UTF-16
# XlsxWriter takes "<r>" for its own markup, and Excel "_x0041_" for a code. Split into two runs, each is text.
_WITHIN_MARKUP: Final = re.compile(r"(?<=^<)(?=r>)|(?<=_)(?=x[0-9a-fA-F]{4})")
_NAME_WIDTH_CHARS: Final = 44
_NUMBER_WIDTH_CHARS: Final = 18


class SheetLine(NamedTuple):
    cells: Sequence[str | int | Decimal]
    is_heading: bool = False


def write_small_workbook(lines: Sequence[SheetLine], out: IO[bytes]) -> None:
    """Write a sheet for people to read, with names in its first column and bold headings. It is built in memory."""
    with xlsxwriter.Workbook(out, {"in_memory": True}) as book:
        sheet, bold = book.add_worksheet("hamkor"), book.add_format({"bold": True})
        sheet.set_column(0, 0, _NAME_WIDTH_CHARS)
        sheet.set_column(1, max(len(line.cells) for line in lines), _NUMBER_WIDTH_CHARS)
        for number, line in enumerate(lines):
            for column, cell in enumerate(line.cells):
                style = bold if line.is_heading else book.formats[0]
                if isinstance(cell, str):
                    _write_text(sheet, number, column, cell, style)
                else:
                    sheet.write_number(number, column, cell, style)


@contextmanager
def open_workbook_writer(out: IO[bytes], folder: Path) -> Iterator[Callable[[Sequence[Cell]], None]]:
    """Yield a function that appends a row to a new workbook, which is written to `out` when the block ends.

    Until then the rows are in temporary files within `folder`. Raises OSError if the disk fails. The function raises
    UsageError if a row does not fit into a sheet, and then nothing is written.
    """
    with secret_folder(folder) as temporary:
        book = xlsxwriter.Workbook(
            temporary / "book.xlsx", {"constant_memory": True, "tmpdir": temporary, "use_zip64": True}
        )
        sheet, lines = book.add_worksheet("hamkor"), count()
        sheet.freeze_panes(1, 0)
        as_date, as_text = (book.add_format({"num_format": code}) for code in ("yyyy-mm-dd hh:mm", "@"))

        def append(cells: Sequence[Cell]) -> None:
            line = next(lines)
            if line >= _LINES_MAX or len(cells) > _COLUMNS_MAX or any(map(_is_too_long, cells)):
                raise UsageError("row {line} is too large for xlsx; export to a .csv file instead", line=line + 1)
            for column, cell in enumerate(cells):
                if isinstance(cell, datetime):
                    sheet.write_datetime(line, column, cell, as_date)
                elif not isinstance(cell, str):
                    sheet.write_number(line, column, cell)
                elif cell:  # the format keeps 0045 a text when somebody edits the cell
                    _write_text(sheet, line, column, cell, as_text if would_change(cell) else book.formats[0])

        with closing(sheet.row_data_fh):  # the library closes it only if it gets as far as writing
            yield append
            try:
                book.close()
            except xlsxwriter.exceptions.FileCreateError as error:
                raise error.args[0] from None
        with (temporary / "book.xlsx").open("rb") as workbook:
            copyfileobj(workbook, out)


def _is_too_long(cell: Cell) -> bool:
    return isinstance(cell, str) and len(cell.encode("utf-16-le")) > 2 * _CELL_UNITS_MAX


def _write_text(sheet: Any, line: int, column: int, text: str, style: Any) -> None:
    if len(runs := _WITHIN_MARKUP.split(text)) == 1:
        sheet.write_string(line, column, text, style)
    else:
        sheet.write_rich_string(line, column, *(part for run in runs for part in (style, run)), style)
