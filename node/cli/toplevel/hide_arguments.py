"""Hides the command's arguments from the process list, which every account can read."""

import ctypes
from contextlib import suppress
from pathlib import Path
from typing import Final

# The index of arg_start among the fields of /proc/self/stat after the name (see proc(5)); arg_end follows it.
_ARG_START: Final = 45


def hide_words(shown: str) -> None:
    """Replace this process's visible command line by `shown`, if the system allows it."""
    with suppress(OSError, ValueError, IndexError):
        fields = Path("/proc/self/stat").read_text("ascii", "replace").rpartition(")")[2].split()
        start, end = int(fields[_ARG_START]), int(fields[_ARG_START + 1])
        if 0 < start < end:
            text = shown.encode()[: end - start - 1]
            ctypes.memset(start, 0, end - start)
            ctypes.memmove(start, text, len(text))
