"""A large workbook has the same rows whether it is read in parts or as a whole, whoever wrote it."""

import re
import zipfile
from collections.abc import Callable
from pathlib import Path

import pytest
import xlsxwriter

from node.app.tables import read_workbook as workbooks
from node.app.tables.read_workbook import _open, forget_workbook
from node.app.tables.sheet import Row, sheet_of

ROWS = 400
PLENTY = 1 << 30


def workbook(path: Path, *, inline: bool) -> None:
    """A title, an empty row, a header, rows of every kind of cell, some empty ones, and a sheet with a remark."""
    with xlsxwriter.Workbook(path, {"constant_memory": inline}) as book:
        sheet, dated = book.add_worksheet("2026"), book.add_format({"num_format": "dd.mm.yyyy hh:mm"})
        book.add_worksheet("Прим").write_string(0, 0, "примечание")
        sheet.write_string(0, 1, "Сводка")
        sheet.write_row(2, 1, ["Дата", "Место", "Вес", "Сумма", "Примечание"])
        for at in range(3, ROWS):
            if at % 50:
                sheet.write_number(at, 1, 46000 + at / 1440, dated)
                sheet.write_string(at, 2, f"пост & <1> {at % 7}")
                sheet.write_number(at, 3, at / 10)
                sheet.write_formula(at, 4, f'="сумма "&{at}', None, f"сумма {at}")
            if not at % 3:
                sheet.write_string(at, 5, f" строка {at}\nвторая")


def changed(path: Path, change: Callable[[bytes], bytes]) -> None:
    """Write the workbook's sheets as another program would."""
    with zipfile.ZipFile(path) as archive:
        parts = {name: archive.read(name) for name in archive.namelist()}
    with zipfile.ZipFile(path, "w") as archive:
        for name, content in parts.items():
            archive.writestr(name, change(content) if "worksheets/" in name else content)


def unnumbered(sheet: bytes) -> bytes:
    """Rows and cells without their places, which are then those of their order."""
    return re.sub(rb' (?:r|spans)="[^"]*"|<dimension[^>]*>', b"", sheet)


def prefixed(sheet: bytes) -> bytes:
    """As the Open XML SDK writes it."""
    return re.sub(rb"<(/?)(?=[a-z])", rb"<\1x:", sheet).replace(b"xmlns=", b"xmlns:x=", 1)


def read(path: Path, large: int, monkeypatch: pytest.MonkeyPatch) -> list[Row]:
    """The rows of a workbook where it is a large one from so many bytes on."""
    forget_workbook()
    monkeypatch.setattr(workbooks, "_PART_BYTES", 8192)
    monkeypatch.setattr(workbooks, "_LARGE_BYTES", large)
    rows = list(sheet_of(path, path.name).rows())
    assert (_open(path).large_book is not None) == (large < PLENTY)
    return rows


@pytest.mark.parametrize("inline", [False, True])
@pytest.mark.parametrize("change", [bytes, unnumbered, prefixed])
def test_parts_have_the_rows_of_the_whole(
    tmp_path: Path, inline: bool, change: Callable[[bytes], bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "large.xlsx"
    workbook(path, inline=inline)
    changed(path, change)
    rows = read(path, 8192, monkeypatch)
    assert len(rows) > ROWS * 0.9
    assert rows == read(path, PLENTY, monkeypatch)


def test_part_that_cannot_be_cut_for_sure_is_read_with_the_whole(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "odd.xlsx"
    workbook(path, inline=True)
    changed(path, lambda sheet: b' t="s" '.join(sheet.rsplit("строка".encode(), 1)))
    rows = read(path, 8192, monkeypatch)
    assert 't="s"' in rows[-1].cells[5]
    assert rows == read(path, PLENTY, monkeypatch)
