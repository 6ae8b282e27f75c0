"""Protects the text of cells from being run or changed by a spreadsheet, in CSV and xlsx, and undoes that on import.

| a spreadsheet would          | in CSV                     | in xlsx                    |
|------------------------------|----------------------------|----------------------------|
| run `=1+1`                   | `'=1+1`                    | a text cell                |
| change 0045, +998…, 3/4, 1e9 | `="0045"`                  | a text cell                |
| cut a text at 32,767 letters | more columns: `name (2)`   | the same                   |
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from datetime import datetime
from decimal import Decimal
from io import BytesIO
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory
from traceback import clear_frames
from typing import IO, Final, TypeAlias

from keys.errors import UsageError
from ledger.search.language.date_words import month_number

Cell: TypeAlias = str | datetime | Decimal
_CHARS_MAX: Final = 32_000  # Excel holds 32,767 units of UTF-16; the rest is room for apostrophes
_FORMULA: Final = re.compile(  # where an apostrophe goes: before anything that starts a formula and is not a number
    r"""^(?=[\t\r])|(?:^|(?<=[;\t\r\n]))(?="*(?:[=@]|[+-](?!(?:\d+\.?\d*|\.\d+)(?:[;\t\r\n]|$))))"""
)
_APOSTROPHE: Final = re.compile(r"""^'(?=[\t\r])|(?:^|(?<=[;\t\r\n]))'(?="*[=+@-])""")
_NUMBER_LIKE: Final = re.compile(r"(?=.*\d)[\w \u00a0.,:/()%$€₽+-]{1,80}")
_SHORT_INTEGER: Final = re.compile(r"0|[1-9]\d{0,10}")  # longer numbers are shown, and saved, as 9.99E+11
_NUMBER_WORDS: Final = frozenset({"e", "е", "t", "a", "p", "am", "pm", "р"})
_LETTERS: Final = re.compile(r"[^\W\d]+")
_GUARDED: Final = re.compile(r'="([^"]*)"')
_CONTINUATION_SUFFIX: Final = re.compile(r" \(\d+\)$")


def cell_text(value: object) -> str:
    """Return a value as text that a spreadsheet does not run: anything that would start a formula gets an apostrophe.

    That also applies inside the text, because a spreadsheet may start a new cell after ";" or a tab.
    """
    return _FORMULA.sub("'", "" if value is None else str(value))


def would_change(text: str) -> bool:
    """Return whether a spreadsheet may read this CSV text as a number, date or boolean, and write it differently."""
    if not _NUMBER_LIKE.fullmatch(text) or _SHORT_INTEGER.fullmatch(text):
        return len(text) < 7 and text.lower() in ("true", "false", "истина", "ложь")
    return all(word in _NUMBER_WORDS or month_number(word) for word in _LETTERS.findall(text.lower()))


def guard_cell(value: object) -> str:
    """Return a value as a CSV cell that a spreadsheet neither runs nor changes."""
    return f'="{value}"' if would_change(str(value)) else cell_text(value)


def unguard_cell(cell: str) -> str:
    """Return the original text of a cell that `guard_cell` or `cell_text` wrote."""
    if cell[:1] == "=" and (match := _GUARDED.fullmatch(cell)):
        return match[1]
    return _APOSTROPHE.sub("", cell) if "'" in cell else cell


def split_long(name: str, text: str) -> dict[str, str]:
    """Split a text into parts that each fit a cell, and return them by column: "name", "name (2)", and so on."""
    if len(text) <= _CHARS_MAX // 2:
        return {name: text}
    size = _CHARS_MAX if max(text) <= "\uffff" else _CHARS_MAX // 2
    return {
        f"{name} ({start // size + 1})" if start else name: text[start : start + size]
        for start in range(0, len(text), size)
    }


def join_long(cells: Iterable[tuple[str, str]]) -> dict[str, str]:
    """Return the text of each column, given (column, cell) pairs. This undoes `split_long` and `guard_cell`."""
    texts: dict[str, str] = {}
    for name, cell in cells:
        base_name = _CONTINUATION_SUFFIX.sub("", name) if name[-1:] == ")" else name
        texts[base_name] = (texts.get(base_name, "") if base_name != name else "") + unguard_cell(cell)
    return texts


@contextmanager
def open_workbook_writer(out: IO[bytes], folder: Path) -> Iterator[Callable[[Sequence[Cell]], None]]:
    """Yield a function that appends a row to a new xlsx workbook with one sheet. Temporary files go into `folder`.

    They are removed however this ends. Raises OSError if the disk fails. The function raises UsageError if a cell would
    be truncated.
    """
    import xlsxwriter  # imported late: few commands write a workbook

    packed = BytesIO()  # a zip file on a full disk could not be closed
    try:
        with TemporaryDirectory(dir=folder, prefix=".hamkor-") as scratch, _open_sheet(packed, scratch) as append:
            yield append
    except xlsxwriter.exceptions.FileCreateError as error:
        cause: OSError = error.args[0]
        clear_frames(cause.__traceback__)  # xlsxwriter has left its zip file open; this closes it
        raise cause from None
    out.write(packed.getbuffer())


@contextmanager
def _open_sheet(out: IO[bytes], scratch: str) -> Iterator[Callable[[Sequence[Cell]], None]]:
    import xlsxwriter

    with xlsxwriter.Workbook(out, {"constant_memory": True, "tmpdir": scratch}) as book:
        sheet, lines = book.add_worksheet("hamkor"), count()
        date_format, text_format = (
            book.add_format({"num_format": number_format}) for number_format in ("yyyy-mm-dd hh:mm", "@")
        )
        sheet.freeze_panes(1, 0)

        def append(cells: Sequence[Cell]) -> None:
            line = next(lines)
            for column, cell in enumerate(cells):
                if isinstance(cell, datetime):
                    failed = sheet.write_datetime(line, column, cell, date_format)
                elif isinstance(cell, Decimal):
                    failed = sheet.write_number(line, column, cell)
                elif cell.startswith("<r>") and cell.endswith("</r>"):  # write_string would pass it on as XML
                    failed = sheet.write_rich_string(line, column, "<", "r", cell[2:])
                else:  # the format keeps 0045 a text when somebody edits the cell
                    failed = cell and sheet.write_string(
                        line, column, cell, text_format if would_change(cell) else None
                    )
                if failed:
                    raise UsageError("row {line} does not fit into xlsx; write a .csv file", line=line + 1)

        yield append
