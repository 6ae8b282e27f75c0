"""Checks whether a home is writable. On a full or read-only disk, reading continues and users are warned."""

import os
from pathlib import Path
from typing import Final

from node.text.i18n import noted

ROOM_MIN: Final = 1024 * 1024  # bytes without which neither an entry nor the mark of its key is surely written
_READ_ONLY: Final = noted("the disk of this home can only be read: nothing can be written here")
_FULL: Final = noted("the disk of this home is full: nothing can be written here until there is room on it")


def why_closed(folder: Path) -> str:
    """Why nothing can be written into a home now, or "". Cost: one call of the system."""
    try:
        disk = os.statvfs(folder)
    except OSError:
        return ""  # whoever opens it is told
    if disk.f_flag & os.ST_RDONLY:
        return _READ_ONLY
    if not disk.f_blocks or disk.f_bavail * disk.f_frsize >= ROOM_MIN:
        return ""
    return "" if _has_room(folder) else _FULL


def _has_room(folder: Path) -> bool:
    """Whether the room can be had all the same: some is kept for root. The file system alone knows how much."""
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
    """Whether a folder is on a disk that can only be read."""
    return why_closed(folder) == _READ_ONLY
