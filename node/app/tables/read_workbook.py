"""Reads the rows of xlsx, xls and ods workbooks with calamine.

calamine loads a whole sheet, at up to 1 KB a row. No sheet is loaded before `workbooks/scan.py` has checked it.
"""

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime, timedelta
from decimal import Decimal
from pathlib import Path
from threading import local
from typing import TYPE_CHECKING, Final

lazy from python_calamine import CalamineError, CalamineWorkbook, SheetVisibleEnum

from keys.errors import UsageError
from keys.translatable import translatable
from node.app.tables.workbooks.layout import SheetLayout, unreadable_error
from node.app.tables.workbooks.scan import WorkbookScan
from node.system.subprocesses import python

if TYPE_CHECKING:
    from python_calamine import CalamineSheet, SheetMetadata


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


_MEMORY_BYTES: Final = 250 << 20  # that loading a sheet may take
_MEMORY_PER_UNPACKED_BYTE: Final = 12  # and more for a large workbook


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
    workbook = _open(path)
    workbook.scan.check(workbook.layout(name))
    sheet = workbook.whole_sheet(name)
    padding = [""] * (sheet.start or (0, 0))[1]  # so that a column has the same index in every kind of file
    with workbook.reporting_errors():
        for row_number, cells in enumerate(sheet.iter_rows() if sheet.height else (), 1):
            if cells.count("") < len(cells):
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
    """An open workbook. Raises UsageError."""

    def __init__(self, path: Path, file_name: str) -> None:
        self._path, self._file_name = path, file_name
        self.scan = WorkbookScan(path, file_name)
        self._whole: CalamineWorkbook | None = None
        self._sheets: dict[str, CalamineSheet] = {}
        with self.reporting_errors():
            sheets = self._list_sheets()
        self.sheet_indexes = {sheet.name: index for index, sheet in enumerate(sheets)}
        self.visible_sheets = [sheet.name for sheet in sheets if sheet.visible == SheetVisibleEnum.Visible]

    def layout(self, name: str) -> SheetLayout:
        return self.scan.layout(self.sheet_indexes[name])

    def whole_sheet(self, name: str) -> "CalamineSheet":
        """Return a sheet, which is parsed only once: parsing takes seven times as long as reading its rows."""
        if name not in self._sheets:
            with self.reporting_errors():
                self._sheets[name] = self._load_sheet(name)
        return self._sheets[name]

    def _list_sheets(self) -> "list[SheetMetadata]":
        if self.scan.loads_all_sheets:
            self._try_loading(0)
        return list(self._whole_book().sheets_metadata)

    def _load_sheet(self, name: str) -> "CalamineSheet":
        if self.scan.shared_text_bytes * self.layout(name).value_count > _MEMORY_BYTES // 2:
            self._try_loading(self.sheet_indexes[name])
        return self._whole_book().get_sheet_by_index(self.sheet_indexes[name], load_merged_cells=False)

    def _whole_book(self) -> "CalamineWorkbook":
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
        try:
            yield
        except BaseException as error:
            kinds = CalamineError, OSError, OverflowError, EOFError, RuntimeError, ValueError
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
