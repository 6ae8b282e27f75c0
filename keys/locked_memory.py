"""Memory that is neither swapped nor dumped, for a process that keeps a secret for long.

If the system refuses, `why` has the reason for the user. The secret is then only as safe as the disk.
"""

import ctypes
import time
from mmap import PAGESIZE, mmap
from typing import Any

from nacl._sodium import ffi, lib

from keys.translatable import told

_PR_SET_DUMPABLE = 4
_SWAPPED = told("this system does not keep memory from swap, so a copy of the open key may stay on this disk")
_DUMPED = told("this system lets other programs of this account look into the process that has the open key")


def close_to_others() -> str:
    """Block debuggers (except root's) and core dumps for this process. Returns the reason if that fails, else "".

    It lasts until the process executes another program.
    """
    try:
        libc = ctypes.CDLL(None, use_errno=True)
        return _DUMPED if libc.prctl(_PR_SET_DUMPABLE, 0, 0, 0, 0) else ""
    except (OSError, AttributeError):  # a C library without it
        return _DUMPED


class Guarded:
    """One page of locked memory. libsodium gets its address, so Python never copies its content."""

    def __init__(self) -> None:
        self._page = mmap(-1, PAGESIZE)  # of its own, not a part of the heap
        self.address: Any = ffi.from_buffer("unsigned char[]", self._page, require_writable=True)
        self.why = _SWAPPED if lib.sodium_mlock(self.address, PAGESIZE) else ""

    def view(self, start: int, stop: int) -> memoryview:
        """A part of it, to read into."""
        return memoryview(self._page)[start:stop]

    def wipe(self) -> None:
        """Fill it with zeros."""
        lib.sodium_memzero(self.address, PAGESIZE)


def awake_or_not_s() -> float:
    """Seconds on a clock that nobody sets, and that goes on while the machine sleeps."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)
