"""Saves the refused rows of an import, so that they can be fixed and imported again."""

import json
import os
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import chain, repeat
from pathlib import Path
from typing import NamedTuple

from keys.errors import LocalError
from keys.files import written_file
from node.app.core.files import check_target
from node.app.tables.cells import guard_cell, unguard_cell
from node.app.tables.rows.header_columns import FROM, WHY
from node.app.tables.write_workbook import open_table_writer, text_into


class RefusedRow(NamedTuple):
    line: int
    cells: list[str]
    known_as: str
    reason: str  # only the first row of a record has one
    header: Sequence[str] = ()  # that it stands under


def save_refused_rows(
    path: Path, header: Sequence[str], rows: Iterable[RefusedRow], *, is_secret: bool = False
) -> None:
    """Write rows with the reasons why they were refused. Raises LocalError or UsageError.

    An .xlsx or .csv file is a table that can be fixed and imported again. Any other file gets JSON lines. Rows that
    were to be sealed go straight into `path`, since a killed command would leave a temporary file behind.
    """
    check_target(path)
    private = partial(os.open, mode=0o600)
    try:
        with open(path, "wb", opener=private) if is_secret else written_file(path, mode=0o666) as file:
            if path.suffix.lower() in (".xlsx", ".csv"):
                writer = partial(open_table_writer, to_text=guard_cell, delimiter=";")
                with writer(file, path.resolve().parent, is_workbook=path.suffix.lower() == ".xlsx") as append:
                    for cells in _table_of(header, rows):
                        append(cells)
            else:
                with text_into(file) as out:
                    for row in (row for row in rows if row.reason):
                        out.write(json.dumps({"line": row.line, "reason": row.reason}, ensure_ascii=False) + "\n")
    except OSError as error:
        raise LocalError("{refused}: {strerror}", refused=path, strerror=error) from None


def _table_of(header: Sequence[str], rows: Iterable[RefusedRow]) -> Iterator[list[str]]:
    """Yield a header, and for each row its reason, its cells and its identity. A row's own header comes before it."""

    def line_of(first: str, cells: Sequence[str], last: str) -> list[str]:
        pairs = zip(header, chain(cells, repeat("")), strict=False)
        original = [cell for name, cell in pairs if name not in (WHY, FROM)]
        return [unguard_cell(cell) for cell in [first, *original, *cells[len(header) :], last]]

    yield line_of(WHY, header, FROM)
    for row in rows:
        if row.header and list(row.header) != list(header):
            header = row.header
            yield line_of(WHY, header, FROM)
        yield line_of(row.reason, row.cells, row.known_as)
