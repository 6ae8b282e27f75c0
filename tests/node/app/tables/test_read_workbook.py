"""A workbook has the same rows, whoever wrote it."""

import re
import zipfile
from collections.abc import Callable
from pathlib import Path

import pytest
import xlsxwriter

from node.app.tables.sheet import sheet_of

ROWS = 400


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


def prefixed(sheet: bytes) -> bytes:
    """As the Open XML SDK writes it."""
    return re.sub(rb"<(/?)(?=[a-z])", rb"<\1x:", sheet).replace(b"xmlns=", b"xmlns:x=", 1)


@pytest.mark.parametrize("inline", [False, True])
@pytest.mark.parametrize("change", [bytes, prefixed])
def test_workbooks_of_other_programs_have_the_same_rows(tmp_path, inline, change):
    usual, other = tmp_path / "usual.xlsx", tmp_path / "other.xlsx"
    workbook(usual, inline=False)
    workbook(other, inline=inline)
    changed(other, change)
    rows = list(sheet_of(usual, usual.name).rows())
    assert len(rows) > ROWS * 0.9
    assert list(sheet_of(other, other.name).rows()) == rows
