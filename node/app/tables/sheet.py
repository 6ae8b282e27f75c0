"""Tables as people have them: rows of text from a file, whatever program saved it.

CSV in any of the usual encodings and with any of the usual separators; xlsx, xls and ods. A number or a date of a
workbook, which is unambiguous, comes as `1250.5` or `2026-03-14 22:40:00`. `column_formats.py` interprets the values.
"""

import csv
import io
import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice, starmap
from pathlib import Path
from typing import Final, NamedTuple

from keys.errors import LocalError, UsageError
from keys.translatable import told
from node.app.tables.read_workbook import chosen_sheet, rows_of
from node.system.encodings import encoding_of
from node.text.i18n import _

_CELL_CHARS_MAX: Final = 200_000
_BLOCK: Final = 1 << 20
_SEPARATORS: Final = (",", ";", "\t", "|")
_LOOKED_AT: Final = 200  # rows
_WORKBOOKS: Final = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")  # xlsx and ods; xls
_EXPORT: Final = re.compile(r"\ufeff?id([,;])type\1time_ms")  # its long texts may have more separators than its rows
_SEP: Final = re.compile(r"\ufeff?\"?sep=(.)\"?\s*")  # the line that tells Excel the separator


class Row(NamedTuple):
    """A non-empty row and its line number. problem: why it could not be split into cells."""

    line: int
    cells: list[str]
    problem: str = ""


@dataclass(frozen=True, slots=True)
class Sheet:
    """A table. name: its file's name, as shown and as stored with imported records."""

    path: Path
    name: str
    encoding: str = ""  # of text
    separator: str = ""
    sheet: str = ""  # of a workbook
    two_headers: tuple[Row, ...] = ()  # (the upper row, the lower row, the one row that stands for both)

    def rows(self) -> Iterator[Row]:
        """All non-empty rows; each call reads from the start. Raises UsageError, LocalError."""
        found = starmap(Row, rows_of(self.path, self.sheet)) if self.sheet else _lines(self)
        rows = (row for row in found if row.problem or any(map(str.strip, row.cells)))
        if not self.two_headers:
            return rows
        upper, lower, both = (row.cells for row in self.two_headers)  # they may come again on each page
        return (Row(row.line, both) if row.cells == upper else row for row in rows if row.cells != lower)


def is_workbook(path: Path) -> bool:
    """Whether a file is one of a spreadsheet program, or another archive."""
    return _start(path, 4) in _WORKBOOKS


def sheet_of(path: Path, name: str, encoding: str = "", separator: str = "", sheet: str = "") -> Sheet:
    """The table in a file. Settings that are not given are detected. Raises LocalError and UsageError."""
    if is_workbook(path):
        return Sheet(path, name, sheet=chosen_sheet(path, name, sheet))
    try:
        with path.open("rb") as file:
            detected = encoding or encoding_of(iter(lambda: file.read(_BLOCK), b""))
    except OSError as error:
        raise LocalError("{file} cannot be read: {why}", file=name, why=error) from None
    if detected is None:
        advice = told("say how it was saved: [options] encoding = 'cp866' in the map")
        raise UsageError("{file} cannot be read as CSV: {why}", file=name, why=advice)
    given = separator or _told_separator(path, detected)
    return Sheet(path, name, detected, given or _separator(Sheet(path, name, detected, ",")))


def _start(path: Path, size: int) -> bytes:
    try:
        with path.open("rb") as file:
            return file.read(size)
    except OSError:
        return b""


# -- text ---------------------------------------------------------------------------------------------


def _lines(sheet: Sheet) -> Iterator[Row]:
    """The rows of a text. One in which a quotation mark is out of place has a problem instead of cells."""
    csv.field_size_limit(_CELL_CHARS_MAX)
    try:
        with sheet.path.open(encoding=sheet.encoding, newline="") as file:
            reader = csv.reader(file, delimiter=sheet.separator, strict=True)
            while True:
                line = reader.line_num + 1
                try:
                    cells = next(reader)
                except StopIteration:
                    return
                except csv.Error as error:
                    if reader.line_num > line or "unexpected end" in str(error):  # how many rows it took is not known
                        raise UsageError(
                            "{file}, line {line}: a quotation mark is opened there, and not closed",
                            file=sheet.name,
                            line=line,
                        ) from None
                    yield Row(line, [], _("its quotation marks are out of place"))
                    continue
                if line > 1 or not _SEP.fullmatch(sheet.separator.join(cells)):
                    yield Row(line, cells)
    except OSError as error:
        raise LocalError("{file} cannot be read: {why}", file=sheet.name, why=error) from None
    except (UnicodeError, LookupError, TypeError, ValueError) as error:
        raise UsageError("{file} cannot be read as CSV: {why}", file=sheet.name, why=error) from None


def _told_separator(path: Path, encoding: str) -> str:
    """The separator that the first line names, if it does."""
    try:
        with path.open(encoding=encoding, newline="") as file:
            found = _SEP.fullmatch(start := file.readline(16)) or _EXPORT.match(start)
    except (OSError, UnicodeError, LookupError):
        return ""
    return found[1] if found else ""


def _separator(sheet: Sheet) -> str:
    """The mark that cuts the most of the first rows into equally many cells, of two or more; else a comma."""
    try:
        with sheet.path.open(encoding=sheet.encoding, newline="") as file:
            text = "".join(islice(file, _LOOKED_AT))
    except (OSError, UnicodeError, LookupError):
        return ","  # reading the rows reports the error
    best, separator = (0, 0), ","
    for mark in _SEPARATORS:
        widths = Counter(len(row) for row in _try_separator(text, mark) if any(cell.strip() for cell in row))
        width, count = max(widths.items(), key=lambda item: (item[0] > 1, item[1], item[0]), default=(1, 0))
        if width > 1 and (count, width) > best:
            best, separator = (count, width), mark
    return separator


def _try_separator(text: str, mark: str) -> list[list[str]]:
    csv.field_size_limit(_CELL_CHARS_MAX)
    try:
        return list(csv.reader(io.StringIO(text, newline=""), delimiter=mark))
    except csv.Error:
        return []
