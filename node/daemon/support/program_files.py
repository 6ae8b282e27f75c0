"""Lets a node outlive the files of its program, which an upgrade may replace or remove while it runs."""

import sys
from pathlib import Path
from typing import Final
from zlib import crc32

from ledger.search.language.gazetteer import region_codes
from node.text.i18n import noted
from protocol.schema import type_names

REPLACED: Final = noted("the files of hamkor were replaced or removed while this node ran: restart the node")
_OURS: Final = ("keys.", "protocol.", "ledger.", "node.")
_checksums: dict[str, int | None] = {}  # of the files that this process was started from


def load_program() -> None:
    """Read now what a request would read at first use, and note which files the program consists of."""
    type_names()
    region_codes()
    files = [vars(module).get("__file__") for name, module in list(sys.modules.items()) if name.startswith(_OURS)]
    _checksums.update({file: _checksum(file) for file in files if file})


def is_replaced() -> bool:
    """Whether a process that is started now would run another program than this one. Cost: reading some 2 MB."""
    return any(_checksum(file) != checksum for file, checksum in _checksums.items())


def _checksum(file: str) -> int | None:
    try:
        return crc32(Path(file).read_bytes())
    except (FileNotFoundError, NotADirectoryError):
        return None
    except OSError:  # such as no free descriptor, which says nothing about the file
        return _checksums.get(file)
