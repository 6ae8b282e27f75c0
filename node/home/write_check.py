"""Checks whether a home is writable. On a full or read-only disk, reading continues and users are warned."""

import os
from pathlib import Path
from typing import Final

from node.text.i18n import noted

ROOM_MIN: Final = 1024 * 1024  # the free bytes needed to be sure of writing an entry and the mark of its key
_READ_ONLY: Final = noted("the disk with the node folder is read-only: nothing can be written")
_FULL: Final = noted("the disk with the node folder is full: nothing can be written until you free some space")


def why_unwritable(folder: Path) -> str:
    """Return why nothing can be written in a folder now, or "" if it is writable. Usually costs one system call."""
    try:
        disk = os.statvfs(folder)
    except OSError:
        return ""  # the error is reported when the home is opened
    if disk.f_flag & os.ST_RDONLY:
        return _READ_ONLY
    if not disk.f_blocks or disk.f_bavail * disk.f_frsize >= ROOM_MIN:
        return ""
    return "" if _can_allocate(folder) else _FULL


def _can_allocate(folder: Path) -> bool:
    """Return whether ROOM_MIN bytes can be allocated after all.

    Only the file system knows what it reserves for root.
    """
    try:
        file = os.open(folder, os.O_TMPFILE | os.O_WRONLY, 0o600)
    except OSError:
        return False
    try:
        os.posix_fallocate(file, 0, ROOM_MIN)
    except OSError:
        return False
    finally:
        os.close(file)
    return True


def is_read_only(folder: Path) -> bool:
    """Return whether a folder is on a read-only file system."""
    return why_unwritable(folder) == _READ_ONLY
