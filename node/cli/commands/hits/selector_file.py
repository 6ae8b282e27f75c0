"""Reads the list of `hamkor hit --file`: a text or a table, in whatever way it was saved."""

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import islice
from pathlib import Path
from typing import Final

from keys.errors import UsageError
from ledger.hits.forms import read_selector
from node.app.core.file_input import read_file
from node.app.tables.sheet import Row, is_workbook, sheet_of
from node.cli.terminal.output import note
from node.system.encodings import encoding_of
from node.text.i18n import _, spoken
from protocol.hit import Selector

_BYTES_MAX: Final = 4 * 1024 * 1024
_ROWS_MAX: Final = 10_000


def selectors_in(path: Path, column: str | None) -> list[Selector]:
    """One selector from each row below the headings. Raises UsageError naming the first row that has none."""
    with _in_memory(path) as copy:
        if not is_workbook(copy) and encoding_of(iter([copy.read_bytes()])) is None:
            raise UsageError("{file} is no text or table that can be read; save it as UTF-8", file=path)
        rows = list(islice(sheet_of(copy, str(path)).rows(), _ROWS_MAX + 1))
    if len(rows) > _ROWS_MAX:
        raise UsageError("{file} has more than {most} rows; nothing was asked", file=path, most=_ROWS_MAX)
    index, start = _place(path, rows, column)
    if start and column is None:
        note(_("taken for a heading, and left out: {text}").format(text=" / ".join(map(_text, rows[:start]))[:200]))
    found = []
    for row in rows[start:]:
        try:
            found += _in_row(row, index)
        except UsageError as error:
            raise UsageError(
                "{file}, line {line}: {why}; nothing was asked", file=path, line=row.line, why=spoken(error.told)
            ) from None
    if not found:
        raise UsageError("{file} names nothing to ask about", file=path)
    return found


def _in_row(row: Row, index: int) -> list[Selector]:
    if row.problem:
        raise UsageError(row.problem)
    return [read_selector(cell) for cell in row.cells[index : index + 1] if cell.strip()]


def _place(path: Path, rows: list[Row], column: str | None) -> tuple[int, int]:
    """The index of the column, and how many rows are headings: those without a digit, or down to the column's name."""
    start = next((at for at, row in enumerate(rows) if row.problem or any(map(str.isdigit, _text(row)))), len(rows))
    for at, row in enumerate(rows if column else ()):
        names = [cell.strip().casefold() for cell in row.cells]
        if column and not column.isdecimal() and names.count(column.casefold()) == 1:
            return names.index(column.casefold()), at + 1
    used = {at for row in rows[start:] for at, cell in enumerate(row.cells) if cell.strip()}
    if not used or (column is None and len(used) == 1):
        return min(used, default=0), start
    if column is not None and column.isdecimal() and len(column) < 6 and int(column) - 1 in used:
        return int(column) - 1, start
    raise UsageError(
        "say which column of {file} to ask about, by its heading or number: --column. Its first row: {row}",
        file=path,
        row=_text(rows[max(0, start - 1)])[:200],
    )


def _text(row: Row) -> str:
    return " | ".join(filter(None, map(str.strip, row.cells)))


@contextmanager
def _in_memory(path: Path) -> Iterator[Path]:
    """A copy that can be read several times, also of a pipe, and that lies on no disk."""
    raw = read_file(path, _BYTES_MAX, "a list") if path != Path("-") else sys.stdin.buffer.read(_BYTES_MAX + 1)
    if len(raw) > _BYTES_MAX:
        raise UsageError("{file} has more than {most} rows; nothing was asked", file=path, most=_ROWS_MAX)
    with os.fdopen(os.memfd_create("list"), "wb") as file:
        file.write(raw)
        file.flush()
        yield Path(f"/proc/self/fd/{file.fileno()}")
