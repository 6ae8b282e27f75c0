"""Reads a table as rows of text, whichever program saved it.

It reads CSV in the usual encodings and with the usual separators, xlsx, xls and ods, and HTML. A workbook's numbers and
dates are unambiguous, and come as `1250.5` or `2026-03-14 22:40:00`. `column_formats.py` interprets the values.
"""

import csv
import io
import os
import re
from collections import Counter, deque
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice, starmap
from pathlib import Path
from typing import BinaryIO, Final, NamedTuple, TextIO

from keys.errors import LocalError, UsageError
from keys.translatable import translatable
from node.app.tables.limits import CELL_CHARS_MAX, COLUMNS_MAX, HTML_BYTES_MAX, ROW_CHARS_MAX
from node.app.tables.read_workbook import chosen_sheet, layout_of, rows_of
from node.app.tables.workbooks.layout import BeyondLimitError, SheetLayout, long_cell_message, unreadable_error
from node.app.tables.workbooks.scan import COMPOUND_MAGIC, ZIP_MAGIC
from node.system.encodings import encoding_of
from node.text.i18n import _, noted, translate
lazy from node.app.tables.read_html import HtmlTables

_BLOCK_BYTES: Final = 1 << 20
_SEPARATORS: Final = (",", ";", "\t", "|")
_SAMPLE_ROWS: Final = 200
_MARKUP_BYTES: Final = 4096
_START: Final = rb"(?is)[\xef\xbb\xbf\xff\xfe\s]*+"
_HTML: Final = re.compile(
    _START + rb"<(?:[!?]|(?:html|head|meta|title|style|body|div|table|p|h\d|center|font|b|br)[\s>/])"
)
_OTHER_DOCUMENT: Final = re.compile(_START + rb"(?:%PDF-|\{\\rtf|MIME-Version:|<\?xml(?!.*<html))")
_CHARSET: Final = re.compile(rb"(?i)charset\s*=\s*[\"']?([\w-]{1,30})")
_EXPORT: Final = re.compile(r"\ufeff?id([,;])type\1time_ms")  # an export, whose long texts would mislead detection
_SEP: Final = re.compile(r"\ufeff?\"?sep=(.)\"?\s*")  # the line that tells Excel the separator


class Row(NamedTuple):
    """A non-empty row and its line number. `problem` says why it could not be split into cells."""

    line: int
    cells: list[str]
    problem: str = ""


class FileEnd(NamedTuple):
    """A last row without a line end. If it also lacks cells, the file has broken off."""

    line: int
    lacks_cells: bool


@dataclass(frozen=True, slots=True)
class Sheet:
    """A table in a file. `name` is the file's name, as it is shown and stored with imported records."""

    path: Path
    name: str
    encoding: str = ""  # of a CSV file
    separator: str = ""
    sheet: str = ""  # of a workbook
    two_headers: tuple[Row, ...] = ()  # (the upper row, the lower row, the row that replaces both)
    loaded: tuple[tuple[int, list[str]], ...] = ()  # the lines and cells of JSON or HTML, which is read only once
    html_layout: SheetLayout | None = None

    def rows(self) -> Iterator[Row]:
        """Return all non-empty rows; each call reads from the start. Raises UsageError or LocalError."""
        stored = rows_of(self.path, self.sheet) if self.sheet else self.loaded
        all_rows = starmap(Row, stored) if stored else _csv_rows(self)
        rows = (row for row in all_rows if row.problem or any(map(str.strip, row.cells)))
        if not self.two_headers:
            return rows
        upper, lower, joined = self.two_headers
        return (joined if row.line == upper.line else row for row in rows if row.line != lower.line)

    def find_open_end(self, header: Row) -> FileEnd | None:
        """Return the last row of a CSV file if it has no line end."""
        if self.sheet or self.loaded:
            return None
        with self.path.open("rb") as file:
            file.seek(max(0, file.seek(0, os.SEEK_END) - 4))
            if file.read().rstrip(b"\0\x1a").endswith((b"\n", b"\r")):  # UTF-16 has zeros, and DOS a mark of the end
                return None
        last = deque(self.rows(), 1)
        return FileEnd(last[0].line, len(last[0].cells) < len(header.cells)) if last else None

    @property
    def is_json(self) -> bool:
        """Whether the rows are the objects of a JSON file. All of them are data."""
        return bool(self.loaded) and self.html_layout is None

    def layout(self) -> SheetLayout:
        """Return what is hidden, merged or in error. A CSV file has none of that."""
        return layout_of(self.path, self.sheet) if self.sheet else self.html_layout or SheetLayout()


def is_workbook(path: Path) -> bool:
    """Return whether a file starts like a workbook. Other zip archives do, too."""
    return _read_start(path, 4) in (ZIP_MAGIC, COMPOUND_MAGIC)


def sheet_of(path: Path, name: str, encoding: str = "", separator: str = "", sheet: str = "") -> Sheet:
    """Open the table in a file. Settings that are not given are detected. Raises LocalError or UsageError."""
    if is_workbook(path):
        return Sheet(path, name, sheet=chosen_sheet(path, name, sheet))
    start = _read_start(path, _MARKUP_BYTES).replace(b"\0", b"")  # UTF-16 has zeros between the letters
    if _OTHER_DOCUMENT.match(start):
        raise unreadable_error(name, translatable("it is a document of another kind; save its table as xlsx or CSV"))
    if _HTML.match(start):
        return _html_sheet(path, name, encoding, start)
    try:
        with path.open("rb") as file:
            detected = encoding or encoding_of(_blocks(file, name))
    except OSError as error:
        raise LocalError("{file} cannot be read: {why}", file=name, why=error) from None
    if detected is None:
        why = translatable("the encoding is unknown; set it in the column map: [options] encoding = 'cp866'")
        if b"\0" in (start := _read_start(path, _BLOCK_BYTES)):
            line = start.count(b"\n", 0, start.index(0)) + 1
            why = translatable("line {line} has a zero byte, so this is not a text file", line=line)
        raise UsageError("{file} cannot be read as CSV: {why}", file=name, why=why)
    return Sheet(path, name, detected, separator or _detect_separator(path, detected))


def _html_sheet(path: Path, name: str, encoding: str, start: bytes) -> Sheet:
    """Read the tables of an HTML page. The encoding that it declares counts unless it is valid Unicode."""
    content, tables = _read_start(path, HTML_BYTES_MAX + 1), HtmlTables()
    if len(content) > HTML_BYTES_MAX:
        why = translatable("it is a web page of over {size} MiB; save it as xlsx or CSV", size=HTML_BYTES_MAX >> 20)
        raise unreadable_error(name, why)
    detected, declared = encoding_of([content]) or "utf-8", _CHARSET.search(start)
    is_declared = declared and not detected.startswith("utf") and not declared[1].lower().startswith(b"utf")
    encoding = encoding or (declared[1].decode() if declared and is_declared else detected)
    try:
        tables.feed(content.decode(encoding))
        tables.close()
    except (BeyondLimitError, UnicodeError, LookupError, AssertionError) as error:  # the last is for a broken "<!["
        raise unreadable_error(name, error) from None
    if not any(map(any, tables.rows)):
        why = translatable("it is a web page without a table; open it in a spreadsheet, and save it as xlsx")
        raise unreadable_error(name, why)
    return Sheet(path, name, encoding, loaded=tuple(enumerate(tables.rows, 1)), html_layout=tables.layout)


def _blocks(file: BinaryIO, name: str) -> Iterator[bytes]:
    """Yield the blocks of a text file. Raises UsageError as soon as a line is too long in any encoding."""
    line, line_bytes = 1, 0
    while block := file.read(_BLOCK_BYTES):
        line_bytes = 0 if b"\n" in block or b"\r" in block else line_bytes + len(block)
        if line_bytes > 4 * ROW_CHARS_MAX:
            raise _too_long(name, line)
        line += block.count(b"\n")
        yield block


def _too_long(name: str, line: int) -> UsageError:
    return UsageError(
        "{file}, line {line}: a row may have at most {count} characters", file=name, line=line, count=ROW_CHARS_MAX
    )


def _read_start(path: Path, size: int) -> bytes:
    try:
        with path.open("rb") as file:
            return file.read(size)
    except OSError:
        return b""


# -- text ---------------------------------------------------------------------------------------------


class _Lines:
    """The lines of a file for a CSV reader. `row_chars` counts what was read since it was last set to 0."""

    def __init__(self, file: TextIO) -> None:
        self._file = file
        self.row_chars = 0

    def __iter__(self) -> Iterator[str]:
        """Yield the lines. Raises OverflowError if a row gets too long."""
        while line := self._file.readline(ROW_CHARS_MAX + 1):
            self.row_chars += len(line)
            if self.row_chars > ROW_CHARS_MAX:
                raise OverflowError
            yield line


def _checked_row(sheet: Sheet, line: int, cells: list[str]) -> Row:
    """Return a long row, with a problem if one of its cells is too long. Raises UsageError if it has too many."""
    if len(cells) > COLUMNS_MAX:
        raise UsageError(
            "{file}, line {line}: a row may have at most {count} cells", file=sheet.name, line=line, count=COLUMNS_MAX
        )
    column = next((index for index, cell in enumerate(cells) if len(cell) > CELL_CHARS_MAX), None)
    return Row(line, cells, "" if column is None else translate(long_cell_message(line, column)))


def _csv_rows(sheet: Sheet) -> Iterator[Row]:
    """Yield the rows of a CSV file. A row with a misplaced quotation mark has a problem instead of cells."""
    csv.field_size_limit(ROW_CHARS_MAX)
    try:
        with sheet.path.open(encoding=sheet.encoding, newline="") as file:
            lines = _Lines(file)
            reader = csv.reader(lines, delimiter=sheet.separator, strict=True)
            while True:
                line, lines.row_chars = reader.line_num + 1, 0
                try:
                    cells = next(reader)
                except StopIteration:
                    return
                except (csv.Error, OverflowError) as error:
                    if reader.line_num > line or "unexpected end" in str(error):  # it swallowed further rows
                        text = noted("{file}, line {line}: a quotation mark is opened but not closed")
                        raise UsageError(text, file=sheet.name, line=line) from None
                    if isinstance(error, OverflowError):
                        raise _too_long(sheet.name, line) from None
                    yield Row(line, [], _("the row has misplaced quotation marks"))
                    continue
                if lines.row_chars >= COLUMNS_MAX:
                    yield _checked_row(sheet, line, cells)
                elif line > 1 or not _SEP.fullmatch(sheet.separator.join(cells)):
                    yield Row(line, cells)
    except OSError as error:
        raise LocalError("{file} cannot be read: {why}", file=sheet.name, why=error) from None
    except (UnicodeError, LookupError, TypeError, ValueError) as error:
        raise UsageError("{file} cannot be read as CSV: {why}", file=sheet.name, why=error) from None


def _detect_separator(path: Path, encoding: str) -> str:
    """Return the separator that the first line declares, or that splits most rows into the same number of cells."""
    try:
        with path.open(encoding=encoding, newline="") as file:
            if declared := _SEP.fullmatch(start := file.readline(16)) or _EXPORT.match(start):
                return declared[1]
            text = "".join(islice(io.StringIO(start + file.read(ROW_CHARS_MAX), newline=""), _SAMPLE_ROWS))
    except OSError, UnicodeError, LookupError:
        return ","  # reading the rows reports the error
    best, separator = (0, 0), ","
    for candidate in _SEPARATORS:
        widths = Counter(len(row) for row in _try_separator(text, candidate) if any(cell.strip() for cell in row))
        width, count = max(widths.items(), key=lambda item: (item[0] > 1, item[1], item[0]), default=(1, 0))
        if width > 1 and (count, width) > best:
            best, separator = (count, width), candidate
    return separator


def _try_separator(text: str, separator: str) -> list[list[str]]:
    csv.field_size_limit(ROW_CHARS_MAX)
    try:
        return list(csv.reader(io.StringIO(text, newline=""), delimiter=separator))
    except csv.Error:
        return []
