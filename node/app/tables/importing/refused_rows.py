"""Saves the refused rows of an import, so that they can be fixed and imported again."""

import csv
import json
import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from itertools import chain, repeat
from pathlib import Path
from typing import NamedTuple, TextIO

from keys.errors import LocalError
from keys.files import written_file
from node.app.core.files import check_target
from node.app.tables.cells import guard_cell, unguard_cell
from node.app.tables.rows.header_columns import FROM, WHY
from node.app.tables.workbooks.writer import open_workbook_writer
from node.app.tables.write_workbook import text_into


class RefusedRow(NamedTuple):
    line: int
    cells: list[str]
    known_as: str
    reason: str
    header: Sequence[str] = ()  # that it stands under


def save_refused_rows(
    path: Path, header: Sequence[str], rows: Iterable[RefusedRow], *, is_secret: bool = False
) -> None:
    """Write rows with the reasons why they were refused. Raises LocalError or UsageError.

    Rows that were to be sealed go straight into `path`, since a killed command would leave a temporary file behind.
    """
    with _open_refused_rows(path, header, is_secret=is_secret) as write_refused:
        for row in rows:
            write_refused(row)


@contextmanager
def _open_refused_rows(path: Path, header: Sequence[str], *, is_secret: bool) -> Iterator[Callable[[RefusedRow], None]]:
    """Yield a function that writes a refused row to `path`.

    An .xlsx or .csv file is a table that can be fixed and imported again. Any other file gets JSON lines.
    """
    check_target(path)
    try:
        with (
            open(path, "wb", opener=partial(os.open, mode=0o600))
            if is_secret
            else written_file(path, mode=0o666) as file
        ):
            if path.suffix.lower() == ".xlsx":
                with open_workbook_writer(file, path.resolve().parent) as append:
                    yield _table_writer(append, header)
            elif path.suffix.lower() == ".csv":
                with text_into(file, "utf-8-sig") as out:
                    writer = csv.writer(out, delimiter=";")
                    yield _table_writer(lambda cells: writer.writerow(map(guard_cell, cells)), header)
            else:
                with text_into(file) as out:
                    yield partial(_write_json_line, out)
    except OSError as error:
        raise LocalError("{refused}: {strerror}", refused=path, strerror=error) from None


def _write_json_line(out: TextIO, row: RefusedRow) -> None:
    out.write(json.dumps({"line": row.line, "reason": row.reason}, ensure_ascii=False) + "\n")


def _table_writer(append: Callable[[Sequence[str]], object], header: Sequence[str]) -> Callable[[RefusedRow], None]:
    """Write a header, and return a function that writes a refused row: the reason, its cells, and its identity.

    A row from under another header gets that one too, since its units may differ.
    """

    def write_cells(first: str, cells: Sequence[str], last: str) -> None:
        original = [
            cell for name, cell in zip(header, chain(cells, repeat("")), strict=False) if name not in (WHY, FROM)
        ]
        append([unguard_cell(cell) for cell in [first, *original, *cells[len(header) :], last]])

    def write_refused(row: RefusedRow) -> None:
        nonlocal header
        if row.header and list(row.header) != list(header):
            header = row.header
            write_cells(WHY, header, FROM)
        write_cells(row.reason, row.cells, row.known_as)

    write_cells(WHY, header, FROM)
    return write_refused
