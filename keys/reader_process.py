"""The keeper's child, in whose memory stays what the key has opened. The keeper starts it and ends it.

It is a process apart for two reasons. Python does not overwrite what it frees, so only the end of a process removes an
erased text, and the key must outlast that. And what other agencies wrote is parsed far from the key.
"""

import socket
import subprocess
from collections.abc import Sequence
from contextlib import suppress


class ReaderProcess:
    """Runs `command` on demand. Its standard input is a socket, on which each packet brings one caller's connection."""

    def __init__(self, command: Sequence[str]) -> None:
        self._command = command
        self._running: tuple[subprocess.Popen[bytes], socket.socket] | None = None

    def connect(self) -> socket.socket:
        """A new connection to it. Waits for nothing. Raises OSError."""
        ours, theirs = socket.socketpair()
        with theirs:
            try:
                self._hand_over(theirs)
            except OSError:
                ours.close()
                raise
        return ours

    def _hand_over(self, stream: socket.socket) -> None:
        if self._running is not None:
            with suppress(ConnectionError):  # it has ended by itself, as after an erasure
                socket.send_fds(self._running[1], [b"."], [stream.fileno()])
                return
        self.end()
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with theirs:
            ours.setblocking(False)  # noqa: FBT003  # it takes no name
            self._running = subprocess.Popen(self._command, stdin=theirs.fileno()), ours
        socket.send_fds(ours, [b"."], [stream.fileno()])

    def end(self) -> None:
        """Its memory is gone when this returns."""
        if self._running is not None:
            (process, control), self._running = self._running, None
            process.kill()
            process.wait()
            control.close()
