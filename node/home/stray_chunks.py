"""Decides which of a home's stray chunks (`node/files/strays.py`) are deleted, and which may be a file on its way."""

from contextlib import suppress
from typing import Final

from ledger.entries.ledger import Ledger
from node.files.store import FileStore
from node.home.copies import ORIGIN
from node.home.layout import Home
from node.system.clock import machine_ms

# `attach` stores a file's list last. Through the socket, and in released versions, it holds no lock meanwhile.
UNDER_WAY_S: Final = 3600


def sweep_home(home: Home, ledger: Ledger) -> bool:
    """Delete the stray chunks of a node that is in use. Return False if some had to be spared. Raises StorageError."""
    now_ns = machine_ms() * 10**6  # the clock that dates the files, even in an exercise
    settled_ns = now_ns - UNDER_WAY_S * 10**9
    with suppress(OSError):  # the node was not restored
        restored_ns = (home.path / ORIGIN).stat().st_mtime_ns
        if settled_ns < restored_ns < now_ns:  # that file was written after all chunks of the copy
            settled_ns = restored_ns
    return FileStore(home.files_path).delete_strays(ledger.attached, settled_ns)
