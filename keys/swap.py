"""Detects whether the system may swap a process's memory to an unencrypted disk."""

from contextlib import suppress
from os import major, minor
from pathlib import Path
from typing import Final

_ROOT: Final = Path("/")
_ONLY_CHECKED: Final = ("CRYPT-INTEGRITY-", "CRYPT-VERITY-", "CRYPT-SUBDEV-")  # by cryptsetup, and not encrypted


def is_swapped(root: Path = _ROOT) -> bool:
    """Whether there is swap that is neither in memory nor encrypted, and that this process's group may use."""
    try:
        places = [line.split()[0] for line in (root / "proc/swaps").read_text().splitlines()[1:]]
    except OSError:  # a system without it
        return False
    return not all(_is_closed(root, place) for place in places) and not _is_spared(root)


def _is_closed(root: Path, place: str) -> bool:
    """Whether a swap device or file is safe from a thief of the disk. False if that cannot be determined."""
    with suppress(OSError):
        found = (root / place.lstrip("/")).stat()
        number = found.st_rdev or found.st_dev  # for a swap file, its device
        return _is_encrypted(root, (root / f"sys/dev/block/{major(number)}:{minor(number)}").resolve(strict=True))
    return False


def _is_encrypted(root: Path, device: Path) -> bool:
    """Whether a block device is in memory, is encrypted, or is built only on such devices."""
    name = _attribute(device / "dm/uuid")
    if name.startswith("CRYPT-") and not name.startswith(_ONLY_CHECKED):
        return True
    if device.name.startswith("zram"):  # with a backing device it writes idle pages out to that
        backing = _attribute(device / "backing_dev")
        return backing in ("", "none") or _is_closed(root, backing)
    below = [*(device / "slaves").glob("*")]
    return bool(below) and all(_is_encrypted(root, one.resolve()) for one in below)


def _is_spared(root: Path) -> bool:
    """Whether this process's group is never swapped, as systemd's MemorySwapMax=0 has it."""
    with suppress(OSError):
        for line in (root / "proc/self/cgroup").read_text().splitlines():
            number, _, path = line.split(":", 2)
            folder = root / "sys/fs/cgroup" / path.lstrip("/")
            if number == "0" and any(_attribute(one / "memory.swap.max") == "0" for one in (folder, *folder.parents)):
                return True
    return False


def _attribute(path: Path) -> str:
    with suppress(OSError):
        return path.read_text().strip()
    return ""
