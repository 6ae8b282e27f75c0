"""The notes beside a key that say which entry it has signed under which name (`node/app/writing/once.py`).

    KEY.once/XX    (name(16) request(16) entry id(32))*    XX is the first byte of the names, in hexadecimal

Notes are only appended, which costs one sync, and the last one for a name counts. A look-up reads one of the 256 files:
a quarter of a megabyte after a million names. The name and the request are hashes under a secret of the key, so that
whoever has the files cannot test a guess of a name or of a sealed text.
"""

import fcntl
import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from hashlib import blake2b
from pathlib import Path
from typing import Final, NamedTuple

from keys.errors import StorageError
from keys.files import has_modes, make_file, owned_folder, sync_folder
from keys.paths import exists
from keys.signing import SigningKey

_SECRET_MESSAGE: Final = b"hamkor written once\0"  # no entry or statement begins like this
_HASH_BYTES: Final = 16
_NOTE_BYTES: Final = 2 * _HASH_BYTES + 32


class OnceNote(NamedTuple):
    entry_id: bytes
    is_same_request: bool


def once_path(key_path: Path) -> Path:
    """Return the path of the folder with a key's notes."""
    return key_path.with_name(f"{key_path.name}.once")


@contextmanager
def open_once_notes(key_path: Path, key: SigningKey) -> Iterator["OnceNotes"]:
    """Wait until no other thread or process has a key's notes open. One that dies loses its turn."""
    folder = once_path(key_path)
    with ExitStack() as until_closed:
        with _explaining(folder):
            if not exists(folder):
                owned_folder(folder)
            descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
            until_closed.callback(os.close, descriptor)
            fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield OnceNotes(folder, key)


class OnceNotes:
    """The notes of one key. Its methods raise StorageError."""

    def __init__(self, folder: Path, key: SigningKey) -> None:
        self._folder = folder
        self._secret = blake2b(key.sign(_SECRET_MESSAGE), digest_size=32).digest()  # signatures are deterministic

    def find(self, name: bytes, request: bytes) -> OnceNote | None:
        """Return the last note for a name, compared with a request."""
        name_hash = self._hash(name)
        path = self._path_of(name_hash)
        with _explaining(path):
            notes = path.read_bytes() if exists(path) else b""
        start = notes.rfind(name_hash, 0, len(notes) - len(notes) % _NOTE_BYTES)
        if start < 0:
            return None
        request_hash = notes[start + _HASH_BYTES : start + 2 * _HASH_BYTES]
        return OnceNote(notes[start + 2 * _HASH_BYTES : start + _NOTE_BYTES], request_hash == self._hash(request))

    def add(self, name: bytes, request: bytes, entry_id: bytes) -> None:
        """Add a note. It is durable when this returns."""
        name_hash = self._hash(name)
        path, note = self._path_of(name_hash), name_hash + self._hash(request) + entry_id
        with _explaining(path):
            if exists(path):
                _append(path, note)
                return
            if not any(self._folder.iterdir()):
                sync_folder(self._folder.parent)
            make_file(path, lambda _descriptor: note)
            if not has_modes(path):  # the file systems of sticks do not sync a name with its file
                sync_folder(self._folder)

    def _path_of(self, name_hash: bytes) -> Path:
        return self._folder / name_hash[:1].hex()

    def _hash(self, content: bytes) -> bytes:
        return blake2b(content, key=self._secret, digest_size=_HASH_BYTES).digest()


def _append(path: Path, note: bytes) -> None:
    """Append a note durably. It overwrites the part of one that a power cut or a full disk has left."""
    with path.open("r+b") as file:
        size = file.seek(0, os.SEEK_END)
        file.seek(size - size % _NOTE_BYTES)
        file.write(note)
        file.flush()
        os.fsync(file.fileno())


@contextmanager
def _explaining(path: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise StorageError(
            "the list of what this key has written, {path}, cannot be used: {why}", path=path, why=error
        ) from None
