"""Tells from a sample of a column's values whether they can be those of a field. A name alone may mislead."""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import islice
from typing import Final

from keys.patterns import DIGIT
from ledger.search.language.moments import moments
from node.app.forms.regions import find_regions
from node.app.forms.substances import known_substance
from node.app.tables.column_formats import cleaned, is_empty
from node.app.tables.column_maps import AMOUNT, SUBSTANCE
from node.app.tables.sheet import Row

type Samples = Mapping[int, Sequence[str]]  # some distinct values of each column that has any, by its index
_ROWS_MAX: Final = 2000
_VALUES_MAX: Final = 30
_VALUE_CHARS_MAX: Final = 200
_FITS: Final[Mapping[str, Callable[[str], object]]] = {
    "seized_at": moments,
    "region": find_regions,
    SUBSTANCE: known_substance,
    AMOUNT: DIGIT.match,
    "vehicles": DIGIT.search,
    "position": re.compile(r"\d[.,°] ?\d.*\d[.,°] ?\d").search,
}


def sample_columns(rows: Iterable[Row], header: Row) -> Samples:
    """Return a sample of the values under a header."""
    samples: dict[int, dict[str, None]] = {}
    for row in islice(rows, _ROWS_MAX):
        for index, cell in enumerate(row.cells) if row.line > header.line and row.cells != header.cells else ():
            if cell and len(samples.get(index, ())) < _VALUES_MAX and not is_empty(text := cleaned(cell)):
                samples.setdefault(index, {})[text[:_VALUE_CHARS_MAX]] = None
    return {index: list(values) for index, values in samples.items()}


def fits(field: str, values: Sequence[str]) -> bool | None:
    """Return whether any of these values can be one of the field's; None if there are no values, or no way to tell."""
    return any(map(_FITS[field], values)) if values and field in _FITS else None
