"""Tells a workbook's format by its content, checks its size, and scans its sheets."""

import struct
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache, partial
from pathlib import Path
from typing import Final
from xml.parsers.expat import ExpatError
from zipfile import BadZipFile, ZipFile

from keys.errors import UsageError
from keys.translatable import translatable
from node.app.tables.limits import (
    CELL_CHARS_MAX,
    PACKING_RATIO_MAX,
    SMALL_UNPACKED_BYTES,
    UNPACKED_BYTES_MAX,
    WORKBOOK_BYTES_MAX,
)
from node.app.tables.workbooks.layout import CELL_BYTES_MAX, BeyondLimitError, SheetLayout, blocks_of, unreadable_error
from node.app.tables.workbooks.ods import scan_ods
from node.app.tables.workbooks.xls import EncryptedError, scan_xls
from node.app.tables.workbooks.xlsb import binary_sheet_members, scan_binary_sheet
from node.app.tables.workbooks.xlsx import find_struck_texts, scan_sheet, sheet_members, workbook_member

ZIP_MAGIC: Final = b"PK\x03\x04"  # xlsx, xlsb and ods
COMPOUND_MAGIC: Final = b"\xd0\xcf\x11\xe0"  # xls, and any workbook with a password
_MANIFEST: Final = "META-INF/manifest.xml"
_DAMAGE: Final = (  # what the scanners and zipfile raise for a file that is cut off or garbled
    *(BeyondLimitError, BadZipFile, ExpatError, zlib.error, struct.error, EOFError, OSError),
    *(LookupError, ValueError, OverflowError, RuntimeError),
)


class WorkbookScan:
    """The layouts of a workbook's sheets. Raises UsageError if the file is damaged or beyond a limit.

    calamine loads all sheets of an xls or ods file at once, so those are all scanned at once. The sheets of other
    formats are scanned when they are asked for. `file_name` is for messages.
    """

    def __init__(self, path: Path, file_name: str) -> None:
        self._path, self._file_name = path, file_name
        self.is_xlsx = False
        self.loads_all_sheets = False  # as soon as it is opened
        self.shared_text_bytes = 0  # that cells of an xlsx or xlsb file refer to
        self._struck_texts: set[str] = set()
        self._scanners: list[Callable[[], SheetLayout]] = []
        with self._reporting_damage(), path.open("rb") as file:
            self.unpacked_bytes = path.stat().st_size
            if self.unpacked_bytes > WORKBOOK_BYTES_MAX:
                raise self._too_large(WORKBOOK_BYTES_MAX)
            if file.read(4) == COMPOUND_MAGIC:
                self._keep_all(scan_xls(path.read_bytes()))
            else:
                with ZipFile(path) as archive:
                    self._open_archive(archive)

    def layout(self, sheet_index: int) -> SheetLayout:
        """Return the layout of a sheet, by its place in the workbook."""
        with self._reporting_damage():
            return self._scanners[sheet_index]()

    def check(self, layout: SheetLayout) -> None:
        """Raise UsageError if a sheet must not be loaded."""
        if layout.problem:
            where = f"{self._file_name}, {layout.name}" if layout.name else self._file_name
            raise UsageError("{where}: {error}", where=where, error=layout.problem)

    def _open_archive(self, archive: ZipFile) -> None:
        packed_bytes, self.unpacked_bytes = self.unpacked_bytes, sum(member.file_size for member in archive.infolist())
        bytes_max = min(UNPACKED_BYTES_MAX, max(SMALL_UNPACKED_BYTES, PACKING_RATIO_MAX * packed_bytes))
        if self.unpacked_bytes > bytes_max:
            raise self._too_large(bytes_max)
        workbook = workbook_member(archive)
        if not workbook:
            if "content.xml" not in archive.namelist():
                raise unreadable_error(self._file_name, translatable("it is an archive or a document, not a workbook"))
            if _MANIFEST in archive.namelist() and b"encryption-data" in next(blocks_of(archive, _MANIFEST), b""):
                raise EncryptedError
            self._keep_all(scan_ods(archive))
            return
        self.is_xlsx = workbook.lower().endswith(".xml")
        members = sheet_members(archive) if self.is_xlsx else binary_sheet_members(archive, workbook)
        self._scanners = [cache(partial(self._scan_member, name, member)) for name, member in members.items()]
        for member in archive.infolist():
            if member.filename.lower().endswith(("sharedstrings.xml", "sharedstrings.bin")):
                self.shared_text_bytes += member.file_size
            if member.filename.lower().endswith("sharedstrings.xml"):
                self._check_shared_texts(archive, member.filename)
                self._struck_texts = find_struck_texts(archive, member.filename)

    def _scan_member(self, name: str, member: str) -> SheetLayout:
        with ZipFile(self._path) as archive:
            if self.is_xlsx:
                return scan_sheet(archive, name, member, self._struck_texts)
            return scan_binary_sheet(archive, name, member)

    def _keep_all(self, layouts: list[SheetLayout]) -> None:
        self.loads_all_sheets = True
        for layout in layouts:
            self.check(layout)
        self._scanners = [partial(layouts.__getitem__, index) for index in range(len(layouts))]

    def _check_shared_texts(self, archive: ZipFile, member: str) -> None:
        """Raise UsageError if one of the texts that the cells refer to is far too long."""
        text_bytes = 0
        for block in blocks_of(archive, member):
            text_bytes = 0 if b"si>" in block else text_bytes + len(block)
            if text_bytes > CELL_BYTES_MAX:
                why = translatable("one of its cells has more than {count} characters", count=CELL_CHARS_MAX)
                raise unreadable_error(self._file_name, why)

    def _too_large(self, bytes_max: int) -> UsageError:
        return UsageError(
            "{file} takes {size} MiB when unpacked, and the limit is {limit} MiB; split it into smaller files",
            file=self._file_name,
            size=-(-self.unpacked_bytes >> 20),
            limit=bytes_max >> 20,
        )

    @contextmanager
    def _reporting_damage(self) -> Iterator[None]:
        try:
            yield
        except EncryptedError:
            raise unreadable_error(self._file_name, translatable("it has a password; save it without one")) from None
        except _DAMAGE as error:
            raise unreadable_error(
                self._file_name, translatable("it is damaged ({detail})", detail=str(error)[:80])
            ) from None
