"""Reads the file of `hamkor hit --file`: a text or a table, in any format and encoding that can be imported."""

import os
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import islice
from pathlib import Path
from typing import Final

from keys.errors import UsageError
from ledger.hits.forms import read_selectors
from node.app.core.file_input import read_file
from node.app.tables.headers.header_names import match_name, normalize, part_named
from node.app.tables.sheet import Row, is_workbook, sheet_of
from node.cli.terminal.output import note
from node.system.encodings import encoding_of
from node.text.i18n import _
from protocol.hit import Selector

_BYTES_MAX: Final = 4 * 1024 * 1024
_ROWS_MAX: Final = 10_000
_HEADING_ROWS_MAX: Final = 20
# Folded headings that the import does not know.
_BIRTH: Final = re.compile(
    r"[dg] r|dob|birth ?(?:date|year)|(?:data|god) (?:i \w+ )?rojd\w*|tugilgan (?:\w+ )?(?:yil|sana)\w*"
)
_SERIES: Final = re.compile(r"(?:pass?port\w* )?seri\w+(?: pasporta)?")
_NUMBER: Final = re.compile(
    r"(?:(?:seri\w+|i|nomer) )*(?:pass?port|do[ck]ument|hujjat)\w{0,2}(?: (?:seri\w+|va|raqami|no|number))*"
    r"|gos ?nomer|davlat raqami|plate"
)
_Targets = list[list[int]]  # for each target in a row: the columns whose cells are read as one text


def read_selector_file(path: Path, column: str | None) -> list[Selector]:
    """Return the selectors in the rows below the headings. Raises UsageError naming the first row that has none."""
    with _copy_to_memory(path) as copy:
        if not is_workbook(copy) and encoding_of(iter([copy.read_bytes()])) is None:
            raise UsageError("{file} cannot be read as text or as a table; save it as UTF-8", file=path)
        rows = list(islice(sheet_of(copy, str(path)).rows(), _ROWS_MAX + 1))
    if len(rows) > _ROWS_MAX:
        raise UsageError("{file} has more than {most} rows; nothing was asked", file=path, most=_ROWS_MAX)
    targets, start = _locate_people(rows, column) or _locate_column(path, rows, column)
    if start and len(targets[0]) > 1:
        _note_columns(rows[start - 1], targets)
    elif start and column is None:
        note(_("skipped as a heading: {text}").format(text=" / ".join(map(_join_cells, rows[:start]))[:200]))
    selectors = []
    for row in rows[start:]:
        try:
            selectors += _read_row(row, targets)
        except UsageError as error:
            raise UsageError(
                "{file}, line {line}: {why}; nothing was asked", file=path, line=row.line, why=error.told
            ) from None
    if not selectors:
        raise UsageError("{file} contains nothing to ask about", file=path)
    return selectors


def _read_row(row: Row, targets: _Targets) -> list[Selector]:
    """Return the selectors in a row: none for empty cells, and all readings of an unclear name."""
    if row.problem:
        raise UsageError(row.problem)
    texts = (" ".join(cell for index in columns for cell in row.cells[index : index + 1]) for columns in targets)
    return [selector for text in texts if text.strip() for selector in read_selectors(text)]


def _locate_people(rows: list[Row], column: str | None) -> tuple[_Targets, int] | None:
    """Return the columns and the number of heading rows of a table that has names and dates of birth apart; or None.

    Unless `column` chooses the names, its passports, phones and plates are asked about too.
    """
    for position, row in enumerate(rows[:_HEADING_ROWS_MAX]):
        kinds = [_kind_of_column(cell) for cell in row.cells]
        names, births = ([index for index, kind in enumerate(kinds) if kind == wanted] for wanted in ("name", "birth"))
        if not names or len(births) != 1:
            continue
        if column is not None:
            chosen = _find_columns(row, column) or ()
            is_names_only = bool(chosen) and set(chosen) <= set(names)
            return ([[*chosen, *births]], position + 1) if is_names_only else None
        # Each column of whole names is a target of its own, such as one in Cyrillic and one in Latin letters.
        parts = [index for index in names if part_named(row.cells[index])]
        people = [[index] for index in names if index not in parts] + ([parts] if parts else [])
        series = [index for index, kind in enumerate(kinds) if kind == "series"]
        numbers = [[index, index + 1] for index in series]  # the number follows its series
        numbers += [[index] for index, kind in enumerate(kinds) if kind == "number" and index - 1 not in series]
        return [*([*columns, *births] for columns in people), *numbers], position + 1
    return None


def _kind_of_column(heading: str) -> str:
    """Return "name", "birth", "series" or "number" for a heading that says so, and "" for any other."""
    match = match_name("person", heading)
    field = match.field if match and not match.names_something_else() else ""
    if field.startswith("names") or part_named(heading) in ("surname", "given name", "patronymic"):
        return "name"
    if field == "date_of_birth" or _BIRTH.fullmatch(normalize(heading)):
        return "birth"
    if _SERIES.fullmatch(normalize(heading)):
        return "series"
    return "number" if field == "phones" or _NUMBER.fullmatch(normalize(heading)) else ""


def _find_columns(headings: Row, column: str) -> list[int] | None:
    """Return the indexes that `column` names by heading or number, several joined with +; None if one is unknown."""
    names = [cell.strip().casefold() for cell in headings.cells]
    wanted = (
        [column.casefold()] if column.casefold() in names else [part.strip() for part in column.casefold().split("+")]
    )
    indexes = []
    for part in wanted:
        if part.isdecimal() and len(part) < 6 and int(part) > 0:
            indexes.append(int(part) - 1)
        elif names.count(part) == 1:
            indexes.append(names.index(part))
        else:
            return None
    return indexes


def _note_columns(headings: Row, targets: _Targets) -> None:
    """Say which columns are asked about, and which are not."""
    used = {index for columns in targets for index in columns}
    names = dict(enumerate(map(str.strip, headings.cells)))
    asked = "; ".join(" + ".join(names.get(index) or str(index + 1) for index in columns) for columns in targets)
    note(_("columns asked about: {columns}").format(columns=asked[:200]))
    if others := ", ".join(name for index, name in names.items() if name and index not in used):
        note(_("columns not asked about: {columns}").format(columns=others[:200]))


def _locate_column(path: Path, rows: list[Row], column: str | None) -> tuple[_Targets, int]:
    """Return the columns of the one target in each row, and the number of heading rows.

    The headings end at the row that names `column`, or else before the first row that contains a digit.
    """
    start = next(
        (position for position, row in enumerate(rows) if row.problem or any(map(str.isdigit, _join_cells(row)))),
        len(rows),
    )
    filled_columns = {position for row in rows[start:] for position, cell in enumerate(row.cells) if cell.strip()}
    if column and column.replace("+", "").isdecimal():
        if (indexes := _find_columns(Row(0, []), column)) and filled_columns.issuperset(indexes):
            return [indexes], start
    elif column:
        for position, row in enumerate(rows):
            if indexes := _find_columns(row, column):
                return [indexes], position + 1
    if not filled_columns or (column is None and len(filled_columns) == 1):
        return [[min(filled_columns, default=0)]], start
    raise UsageError(
        "choose a column of {file} with --column, by its heading or number. The first row is: {row}",
        file=path,
        row=_join_cells(rows[max(0, start - 1)])[:200],
    )


def _join_cells(row: Row) -> str:
    return " | ".join(filter(None, map(str.strip, row.cells)))


@contextmanager
def _copy_to_memory(path: Path) -> Iterator[Path]:
    """Yield the path of an in-memory copy of the file, which can be read several times even if the file is a pipe."""
    raw = read_file(path, _BYTES_MAX, "a list") if path != Path("-") else sys.stdin.buffer.read(_BYTES_MAX + 1)
    if len(raw) > _BYTES_MAX:
        raise UsageError("{file} has more than {most} rows; nothing was asked", file=path, most=_ROWS_MAX)
    with os.fdopen(os.memfd_create("list"), "wb") as file:
        file.write(raw)
        file.flush()
        yield Path(f"/proc/self/fd/{file.fileno()}")
