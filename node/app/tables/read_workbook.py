"""The rows of workbooks: xlsx, xls and ods, which calamine reads.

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
    """The workbook is not written as spreadsheet programs do it."""


_UNUSUAL: Final = (UnusualError, zipfile.BadZipFile, zlib.error, ValueError)
_PART_BYTES: Final = 1 << 22  # of a sheet; some 10,000 rows
_LARGE_BYTES: Final = 1 << 25  # which take 100 MB as a whole
_SHEET: Final = re.compile(r"(?:^|/)worksheets/[^/]+\.xml$", re.IGNORECASE)
_TEXTS: Final = re.compile(r"(?:^|/)sharedStrings\.xml$", re.IGNORECASE)
_NO_ROWS: Final = (
    b'<worksheet xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"><sheetData/></worksheet>'
)
_BEGIN: Final = re.compile(rb"<(\w+:)?sheetData\s*>")
_WIDTH: Final = re.compile(rb"<(?:\w+:)?dimension ref=\"[A-Z]+\d+:([A-Z]{1,3})\d+\"")
_TEXT: Final = re.compile(rb"<(?:\w+:)?si[\s/>]")
_NAMES_TEXT: Final = re.compile(rb"\st\s*=\s*[\"']s[\"']")
_NAMED: Final = re.compile(  # a cell, the formula that it may have, and the number of its text
    rb"(<(?:\w+:)?c\s(?:[^>]*?\s)?t=[\"']s[\"'][^>]*(?<!/)>\s*(?:<(?:\w+:)?f\b(?:[^>]*/>|[^>]*>[^<]*</(?:\w+:)?f>)\s*)?"
    rb"<(?:\w+:)?v>)(\d+)(?=<)"
)


@cache
def _whole(path: Path) -> "CalamineWorkbook":
    from python_calamine import CalamineWorkbook  # few commands read a workbook

    return CalamineWorkbook.from_path(path)


@cache
def _book(path: Path) -> "CalamineWorkbook | LargeBook":
    with suppress(*_UNUSUAL):
        if _is_large(path):
            return LargeBook(path)
    return _whole(path)


@cache
def _sheet(path: Path, name: str) -> "CalamineSheet":
    """A sheet of a workbook, taken apart once: that takes seven times as long as to go through its rows."""
    return _book(path).get_sheet_by_name(name)


def chosen_sheet(path: Path, name: str, wanted: str) -> str:
    """The sheet with that name, else the only one that has rows."""
    from python_calamine import CalamineError

    try:
        book = _book(path)
        names = book.sheet_names
        filled = [one for one in names if _sheet(path, one).height] if not wanted else [wanted]
        tables = [one for one in filled if not wanted and _is_table(_sheet(path, one))]
        filled = tables if len(tables) == 1 else filled
    except (CalamineError, OSError) as error:
        raise UsageError("{file} cannot be read as a table: {why}", file=name, why=error) from None
    if len(filled) != 1 or filled[0] not in names:
        raise UsageError(
            "{file} has these sheets: {names}; say which: [options] sheet = '...' in the map",
            file=name,
            names=", ".join(filled if not wanted else names),
        )
    return filled[0]


def _is_table(sheet: "CalamineSheet") -> bool:
    """Whether a sheet has columns: some have only remarks."""
    return bool(sheet.height > 1 and sheet.width > 1)


def rows_of(path: Path, name: str) -> Iterator[tuple[int, list[str]]]:
    """(line, cells) of each row of a sheet."""
    book, line = _book(path), 0
    if isinstance(book, LargeBook):
        with suppress(*_UNUSUAL):
            for line, cells in book.rows(name):
                yield line, list(map(_text, cells))
            return
        found = _whole_sheet(path, name)
    else:
        found = _sheet(path, name)
    left = [""] * (found.start or (0, 0))[1]  # so that columns have the same places in every file
    for at, cells in enumerate(found.iter_rows(), 1):
        if at > line:
            yield at, [*left, *map(_text, cells)]


def _whole_sheet(path: Path, name: str) -> "CalamineSheet":
    from python_calamine import CalamineError

    try:
        return _whole(path).get_sheet_by_name(name)
    except CalamineError as error:
        raise UsageError("{file} cannot be read as a table: {why}", file=path.name, why=error) from None


def _text(cell: object) -> str:
    """A cell in the one way that has no second reading."""
    if isinstance(cell, float):  # a spreadsheet has fifteen digits of a number, and shows no more
        return f"{Decimal(f'{cell:.15g}'):f}"
    if isinstance(cell, datetime):
        at = cell + timedelta(microseconds=500_000)  # its minutes are fractions of a day, which are not exact
        return at.strftime("%Y-%m-%d" if not (at.hour or at.minute or at.second) else "%Y-%m-%d %H:%M:%S")
    if isinstance(cell, date):
        return cell.isoformat()
    return str(cell)


# -- large ones ---------------------------------------------------------------------------------------


class LargeBook:
    """A workbook with a large sheet. Memory: a part, and 8 bytes for each text. Raises any of _UNUSUAL."""

    def __init__(self, path: Path) -> None:
        self._archive = zipfile.ZipFile(path)
        self._texts = _Texts(self._archive)
        self._first: dict[str, tuple[str, CalamineSheet]] = {}  # name -> (where in the archive, its first part)
        self.sheet_names: list[str] = self._book("", b"").sheet_names
        for member in filter(_SHEET.search, self._archive.namelist()):
            first = next(filter(None, (self._filled(member, part) for part in self._parts(member))), [])
            self._first |= {sheet.name: (member, sheet) for sheet in first}

    def get_sheet_by_name(self, name: str) -> "CalamineSheet":
        """The first part of a sheet, which shows whether it is a table."""
        return self._first[name][1] if name in self._first else self._book("", b"").get_sheet_by_name(name)

    def rows(self, name: str) -> Iterator[tuple[int, list[Any]]]:
        """(line, cells) of each row that is not empty."""
        if name not in self._first:
            return
        member, first = self._first[name]
        width, line = first.total_width, 0
        for part in self._parts(member):
            if not line and (told := _WIDTH.search(part)) is not None:  # further down there may be more columns
                width = max(width, reduce(lambda above, letter: above * 26 + letter - 64, told[1], 0))
            for sheet in self._filled(member, part):
                above, left = sheet.start or (0, 0)
                above += line if above < line else 0  # rows need not be numbered
                for line, cells in enumerate(sheet.to_python(), above + 1):
                    yield line, [""] * left + cells + [""] * (width - left - len(cells))

    def _filled(self, member: str, part: bytes) -> "list[CalamineSheet]":
        """The sheet that has a part's rows; none where these are empty."""
        from python_calamine import CalamineError

        try:
            book = self._book(member, part)
            return [sheet for sheet in map(book.get_sheet_by_name, book.sheet_names) if sheet.height]
        except CalamineError:
            raise UnusualError from None

    def _parts(self, member: str) -> Iterator[bytes]:
        """A sheet as several, each with some of its rows."""
        with self._archive.open(member) as file:
            rest = file.read(_PART_BYTES)
            if (begin := _BEGIN.search(rest)) is None:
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
                more = file.read(_PART_BYTES)
                rest = rest[after:] + more if more else b""

    def _book(self, member: str, part: bytes) -> "CalamineWorkbook":
        """The workbook with nothing but one part of one sheet."""
        from python_calamine import CalamineWorkbook  # few commands read a workbook

        part, texts = self._texts.named_in(part)
        made = BytesIO()
        with zipfile.ZipFile(made, "w") as archive:
            for one in self._archive.infolist():
                if _SHEET.search(one.filename):
                    archive.writestr(one.filename, part if one.filename == member else _NO_ROWS)
                elif _TEXTS.search(one.filename):
                    archive.writestr(one.filename, texts)
                elif one.filename.endswith((".xml", ".rels")) and one.file_size <= _PART_BYTES:
                    archive.writestr(one.filename, self._archive.read(one))
        made.seek(0)
        return CalamineWorkbook.from_filelike(made)


class _Texts:
    """The texts of a workbook, which its cells name by number. They wait in a file."""

    def __init__(self, archive: zipfile.ZipFile) -> None:
        self._at = array("Q")
        self._all: mmap | None = None
        for member in filter(_TEXTS.search, archive.namelist()):
            with TemporaryFile() as file, archive.open(member) as source:
                copyfileobj(source, file)
                file.flush()
                self._all = mmap(file.fileno(), 0, access=ACCESS_READ)
            self._at.extend(found.start() for found in _TEXT.finditer(self._all))
            self._at.append(max(0, self._all.rfind(b"</")))  # where the last one ends

    def named_in(self, part: bytes) -> tuple[bytes, bytes]:
        """The part with its shared strings renumbered, and those strings."""
        numbers: dict[int, int] = {}

        def anew(found: re.Match[bytes]) -> bytes:
            return found[1] + b"%d" % numbers.setdefault(int(found[2]), len(numbers))

        part, count = _NAMED.subn(anew, part)
        if count != len(_NAMES_TEXT.findall(part)) or (numbers and max(numbers) >= len(self._at) - 1):
            raise UnusualError
        if self._all is None:
            return part, b""
        texts = [self._all[self._at[number] : self._at[number + 1]] for number in numbers]
        texts = [self._all[: self._at[0]], *texts, self._all[self._at[-1] :]]
        self._all.madvise(MADV_DONTNEED)
        return part, b"".join(texts)


def _is_large(path: Path) -> bool:
    """Whether a workbook is an xlsx with a large sheet."""
    if not zipfile.is_zipfile(path):
        return False
    with zipfile.ZipFile(path) as archive:
        return any(_SHEET.search(one.filename) and one.file_size > _LARGE_BYTES for one in archive.infolist())
