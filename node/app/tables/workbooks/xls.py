"""Scans the sheets of an xls workbook ([MS-XLS] 2.4), which is a stream in a compound file ([MS-CFB] 2)."""

from collections.abc import Container, Iterator, Mapping, Sequence
from itertools import dropwhile, takewhile
from struct import iter_unpack, unpack_from
from typing import Final

from node.app.tables.workbooks.layout import (
    BUILT_IN_FORMATS,
    STRUCK_OR_RAISED,
    SheetLayout,
    error_text,
    format_word,
    strikes_or_raises,
)
from node.app.tables.workbooks.xls_texts import find_texts_with_fonts

_LAST_SECTOR: Final = 0xFFFFFFFA  # greater numbers end a chain, or mark a free sector
_DIRECTORY_ENTRY_BYTES: Final = 128
_MINI_SECTOR_BYTES: Final = 64
_FONT_BLOCK_BYTES: Final = 118
_BOF, _EOF, _BOUND_SHEET, _ROW, _COLUMN_INFO, _MERGE_CELLS = 0x809, 0x0A, 0x85, 0x208, 0x7D, 0xE5
_FORMULA, _BOOL_OR_ERROR, _MULTIPLE_NUMBERS, _FILE_PASS = 0x06, 0x205, 0xBD, 0x2F
_FONT, _FORMAT, _STYLE = 0x31, 0x41E, 0xE0
_SHARED_TEXTS, _CONTINUE, _SHARED_TEXT_CELL = 0xFC, 0x3C, 0xFD
_RULE_FORMAT_STARTS: Final = {0x1B1: 6, 0x87A: 22}  # where the DXFN is in a CF and in a CF12 record
_VALUES: Final = frozenset({_FORMULA, _BOOL_OR_ERROR, 0x203, 0x27E, 0xFD, 0x204, 0xD6})  # also numbers and texts


class EncryptedError(Exception):
    """The workbook has a password."""


def scan_xls(content: bytes) -> list[SheetLayout]:
    """Return the layout of each sheet. Their names are left to calamine, which knows the old code pages."""
    stream = _CompoundFile(content).workbook()
    starts, codes, styles = [], dict(BUILT_IN_FORMATS), []
    is_struck: dict[int, bool] = {}  # by the index of a font
    for kind, record in _records(stream, 0):
        if kind == _FILE_PASS:
            raise EncryptedError
        if kind == _BOUND_SHEET:
            starts.append(unpack_from("<I", record)[0])
        elif kind == _FORMAT:
            codes[unpack_from("<H", record)[0]] = _format_code(record)
        elif kind == _FONT:
            index = len(is_struck) + (len(is_struck) >= 4)  # no font has the index 4
            is_struck[index] = strikes_or_raises(record, script_offset=8)
        elif kind == _STYLE:
            styles.append(unpack_from("<HH", record))
    all_words = (STRUCK_OR_RAISED if is_struck.get(font) else format_word(codes.get(code, "")) for font, code in styles)
    words = {index: word for index, word in enumerate(all_words) if word}
    if len(set(starts)) < len(starts):
        raise ValueError("BoundSheet8")
    ordered = sorted(starts)
    ends = dict(zip(ordered, [*ordered[1:], len(stream)], strict=False))
    struck_texts = _find_struck_texts(stream, {font for font in is_struck if is_struck[font]})
    return [_scan_sheet(stream[: ends[start]], start, words, struck_texts) for start in starts]


def _find_struck_texts(stream: memoryview, fonts: set[int]) -> set[int]:
    later = dropwhile(lambda pair: pair[0] != _SHARED_TEXTS, _records(stream, 0))
    records = [record for _kind, record in takewhile(lambda pair: pair[0] in (_SHARED_TEXTS, _CONTINUE), later)]
    return {*find_texts_with_fonts(records, fonts)} if fonts and records else set()


def _format_code(record: memoryview) -> str:
    """Return the text of a Format record. Before Excel 97 its length took one byte, and it was in a code page."""
    if len(record) == 3 + record[2]:
        return bytes(record[3:]).decode("cp1251", "replace")
    return bytes(record[5:]).decode("utf-16-le" if record[4] & 1 else "latin-1", "replace")


def _records(stream: memoryview, start: int) -> Iterator[tuple[int, memoryview]]:
    """Yield the kind and content of the records of one substream, without those of the charts inside it."""
    depth = 0
    while start + 4 <= len(stream):
        kind, size = unpack_from("<HH", stream, start)
        depth += (kind == _BOF) - (kind == _EOF)
        if depth <= 0:
            return
        if depth == 1:
            yield kind, stream[start + 4 : start + 4 + size]
        start += 4 + size


def _scan_sheet(stream: memoryview, start: int, words: Mapping[int, str], struck_texts: Container[int]) -> SheetLayout:
    layout = SheetLayout()
    with layout.scanning():
        for kind, record in _records(stream, start):
            if kind in _VALUES:
                row, column, style = unpack_from("<3H", record)
                layout.add_value(row + 1, column, words.get(style), _error_in(kind, record))
                if kind == _SHARED_TEXT_CELL and unpack_from("<I", record, 6)[0] in struck_texts:
                    layout.add_format_word(row + 1, column, STRUCK_OR_RAISED)
            elif kind == _MULTIPLE_NUMBERS:
                row, first_column = unpack_from("<HH", record)
                layout.add_value(row + 1, unpack_from("<H", record, len(record) - 2)[0])
                for column, (style,) in enumerate(iter_unpack("<H4x", record[4:-2]) if words else (), first_column):
                    if style in words:
                        layout.add_format_word(row + 1, column, words[style])
            elif kind == _ROW and record[12] & 0x20:
                layout.hidden_lines.add(unpack_from("<H", record)[0] + 1)
            elif kind == _COLUMN_INFO and record[8] & 1:
                layout.hide_columns(*unpack_from("<HH", record))
            elif kind in _RULE_FORMAT_STARTS:
                layout.may_strike_out |= _strikes_out(record[_RULE_FORMAT_STARTS[kind] :])
            elif kind == _MERGE_CELLS:
                for first_row, last_row, column, last_column in iter_unpack("<4H", record[2:]):
                    layout.add_merge(first_row + 1, last_row + 1, column, last_column)
    return layout


def _strikes_out(rule_format: memoryview) -> bool:
    """Return whether a conditional format has a font that strikes text out ([MS-XLS] 2.5.93 to 2.5.95)."""
    if len(rule_format) < _FONT_BLOCK_BYTES:
        return False
    flags, number_flags, number_bytes = unpack_from("<IHH", rule_format)
    has_number_format, has_font, is_own_format = flags >> 25 & 1, flags >> 26 & 1, number_flags & 1
    font = rule_format[6 + has_number_format * (number_bytes if is_own_format else 2) :]
    if not has_font or len(font) < _FONT_BLOCK_BYTES:
        return False
    style, ignored_style = font[68], font[88]
    return bool(style & ~ignored_style & 0x80)


def _error_in(kind: int, record: memoryview) -> str:
    """Return the error that a cell shows, or ""."""
    if kind == _BOOL_OR_ERROR and record[7]:
        return error_text(record[6])
    return error_text(record[8]) if kind == _FORMULA and record[6] == 2 and record[12] == record[13] == 0xFF else ""


class _CompoundFile:
    """A small file system in a file: each stream is a chain of sectors."""

    def __init__(self, content: bytes) -> None:
        (sector_shift,) = unpack_from("<H", content, 30)
        if sector_shift not in (9, 12):
            raise ValueError("sector size")
        self._content, self._sector_bytes = memoryview(content), 1 << sector_shift
        self._sectors = self._content[self._sector_bytes :]
        self._next = _numbers(b"".join(map(self._sector, self._table_sectors())))

    def workbook(self) -> memoryview:
        """Return the stream with the workbook. Raises ValueError or EncryptedError."""
        directory_start, _signature, mini_bytes_max, mini_table_start = unpack_from("<4I", self._content, 48)
        directory = self._stream(directory_start)
        streams = {}
        for at in reversed(range(0, len(directory), _DIRECTORY_ENTRY_BYTES)):
            name = directory[at : at + 64].decode("utf-16-le", "replace").partition("\0")[0].lower()
            streams[name] = unpack_from("<II", directory, at + 116)
        if "encryptedpackage" in streams:
            raise EncryptedError
        start, size = streams.get("workbook") or streams["book"]
        if size >= mini_bytes_max:
            return memoryview(self._stream(start))[:size]
        mini_sectors = memoryview(self._stream(unpack_from("<I", directory, 116)[0]))
        mini_table = _numbers(self._stream(mini_table_start))
        return memoryview(_chain(mini_sectors, _MINI_SECTOR_BYTES, mini_table, start))[:size]

    def _table_sectors(self) -> list[int]:
        """Return the sectors of the table that says which sector follows which."""
        count_max = len(self._sectors) // self._sector_bytes + 1
        sectors, (more,) = _numbers(self._content[76:512]), unpack_from("<I", self._content, 68)
        while more <= _LAST_SECTOR and len(sectors) < count_max:
            *listed, more = _numbers(self._sector(more))
            sectors += listed
        return [sector for sector in sectors if sector <= _LAST_SECTOR][: count_max // 64 + 109]

    def _sector(self, number: int) -> memoryview:
        return self._sectors[number * self._sector_bytes : (number + 1) * self._sector_bytes]

    def _stream(self, start: int) -> bytes:
        return _chain(self._sectors, self._sector_bytes, self._next, start)


def _numbers(raw: bytes | memoryview) -> list[int]:
    return list(unpack_from(f"<{len(raw) // 4}I", raw))


def _chain(sectors: memoryview, sector_bytes: int, next_sectors: Sequence[int], start: int) -> bytes:
    """Return the sectors of a chain, joined. Raises ValueError if the chain is a loop."""
    parts, number = [], start
    while number <= _LAST_SECTOR and number < len(next_sectors):
        parts.append(sectors[number * sector_bytes : (number + 1) * sector_bytes])
        if len(parts) > len(sectors) // sector_bytes + 1:
            raise ValueError("sector chain")
        number = next_sectors[number]
    return b"".join(parts)
