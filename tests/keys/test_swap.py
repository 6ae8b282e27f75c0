"""Whether memory may come to a disk in plain, told from a copy of what the kernel says."""

from os import major, minor
from pathlib import Path

import pytest

from keys.swap import is_swapped
from node.requests.status.facts import lines

HEAD = "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n"


@pytest.fixture
def disk(tmp_path: Path) -> Path:
    """A machine with a swap file, and where the kernel tells of the disk that it is on."""
    swap = tmp_path / "swapfile"
    swap.write_text("")
    (tmp_path / "proc/self").mkdir(parents=True)
    (tmp_path / "proc/swaps").write_text(f"{HEAD}/swapfile                               file\t\t1024\t\t0\t\t-2\n")
    (tmp_path / "proc/self/cgroup").write_text("0::/system.slice/hamkor.service\n")
    device = tmp_path / "sys/devices/sda"
    device.mkdir(parents=True)
    number = swap.stat().st_dev
    (tmp_path / "sys/dev/block").mkdir(parents=True)
    (tmp_path / f"sys/dev/block/{major(number)}:{minor(number)}").symlink_to(device)
    return device


def test_swap_on_a_plain_disk_is_told(disk: Path, tmp_path: Path) -> None:
    assert is_swapped(tmp_path)
    assert not is_swapped(tmp_path / "none"), "a system without swap"
    (tmp_path / "proc/swaps").write_text(HEAD)
    assert not is_swapped(tmp_path)
    assert [label for label, _text in lines({"swapped": True}, "trouble")] == ["WARNING"]
    assert list(lines({"swapped": False}, "trouble")) == []


def test_encrypted_disks_tell_nothing(disk: Path, tmp_path: Path) -> None:
    (disk / "dm").mkdir()
    (disk / "dm/uuid").write_text("LVM-abc\n")
    below = [tmp_path / "sys/devices" / name for name in ("dm-0", "dm-1")]
    (disk / "slaves").mkdir()
    for one in below:
        (one / "dm").mkdir(parents=True)
        (one / "dm/uuid").write_text("CRYPT-LUKS2-abc\n")
        (disk / "slaves" / one.name).symlink_to(one)
    assert not is_swapped(tmp_path)
    (below[1] / "dm/uuid").write_text("LVM-abc\n")
    assert is_swapped(tmp_path), "one of two is in plain"


def test_a_unit_that_is_never_swapped_is_well(disk: Path, tmp_path: Path) -> None:
    limit = tmp_path / "sys/fs/cgroup/system.slice/memory.swap.max"
    (limit.parent / "hamkor.service").mkdir(parents=True)
    limit.write_text("max\n")
    assert is_swapped(tmp_path)
    limit.write_text("0\n")
    assert not is_swapped(tmp_path)


def test_what_only_looks_closed_is_plain(disk: Path, tmp_path: Path) -> None:
    (disk / "dm").mkdir()
    (disk / "dm/uuid").write_text("CRYPT-INTEGRITY-abc\n")
    assert is_swapped(tmp_path)
    zram = disk / "slaves/zram0"
    zram.mkdir(parents=True)
    (zram / "backing_dev").write_text("none\n")
    assert not is_swapped(tmp_path)
    (zram / "backing_dev").write_text("/dev/sda3\n")
    assert is_swapped(tmp_path)
