"""Finds the header of a table among its first rows, and joins a header of two rows into one."""

from collections.abc import Sequence
from dataclasses import replace
from itertools import islice, pairwise, zip_longest
from typing import Final

from keys.errors import UsageError
from node.app.tables.column_maps import Map
from node.app.tables.headers.header_names import (
    drug_named,
    known_headers,
    match_name,
    normalize,
    part_named,
    unit_named,
)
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

    def count_recognised(row: Row) -> int:
        proposals = likeliest(row.cells, type_name)
        return len(proposals[0].map.wanted()) if proposals else 0

    return first_rows[0] if is_export(first_rows[0].cells) else max(first_rows, key=count_recognised)


def with_one_header(sheet: Sheet, users_map: Map | None = None) -> Sheet:
    """Return the sheet with a header of two rows joined: «Вес» above «кг» and «гр» gives «Вес, кг» and «Вес, гр».

    If `users_map` names the columns of a single row, the sheet is returned unchanged.
    """
    for upper, lower in pairwise(islice(sheet.rows(), _HEADER_ROWS)):
        if sum(map(_is_column_name, upper.cells)) > 1:
            names = _joined_names(upper.cells, lower.cells)
            wanted = {normalize(name) for name in users_map.wanted() if name[0] != "#"} if users_map else set()
            if names and wanted <= set(map(normalize, names)):
                return replace(sheet, two_headers=(upper, lower, Row(upper.line, names)))
            break
    return sheet


def _is_column_name(text: str) -> bool:
    return bool(part_named(text)) or any(match_name(type_name, text) for type_name in known_headers())


def _joined_names(upper: Sequence[str], lower: Sequence[str]) -> list[str]:
    """Return the column names that two header rows give together, or [] if the lower row may be a record."""
    pairs = [(above.strip(), below.strip()) for above, below in zip_longest(upper, lower, fillvalue="")]
    parts = [below for above, below in pairs if below not in ("", above)]
    if any(map(str.isdigit, "".join(parts))):
        return []
    recognised = [part for part in parts if unit_named(part) or _is_column_name(part) or drug_named(part)]
    has_merged_cells = any(below and not above for above, below in pairs) and len(recognised) > 1
    if not (has_merged_cells or (parts and all(map(unit_named, parts)))):
        return []
    names, group = [], ""
    for above, below in pairs:
        group = (above or group) if below else ""
        joint = ", " if unit_named(below) else " / "
        names.append(group + joint + below if group not in ("", below) else below or above)
    return names
