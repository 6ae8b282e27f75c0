"""Scans the sheets of a binary xlsb workbook ([MS-XLSB] 2.1.4 and 2.4)."""

from collections.abc import Iterator
from io import BufferedReader
from struct import unpack_from
from typing import IO, Final
from zipfile import ZipFile

from node.app.tables.workbooks.layout import (
    BUILT_IN_FORMATS,
    CELL_BYTES_MAX,
    STRUCK_OR_RAISED,
    SheetLayout,
    error_text,
    format_word,
    strikes_or_raises,
)
from node.app.tables.workbooks.xlsx import relationships, styles_member

_ROW, _COLUMN_INFO, _BUNDLE_SHEET, _MERGE_CELL = 0, 60, 156, 176
_FONT, _FORMAT, _STYLE, _BEGIN_CELL_STYLES, _END_CELL_STYLES = 43, 44, 47, 617, 618
_RULE_FORMAT, _STRIKES_OUT = 507, 29  # a record, and one of its properties
_VALUES: Final = frozenset({*range(2, 12), 62})
_ERRORS: Final = (3, 11)


def binary_sheet_members(archive: ZipFile, workbook: str) -> dict[str, str]:
    """Return the archive's file for each sheet's name, in the workbook's order."""
    targets, members = relationships(archive, workbook), {}
    for kind, record in _records(archive, workbook):
        if kind == _BUNDLE_SHEET:
            relationship, name_start = _text(record, 8)
            members[_text(record, name_start)[0]] = targets.get(relationship, "")
    return members


def scan_binary_sheet(archive: ZipFile, name: str, member: str) -> SheetLayout:
    """Return the layout of the sheet in the archive's file `member`."""
    layout, line, words = SheetLayout(name, may_strike_out=_has_striking_rule(archive)), 1, _format_words(archive)
    with layout.scanning():
        for kind, record in _records(archive, member) if member else ():
            if kind in _VALUES:
                column, style = unpack_from("<IH", record)
                layout.add_value(line, column, words.get(style), error_text(record[8]) if kind in _ERRORS else "")
            elif kind == _ROW:
                line = unpack_from("<I", record)[0] + 1
                if record[11] & 0x10:
                    layout.hidden_lines.add(line)
            elif kind == _COLUMN_INFO and record[16] & 1:
                layout.hide_columns(*unpack_from("<II", record))
            elif kind == _MERGE_CELL:
                first_row, last_row, column, last_column = unpack_from("<4I", record)
                layout.add_merge(first_row + 1, last_row + 1, column, last_column)
    return layout


def _has_striking_rule(archive: ZipFile) -> bool:
    records = _records(archive, member) if (member := styles_member(archive)) else ()
    return any(kind == _RULE_FORMAT and _strikes_out(record) for kind, record in records)


def _strikes_out(rule_format: bytes) -> bool:
    """Return whether a conditional format strikes text out. Each of its properties has a kind, a size and a value."""
    start = 6
    while start + 5 <= len(rule_format):
        kind, size, value = unpack_from("<HHB", rule_format, start)
        if kind == _STRIKES_OUT and value:
            return True
        start += max(size, 4)
    return False


def _format_words(archive: ZipFile) -> dict[int, str]:
    """Return the word of each cell style's number format, by the style's index."""
    codes, words, is_in_styles = dict(BUILT_IN_FORMATS), dict[int, str](), False
    is_struck: dict[int, bool] = {}  # by the index of a font
    for kind, record in _records(archive, member) if (member := styles_member(archive)) else ():
        if kind == _FORMAT:
            codes[unpack_from("<H", record)[0]] = _text(record, 2)[0]
        elif kind == _FONT:
            is_struck[len(is_struck)] = strikes_or_raises(record, script_offset=6)
        elif kind in (_BEGIN_CELL_STYLES, _END_CELL_STYLES):
            is_in_styles = kind == _BEGIN_CELL_STYLES
        elif kind == _STYLE and is_in_styles:
            code, font = unpack_from("<HH", record, 2)
            words[len(words)] = STRUCK_OR_RAISED if is_struck.get(font) else format_word(codes.get(code, ""))
    return words


def _records(archive: ZipFile, member: str) -> Iterator[tuple[int, bytes]]:
    """Yield the kind and content of each record in a file."""
    with archive.open(member) as packed:
        file = BufferedReader(packed)  # type: ignore[type-var]  # it reads single bytes much faster
        while file.peek(1):
            kind, size = _number(file), _number(file)
            if size > CELL_BYTES_MAX:
                raise ValueError(member)
            yield kind, file.read(size)


def _number(file: IO[bytes]) -> int:
    """Read a number of up to four bytes, each with seven bits of it."""
    number = 0
    for shift in (0, 7, 14, 21):
        byte = file.read(1)[0]
        number |= (byte & 0x7F) << shift
        if byte < 0x80:
            break
    return number


def _text(record: bytes, start: int) -> tuple[str, int]:
    """Return the text at an offset, and the offset after it."""
    (length,) = unpack_from("<i", record, start)  # -1 if there is none
    end = start + 4 + 2 * max(0, length)
    return record[start + 4 : end].decode("utf-16-le", "replace"), end
