"""Asks before a photo is attached that says where it was taken. The file is evidence, so it is never altered."""

import logging
import os
from pathlib import Path
from typing import Final

import exifread

from node.app.core.interaction import QuestionKind, YesOrNo, insist
from node.app.core.session import Session
from node.text.i18n import _
from node.text.notices import Notice

_POSITION_TAGS: Final = ("GPS GPSLatitude", "GPS GPSLongitude")

logging.getLogger("exifread").disabled = True  # it would warn of every file that is no photo


def confirm_position(session: Session, path: Path, name: str) -> None:
    """Raise UsageError if a file may hold a position, and nobody accepts that its readers learn it."""
    if doubt := _find_position(path):
        text = f"{doubt.format(name=name)} {_('Everybody who can read the record will get the file as it is.')}"
        question = YesOrNo(_("Attach it all the same?"), _("Attach it"))
        insist(session, QuestionKind.POSITION, Notice(text, is_alarm=True), question)


def _find_position(path: Path) -> str:
    """Return a sentence if a JPEG, HEIC, PNG, WebP or TIFF file has coordinates in its Exif data, or may have."""
    if not (path.is_file() and os.access(path, os.R_OK)):  # attaching it will say what is wrong
        return ""
    try:
        with path.open("rb") as file:
            tags = exifread.process_file(file, details=False, extract_thumbnail=False)
    except Exception:  # the library raises all kinds of error for a damaged file
        return _("{name} is damaged, and may hold the position at which it was taken.")
    has_position = any(tag in tags for tag in _POSITION_TAGS)
    return _("{name} holds the position at which it was taken.") if has_position else ""
