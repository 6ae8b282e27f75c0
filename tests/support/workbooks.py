"""Writes one sheet in each format of workbook. Only xlsx has a library here; the others follow their specifications.

A cell is a text, a number, None, or "#REF!" for that error. `stray` is the line and column of one more number.
"""

import zipfile
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from struct import pack
from typing import IO, Any
from xml.sax.saxutils import escape

import xlsxwriter
from python_calamine import CalamineWorkbook

from node.app.tables.workbooks.layout import Merge

Rows = Sequence[Sequence[Any]]
_ERROR, _ERROR_CODE = "#REF!", 0x17


@dataclass
class _Sheet:
    rows: Rows
    hidden_lines: Collection[int] = ()
    hidden_columns: Collection[int] = ()
    struck_lines: Collection[int] = ()
    merges: Collection[Merge] = ()
    rule_strikes: bool | None = None  # whether a conditional format strikes text out; None if there is none
    stray: tuple[int, int] | None = None

    def lines(self) -> Iterator[tuple[int, list[tuple[int, Any]]]]:
        """Yield each row's index from 0, and its cells with their columns."""
        for at, row in enumerate(self.rows):
            yield at, [(column, cell) for column, cell in enumerate(row) if cell is not None]
        if self.stray:
            yield self.stray[0] - 1, [(self.stray[1], 1)]


def write_xlsx(path: Path, rows: Rows, **layout: Any) -> None:
    content = _Sheet(rows, **layout)
    with xlsxwriter.Workbook(path) as book:
        sheet = book.add_worksheet("S")
        for first, last, column in content.merges:
            sheet.merge_range(first - 1, column, last - 1, column, "")
        for at, cells in content.lines():
            for column, cell in cells:
                sheet.write(at, column, *(("=Z9", None, cell) if cell == _ERROR else (cell,)))
        for line in content.struck_lines:
            sheet.write_row(line - 1, 0, rows[line - 1], book.add_format({"font_strikeout": True}))
        if content.rule_strikes is not None:
            look = book.add_format({"font_strikeout": content.rule_strikes, "bold": True})
            sheet.conditional_format("A2:D9", {"type": "formula", "criteria": "=$D2=0", "format": look})
        for line in content.hidden_lines:
            sheet.set_row(line - 1, None, None, {"hidden": True})
        for column in content.hidden_columns:
            sheet.set_column(column, column, None, None, {"hidden": True})


def write_ods(path: Path, rows: Rows, **layout: Any) -> None:
    content = _Sheet(rows, **layout)
    spans = {(first - 1, column): last - first + 1 for first, last, column in content.merges}
    hidden = ' table:visibility="collapse"'
    xml = [f"<table:table-column{hidden * (column in content.hidden_columns)}/>" for column in range(len(rows[0]))]
    next_row = 0
    for at, cells in content.lines():
        if at > next_row:
            xml.append(
                f'<table:table-row table:number-rows-repeated="{at - next_row}"><table:table-cell/></table:table-row>'
            )
        xml.append(f"<table:table-row{hidden * (at + 1 in content.hidden_lines)}>")
        next_row, next_column = at + 1, 0
        for column, cell in cells:
            if column > next_column:
                xml.append(f'<table:table-cell table:number-columns-repeated="{column - next_column}"/>')
            kind = '"string"' if isinstance(cell, str) else f'"float" office:value="{cell}"'
            kind += ' office:string-value="" calcext:value-type="error"' * (cell == _ERROR)
            kind += ' table:style-name="struck"' * (at + 1 in content.struck_lines)
            kind += f' table:number-rows-spanned="{spans[at, column]}"' if (at, column) in spans else ""
            xml.append(
                f"<table:table-cell office:value-type={kind}><text:p>{escape(str(cell))}</text:p></table:table-cell>"
            )
            next_column = column + 1
        xml.append("</table:table-row>")
    names = " ".join(
        f'xmlns:{name}="urn:oasis:names:tc:opendocument:xmlns:{name}:1.0"'
        for name in ("office", "table", "text", "style", "calcext")
    )
    with zipfile.ZipFile(path, "w") as archive:
        archive.writestr("mimetype", "application/vnd.oasis.opendocument.spreadsheet")
        archive.writestr("META-INF/manifest.xml", "<manifest:manifest></manifest:manifest>")
        archive.writestr(
            "content.xml",
            f'<office:document-content {names}><office:automatic-styles><style:style style:name="struck">'
            '<style:text-properties style:text-line-through-style="solid"/></style:style></office:automatic-styles>'
            '<office:body><office:spreadsheet><table:table table:name="S">'
            f"{''.join(xml)}</table:table></office:spreadsheet></office:body></office:document-content>",
        )


def write_xls(path: Path, rows: Rows, **layout: Any) -> None:
    content = _Sheet(rows, **layout)

    def record(kind: int, body: bytes = b"") -> bytes:
        return pack("<HH", kind, len(body)) + body

    def start(kind: int) -> bytes:
        return record(0x809, pack("<HHHHII", 0x600, kind, 0, 1997, 0, 6))

    sheet = [start(0x10), *(record(0x7D, pack("<6H", at, at, 2000, 0, 1, 0)) for at in content.hidden_columns)]
    for at, cells in content.lines():
        sheet.append(record(0x208, pack("<6HI", at, 0, 0, 255, 0, 0, 0x100 | 0x20 * (at + 1 in content.hidden_lines))))
        for column, cell in cells:
            place = pack("<3H", at, column, at + 1 in content.struck_lines)
            if cell == _ERROR:
                sheet.append(record(0x205, place + bytes([_ERROR_CODE, 1])))
            elif isinstance(cell, str):
                sheet.append(record(0x204, place + pack("<HB", len(cell), 1) + cell.encode("utf-16-le")))
            else:
                sheet.append(record(0x203, place + pack("<d", cell)))
    sheet += [record(0xE5, pack("<5H", 1, first - 1, last - 1, at, at)) for first, last, at in content.merges]
    if content.rule_strikes is not None:
        font = bytes(68) + pack("<I46x", 0x80 * content.rule_strikes)
        sheet.append(record(0x1B1, pack("<BB4xIH", 2, 0, 1 << 26, 0) + font))
    head = start(5) + record(0x42, pack("<H", 1200))
    if content.struck_lines:
        head += b"".join(record(0x31, pack("<HH12x", 200, flags)) for flags in (0, 0, 0, 0, 8))
        head += b"".join(record(0xE0, pack("<H18x", font)) for font in (0, 5))
    head += record(0x85, pack("<I4B", len(head) + 17, 0, 0, 1, 0) + b"S") + record(0x0A)
    stream = b"".join([head, *sheet, record(0x0A)]).ljust(4096, b"\0")
    sectors, end, free = -(-len(stream) // 512), 0xFFFFFFFE, 0xFFFFFFFF

    def entry(name: str, kind: int, child: int, first_sector: int, size: int) -> bytes:
        about = name.encode("utf-16-le").ljust(64, b"\0") + pack(
            "<HBB3I", 2 * len(name) + 2, kind, 1, free, free, child
        )
        return about.ljust(116, b"\0") + pack("<IQ", first_sector, size)

    header = (
        bytes.fromhex("d0cf11e0a1b11ae1")
        + bytes(16)
        + pack("<5H6x9I", 62, 3, 0xFFFE, 9, 6, 0, 1, 1, 0, 4096, end, 0, end, 0)
    )
    table = [0xFFFFFFFD, end, *range(3, 2 + sectors), end]
    directory = entry("Root Entry", 5, 1, end, 0) + entry("Workbook", 2, free, 2, len(stream))
    path.write_bytes(
        (header + pack("<I", 0)).ljust(512, b"\xff")
        + pack(f"<{len(table)}I", *table).ljust(512, b"\xff")
        + directory.ljust(512, b"\0")
        + stream.ljust(512 * sectors, b"\0")
    )


def write_xlsb(path: Path, rows: Rows, **layout: Any) -> None:
    content = _Sheet(rows, **layout)

    def record(kind: int, body: bytes = b"") -> bytes:
        numbers = [bytes([one]) if one < 0x80 else bytes([one & 0x7F | 0x80, one >> 7]) for one in (kind, len(body))]
        return b"".join(numbers) + body

    def text(words: str) -> bytes:
        return pack("<I", len(words)) + words.encode("utf-16-le")

    sheet = [record(129), record(148, pack("<4I", 0, len(rows) - 1, 0, len(rows[0]) - 1)), record(390)]
    sheet += [
        *(record(60, pack("<4IH", at, at, 2000, 0, 1)) for at in content.hidden_columns),
        record(391),
        record(145),
    ]
    for at, cells in content.lines():
        sheet.append(record(0, pack("<IIH3BI", at, 0, 300, 0, 0x10 * (at + 1 in content.hidden_lines), 0, 0)))
        for column, cell in cells:
            place = pack("<II", column, at + 1 in content.struck_lines)
            if cell == _ERROR:
                sheet.append(record(3, place + bytes([_ERROR_CODE])))
            else:
                sheet.append(
                    record(6, place + text(cell)) if isinstance(cell, str) else record(5, place + pack("<d", cell))
                )
    sheet += [
        record(146),
        *(record(176, pack("<4I", first - 1, last - 1, at, at)) for first, last, at in content.merges),
    ]
    book = [record(131), record(143), record(156, pack("<II", 0, 1) + text("rId1") + text("S")), record(144)]
    base = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
    with zipfile.ZipFile(path, "w") as archive:
        for name, kind, target in (
            ("_rels/.rels", "officeDocument", "xl/workbook.bin"),
            ("xl/_rels/workbook.bin.rels", "worksheet", "worksheets/sheet1.bin"),
        ):
            archive.writestr(
                name, f'<Relationships><Relationship Id="rId1" Type="{base}/{kind}" Target="{target}"/></Relationships>'
            )
        if content.struck_lines or content.rule_strikes is not None:
            rule = record(507, pack("<4xH3HHHB", 2, 25, 6, 700, 29, 5, bool(content.rule_strikes)))
            fonts = [record(43, pack("<HH21x", 200, flags)) for flags in (0, 8)]
            styles = [record(47, pack("<4xH10x", font)) for font in (0, 1)]
            archive.writestr(
                "xl/styles.bin", b"".join([*fonts, record(617, pack("<I", 2)), *styles, record(618), rule])
            )
        archive.writestr("xl/workbook.bin", b"".join([*book, record(157, bytes(26)), record(132)]))
        archive.writestr("xl/worksheets/sheet1.bin", b"".join([*sheet, record(130)]))


def read_first_sheet(source: Path | IO[bytes]) -> list[list[Any]]:
    """Return the rows of a workbook's first sheet."""
    return CalamineWorkbook.from_object(source).get_sheet_by_index(0, load_merged_cells=False).to_python()
