"""Finds the fonts inside the shared texts of an xls workbook ([MS-XLS], SST and XLUnicodeRichExtendedString)."""

from collections import deque
from collections.abc import Container, Iterable, Iterator
from itertools import count
from struct import iter_unpack, unpack
from typing import Final

_IS_WIDE: Final = 0x01
_HAS_PHONETICS: Final = 0x04
_HAS_FONTS: Final = 0x08


def find_texts_with_fonts(records: Iterable[memoryview], fonts: Container[int]) -> Iterator[int]:
    """Yield the index of each text that uses one of these fonts. `records` are the SST and those that continue it."""
    rest = deque(records)
    _take(rest, 8)  # the counts, which some programs get wrong
    for index in count():
        if not any(rest):
            return
        length, flags = unpack("<HB", _take(rest, 3))
        run_count = int.from_bytes(_take(rest, 2 if flags & _HAS_FONTS else 0), "little")
        phonetic_bytes = int.from_bytes(_take(rest, 4 if flags & _HAS_PHONETICS else 0), "little")
        _skip_characters(rest, length, flags)
        if any(font in fonts for (font,) in iter_unpack("<2xH", _take(rest, 4 * run_count))):
            yield index
        _take(rest, phonetic_bytes)


def _take(records: deque[memoryview], size: int) -> bytes:
    """Remove and return the next bytes. Raises IndexError if there are too few."""
    taken = bytearray()
    while len(taken) + len(records[0]) < size:
        taken += records.popleft()
    record, cut = records[0], size - len(taken)
    records[0] = record[cut:]
    return bytes(taken + record[:cut])


def _skip_characters(records: deque[memoryview], length: int, flags: int) -> None:
    """Where a text goes on in the next record, that says again whether a character takes one byte or two."""
    while (width := 2 if flags & _IS_WIDE else 1) * length > len(records[0]):
        length -= len(records.popleft()) // width
        (flags,) = _take(records, 1)
    _take(records, width * length)
