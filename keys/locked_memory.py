"""Memory that is neither swapped nor dumped, for a process that holds a secret for a long time.

If the system refuses, `why` has the reason for the user. The secret is then only as safe as the disk.
"""

import ctypes
import time
from mmap import PAGESIZE, mmap
from typing import Any

import nacl.bindings  # noqa: F401  # starts libsodium
from nacl._sodium import ffi, lib  # the public wrappers take bytes, which would copy the secret out of its page

from keys.translatable import translatable

__all__ = ["Guarded", "close_to_others", "ffi", "lib", "seconds_since_boot"]

_PR_SET_DUMPABLE = 4
_SWAP_WARNING = translatable(
    "this system does not allow locking memory, so a copy of the unlocked key may be left in swap on this disk"
)
_DUMP_WARNING = translatable(
    "this system lets other programs of this account read the memory of the process that holds the unlocked key"
)


def close_to_others() -> str:
    """Block debuggers (except root's) and core dumps for this process. Return a warning if that fails, else "".

    It lasts until the process executes another program.
    """
    try:
        libc = ctypes.CDLL(None, use_errno=True)
        return _DUMP_WARNING if libc.prctl(_PR_SET_DUMPABLE, 0, 0, 0, 0) else ""
    except OSError, AttributeError:  # the C library has no prctl
        return _DUMP_WARNING


class Guarded:
    """One page of locked memory. libsodium gets its address, so Python never copies its content."""

    def __init__(self) -> None:
        self._page = mmap(-1, PAGESIZE)  # a separate mapping, not part of the heap
        self.address: Any = ffi.from_buffer("unsigned char[]", self._page, require_writable=True)
        self.why = _SWAP_WARNING if lib.sodium_mlock(self.address, PAGESIZE) else ""

    def view(self, start: int, stop: int) -> memoryview:
        """Return a writable view of the bytes from `start` up to `stop`."""
        return memoryview(self._page)[start:stop]

    def wipe(self) -> None:
        """Overwrite the page with zeros."""
        lib.sodium_memzero(self.address, PAGESIZE)


def seconds_since_boot() -> float:
    """Return the seconds since boot, on a clock that cannot be set and keeps running while the machine sleeps."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)
