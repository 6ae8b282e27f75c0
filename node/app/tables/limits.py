"""The limits on an imported table. docs/tables.md states them."""

from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Final

ROWS_MAX: Final = 1_000_000
LINES_MAX: Final = ROWS_MAX + 100  # with a title and a header
COLUMNS_MAX: Final = 5000  # an export of records with the longest lists has about 2,000
CELL_CHARS_MAX: Final = 200_000  # the longest text of a record
ROW_CHARS_MAX: Final = 1_000_000  # of a CSV file; a whole record has at most 256 KiB
WORKBOOK_BYTES_MAX: Final = 256 << 20  # the file, which may have to be held in memory
UNPACKED_BYTES_MAX: Final = 1 << 30  # a million rows of ten cells take about half of this
PACKING_RATIO_MAX: Final = 200  # real workbooks unpack to between 5 and 50 times their size
SMALL_UNPACKED_BYTES: Final = 16 << 20  # up to here, any ratio is allowed
# A sheet takes 32 bytes for each cell of the rectangle from A1 to its last value, whether the cell is empty or not.
SPARE_CELLS_MAX: Final = 2_000_000
CELLS_PER_VALUE_MAX: Final = 10
HTML_BYTES_MAX: Final = 64 << 20  # a page is held in memory
HTML_CELLS_MAX: Final = 3_000_000  # at about 80 bytes each


def batches[Element](elements: Iterable[Element], size: int) -> Iterator[list[Element]]:
    """Yield the elements in lists of at most `size`."""
    rest = iter(elements)
    while batch := list(islice(rest, size)):
        yield batch
