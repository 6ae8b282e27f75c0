"""The rows that hamkor puts into a sheet are those that XlsxWriter would write, and need no memory."""

import errno
import tracemalloc
from collections.abc import Iterable, Sequence
from io import BytesIO
from pathlib import Path
from random import Random
from typing import IO, Any
from xml.etree.ElementTree import fromstring
from zipfile import ZipFile

import pytest

from keys.errors import UsageError
from node.app.tables.cells import Cell
from node.app.tables.workbooks.writer import open_workbook_writer
from tests.support.workbooks import read_first_sheet


def write(out: IO[bytes], folder: Path, rows: Iterable[Sequence[Cell]]) -> None:
    with open_workbook_writer(out, folder) as append:
        for row in rows:
            append(row)


def parts_of(workbook: BytesIO) -> dict[str, bytes]:
    """Return the parts of a workbook, except the one with the time of writing."""
    with ZipFile(workbook) as file:
        return {name: file.read(name) for name in file.namelist() if name != "docProps/core.xml"}


def test_text_that_looks_like_markup_or_an_escape_is_read_back_unchanged(tmp_path: Path) -> None:
    texts = ["<r>bold</r>", "_x0041_", "_x0041_x0042_", "a\x01", "_x005F_", "</t></is></c>", "&amp;", " a\r\n"]
    out = BytesIO()
    write(out, tmp_path, [texts])
    fromstring(parts_of(out)["xl/worksheets/sheet1.xml"])  # it must be well-formed
    out.seek(0)
    assert read_first_sheet(out) == [texts]


@pytest.mark.parametrize("row", [["a" * 32_768], ["😀" * 16_384], ["a"] * 16_385], ids=["long", "astral", "wide"])
def test_row_that_a_sheet_cannot_hold_is_refused_and_nothing_is_written(tmp_path: Path, row: list[str]) -> None:
    out = BytesIO()
    with pytest.raises(UsageError, match="row 3 "):
        write(out, tmp_path, [["a" * 32_767, "😀" * 16_383], ["a"] * 16_384, row])
    assert (out.getvalue(), list(tmp_path.iterdir())) == (b"", [])


class SmallDisk(BytesIO):
    def __init__(self, size_bytes_max: int) -> None:
        super().__init__()
        self._size_bytes_max = size_bytes_max

    def write(self, content: Any) -> int:
        if self.tell() + len(content) > self._size_bytes_max:
            raise OSError(errno.ENOSPC, "No space left on device")
        return super().write(content)


def test_disk_that_fills_up_at_any_point_raises_its_own_error(tmp_path: Path) -> None:
    rows = [[Random(line).randbytes(30).hex()] for line in range(50)]
    write(whole := BytesIO(), tmp_path, rows)
    for size_bytes in range(0, len(whole.getvalue()) - 50, 300):
        with pytest.raises(OSError, match="No space"):
            write(SmallDisk(size_bytes), tmp_path, rows)


@pytest.mark.medium
def test_memory_does_not_grow_with_the_rows(tmp_path: Path) -> None:
    def peak_bytes(count: int) -> int:
        rng = Random(count)
        tracemalloc.start()
        try:
            with (tmp_path / "rows.xlsx").open("wb") as out:
                write(out, tmp_path, ([rng.randbytes(1000).hex()] for _ in range(count)))
            return tracemalloc.get_traced_memory()[1]
        finally:
            tracemalloc.stop()

    assert peak_bytes(2000) < peak_bytes(200) + 300_000  # the larger file has 2 MB
