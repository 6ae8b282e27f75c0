"""Reads the rows of xlsx, xls and ods workbooks with calamine.

calamine loads a whole sheet, at up to 1 KB a row. So a large xlsx is split into workbooks of a few thousand rows, each
with only the shared strings that it uses. A file with an unusual layout is read whole.
"""

import re
import zipfile
import zlib
from array import array
from collections.abc import Iterator
from contextlib import suppress
from datetime import date, datetime, timedelta
from decimal import Decimal
from functools import cache, reduce
from io import BytesIO
from mmap import ACCESS_READ, MADV_DONTNEED, mmap
from pathlib import Path
from shutil import copyfileobj
from tempfile import TemporaryFile
from typing import TYPE_CHECKING, Any, Final

from keys.errors import UsageError

if TYPE_CHECKING:
    from python_calamine import CalamineSheet, CalamineWorkbook


class UnusualError(Exception):
    """The workbook is not laid out as spreadsheet programs write it, so it cannot be split."""


_UNUSUAL_ERRORS: Final = (UnusualError, zipfile.BadZipFile, zlib.error, ValueError)
_PART_BYTES: Final = 1 << 22  # of a sheet's XML; about 10,000 rows
_LARGE_BYTES: Final = 1 << 25  # a sheet with this much XML takes 100 MB if it is loaded whole
_SHEET: Final = re.compile(r"(?:^|/)worksheets/[^/]+\.xml$", re.IGNORECASE)
_SHARED_STRINGS: Final = re.compile(r"(?:^|/)sharedStrings\.xml$", re.IGNORECASE)
_NO_ROWS: Final = (
    b'<worksheet xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"><sheetData/></worksheet>'
)
_SHEET_DATA: Final = re.compile(rb"<(\w+:)?sheetData\s*>")
_WIDTH: Final = re.compile(rb"<(?:\w+:)?dimension ref=\"[A-Z]+\d+:([A-Z]{1,3})\d+\"")
_SHARED_STRING: Final = re.compile(rb"<(?:\w+:)?si[\s/>]")
_SHARED_STRING_TYPE: Final = re.compile(rb"\st\s*=\s*[\"']s[\"']")
_SHARED_STRING_CELL: Final = re.compile(  # a cell, its formula if any, and the index of its shared string
    rb"(<(?:\w+:)?c\s(?:[^>]*?\s)?t=[\"']s[\"'][^>]*(?<!/)>\s*(?:<(?:\w+:)?f\b(?:[^>]*/>|[^>]*>[^<]*</(?:\w+:)?f>)\s*)?"
    rb"<(?:\w+:)?v>)(\d+)(?=<)"
)


@cache
def _whole(path: Path) -> "CalamineWorkbook":
    """Load a whole workbook, once."""
    from python_calamine import CalamineWorkbook  # imported late: few commands read a workbook

    return CalamineWorkbook.from_path(path)


@cache
def _book(path: Path) -> "CalamineWorkbook | LargeBook":
    """Open a workbook, once: in parts if it is large and can be split, otherwise whole."""
    with suppress(*_UNUSUAL_ERRORS):
        if _is_large(path):
            return LargeBook(path)
    return _whole(path)


@cache
def _sheet(path: Path, name: str) -> "CalamineSheet":
    """Return a sheet of a workbook, parsed only once: parsing takes seven times as long as reading its rows."""
    return _book(path).get_sheet_by_name(name)


def chosen_sheet(path: Path, name: str, wanted: str) -> str:
    """Return the name of the sheet to import: `wanted`, or else the only one with a table. Raises UsageError.

    `name` is the file's name, for messages.
    """
    from python_calamine import CalamineError

    try:
        book = _book(path)
        names = book.sheet_names
        candidates = [sheet_name for sheet_name in names if _sheet(path, sheet_name).height] if not wanted else [wanted]
        tables = [sheet_name for sheet_name in candidates if not wanted and _is_table(_sheet(path, sheet_name))]
        candidates = tables if len(tables) == 1 else candidates
    except (CalamineError, OSError) as error:
        raise UsageError("{file} cannot be read as a table: {why}", file=name, why=error) from None
    if len(candidates) != 1 or candidates[0] not in names:
        raise UsageError(
            "{file} has these sheets: {names}; say which: [options] sheet = '...' in the map",
            file=name,
            names=", ".join(candidates if not wanted else names),
        )
    return candidates[0]


def _is_table(sheet: "CalamineSheet") -> bool:
    """Return whether a sheet has several rows and columns. Some sheets hold only remarks."""
    return bool(sheet.height > 1 and sheet.width > 1)


def rows_of(path: Path, name: str) -> Iterator[tuple[int, list[str]]]:
    """Yield the line number and the cells of each row of the sheet `name`."""
    book, line = _book(path), 0
    if isinstance(book, LargeBook):
        with suppress(*_UNUSUAL_ERRORS):
            for line, cells in book.rows(name):
                yield line, list(map(_cell_to_text, cells))
            return
        sheet = _whole_sheet(path, name)
    else:
        sheet = _sheet(path, name)
    padding = [""] * (sheet.start or (0, 0))[1]  # so that a column has the same index in every kind of file
    for row_number, cells in enumerate(sheet.iter_rows(), 1):
        if row_number > line:
            yield row_number, [*padding, *map(_cell_to_text, cells)]


def _whole_sheet(path: Path, name: str) -> "CalamineSheet":
    from python_calamine import CalamineError

    try:
        return _whole(path).get_sheet_by_name(name)
    except CalamineError as error:
        raise UsageError("{file} cannot be read as a table: {why}", file=path.name, why=error) from None


def _cell_to_text(cell: object) -> str:
    """Return a cell as unambiguous text: a number with a decimal point, a date in ISO form."""
    if isinstance(cell, float):  # a spreadsheet keeps and shows only fifteen digits
        return f"{Decimal(f'{cell:.15g}'):f}"
    if isinstance(cell, datetime):
        rounded = cell + timedelta(microseconds=500_000)  # times are stored as inexact fractions of a day
        return rounded.strftime(
            "%Y-%m-%d" if not (rounded.hour or rounded.minute or rounded.second) else "%Y-%m-%d %H:%M:%S"
        )
    if isinstance(cell, date):
        return cell.isoformat()
    return str(cell)


# -- large files --------------------------------------------------------------------------------------


class LargeBook:
    """A workbook with a large sheet, which is read in parts. Raises any of _UNUSUAL_ERRORS.

    Memory: one part, and 8 bytes for each shared string.
    """

    def __init__(self, path: Path) -> None:
        self._archive = zipfile.ZipFile(path)
        self._strings = _SharedStrings(self._archive)
        # sheet name -> (its file in the archive, its first part)
        self._first_parts: dict[str, tuple[str, CalamineSheet]] = {}
        self.sheet_names: list[str] = self._book("", b"").sheet_names
        for member in filter(_SHEET.search, self._archive.namelist()):
            first = next(filter(None, (self._load_part(member, part) for part in self._parts(member))), [])
            self._first_parts |= {sheet.name: (member, sheet) for sheet in first}

    def get_sheet_by_name(self, name: str) -> "CalamineSheet":
        """Return the first part of a sheet, which is enough to see whether it is a table."""
        return self._first_parts[name][1] if name in self._first_parts else self._book("", b"").get_sheet_by_name(name)

    def rows(self, name: str) -> Iterator[tuple[int, list[Any]]]:
        """Yield the line number and the cells of each row that is not empty."""
        if name not in self._first_parts:
            return
        member, first = self._first_parts[name]
        width, line = first.total_width, 0
        for part in self._parts(member):
            if not line and (dimension := _WIDTH.search(part)) is not None:  # further down there may be more columns
                width = max(width, reduce(lambda column, letter: column * 26 + letter - 64, dimension[1], 0))
            for sheet in self._load_part(member, part):
                rows_above, first_column = sheet.start or (0, 0)
                rows_above += line if rows_above < line else 0  # rows need not be numbered
                for line, cells in enumerate(sheet.to_python(), rows_above + 1):
                    yield line, [""] * first_column + cells + [""] * (width - first_column - len(cells))

    def _load_part(self, member: str, part: bytes) -> "list[CalamineSheet]":
        """Return the sheet with the rows of one part, as a list of one; [] if those rows are empty."""
        from python_calamine import CalamineError

        try:
            book = self._book(member, part)
            return [sheet for sheet in map(book.get_sheet_by_name, book.sheet_names) if sheet.height]
        except CalamineError:
            raise UnusualError from None

    def _parts(self, member: str) -> Iterator[bytes]:
        """Split a sheet's XML, the archive's file `member`, into complete sheets that each have some of its rows."""
        with self._archive.open(member) as file:
            rest = file.read(_PART_BYTES)
            if (begin := _SHEET_DATA.search(rest)) is None:
                if re.search(rb"<(\w+:)?sheetData\s*/>", rest) is None:
                    raise UnusualError
                return
            head, rest, prefix = rest[: begin.end()], rest[begin.end() :], begin[1] or b""
            end = b"</" + prefix + b"row>"
            while rest:
                if after := rest.rfind(end) + 1:
                    after += len(end) - 1
                    yield head + rest[:after] + b"</" + prefix + b"sheetData></" + prefix + b"worksheet>"
                elif len(rest) > 4 * _PART_BYTES:
                    raise UnusualError
                block = file.read(_PART_BYTES)
                rest = rest[after:] + block if block else b""

    def _book(self, member: str, part: bytes) -> "CalamineWorkbook":
        """Return a copy of the workbook in which the sheet `member` holds only `part`, and all others are empty."""
        from python_calamine import CalamineWorkbook  # imported late: few commands read a workbook

        part, strings = self._strings.named_in(part)
        buffer = BytesIO()
        with zipfile.ZipFile(buffer, "w") as archive:
            for archived in self._archive.infolist():
                if _SHEET.search(archived.filename):
                    archive.writestr(archived.filename, part if archived.filename == member else _NO_ROWS)
                elif _SHARED_STRINGS.search(archived.filename):
                    archive.writestr(archived.filename, strings)
                elif archived.filename.endswith((".xml", ".rels")) and archived.file_size <= _PART_BYTES:
                    archive.writestr(archived.filename, self._archive.read(archived))
        buffer.seek(0)
        return CalamineWorkbook.from_filelike(buffer)


class _SharedStrings:
    """The shared strings of a workbook, which its cells refer to by index. They are kept in a temporary file."""

    def __init__(self, archive: zipfile.ZipFile) -> None:
        self._offsets = array("Q")
        self._xml: mmap | None = None
        for member in filter(_SHARED_STRINGS.search, archive.namelist()):
            with TemporaryFile() as file, archive.open(member) as source:
                copyfileobj(source, file)
                file.flush()
                self._xml = mmap(file.fileno(), 0, access=ACCESS_READ)
            self._offsets.extend(match.start() for match in _SHARED_STRING.finditer(self._xml))
            self._offsets.append(max(0, self._xml.rfind(b"</")))  # where the last one ends

    def named_in(self, part: bytes) -> tuple[bytes, bytes]:
        """Return the part with its shared strings renumbered, and the XML of only those strings."""
        numbers: dict[int, int] = {}

        def renumber(match: re.Match[bytes]) -> bytes:
            return match[1] + b"%d" % numbers.setdefault(int(match[2]), len(numbers))

        part, count = _SHARED_STRING_CELL.subn(renumber, part)
        if count != len(_SHARED_STRING_TYPE.findall(part)) or (numbers and max(numbers) >= len(self._offsets) - 1):
            raise UnusualError
        if self._xml is None:
            return part, b""
        strings = [self._xml[self._offsets[number] : self._offsets[number + 1]] for number in numbers]
        strings = [self._xml[: self._offsets[0]], *strings, self._xml[self._offsets[-1] :]]
        self._xml.madvise(MADV_DONTNEED)
        return part, b"".join(strings)


def _is_large(path: Path) -> bool:
    """Return whether a workbook is an xlsx file with a large sheet."""
    if not zipfile.is_zipfile(path):
        return False
    with zipfile.ZipFile(path) as archive:
        return any(_SHEET.search(member.filename) and member.file_size > _LARGE_BYTES for member in archive.infolist())
