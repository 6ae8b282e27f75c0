"""Finds, creates and deletes hamkor's files on a stick.

Nothing is renamed, because FAT may be left with two names for one file when the stick is pulled out. Instead a file
begins with zeros until all the rest is durable, and gets them back before it is deleted. So a file is either complete
or visibly unfinished, and what a file system keeps of a deleted one cannot be decrypted.
"""

import os
import re
import stat
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import BinaryIO, Final

from keys.entropy import system_entropy
from keys.files import delete_durably, sync_folder
from protocol.stick import EPHEMERAL_BYTES, UNFINISHED, padded_file_size

_NAME: Final = re.compile(r"[0-9a-f]{16}\.bin", re.IGNORECASE)
_SPARE_BLOCKS: Final = 4  # the folder may grow, too
_SPARE_SHARE: Final = 256  # one part in this many is kept free for a large file's metadata


def has_our_name(path: Path) -> bool:
    """Return whether a file is named like those that `new_file` creates."""
    return _NAME.fullmatch(path.name) is not None


def find_stick_files(folder: Path) -> list[Path]:
    """Return the files that may be hamkor's, by their names or, if renamed, by their sizes. Raises OSError."""
    paths = []
    for path in sorted(folder.iterdir()):
        with suppress(FileNotFoundError):
            status = path.lstat()
            if stat.S_ISREG(status.st_mode) and (
                has_our_name(path) or padded_file_size(status.st_size) == status.st_size
            ):
                paths.append(path)
    return paths


def is_unfinished(path: Path) -> bool:
    """Return whether a file is hamkor's, and its writing or deletion was interrupted. Raises OSError."""
    with path.open("rb") as file:
        return has_our_name(path) and UNFINISHED.startswith(file.read(EPHEMERAL_BYTES))


def room_bytes(folder: Path, without: Iterable[Path] = ()) -> int:
    """Return how large a new file may be if the files in `without` are deleted. Raises OSError."""
    disk = os.statvfs(folder)
    free = disk.f_bavail * disk.f_frsize + sum(path.stat().st_size for path in without)
    return max(0, free - free // _SPARE_SHARE - _SPARE_BLOCKS * disk.f_frsize)


@contextmanager
def new_file(folder: Path) -> Iterator[tuple[Path, BinaryIO]]:
    """Create an empty file with a random name, and delete it again if the block raises. Raises OSError."""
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
    """Make a file durable, and then readable by writing its ephemeral key over the zeros. Raises OSError."""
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
    delete_durably(path)
