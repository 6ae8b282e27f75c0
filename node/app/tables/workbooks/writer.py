"""Writes an xlsx workbook with one sheet, row by row, in constant memory.

XlsxWriter makes the empty workbook, and this module puts the rows into its sheet, because the library takes longer to
write a row than an export takes to read its record. The cells are those that it would write; a test compares the two.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from datetime import datetime, timedelta
from decimal import Decimal
from functools import lru_cache
from io import BytesIO
from pathlib import Path
from shutil import copyfileobj
from tempfile import TemporaryFile
from typing import IO, Final, NamedTuple
from zipfile import ZIP64_LIMIT, ZIP_DEFLATED, ZipFile

from keys.errors import UsageError
from node.app.tables.cells import Cell, would_change
from node.app.tables.workbooks.layout import cell_name

_LINES_MAX: Final = 1_048_576
_COLUMNS_MAX: Final = 16_384
_CELL_UNITS_MAX: Final = 32_767  # of UTF-16
_SHEET: Final = "xl/worksheets/sheet1.xml"
_FORMATS: Final = ("yyyy-mm-dd hh:mm", "@")  # they become the styles 1 and 2
_DAY_ZERO: Final = datetime(1899, 12, 30)  # noqa: DTZ001  # a sheet has no time zones; this holds from March 1900 on
_DAY: Final = timedelta(days=1)
_COMPRESSION_LEVEL: Final = 3  # the usual 6 takes twice as long, and saves a tenth
_CACHED_TEXTS_MAX: Final = 4096
_CACHED_CHARS_MAX: Final = 48
# XML cannot hold control characters, so they are written as _x0001_. So is an underscore that would begin such a code.
_NEEDS_ESCAPE: Final = re.compile(r"[&<>_\x00-\x08\x0b-\x1f\ufffe\uffff]")
_ESCAPED: Final = re.compile(
    r"[&<>\x00-\x08\x0b-\x1f\ufffe\uffff]|_(?=x[0-9a-fA-F]{4}[_\x00-\x08\x0b-\x1f\ufffe\uffff])"
)
_ENTITIES: Final = {"&": "&amp;", "<": "&lt;", ">": "&gt;"}
_NAME_WIDTH_CHARS: Final = 44
_NUMBER_WIDTH_CHARS: Final = 18


class SheetLine(NamedTuple):
    cells: Sequence[str | int | Decimal]
    is_heading: bool = False


def write_small_workbook(lines: Sequence[SheetLine], out: IO[bytes]) -> None:
    """Write a sheet for people to read, with names in its first column and bold headings. It is built in memory."""
    import xlsxwriter  # imported late: few commands write a workbook

    with xlsxwriter.Workbook(out, {"in_memory": True}) as book:
        sheet, bold = book.add_worksheet("hamkor"), book.add_format({"bold": True})
        sheet.set_column(0, 0, _NAME_WIDTH_CHARS)
        sheet.set_column(1, max(len(line.cells) for line in lines), _NUMBER_WIDTH_CHARS)
        for number, line in enumerate(lines):
            for column, cell in enumerate(line.cells):
                write = sheet.write_string if isinstance(cell, str) else sheet.write_number
                write(number, column, cell, bold if line.is_heading else None)


@contextmanager
def open_workbook_writer(out: IO[bytes], folder: Path) -> Iterator[Callable[[Sequence[Cell]], None]]:
    """Yield a function that appends a row to a new workbook, which is written to `out` when the block ends.

    Until then the rows are in a file without a name in `folder`, so nothing is left there however this ends. Raises
    OSError if the disk fails. The function raises UsageError if a row does not fit into a sheet.
    """
    with TemporaryFile(dir=folder) as rows_file:
        rows = _SheetRows(rows_file)
        yield rows.append
        _write_workbook(out, rows_file, rows.extent())


class _SheetRows:
    """Writes rows as the XML elements that a sheet has for them."""

    def __init__(self, file: IO[bytes]) -> None:
        self._file = file
        self._line = 0
        self._cell_starts: list[str] = []  # for each column, a cell's XML up to the line's number
        self._short_text_xml = lru_cache(_CACHED_TEXTS_MAX)(self._text_xml)  # most short texts are repeated

    def append(self, cells: Sequence[Cell]) -> None:
        """Write the next row. Empty texts take no cell."""
        self._line += 1
        if self._line > _LINES_MAX or len(cells) > _COLUMNS_MAX:
            raise self._too_large_error()
        for column in range(len(self._cell_starts), len(cells)):
            self._cell_starts.append('<c r="' + cell_name(1, column).removesuffix("1"))
        line = f'{self._line}"'
        parts = [f'<row r="{line}>']
        for start, cell in zip(self._cell_starts, cells, strict=False):
            if isinstance(cell, str):
                if cell:
                    xml = self._short_text_xml(cell) if len(cell) <= _CACHED_CHARS_MAX else self._text_xml(cell)
                    parts.append(f"{start}{line}{xml}")
            elif isinstance(cell, datetime):
                parts.append(f'{start}{line} s="1"><v>{(cell - _DAY_ZERO) / _DAY:.16G}</v></c>')
            else:
                parts.append(f"{start}{line}><v>{cell:.16G}</v></c>")
        parts.append("</row>")
        self._file.write("".join(parts).encode())

    def extent(self) -> str:
        """Return the range of the rows so far, such as "A1:K20"."""
        return "A1:" + cell_name(max(self._line, 1), max(len(self._cell_starts) - 1, 0))

    def _text_xml(self, text: str) -> str:
        """Return the XML of a text cell, from the end of its position on."""
        if len(text) > _CELL_UNITS_MAX // 2 and len(text.encode("utf-16-le")) > 2 * _CELL_UNITS_MAX:
            raise self._too_large_error()
        style = ' s="2"' if would_change(text) else ""  # it keeps 0045 a text when somebody edits the cell
        if _NEEDS_ESCAPE.search(text):
            text = _ESCAPED.sub(_escape, text)
        space = ' xml:space="preserve"' if text[0].isspace() or text[-1].isspace() else ""
        return f'{style} t="inlineStr"><is><t{space}>{text}</t></is></c>'

    def _too_large_error(self) -> UsageError:
        return UsageError("row {line} is too large for xlsx; export to a .csv file instead", line=self._line)


def _escape(match: re.Match[str]) -> str:
    return _ENTITIES.get(match[0]) or f"_x{ord(match[0]):04X}_"


def _write_workbook(out: IO[bytes], rows_file: IO[bytes], extent: str) -> None:
    """Write the parts of an empty workbook, with the content of `rows_file` as the rows of its sheet."""
    parts = _make_empty_workbook()
    before_rows, after_rows = re.split(rb"(?<=<sheetData>).*(?=</sheetData>)", parts.pop(_SHEET))
    before_rows = re.sub(rb'(?<=<dimension ref=")[^"]*', extent.encode(), before_rows)
    is_large = rows_file.tell() > ZIP64_LIMIT - (1 << 20)  # Excel prefers a plain zip file
    rows_file.seek(0)
    with ZipFile(out, "w", ZIP_DEFLATED, compresslevel=_COMPRESSION_LEVEL) as workbook:
        for name, content in parts.items():
            with workbook.open(name, "w") as part:
                part.write(content)
        with workbook.open(_SHEET, "w", force_zip64=is_large) as sheet:
            sheet.write(before_rows)
            copyfileobj(rows_file, sheet)
            sheet.write(after_rows)


def _make_empty_workbook() -> dict[str, bytes]:
    """Return, by name, the parts of a workbook whose sheet has only a blank cell in each of `_FORMATS`."""
    import xlsxwriter  # imported late: few commands write a workbook

    packed = BytesIO()
    with xlsxwriter.Workbook(packed, {"in_memory": True}) as book:
        sheet = book.add_worksheet("hamkor")
        sheet.freeze_panes(1, 0)
        for column, number_format in enumerate(_FORMATS):
            sheet.write_blank(0, column, None, book.add_format({"num_format": number_format}))
    with ZipFile(packed) as workbook:
        return {name: workbook.read(name) for name in workbook.namelist()}
