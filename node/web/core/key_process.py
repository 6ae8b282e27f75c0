"""A process that opens a key file and signs for the page alone, so that the key never enters the page's own memory.

It serves where `hamkor unlock` does not: on a shared account, and for keys without a passphrase. It answers as the
keeper does (`keys/keeper.py`), over a socket that has no name, and ends when the page closes that socket.
"""

import socket
import subprocess
import sys
from pathlib import Path
from threading import Thread
from typing import Final

from keys.errors import HamkorError, KeyFileError
from keys.keeper import KeptKey, answer_request
from keys.keyfile import load_key_file
from keys.locked_memory import close_to_others
from keys.unlocked_key import REQUEST_BYTES_MAX, OpenedKey
from node.system.subprocesses import python
from node.text.i18n import language, spoken, use

_READY: Final = b"="
_WAIT_S: Final = 120.0  # the dearest key derivation, on a slow machine


def open_privately(path: Path, passphrase: bytes) -> OpenedKey:
    """The key in a file, held by a new process. Raises KeyFileError."""
    ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    command, environment = python(__name__, str(path), language())
    try:
        with theirs:
            process = subprocess.Popen(command, env=environment, stdin=theirs.fileno(), start_new_session=True)
        Thread(target=process.wait, daemon=True).start()
        ours.settimeout(_WAIT_S)
        ours.send(_READY + passphrase)
        answer = ours.recv(REQUEST_BYTES_MAX)
    except OSError as error:
        ours.close()
        raise KeyFileError("the key cannot be kept open: {why}", why=error) from None
    if answer != _READY:
        ours.close()
        raise KeyFileError(answer.decode() or "its process ended at once")
    return OpenedKey(ours)


def _serve(stream: socket.socket, path: Path) -> None:
    close_to_others()
    try:
        key, owner = load_key_file(path, stream.recv(REQUEST_BYTES_MAX).removeprefix(_READY))
    except HamkorError as error:
        stream.send(spoken(error.told).encode())
        return
    about = {
        "public": key.public.hex(),
        "name": owner.name,
        "agency": owner.agency,
        "unit": owner.unit,
        "path": str(path),
        "left_s": 0,
        "why": [],
    }
    kept = KeptKey(lambda place: place.__setitem__(slice(None), key.seed))
    stream.send(_READY)
    while answer_request(kept, about, stream.recv(REQUEST_BYTES_MAX), stream):
        continue


if __name__ == "__main__":
    use(sys.argv[2])
    _serve(socket.socket(fileno=0), Path(sys.argv[1]))
