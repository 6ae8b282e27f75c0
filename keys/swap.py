"""Detects whether the system may swap a process's memory to an unencrypted disk."""

from contextlib import suppress
from os import major, minor
from pathlib import Path
from typing import Final

_ROOT: Final = Path("/")
# The cryptsetup devices that do not encrypt.
_INTEGRITY_ONLY: Final = ("CRYPT-INTEGRITY-", "CRYPT-VERITY-", "CRYPT-SUBDEV-")


def is_swapped(root: Path = _ROOT) -> bool:
    """Return whether there is swap that is neither in memory nor encrypted, and that this process's cgroup may use."""
    try:
        swap_paths = [line.split()[0] for line in (root / "proc/swaps").read_text().splitlines()[1:]]
    except OSError:  # the system has no /proc/swaps
        return False
    return not all(_is_safe_swap(root, swap_path) for swap_path in swap_paths) and not _is_swap_disabled_for_cgroup(
        root
    )


def _is_safe_swap(root: Path, swap_path: str) -> bool:
    """Return whether a swap device or file is safe if the disk is stolen; False if that cannot be determined."""
    with suppress(OSError):
        status = (root / swap_path.lstrip("/")).stat()
        device = status.st_rdev or status.st_dev  # for a swap file, its device
        return _is_encrypted(root, (root / f"sys/dev/block/{major(device)}:{minor(device)}").resolve(strict=True))
    return False


def _is_encrypted(root: Path, device: Path) -> bool:
    """Return whether a block device is in memory, is encrypted, or is built only on such devices."""
    uuid = _read_attribute(device / "dm/uuid")
    if uuid.startswith("CRYPT-") and not uuid.startswith(_INTEGRITY_ONLY):
        return True
    if device.name.startswith("zram"):  # with a backing device it writes idle pages out to that
        backing = _read_attribute(device / "backing_dev")
        return backing in ("", "none") or _is_safe_swap(root, backing)
    lower_devices = [*(device / "slaves").glob("*")]
    return bool(lower_devices) and all(_is_encrypted(root, lower.resolve()) for lower in lower_devices)


def _is_swap_disabled_for_cgroup(root: Path) -> bool:
    """Return whether this process's cgroup, or one above it, forbids swap, as systemd's MemorySwapMax=0 does."""
    with suppress(OSError):
        for line in (root / "proc/self/cgroup").read_text().splitlines():
            hierarchy, _, path = line.split(":", 2)
            folder = root / "sys/fs/cgroup" / path.lstrip("/")
            if hierarchy == "0" and any(
                _read_attribute(cgroup / "memory.swap.max") == "0" for cgroup in (folder, *folder.parents)
            ):
                return True
    return False


def _read_attribute(path: Path) -> str:
    """Return the stripped text of a file in /sys, or "" if it cannot be read."""
    with suppress(OSError):
        return path.read_text().strip()
    return ""
