"""Lets a node outlive the files of its program, which an upgrade may replace or remove while it runs."""

import sys
from pathlib import Path
from typing import Final
from zlib import crc32

from ledger.search.language.gazetteer import region_codes
from node.text.i18n import noted
from protocol.schema import type_names

REPLACED: Final = noted("hamkor's files were replaced or removed while this node was running: restart the node")
_OWN_PACKAGES: Final = ("keys.", "protocol.", "ledger.", "node.")
_checksums: dict[str, int | None] = {}  # of the files that this process was started from
_stamps: dict[str, tuple[int, int, int] | None] = {}  # of each file, when it last had that checksum


def load_program() -> None:
    """Load the data files that requests need, and record a checksum of each of the program's source files."""
    type_names()
    region_codes()
    files = [
        vars(module).get("__file__") for name, module in list(sys.modules.items()) if name.startswith(_OWN_PACKAGES)
    ]
    for file in filter(None, files):
        _stamps[file], _checksums[file] = _stamp(file), _checksum(file)


def is_replaced() -> bool:
    """Return whether the program's files have changed since this process started.

    Every command asks this, so only the files that were touched are read.
    """
    for file, checksum in _checksums.items():
        if (stamp := _stamp(file)) is None or stamp != _stamps.get(file):
            if _checksum(file) != checksum:
                return True
            _stamps[file] = stamp
    return False


def _stamp(file: str) -> tuple[int, int, int] | None:
    """Return what changes whenever a file is written or replaced, or None if that cannot be read."""
    try:
        status = Path(file).stat()
    except OSError:
        return None
    return status.st_ino, status.st_size, status.st_ctime_ns


def _checksum(file: str) -> int | None:
    """Return the CRC of a file, or None if the file no longer exists."""
    try:
        return crc32(Path(file).read_bytes())
    except FileNotFoundError, NotADirectoryError:
        return None
    except OSError:  # such as no free descriptor, which says nothing about the file
        return _checksums.get(file)
