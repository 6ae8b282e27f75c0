"""Asks before a file is attached that says where it was taken. The file is evidence, so it is never altered."""

import logging
import os
import re
from collections.abc import Iterator
from io import BytesIO
from itertools import islice
from pathlib import Path
from typing import Final
from zipfile import ZipFile, is_zipfile

import exifread

from keys.paths import is_file
from node.app.core.interaction import QuestionKind, YesOrNo, insist
from node.app.core.session import Session
from node.text.i18n import _
from node.text.notices import Notice
from protocol.limits import FILE_BYTES_MAX

# JPEG, HEIC, AVIF, PNG and WebP all wrap the same block of Exif data, and a PDF may wrap those. A TIFF file is one.
_EXIF_START: Final = re.compile(rb"II\*\0\x08\0\0\0|MM\0\*\0\0\0\x08|\AII\*\0|\AMM\0\*")
_EXIF_BLOCKS_MAX: Final = 200
_EXIF_BYTES_MAX: Final = 1 << 20
_MEMBERS_MAX: Final = 2000
_MEMBER_BYTES_MAX: Final = 1 << 18  # cameras put the metadata first
_ENCRYPTED: Final = 1  # the flag of such a file in an archive
_POSITION_AS_TEXT: Final = re.compile(
    rb"GPSLatitude(?:=[\"']|>)[+-]?0*[1-9]|[+-]\d\d\.\d{3,}[+-]\d{3}\.\d{3,}"
)  # XMP, videos

logging.getLogger("exifread").disabled = True  # it would warn of every odd tag


def confirm_position(session: Session, path: Path, name: str) -> None:
    """Raise UsageError if a file may hold a position, and nobody accepts that its readers learn it."""
    if doubt := _find_position(path):
        text = f"{doubt.format(name=name)} {_('Everybody who can read the record will get the file as it is.')}"
        question = YesOrNo(_("Attach it all the same?"), _("Attach it"))
        insist(session, QuestionKind.POSITION, Notice(text, is_alarm=True), question)


def _find_position(path: Path) -> str:
    """Return a sentence if a file has coordinates among its metadata, or may have."""
    if not (is_file(path) and os.access(path, os.R_OK)) or path.stat().st_size > FILE_BYTES_MAX:
        return ""  # attaching it will say what is wrong
    try:
        has_position = any(map(_has_position, _read_with_members(path)))
    except Exception:  # the libraries raise all kinds of error for a damaged block
        return _("{name} is damaged, and may hold the position at which it was taken.")
    return _("{name} holds the position at which it was taken.") if has_position else ""


def _read_with_members(path: Path) -> Iterator[bytes]:
    """Yield a file's content, and then the start of each file in it if it is an archive, as office documents are."""
    yield path.read_bytes()
    if is_zipfile(path):
        with ZipFile(path) as archive:
            readable = (member for member in archive.infolist() if not member.flag_bits & _ENCRYPTED)
            for member in islice(readable, _MEMBERS_MAX):
                with archive.open(member) as file:
                    yield file.read(_MEMBER_BYTES_MAX)


def _has_position(content: bytes) -> bool:
    starts = [block.start() for block in _EXIF_START.finditer(content)][:_EXIF_BLOCKS_MAX]
    if any(_has_coordinates(content[start : start + _EXIF_BYTES_MAX if start else None]) for start in starts):
        return True
    return (b"GPSLatitude" in content or content[4:8] == b"ftyp") and _POSITION_AS_TEXT.search(content) is not None


def _has_coordinates(exif: bytes) -> bool:
    """A camera without a signal writes zeros."""
    tags = exifread.process_file(BytesIO(exif), details=False, extract_thumbnail=False)
    coordinates = (tags[name].values for name in ("GPS GPSLatitude", "GPS GPSLongitude") if name in tags)
    return any(part.numerator for parts in coordinates for part in parts)
