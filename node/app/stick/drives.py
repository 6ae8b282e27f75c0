"""Finds the USB drives that the desktop has mounted for this account."""

import os
import re
import shutil
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from keys.paths import is_dir

MOUNT_TABLE: Final = Path("/proc/self/mounts")
_MEDIA_FOLDERS: Final = ("/media", "/run/media", "/mnt")  # udisks mounts below the first two, and people below the last


@dataclass(frozen=True, slots=True)
class MountedDrive:
    path: Path
    free_bytes: int


def find_drives() -> list[MountedDrive]:
    """Return the removable drives to which this account can write."""
    drives = []
    for path in dict.fromkeys(_list_mount_points()):
        if any(map(path.is_relative_to, _MEDIA_FOLDERS)) and os.access(path, os.W_OK) and is_dir(path):
            with suppress(OSError):  # it was pulled out just now
                drives.append(MountedDrive(path, shutil.disk_usage(path).free))
    return drives


def _list_mount_points() -> Iterator[Path]:
    """Yield where each block device is mounted. The table writes spaces and the like as octal escapes: fstab(5)."""
    for line in MOUNT_TABLE.read_bytes().splitlines():
        device, mount_point, *_rest = line.split(b" ")
        if device.startswith(b"/dev/"):
            yield Path(os.fsdecode(re.sub(rb"\\([0-7]{3})", lambda match: bytes([int(match[1], 8)]), mount_point)))
