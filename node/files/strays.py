"""Finds the stray chunks in a file store: those that no stored list names, so that no erasure would ever reach them.

A backup leaves them if a file is erased while it is being copied, and so does an `attach` that is killed. A chunk does
not say whether it is a list. A sealed file may be named by no step that this node can read, and yet be the only copy.
So every chunk that names a stored chunk counts as a list, and stays with all that it names.
"""

import os
from collections.abc import Callable, Iterator
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from typing import Final

from keys.patterns import WHOLE_ID
from protocol.limits import CHUNK_BYTES_MAX, FILE_BYTES_MAX

_HASH_BYTES: Final = 32
_LIST_BYTES_MAX: Final = FILE_BYTES_MAX // CHUNK_BYTES_MAX * _HASH_BYTES
_EMPTY_LIST: Final = sha256().digest()  # of a file of no bytes


def find_stray_chunks(folder: Path, find_known_lists: Callable[[], set[bytes]]) -> set[bytes]:
    """Return the hashes of the stray chunks. Raises OSError if a chunk that may be a list cannot be read.

    `find_known_lists` returns the lists that steps are known to name. It is called only if there may be strays.
    Cost: 10 us and 200 bytes for each chunk.
    """
    sizes = dict(_list_chunks(folder))
    strays, damaged = sizes.keys() - {_EMPTY_LIST}, set[bytes]()
    for chunk_hash in (chunk_hash for chunk_hash, size in sizes.items() if size <= _LIST_BYTES_MAX):
        digits = chunk_hash.hex()
        content = (folder / digits[:2] / digits[2:]).read_bytes()
        if sha256(content).digest() != chunk_hash:
            damaged.add(chunk_hash)
        if named := _read_as_list(content) & sizes.keys():
            strays -= {chunk_hash, *named}
    if not strays:
        return strays
    known_lists = find_known_lists()
    if known_lists & damaged:  # any of the chunks may belong to that file
        return set()
    return strays - known_lists


def _read_as_list(content: bytes) -> set[bytes]:
    if len(content) % _HASH_BYTES:
        return set()
    return {content[start : start + _HASH_BYTES] for start in range(0, len(content), _HASH_BYTES)}


def _list_chunks(folder: Path) -> Iterator[tuple[bytes, int]]:
    """Yield the hash and size of each chunk."""
    for subfolder in folder.glob("??"):
        with os.scandir(subfolder) as files:
            for file in files:
                if WHOLE_ID.fullmatch(subfolder.name + file.name):
                    with suppress(FileNotFoundError):  # erased meanwhile
                        yield bytes.fromhex(subfolder.name + file.name), file.stat().st_size
