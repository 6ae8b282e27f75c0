"""The files on a stick: which are ours, how one appears, and how one goes.

Nothing is renamed, since FAT may be left with two names for one file when the stick is pulled. Instead a file begins
with zeros until all the rest is durable, and gets them back before it is deleted. So it is whole or says that it is
not, and what a file system keeps of a deleted one cannot be opened.
"""

import os
import re
import stat
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import BinaryIO, Final

from keys.entropy import system_entropy
from keys.files import sync_folder
from protocol.stick import EPHEMERAL_BYTES, UNFINISHED, file_size

_NAME: Final = re.compile(r"[0-9a-f]{16}\.bin", re.IGNORECASE)
_SPARE_BLOCKS: Final = 4  # the folder may grow, too
_SPARE_SHARE: Final = 256  # of the room, for what a file system notes about a large file


def has_our_name(path: Path) -> bool:
    """Whether a file is named as those that `new_file` makes."""
    return _NAME.fullmatch(path.name) is not None


def candidates(folder: Path) -> list[Path]:
    """The files that may be ours: by their names, or by their sizes if somebody renamed them. Raises OSError."""
    found = []
    for path in sorted(folder.iterdir()):
        with suppress(FileNotFoundError):
            about = path.lstat()
            if stat.S_ISREG(about.st_mode) and (has_our_name(path) or file_size(about.st_size) == about.st_size):
                found.append(path)
    return found


def is_unfinished(path: Path) -> bool:
    """Whether a file of ours was being written or removed when that was cut short. Raises OSError."""
    with path.open("rb") as file:
        return has_our_name(path) and UNFINISHED.startswith(file.read(EPHEMERAL_BYTES))


def room_bytes(folder: Path, without: Iterable[Path] = ()) -> int:
    """How large a new file may be, if these went. Raises OSError."""
    disk = os.statvfs(folder)
    free = disk.f_bavail * disk.f_frsize + sum(path.stat().st_size for path in without)
    return max(0, free - free // _SPARE_SHARE - _SPARE_BLOCKS * disk.f_frsize)


@contextmanager
def new_file(folder: Path) -> Iterator[tuple[Path, BinaryIO]]:
    """An empty file under a random name, which is deleted again unless the block ends well. Raises OSError."""
    path = folder / f"{system_entropy(8).hex()}.bin"
    file = path.open("xb")
    try:
        with file:
            yield path, file
    except BaseException:
        with suppress(OSError):  # the stick is gone; the next stop finds the file unfinished
            path.unlink()
        raise


def finish(path: Path, file: BinaryIO, ephemeral: bytes) -> None:
    """Make a file durable, and then readable. Raises OSError."""
    file.flush()
    os.fsync(file.fileno())
    sync_folder(path.parent)
    os.pwrite(file.fileno(), ephemeral, 0)
    os.fsync(file.fileno())
    path.stat()  # in a shared folder, another node may have taken it for a leftover


def discard(path: Path) -> None:
    """Make a file unreadable, and delete it, durably. Raises OSError."""
    with suppress(PermissionError, FileNotFoundError), path.open("r+b") as file:  # another account's is only deleted
        file.write(UNFINISHED)
        file.flush()
        os.fsync(file.fileno())
    path.unlink(missing_ok=True)
    sync_folder(path.parent)
