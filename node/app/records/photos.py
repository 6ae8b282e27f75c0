"""Asks before a file is attached that may say where it was taken. The file is evidence, so it is never altered."""

import logging
import os
import re
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from enum import IntEnum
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
_UNPACKED_BYTES_MAX: Final = 1 << 27
_DEPTH_MAX: Final = 3  # of archives in archives
_ENCRYPTED: Final = 1  # the flag of such a file in an archive
_XMP_POSITION: Final = re.compile(rb"GPSLatitude(?:=[\"']|>)[+-]?0*[1-9]")
# The kinds of file that keep a position only in Exif or XMP, and their pictures as they are.
_INSPECTED_START: Final = re.compile(
    rb"""\xff\xd8\xff | \x89PNG | GIF8 | BM | II\*\0 | MM\0\* | RIFF.{4}WEBP | .{4}ftyp(?:hei[cx]|mif1|avif)
    | %PDF | \xd0\xcf\x11\xe0  # also the documents of Word and Excel before 2007
    | \x01\0\0\0.{36}\ EMF | \xd7\xcd\xc6\x9a  # their drawings""",
    re.VERBOSE | re.DOTALL,
)
# What is not inspected in those: the video of a moving photo, a PDF's attachment or encryption, and packed metadata.
_OTHER_CONTENT: Final = re.compile(rb"ftyp(?:mp4|iso|qt  |3gp|M4V)|/EmbeddedFile|/Encrypt\b|Raw profile type|zTXtXML")
_PRINTER_SETTINGS: Final = re.compile(r"/printerSettings\d*\.bin$")  # most workbooks have them
_CONTROL_BYTE: Final = re.compile(rb"[\0-\x08\x0e-\x19]")
_HIDDEN_IN_TEXT: Final = re.compile(rb'<gpx|<kml|"coordinates"|(?<![A-Za-z0-9+/])(?:[A-Za-z0-9+/]\r?\n?){1000}')
logging.getLogger("exifread").disabled = True  # it would warn of every odd tag


def confirm_position(session: Session, path: Path, name: str) -> None:
    """Raise UsageError if a file may hold a position, and nobody accepts that its readers learn it."""
    if doubt := _find_position(path):
        text = f"{doubt.format(name=name)} {_('Everybody who can read the record will get the file as it is.')}"
        question = YesOrNo(_("Attach it all the same?"), _("Attach it"))
        insist(session, QuestionKind.POSITION, Notice(text, is_alarm=True), question)


def _find_position(path: Path) -> str:
    """Return a sentence unless a file is known to hold no position."""
    if not (is_file(path) and os.access(path, os.R_OK)) or path.stat().st_size > FILE_BYTES_MAX:
        return ""  # attaching it will say what is wrong
    try:
        verdict = _Inspection().judge(path.read_bytes())
    except Exception:  # the libraries raise all kinds of error for a damaged block
        return _("{name} is damaged, and may hold the position at which it was taken.")
    if verdict is _Verdict.POSITION:
        return _("{name} holds the position at which it was taken.")
    if verdict is _Verdict.UNKNOWN:
        return _("{name} may hold the position at which it was taken: hamkor cannot inspect all of it.")
    return ""


class _Verdict(IntEnum):
    """From the best to the worst."""

    NONE = 0
    UNKNOWN = 1
    POSITION = 2


class _Inspection:
    """Inspects one file with all that it contains, within bounds on the work."""

    def __init__(self) -> None:
        self._bytes_left, self._members_left = _UNPACKED_BYTES_MAX, _MEMBERS_MAX

    def judge(self, content: bytes, depth: int = 0) -> _Verdict:
        if content.startswith(b"PK") and is_zipfile(BytesIO(content)):
            return self._judge_archive(content, depth)
        starts = [block.start() for block in islice(_EXIF_START.finditer(content), _EXIF_BLOCKS_MAX + 1)]
        blocks = (content[start : start + _EXIF_BYTES_MAX if start else None] for start in starts)
        if any(map(_has_coordinates, blocks)) or (b"GPSLatitude" in content and _XMP_POSITION.search(content)):
            return _Verdict.POSITION
        if _INSPECTED_START.match(content):
            is_known = len(starts) <= _EXIF_BLOCKS_MAX and not _OTHER_CONTENT.search(content)
        else:
            is_known = _is_plain_text(content)
        return _Verdict.NONE if is_known else _Verdict.UNKNOWN

    def _judge_archive(self, content: bytes, depth: int) -> _Verdict:
        """Office documents are archives too."""
        worst = _Verdict.NONE
        with ZipFile(BytesIO(content)) as archive:
            for member in archive.infolist():
                self._bytes_left -= member.file_size
                self._members_left -= 1
                if self._bytes_left < 0 or self._members_left < 0 or depth >= _DEPTH_MAX:
                    return max(worst, _Verdict.UNKNOWN)
                if member.flag_bits & _ENCRYPTED:
                    worst = max(worst, _Verdict.UNKNOWN)
                elif not _PRINTER_SETTINGS.search(member.filename):
                    with archive.open(member) as file:
                        worst = max(worst, self.judge(file.read(member.file_size), depth + 1))
        return worst


def _is_plain_text(content: bytes) -> bool:
    """Return whether a file is a text that hides nothing from whoever opens it, as a mail or a track does."""
    if content.startswith((BOM_UTF16_LE, BOM_UTF16_BE)):
        content = content.decode("utf-16", "replace").encode()
    return not (_CONTROL_BYTE.search(content) or _HIDDEN_IN_TEXT.search(content))


def _has_coordinates(exif: bytes) -> bool:
    """A camera without a signal writes zeros."""
    tags = exifread.process_file(BytesIO(exif), details=False, extract_thumbnail=False)
    coordinates = (tags[name].values for name in ("GPS GPSLatitude", "GPS GPSLongitude") if name in tags)
    return any(part.numerator for parts in coordinates for part in parts)
