"""Finds the header of a table among its first rows, and joins a header of two rows into one."""

from dataclasses import replace
from itertools import islice, pairwise
from typing import Final

from keys.errors import UsageError
from node.app.tables.column_maps import Map
from node.app.tables.headers.header_names import is_column_name, joined_names, normalize
from node.app.tables.own_exports import is_export
from node.app.tables.propose_map import likeliest
from node.app.tables.sheet import Row, Sheet

_HEADER_ROWS: Final = 20  # the header is looked for among this many rows


def find_header(sheet: Sheet, type_name: str) -> Row:
    """Return the row of column names: among the first rows, the one in which the most names are recognised."""
    first_rows = list(islice(sheet.rows(), _HEADER_ROWS))
    if not first_rows:
        raise UsageError("{file} has no rows", file=sheet.name)
    if first_rows[0].problem and len(first_rows) == 1:
        raise UsageError("{file} cannot be read as CSV: {why}", file=sheet.name, why=first_rows[0].problem)

    def rank(row: Row) -> tuple[int, int]:
        """Without one certain name, a row is only as good as it is full, since a value may begin like a name."""
        proposal = next(iter(likeliest(row.cells, type_name)), None)
        recognised = proposal.map.wanted() if proposal else ()
        if proposal and len(recognised) > len(proposal.guesses):
            return len(recognised), 0
        return 0, sum(1 for cell in row.cells if cell.strip())

    return first_rows[0] if is_export(first_rows[0].cells) else max(first_rows, key=rank)


def with_one_header(sheet: Sheet, users_map: Map | None = None) -> Sheet:
    """Return the sheet with a header of two rows joined: «Вес» above «кг» and «гр» gives «Вес, кг» and «Вес, гр».

    If `users_map` names the columns of a single row, the sheet is returned unchanged.
    """
    for upper, lower in pairwise(islice(sheet.rows(), _HEADER_ROWS)):
        if sum(map(is_column_name, upper.cells)) > 1:
            names = joined_names(upper.cells, lower.cells)
            wanted = {normalize(name) for name in users_map.wanted() if name[0] != "#"} if users_map else set()
            if names and wanted <= set(map(normalize, names)):
                return replace(sheet, two_headers=(upper, lower, Row(upper.line, names)))
            break
    return sheet
