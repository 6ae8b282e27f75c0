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
from node.text.i18n import _

if TYPE_CHECKING:
    from node.home.layout import Home

UNREADABLE: Final = "unreadable"  # a file in the store: `store_repair.py` is to look at it
SIGNALS: Final = (signal.SIGBUS, signal.SIGABRT)
_TIMES: Final = "HAMKOR_BEGUN_AGAIN"  # how often, and when first, seconds since 1970
_TIMES_MAX: Final = 5  # within an hour: then something else is wrong
_HOUR_S: Final = 3600
_Handler: Final = ctypes.CFUNCTYPE(None, ctypes.c_int)
_installed: list[Callable[[], None]] = []
_kept: list[object] = []  # what C calls must not go away


def mark_unreadable(path: Path) -> None:
    """Have the store in a folder mended before it is opened again. Safe where nearly nothing is. Raises OSError."""
    os.close(os.open(path / UNREADABLE, os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC, 0o600))


def begin_again_where_unreadable(home: "Home", secret: bytes, options: Sequence[str]) -> None:
    """Make this process restart if the store turns out to be unreadable.

    secret: the passphrase of the node's key, empty where it has none; options: those of `hamkor run`.
    """
    _installed[:] = [lambda: _begin_again(home, secret, options)]
    _catch()


def end_where_unreadable(store: Callable[[], Path | None]) -> None:
    """Make a command exit with advice if its store is unreadable. store: gives the store's folder, if any."""

    def end() -> None:
        path = store()
        if path is not None:
            with suppress(OSError):
                mark_unreadable(path)
        message = _(
            "part of the store cannot be read from the disk: run this command again, or restart the node if it runs"
        )
        os.write(2, f"hamkor: {message}\n".encode())
        os._exit(StorageError.exit_code)

    _installed[:] = [end]
    _catch()


def _catch() -> None:
    _kept[:] = [_Handler(lambda _number: begin_again())]
    for number in SIGNALS:
        ctypes.CDLL(None).signal(int(number), _kept[0])


def begin_again() -> None:
    """Do it; returns where it cannot be done, or was done too often."""
    for begin in _installed:
        begin()
    for number in SIGNALS:
        signal.signal(number, signal.SIG_DFL)


def _begin_again(home: "Home", secret: bytes, options: Sequence[str]) -> None:
    now_s = wall_ms() // 1000
    times, since_s = (int(part) for part in os.environ.get(_TIMES, f"0 {now_s}").split())
    times, since_s = (0, now_s) if now_s - since_s > _HOUR_S else (times, since_s)
    again = times < _TIMES_MAX
    line = {
        "time": time.strftime("%Y-%m-%dT%H:%M:%S%z"),
        "level": "error",
        "event": "the disk does not give back a part of the store",
        "begins_again": again,
    }
    with suppress(OSError):
        file = os.open(home.log_path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
        os.write(file, json.dumps(line).encode() + b"\n")
        os.close(file)
    with suppress(OSError):
        mark_unreadable(home.store_path)
    if not again:
        return
    os.environ[_TIMES] = f"{times + 1} {since_s}"
    words = ["--home", str(home.path.resolve()), "run", *options]
    if secret:
        reading, writing = os.pipe()
        os.set_inheritable(reading, True)  # noqa: FBT003  # it takes no name
        os.write(writing, secret + b"\n")
        os.close(writing)
        words += ["--passphrase-fd", str(reading)]
    command, environment = python("node.cli", *words)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
    os.execve(command[0], command, environment)  # noqa: S606  # this very program
