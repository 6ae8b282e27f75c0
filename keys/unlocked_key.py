"""Finds and uses the key that an officer has unlocked for a shift (`hamkor unlock`).

    key = find_unlocked_key()          # None if this account has no unlocked key
    key.sign(message)       # as with any SigningKey; the secret stays in the key agent (`keeper.py`)

One message is one packet on a Unix socket in a folder that only this account can access: a letter, then bytes.

| request       | answer, after `=`                                                    |
|---------------|----------------------------------------------------------------------|
| `s`, message  | its signature                                                        |
| `o`, box      | the secret in it; nothing if it is for another key                   |
| `w`           | JSON: whose key it is, where its file is, for how many seconds more  |
| `r`           | nothing; a connection to `reader_process.py` is attached, if it runs |
| `e`           | nothing: the key is forgotten                                        |
"""

import json
import os
import socket
import stat
import struct
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final
from weakref import finalize
lazy from tempfile import gettempdir

from keys.errors import KeyFileError
from keys.keyfile import KeyOwner
from keys.signing import PublicKey, Signature, SigningKey

SOCKET: Final = "key.sock"
REQUEST_BYTES_MAX: Final = 64 * 1024  # the header of an entry is 2 KB at most
_WAIT_S: Final = 10.0  # for an answer


class OpenedKey(SigningKey):
    """An officer's key that the key agent holds. It has no `seed`. A round trip costs as much as two signatures."""

    __slots__ = ("__weakref__", "_stream", "keeps", "left_s", "owner", "path", "why")

    def __init__(self, stream: socket.socket) -> None:
        self._stream = stream
        finalize(self, stream.close)  # in a cycle of references, the socket could be collected before a `__del__` runs
        about = json.loads(self._request(b"w"))
        self.public = PublicKey(bytes.fromhex(about["public"]))
        self.owner = KeyOwner(self.public, "officer", about["name"], about["agency"], about["unit"])
        self.path = Path(about["path"])  # the key file; the mark is next to it
        self.left_s = float(about["left_s"])
        self.why = tuple(map(str, about["why"]))  # the protections that this machine refused
        # whether the agent caches what it has decrypted
        self.keeps = about.get("keeps") is True

    def close(self) -> None:
        """Close this connection now. The key stays unlocked."""
        self._stream.close()

    def sign(self, message: bytes) -> Signature:
        """Ask the key agent to sign a message."""
        return Signature(self._request(b"s" + message))

    def unseal(self, box: bytes) -> bytes | None:
        """Open a box; None if it is not for this key."""
        return self._request(b"o" + box) or None

    def reader(self) -> socket.socket:
        """Return a connection to the process that caches what this key has decrypted.

        Call it only if `keeps` is true. Raises OSError.
        """
        self._stream.sendall(b"r")
        _, descriptors, _, _ = socket.recv_fds(self._stream, 1, 1)
        if not descriptors:
            raise ConnectionRefusedError
        os.set_inheritable(descriptors[0], False)  # noqa: FBT003  # it accepts no keyword argument
        return socket.socket(fileno=descriptors[0])

    def forget(self) -> None:
        """Lock the key, and close this connection: the next use needs the passphrase."""
        try:
            self._request(b"e")
        finally:
            self.close()

    def _request(self, request: bytes) -> bytes:
        """Send a request to the key agent, and return its answer. Raises KeyFileError if the agent has stopped."""
        try:
            self._stream.sendall(request)
            answer = self._stream.recv(REQUEST_BYTES_MAX)
        except OSError:
            answer = b""
        if answer[:1] != b"=":
            raise KeyFileError("the key has been locked; unlock it again with: hamkor unlock")
        return answer[1:]


def find_unlocked_key() -> OpenedKey | None:
    """Connect to this account's key agent, and return its unlocked key; None if there is none. Cost: 0.1 ms."""
    for folder in _candidate_folders():
        stream = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        stream.settimeout(_WAIT_S)
        with suppress(OSError, KeyFileError, ValueError, KeyError):  # no agent is running, or it has just stopped
            if _is_private_folder(folder):
                stream.connect(str(folder / SOCKET))
                if uid_of(stream) == os.getuid():
                    return OpenedKey(stream)
        stream.close()
    return None


def own_folder() -> Path:
    """Return a folder that only this account can access, creating it if necessary. Raises KeyFileError."""
    for folder in _candidate_folders():
        with suppress(OSError):
            folder.mkdir(mode=0o700, exist_ok=True)
            if _is_private_folder(folder):
                return folder
    raise KeyFileError(
        "this account has no private folder: {folder} is not private, or belongs to another account", folder=folder
    )


def uid_of(stream: socket.socket) -> int:
    """Return the user id of the process at the other end of a Unix socket, as the kernel reports it."""
    raw = stream.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, struct.calcsize("3i"))
    return int(struct.unpack("3i", raw)[1])


def _candidate_folders() -> Iterator[Path]:
    """Yield the folders that may hold the socket: the account's runtime folder, then one in the temporary folder."""
    if runtime := os.environ.get("XDG_RUNTIME_DIR"):
        yield Path(runtime) / "hamkor"
    yield Path(gettempdir()) / f"hamkor-{os.getuid()}"


def _is_private_folder(folder: Path) -> bool:
    """Return whether `folder` is a real directory that belongs to this account and is closed to all others."""
    status = folder.lstat()
    return stat.S_ISDIR(status.st_mode) and status.st_uid == os.getuid() and not status.st_mode & 0o077
