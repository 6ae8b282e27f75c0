"""Saves the refused rows of an import, so that they can be fixed and imported again.

The table keeps what stood outside its rows: a stamp, that they were to be sealed, and the unit that a heading names.
"""

import json
import os
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import chain, islice, repeat, takewhile
from pathlib import Path
from typing import Final, NamedTuple

from keys.errors import LocalError
from keys.files import written_file
from node.app.core.files import check_target
from node.app.tables.cells import guard_cell, unguard_cell
from node.app.tables.column_maps import position_of
from node.app.tables.importing.complete_map import mark_of_all_rows
from node.app.tables.rows.header_columns import FROM, LATER_MARK, UNCLEAR_MARK, WHY
from node.app.tables.rows.row_fields import TO_BE_FIXED, spell_out_cells
from node.app.tables.rows.row_sorter import NO_SCALE
from node.app.tables.rows.stamps import find_stamps
from node.app.tables.table_rows import ImportedRow, Table, describe_fixing
from node.app.tables.write_workbook import open_table_writer, text_into

_SEALED: Final = "hamkor: these rows are to be sealed"


class RefusedRow(NamedTuple):
    line: int
    cells: list[str]
    known_as: str
    reason: str  # only the first row of a record has one
    header: Sequence[str] = ()  # that it stands under
    scale: str = ""  # see `RowSorter.describe_scale`


def list_refused_rows(row: ImportedRow, table: Table | None) -> Iterator[RefusedRow]:
    """Yield all rows of a record, for `with_reason`. Hidden and ignored columns are empty, and lose their names."""
    if table is None:
        yield RefusedRow(row.line, [*map(str, row.cells)], row.known_as, "")
        return
    columns, scale = table.columns_for([*row.header]), table.sorter.describe_scale(row.line)
    left_out = (table.layout.hidden_columns | columns.map.ignored(row.header)) - columns.read - {columns.why}

    def copy(cells: Sequence[str]) -> list[str]:
        may_be_shifted = any(cells[len(row.header) :])
        return ["" if index in left_out and not may_be_shifted else str(cell) for index, cell in enumerate(cells)]

    header = copy(row.header)
    first, *later = (copy(spell_out_cells(columns.all_plans, cells)) for cells in (row.cells, *(row.later_rows or ())))
    yield RefusedRow(row.line, first, row.known_as, UNCLEAR_MARK * row.is_unclear, header, scale)
    for line, cells in enumerate(later, row.line + 1):
        yield RefusedRow(line, cells, f"{row.known_as}{LATER_MARK}{line}", "", header, scale)


def with_reason(rows: Sequence[RefusedRow], reason: str, register: str) -> list[RefusedRow]:
    """Return the rows of a record, the first with the reason why it is refused. Once fixed, it joins `register`."""
    rows = [row._replace(known_as=f"{register} {row.known_as}") for row in rows]
    if any(cell.startswith(TO_BE_FIXED) for row in rows for cell in row.cells):
        reason = "; ".join(dict.fromkeys([reason, describe_fixing()]))
    return [*(row._replace(reason=row.reason + reason) for row in rows[:1]), *rows[1:]]


def was_to_be_sealed(table: Table) -> bool:
    """Return whether a table has the refused rows of a sealed import."""
    rows = takewhile(lambda row: row.line < table.header, table.sheet.rows()) if table.header > 1 else ()
    return any(_SEALED in cell for row in rows for cell in row.cells)


def save_refused_rows(path: Path, table: Table | None, rows: Iterable[RefusedRow], *, is_secret: bool = False) -> None:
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
                    if stamps := [*_list_stamps(table), *[_SEALED] * is_secret]:
                        append(["; ".join(stamps)])
                    for cells in _table_of(table, iter(rows)):
                        append(cells)
            else:
                with text_into(file) as out:
                    for row in (row for row in rows if row.reason):
                        out.write(json.dumps({"line": row.line, "reason": row.reason}, ensure_ascii=False) + "\n")
    except OSError as error:
        raise LocalError("{refused}: {strerror}", refused=path, strerror=error) from None


def _list_stamps(table: Table | None) -> list[str]:
    if table is None:
        return []
    levels = [f"TLP:{word}" for word in mark_of_all_rows(table).split()]
    return [*dict.fromkeys(stamp.text for stamp in (*table.stamps, *find_stamps(0, levels)))]


def _table_of(table: Table | None, rows: Iterator[RefusedRow]) -> Iterator[list[str]]:
    """Yield a header, and for each row its reason, its cells and its identity. A row's own header comes before it."""
    first_rows, scale = [*islice(rows, 1)], NO_SCALE
    header: Sequence[str] = table.names if table else ()
    if table and first_rows and len(set(table.sorter.parts.values())) == 1:
        header = first_rows[0].header
    named_columns = [*table.map.wanted(), *table.map.options.get("ignore", ())] if table else []
    keeps_positions = any(position_of(str(name)) is not None for name in named_columns)  # so that its map fits again

    def line_of(reason: str, cells: Sequence[str], known_as: str) -> list[str]:
        pairs = zip(header, chain(cells, repeat("")), strict=False)
        original = [*(cell for name, cell in pairs if name not in (WHY, FROM)), *cells[len(header) :]]
        return [*map(unguard_cell, [*original, reason, known_as] if keeps_positions else [reason, *original, known_as])]

    yield line_of(WHY, header, FROM)
    for row in chain(first_rows, rows):
        if row.header and list(row.header) != list(header):
            header, scale = row.header, NO_SCALE
            yield line_of(WHY, header, FROM)
        if row.scale not in ("", scale):
            yield line_of(scale := row.scale, (), "")
        yield line_of(row.reason, row.cells, row.known_as)
