"""Recognises another header in a sheet, and which of its columns the first header has too."""

import re
from collections import Counter
from collections.abc import Sequence
from functools import lru_cache
from typing import Final

from node.app.tables.column_formats import same_name
from node.app.tables.headers.header_names import exact_names, normalize, split_unit, unit_named
from node.app.tables.rows.header_columns import HeaderColumns
from node.app.tables.rows.row_fields import cell_at

_NAME_CHARS_MAX: Final = 200
_NAMES_MIN: Final = 2
_STARTS_WITH_DIGIT: Final = re.compile(r"\x1f[ +]?\d")


class HeaderFinder:
    """Tells headers from other rows, given the first header of the sheet."""

    def __init__(self, first: HeaderColumns) -> None:
        self._first_names = {_bare_name(name) for name in first.names} - {""}
        self._amounts = first.anchors if first.items else frozenset()

    def is_header(self, cells: Sequence[str]) -> bool:
        """Return whether a row's cells are names of columns, or one of them is that of an amount with its unit."""
        if _STARTS_WITH_DIGIT.search("\x1f".join(["", *cells])):
            return False
        texts = [text for cell in cells if (text := cell.strip())]
        if len(texts) < _NAMES_MIN:
            return {_bare_name(text[:_NAME_CHARS_MAX]) for text in texts} == self._first_names
        others_max = len(texts) - (_NAMES_MIN if len(texts) <= 2 * _NAMES_MIN else _NAMES_MIN + 1)
        for text in sorted(texts, key=len):  # short texts repeat, so they are in the cache
            name = _bare_name(text[:_NAME_CHARS_MAX])
            others_max -= name not in self._first_names and name not in exact_names()
            if others_max < 0:
                break
        else:
            return True
        amounts = (split_unit(cell_at(cells, index)) for index in self._amounts)
        return any(name and unit and not any(map(str.isdigit, name)) for name, unit in amounts)


@lru_cache(1 << 12)
def _bare_name(name: str) -> str:
    """Return a column's name without its unit, normalised. All columns that have only a unit get the same."""
    return normalize(split_unit(name)[0]) or ("unit" if unit_named(name) else name.strip())


def matching_columns(first: Sequence[str], names: Sequence[str]) -> dict[int, int]:
    """Return, by a column of the first header, the one with the same name in another. Their units may differ."""
    matches = {
        index: index for index, pair in enumerate(zip(first, names, strict=False)) if len({*map(same_name, pair)}) == 1
    }
    for key in (same_name, _bare_name):
        matched_fields = set(matches.values())
        free = [index for index in range(len(names)) if index not in matched_fields]
        counts, indexes = Counter(key(names[index]) for index in free), {key(names[index]): index for index in free}
        for index, name in enumerate(first):
            if index not in matches and key(name) and counts[key(name)] == 1 and key(name) in indexes:
                matches[index] = indexes.pop(key(name))
    return matches
