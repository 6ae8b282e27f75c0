"""Hides the command's arguments from the process list, which every account can read."""

import ctypes
from contextlib import suppress
from pathlib import Path
from typing import Final

_ARG_START: Final = 45  # of the fields in /proc/self/stat behind the name, see proc(5); the next one is where they end


def hide_words(shown: str) -> None:
    """Replace this process's visible command line by `shown`, if the system allows it."""
    with suppress(OSError, ValueError, IndexError):
        fields = Path("/proc/self/stat").read_text("ascii", "replace").rpartition(")")[2].split()
        start, end = int(fields[_ARG_START]), int(fields[_ARG_START + 1])
        if 0 < start < end:
            text = shown.encode()[: end - start - 1]
            ctypes.memset(start, 0, end - start)
            ctypes.memmove(start, text, len(text))
