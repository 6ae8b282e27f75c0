"""Reads the rows of xlsx, xls and ods workbooks with calamine.

calamine loads a whole sheet, at up to 1 KB a row. So a large xlsx is split into workbooks of a few thousand rows, each
with only the shared strings that it uses. A file with an unusual layout is read whole. No sheet is
loaded before `workbooks/scan.py` has checked it.
"""

import re
import subprocess
import weakref
import zipfile
import zlib
from array import array
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from datetime import datetime, timedelta
from decimal import Decimal
from io import BytesIO
from mmap import ACCESS_READ, MADV_DONTNEED, mmap
from pathlib import Path
from shutil import copyfileobj
from tempfile import TemporaryFile
from threading import local
from typing import TYPE_CHECKING, Any, Final, TypeVar

from keys.errors import UsageError
from keys.translatable import translatable
from node.app.tables.limits import COLUMNS_MAX
from node.app.tables.workbooks.layout import SheetLayout, column_index, unreadable_error
from node.app.tables.workbooks.scan import WorkbookScan
from node.app.tables.workbooks.xlsx import sheet_members
from node.system.subprocesses import python

if TYPE_CHECKING:
    from python_calamine import CalamineSheet, CalamineWorkbook, SheetMetadata


class NumberCell(str):
    """The text of a cell that holds a number. It has one value, however the text cells around it write numbers."""

    __slots__ = ()


class FormattedNumber(NumberCell):
    """A number cell whose format shows a word, such as its unit. See `format_word`."""

    __slots__ = ("word",)
    word: str


class SheetChoiceError(UsageError):
    """The workbook has several tables, or none of the given name. `sheets` has the names to choose from."""

    sheets: tuple[str, ...] = ()


class UnusualError(Exception):
    """The workbook is not laid out as spreadsheet programs write it, so it cannot be split."""


_Loaded = TypeVar("_Loaded")
_UNUSUAL_ERRORS: Final = (UnusualError, zipfile.BadZipFile, zlib.error, ValueError)
_PART_BYTES: Final = 1 << 22  # of a sheet's XML; about 10,000 rows
_LARGE_BYTES: Final = 1 << 25  # a sheet with this much XML takes 100 MB if it is loaded whole
_MEMORY_BYTES: Final = 250 << 20  # that loading a sheet may take
_MEMORY_PER_UNPACKED_BYTE: Final = 12  # and more for a large workbook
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


def chosen_sheet(path: Path, name: str, wanted: str) -> str:
    """Return the name of the sheet to import: `wanted`, or else the only visible one with a table.

    `name` is the file's name, for messages. Raises SheetChoiceError, or UsageError if the file cannot be read.
    """
    workbook = _open(path, name)
    names = list(workbook.sheet_indexes)
    if wanted:
        candidates = (
            [wanted] if wanted in names else [sheet for sheet in names if sheet.casefold() == wanted.casefold()]
        )
    else:
        layouts = {sheet: workbook.layout(sheet) for sheet in workbook.visible_sheets}
        filled = [sheet for sheet, layout in layouts.items() if layout.height or layout.problem]
        candidates = [sheet for sheet in filled if _is_table(layouts[sheet])] or filled
        if not candidates:
            raise UsageError("{file} has no rows", file=name)
    if len(candidates) != 1:
        sheets, hint = tuple(candidates or names), translatable("choose one with --sheet NAME")
        error = SheetChoiceError("{file} has these sheets: {names}", hint=hint, file=name, names=", ".join(sheets))
        error.sheets = sheets
        raise error
    workbook.scan.check(workbook.layout(candidates[0]))
    return candidates[0]


def _is_table(layout: SheetLayout) -> bool:
    """Return whether a sheet has several rows and columns. Some sheets hold only remarks."""
    return layout.value_count > layout.filled_lines > 1 or bool(layout.problem)


def layout_of(path: Path, name: str) -> SheetLayout:
    """Return what is hidden, merged or in error in the sheet `name`."""
    return _open(path).layout(name)


def rows_of(path: Path, name: str) -> Iterator[tuple[int, list[str]]]:
    """Yield the line number and the cells of each row of the sheet `name`. Empty rows may be left out."""
    workbook, line = _open(path), 0
    workbook.scan.check(workbook.layout(name))
    if workbook.large_book is not None:
        with suppress(*_UNUSUAL_ERRORS):
            for line, cells in workbook.large_book.rows(name):
                yield line, list(map(_cell_to_text, cells))
            return
    sheet = workbook.whole_sheet(name)
    padding = [""] * (sheet.start or (0, 0))[1]  # so that a column has the same index in every kind of file
    with workbook.reporting_errors():
        for row_number, cells in enumerate(sheet.iter_rows() if sheet.height else (), 1):
            if row_number > line and cells.count("") < len(cells):
                yield row_number, [*padding, *map(_cell_to_text, cells)]


def forget_workbook() -> None:
    """Free the memory of the workbook that this thread read last."""
    _last_read.version = _last_read.workbook = None


def _open(path: Path, file_name: str = "") -> "_Workbook":
    """Return the workbook in a file. It is opened only once, unless the file changes."""
    try:
        status = path.stat()
    except OSError as error:
        raise unreadable_error(file_name or path.name, error) from None
    version = path, status.st_ino, status.st_size, status.st_mtime_ns
    if _last_read.workbook is None or _last_read.version != version:
        forget_workbook()
        _last_read.workbook, _last_read.version = _Workbook(path, file_name or path.name), version
    return _last_read.workbook


class _LastRead(local):
    """Each thread has its own, because several officers at a station may import at once."""

    version: tuple[Path, int, int, int] | None = None
    workbook: "_Workbook | None" = None


_last_read: Final = _LastRead()


class _Workbook:
    """An open workbook: in parts if it is large and can be split, otherwise whole. Raises UsageError."""

    def __init__(self, path: Path, file_name: str) -> None:
        from python_calamine import SheetVisibleEnum  # imported late: few commands read a workbook

        self._path, self._file_name = path, file_name
        self.scan = WorkbookScan(path, file_name)
        self.large_book: LargeBook | None = None
        self._whole: CalamineWorkbook | None = None
        self._sheets: dict[str, CalamineSheet] = {}
        self._is_repacked = False
        with self.reporting_errors():
            with suppress(*_UNUSUAL_ERRORS):
                self.large_book = LargeBook(path) if self.scan.is_xlsx and _is_large(path) else None
            sheets = self.large_book.sheets_metadata if self.large_book else self._repacking(self._list_sheets)
        self.sheet_indexes = {sheet.name: index for index, sheet in enumerate(sheets)}
        self.visible_sheets = [sheet.name for sheet in sheets if sheet.visible == SheetVisibleEnum.Visible]

    def layout(self, name: str) -> SheetLayout:
        return self.scan.layout(self.sheet_indexes[name])

    def whole_sheet(self, name: str) -> "CalamineSheet":
        """Return a sheet, which is parsed only once: parsing takes seven times as long as reading its rows."""
        if name not in self._sheets:
            with self.reporting_errors():
                self._sheets[name] = self._repacking(lambda: self._load_sheet(name))
        return self._sheets[name]

    def _list_sheets(self) -> "list[SheetMetadata]":
        if self.scan.loads_all_sheets:
            self._try_loading(0)
        return list(self._whole_book().sheets_metadata)

    def _load_sheet(self, name: str) -> "CalamineSheet":
        if self.scan.shared_text_bytes * self.layout(name).value_count > _MEMORY_BYTES // 2:
            self._try_loading(self.sheet_indexes[name])
        return self._whole_book().get_sheet_by_index(self.sheet_indexes[name])

    def _repacking(self, load: Callable[[], _Loaded]) -> _Loaded:
        """Return what `load` does. If calamine refuses the file, try once more with a copy that is repacked.

        An archive describes each of its files twice. Some programs let the two differ, which only calamine minds.
        """
        from python_calamine import CalamineError

        try:
            return load()
        except CalamineError:
            if self._is_repacked or not zipfile.is_zipfile(self._path):
                raise
        copy = TemporaryFile()  # noqa: SIM115  # it is closed with the workbook
        weakref.finalize(self, copy.close)
        with (
            zipfile.ZipFile(self._path) as archive,
            zipfile.ZipFile(copy, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as repacked,
        ):
            for name in dict.fromkeys(archive.namelist()):
                with archive.open(name) as source, repacked.open(name, "w") as target:
                    copyfileobj(source, target)
        copy.flush()
        self._path, self._whole, self._is_repacked = Path(f"/proc/self/fd/{copy.fileno()}"), None, True
        return load()

    def _whole_book(self) -> "CalamineWorkbook":
        from python_calamine import CalamineWorkbook

        if self._whole is None:
            with self._path.open("rb") as file:  # given a path, calamine would trust its suffix
                self._whole = CalamineWorkbook.from_filelike(file)
        return self._whole

    def _try_loading(self, sheet_index: int) -> None:
        """Raise UsageError if another process fails to load a sheet within the limit of memory."""
        memory_bytes = _MEMORY_BYTES + _MEMORY_PER_UNPACKED_BYTE * self.scan.unpacked_bytes
        with self._path.open("rb") as file:
            arguments = map(str, (file.fileno(), sheet_index, memory_bytes))
            command, environment = python("node.app.tables.workbooks.trial_load", *arguments)
            trial = subprocess.run(command, env=environment, pass_fds=[file.fileno()], capture_output=True, check=False)
        if trial.returncode:
            why = translatable("it is damaged, or needs more than {size} MiB of memory", size=memory_bytes >> 20)
            raise unreadable_error(self._file_name, why)

    @contextmanager
    def reporting_errors(self) -> Iterator[None]:
        """Turn calamine's errors into UsageError. That includes a panic, whose class cannot be imported."""
        from python_calamine import CalamineError

        try:
            yield
        except BaseException as error:
            kinds = CalamineError, OSError, OverflowError, EOFError, RuntimeError, *_UNUSUAL_ERRORS
            if isinstance(error, kinds) or type(error).__name__ == "PanicException":
                raise unreadable_error(self._file_name, error) from None
            raise


def _cell_to_text(cell: object) -> str:
    """Return a cell as unambiguous text: a number with a decimal point, a date in ISO form."""
    if isinstance(cell, str):
        return cell
    if isinstance(cell, float):  # a spreadsheet keeps and shows only fifteen digits
        return NumberCell(f"{Decimal(f'{cell:.15g}'):f}")
    if type(cell) is int:  # xls has whole numbers of their own
        return NumberCell(cell)
    if isinstance(cell, datetime):
        rounded = cell + timedelta(microseconds=500_000)  # times are stored as inexact fractions of a day
        return rounded.strftime("%Y-%m-%d %H:%M:%S").removesuffix(" 00:00:00")
    return str(cell)


# -- large files --------------------------------------------------------------------------------------


class LargeBook:
    """A workbook with a large sheet, which is read in parts. Raises any of _UNUSUAL_ERRORS.

    Memory: one part, and 8 bytes for each shared string.
    """

    def __init__(self, path: Path) -> None:
        self._archive = zipfile.ZipFile(path)
        self._strings = _SharedStrings(self._archive)
        self._members = sheet_members(self._archive)
        self.sheets_metadata = self._book("", b"").sheets_metadata

    def get_sheet_by_name(self, name: str) -> "CalamineSheet":
        """Return the first part of a sheet that has values."""
        member = self._members.get(name, "")
        if not _SHEET.search(member):
            raise UnusualError
        first = next(filter(None, (self._load_part(member, part) for part in self._parts(member))), [])
        return first[0] if first else self._book("", b"").get_sheet_by_name(name)

    def rows(self, name: str) -> Iterator[tuple[int, list[Any]]]:
        """Yield the line number and the cells of each row that is not empty."""
        first, member = self.get_sheet_by_name(name), self._members[name]
        width, line = first.total_width, 0
        for part in self._parts(member):
            if not line and (dimension := _WIDTH.search(part)) is not None:  # further down there may be more columns
                width = min(max(width, column_index(dimension[1].decode()) + 1), COLUMNS_MAX)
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
    """Return whether an xlsx workbook has a large sheet, or very many texts."""
    with zipfile.ZipFile(path) as archive:
        names = [member.filename for member in archive.infolist() if member.file_size > _LARGE_BYTES]
    return any(_SHEET.search(name) or _SHARED_STRINGS.search(name) for name in names)
