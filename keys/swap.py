"""Whether the system may write a process's memory to a disk in plain, when it runs short of it."""

from contextlib import suppress
from os import major, minor
from pathlib import Path
from typing import Final

_ROOT: Final = Path("/")


def is_swapped(root: Path = _ROOT) -> bool:
    """Whether there is swap that is neither in memory nor encrypted, and that this process's group may use."""
    try:
        places = [line.split()[0] for line in (root / "proc/swaps").read_text().splitlines()[1:]]
    except OSError:  # a system without it
        return False
    return not all(_is_closed(root, place) for place in places) and not _is_spared(root)


def _is_closed(root: Path, place: str) -> bool:
    """Whether a swap device or file keeps what is on it from whoever has the disk. Where nothing tells, it does not."""
    with suppress(OSError):
        found = (root / place.lstrip("/")).stat()
        number = found.st_rdev or found.st_dev  # of a file the disk that it is on
        return _is_encrypted((root / f"sys/dev/block/{major(number)}:{minor(number)}").resolve(strict=True))
    return False


def _is_encrypted(device: Path) -> bool:
    """Whether a block device is in memory, or encrypted, or all those are on which it lies."""
    with suppress(OSError):
        if (device / "dm/uuid").read_text().startswith("CRYPT-"):
            return True
    below = [*(device / "slaves").glob("*")]
    return device.name.startswith("zram") or (bool(below) and all(_is_encrypted(one.resolve()) for one in below))


def _is_spared(root: Path) -> bool:
    """Whether this process's group is never swapped, as systemd's MemorySwapMax=0 has it."""
    with suppress(OSError):
        for line in (root / "proc/self/cgroup").read_text().splitlines():
            number, _, path = line.split(":", 2)
            folder = root / "sys/fs/cgroup" / path.lstrip("/")
            if number == "0" and any(_is_zero(one / "memory.swap.max") for one in (folder, *folder.parents)):
                return True
    return False


def _is_zero(limit: Path) -> bool:
    with suppress(OSError):
        return limit.read_text().strip() == "0"
    return False
