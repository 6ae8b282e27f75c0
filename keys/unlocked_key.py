"""Finds and uses the key that an officer has unlocked for a shift (`hamkor unlock`).

    key = opened()          # None: none is open for this account
    key.sign(message)       # as with any SigningKey; the secret stays in the keeper's process (`keys/keeper.py`)

One message is one packet on a Unix socket in a folder that only this account reaches: a letter, then bytes.

| request       | answer, after `=`                                                    |
|---------------|----------------------------------------------------------------------|
| `s`, message  | its signature                                                        |
| `o`, box      | the secret in it; nothing where it is for somebody else              |
| `w`           | JSON: whose key it is, where its file is, for how many seconds more  |
| `r`           | nothing; beside it a connection to `reader_process.py`, if it runs   |
| `e`           | nothing: the key is forgotten                                        |
"""

import json
import os
import socket
import stat
import struct
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.errors import KeyFileError
from keys.keyfile import KeyOwner
from keys.signing import PublicKey, Signature, SigningKey

SOCKET: Final = "key.sock"
REQUEST_BYTES_MAX: Final = 64 * 1024  # the header of an entry is 2 KB at most
_WAIT_S: Final = 10.0  # for an answer


class OpenedKey(SigningKey):
    """An officer's key in another process. It has no `seed`. A packet each way costs twice what a signature does."""

    __slots__ = ("_stream", "keeps", "left_s", "owner", "path", "why")

    def __init__(self, stream: socket.socket) -> None:
        self._stream = stream
        about = json.loads(self._ask(b"w"))
        self.public = PublicKey(bytes.fromhex(about["public"]))
        self.owner = KeyOwner(self.public, "officer", about["name"], about["agency"], about["unit"])
        self.path = Path(about["path"])  # the key file; the mark is next to it
        self.left_s = float(about["left_s"])
        self.why = tuple(map(str, about["why"]))  # the protections that this machine refused
        self.keeps = about.get("keeps") is True  # what it has opened; the keeper of a released program does not

    def __del__(self) -> None:
        """Close the connection to the keeper."""
        self._stream.close()

    def close(self) -> None:
        """Close this connection now. The key stays open."""
        self._stream.close()

    def signing(self) -> Callable[[bytes], Signature]:
        """`sign`."""
        return lambda message: Signature(self._ask(b"s" + message))

    def unseal(self, box: bytes) -> bytes | None:
        """Open a box; None if it is not for this key."""
        return self._ask(b"o" + box) or None

    def reader(self) -> socket.socket:
        """A connection to the process that keeps what this key has opened; only if it `keeps`. Raises OSError."""
        self._stream.sendall(b"r")
        _, descriptors, _, _ = socket.recv_fds(self._stream, 1, 1)
        if not descriptors:
            raise ConnectionRefusedError
        os.set_inheritable(descriptors[0], False)  # noqa: FBT003  # it takes no name
        return socket.socket(fileno=descriptors[0])

    def forget(self) -> None:
        """Lock the key: the next use needs the passphrase."""
        self._ask(b"e")

    def _ask(self, request: bytes) -> bytes:
        try:
            self._stream.sendall(request)
            answer = self._stream.recv(REQUEST_BYTES_MAX)
        except OSError:
            answer = b""
        if answer[:1] != b"=":
            raise KeyFileError("the key was locked meanwhile; open it again with: hamkor unlock")
        return answer[1:]


def opened() -> OpenedKey | None:
    """The key that is open for this account. Cost: 0.1 ms."""
    for folder in _folders():
        stream = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        stream.settimeout(_WAIT_S)
        with suppress(OSError, KeyFileError, ValueError, KeyError):  # nobody is there, or not any longer
            if _is_own(folder):
                stream.connect(str(folder / SOCKET))
                if uid_of(stream) == os.getuid():
                    return OpenedKey(stream)
        stream.close()
    return None


def own_folder() -> Path:
    """A folder that only this account reaches, made where it is not there. Raises KeyFileError."""
    for folder in _folders():
        with suppress(OSError):
            folder.mkdir(mode=0o700, exist_ok=True)
            if _is_own(folder):
                return folder
    raise KeyFileError(
        "this account has no private folder: {folder} is not private, or belongs to another account", folder=folder
    )


def uid_of(stream: socket.socket) -> int:
    """Which account is at the other end, by the kernel's word."""
    raw = stream.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, struct.calcsize("3i"))
    return int(struct.unpack("3i", raw)[1])


def _folders() -> Iterator[Path]:
    """The folders that may hold the socket: the account's runtime folder, then one among the temporary files."""
    if runtime := os.environ.get("XDG_RUNTIME_DIR"):
        yield Path(runtime) / "hamkor"
    from tempfile import gettempdir  # not above: mostly the first folder is the one

    yield Path(gettempdir()) / f"hamkor-{os.getuid()}"


def _is_own(folder: Path) -> bool:
    found = folder.lstat()
    return stat.S_ISDIR(found.st_mode) and found.st_uid == os.getuid() and not found.st_mode & 0o077
