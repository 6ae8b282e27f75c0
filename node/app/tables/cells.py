"""Cells that a spreadsheet leaves as they are, in CSV and in xlsx, and the way back from them.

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
from itertools import count
from pathlib import Path
from typing import IO, Final, TypeAlias

from keys.errors import UsageError
from ledger.search.language.date_words import month_number

Cell: TypeAlias = str | datetime | Decimal
_CHARS_MAX: Final = 32_000  # Excel holds 32,767 units of UTF-16; the rest is room for apostrophes
_FORMULA: Final = re.compile(  # where an apostrophe goes: before what begins a formula, and is no number
    r"""^(?=[\t\r])|(?:^|(?<=[;\t\r\n]))(?="*(?:[=@]|[+-](?!(?:\d+\.?\d*|\.\d+)(?:[;\t\r\n]|$))))"""
)
_APOSTROPHE: Final = re.compile(r"""^'(?=[\t\r])|(?:^|(?<=[;\t\r\n]))'(?="*[=+@-])""")
_VALUE: Final = re.compile(r"(?=.*\d)[\w \u00a0.,:/()%$€₽+-]{1,80}")
_HARMLESS: Final = re.compile(r"0|[1-9]\d{0,10}")  # longer numbers are shown, and saved, as 9.99E+11
_VALUE_WORDS: Final = frozenset({"e", "е", "t", "a", "p", "am", "pm", "р"})
_LETTERS: Final = re.compile(r"[^\W\d]+")
_GUARDED: Final = re.compile(r'="([^"]*)"')
_CONTINUED: Final = re.compile(r" \(\d+\)$")


def cell_text(value: object) -> str:
    """Text that a spreadsheet does not run: what would begin a formula gets an apostrophe before it.

    Also within: where a spreadsheet takes ";" or a tab for what separates cells, another one begins after it.
    """
    return _FORMULA.sub("'", "" if value is None else str(value))


def would_change(text: str) -> bool:
    """Whether a spreadsheet may take a text in CSV for a number or a date, and write it differently."""
    if not _VALUE.fullmatch(text) or _HARMLESS.fullmatch(text):
        return len(text) < 7 and text.lower() in ("true", "false", "истина", "ложь")
    return all(word in _VALUE_WORDS or month_number(word) for word in _LETTERS.findall(text.lower()))


def guarded(value: object) -> str:
    """A CSV cell that a spreadsheet neither runs nor changes."""
    return f'="{value}"' if would_change(str(value)) else cell_text(value)


def unguarded(cell: str) -> str:
    """The text for which `guarded` or `cell_text` gave this cell."""
    if cell[:1] == "=" and (match := _GUARDED.fullmatch(cell)):
        return match[1]
    return _APOSTROPHE.sub("", cell) if "'" in cell else cell


def split_long(name: str, text: str) -> dict[str, str]:
    """A text by the names of the columns that it needs."""
    if len(text) <= _CHARS_MAX // 2:
        return {name: text}
    size = _CHARS_MAX if max(text) <= "\uffff" else _CHARS_MAX // 2
    return {f"{name} ({at // size + 1})" if at else name: text[at : at + size] for at in range(0, len(text), size)}


def join_long(cells: Iterable[tuple[str, str]]) -> dict[str, str]:
    """The texts of (column, cell), with those that `split_long` cut put together again."""
    texts: dict[str, str] = {}
    for name, cell in cells:
        first = _CONTINUED.sub("", name) if name[-1:] == ")" else name
        texts[first] = (texts.get(first, "") if first != name else "") + unguarded(cell)
    return texts


@contextmanager
def workbook_rows(out: IO[bytes], folder: Path) -> Iterator[Callable[[Sequence[Cell]], None]]:
    """A function that appends a row to an xlsx of one sheet. It raises UsageError where a cell would be cut."""
    import xlsxwriter  # few commands write a workbook

    with xlsxwriter.Workbook(out, {"constant_memory": True, "tmpdir": str(folder)}) as book:
        sheet, lines = book.add_worksheet("hamkor"), count()
        dated, as_text = (book.add_format({"num_format": shown}) for shown in ("yyyy-mm-dd hh:mm", "@"))
        sheet.freeze_panes(1, 0)

        def append(cells: Sequence[Cell]) -> None:
            line = next(lines)
            for at, cell in enumerate(cells):
                if isinstance(cell, datetime):
                    failed = sheet.write_datetime(line, at, cell, dated)
                elif isinstance(cell, Decimal):
                    failed = sheet.write_number(line, at, cell)
                elif cell.startswith("<r>") and cell.endswith("</r>"):  # write_string would pass it on as XML
                    failed = sheet.write_rich_string(line, at, "<", "r", cell[2:])
                else:  # the format keeps 0045 a text when somebody edits the cell
                    failed = cell and sheet.write_string(line, at, cell, as_text if would_change(cell) else None)
                if failed:
                    raise UsageError("row {line} does not fit into xlsx; write a .csv file", line=line + 1)

        yield append
