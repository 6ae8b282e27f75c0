"""Restarts a node when part of its store cannot be read from the disk.

The system reports that with SIGBUS during a read from mapped memory; LMDB raises SIGABRT on a torn page. Either would
kill the process, and Python's signal handlers run too late. So a C-level handler records the failure, marks the store
for repair, and restarts the program in the same process with the same passphrase.
"""

import ctypes
import json
import os
import signal
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Final

from keys.errors import StorageError
from node.system.clock import wall_ms
from node.system.subprocesses import python
from node.system.systemd import is_logging_to_journal, journal_line
from node.text.i18n import _

if TYPE_CHECKING:
    from node.home.layout import Home

UNREADABLE: Final = "unreadable"  # a marker file in the store's folder, which asks `store_repair.py` to repair it
SIGNALS: Final = (signal.SIGBUS, signal.SIGABRT)
_RESTARTS_VARIABLE: Final = "HAMKOR_BEGUN_AGAIN"  # holds the count, and the time of the first in seconds since 1970
_RESTARTS_MAX: Final = 5  # within an hour; more means that something else is wrong
_HOUR_S: Final = 3600
_Handler: Final = ctypes.CFUNCTYPE(None, ctypes.c_int)
_installed: list[Callable[[], None]] = []
_c_handlers: list[object] = []  # keeps the callback alive while C may call it


def mark_unreadable(path: Path) -> None:
    """Mark the store in a folder for repair before it is next opened. Safe in a signal handler. Raises OSError."""
    os.close(os.open(path / UNREADABLE, os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC, 0o600))


def begin_again_where_unreadable(home: "Home", secret: bytes, options: Sequence[str]) -> None:
    """Make this process restart if the store turns out to be unreadable.

    `secret` is the passphrase of the node's key, or empty if it has none. `options` are those of `hamkor run`.
    """
    _installed[:] = [lambda: _restart_node(home, secret, options)]
    _install_signal_handlers()


def end_where_unreadable(store: Callable[[], Path | None]) -> None:
    """Make a command exit with advice if its store is unreadable. `store` returns the store's folder, if any."""

    def end() -> None:
        path = store()
        if path is not None:
            with suppress(OSError):
                mark_unreadable(path)
        message = _(
            "part of the store cannot be read from the disk: run this command again, or restart the node if it is "
            "running"
        )
        os.write(2, f"hamkor: {message}\n".encode())
        os._exit(StorageError.exit_code)

    _installed[:] = [end]
    _install_signal_handlers()


def _install_signal_handlers() -> None:
    _c_handlers[:] = [_Handler(lambda _number: begin_again())]
    for number in SIGNALS:
        ctypes.CDLL(None).signal(int(number), _c_handlers[0])


def begin_again() -> None:
    """Run the installed restart or exit action. If that is impossible, restore the default signal handling."""
    for begin in _installed:
        begin()
    for number in SIGNALS:
        signal.signal(number, signal.SIG_DFL)


def _restart_node(home: "Home", secret: bytes, options: Sequence[str]) -> None:
    """Log the failure, mark the store for repair, and re-execute `hamkor run` unless that was done too often."""
    now_s = wall_ms() // 1000
    restarts, since_s = (int(part) for part in os.environ.get(_RESTARTS_VARIABLE, f"0 {now_s}").split())
    restarts, since_s = (0, now_s) if now_s - since_s > _HOUR_S else (restarts, since_s)
    will_restart = restarts < _RESTARTS_MAX
    event, details = "the disk does not give back a part of the store", {"begins_again": will_restart}
    line = {
        "time": time.strftime("%Y-%m-%dT%H:%M:%S%z"),
        "level": "error",
        "event": event,
        **details,
    }
    if is_logging_to_journal():
        with suppress(OSError):
            os.write(2, f"{journal_line('error', event, details)}\n".encode())
    with suppress(OSError):
        file = os.open(home.log_path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
        os.write(file, json.dumps(line).encode() + b"\n")
        os.close(file)
    with suppress(OSError):
        mark_unreadable(home.store_path)
    if not will_restart:
        return
    os.environ[_RESTARTS_VARIABLE] = f"{restarts + 1} {since_s}"
    arguments = ["--home", str(home.path.resolve()), "run", *options]
    if secret:
        reading, writing = os.pipe()
        os.set_inheritable(reading, True)  # noqa: FBT003  # it takes no name
        os.write(writing, secret + b"\n")
        os.close(writing)
        arguments += ["--passphrase-fd", str(reading)]
    command, environment = python("node.cli", *arguments)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
    os.execve(command[0], command, environment)  # noqa: S606  # this very program
