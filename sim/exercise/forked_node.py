"""Starts a node as a fork of this process. Loading libp2p is most of a node's start, and forks share that work."""

import gc
import os
import signal
import subprocess
import sys
import threading
import time
import traceback
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from typing import Final, NoReturn

from node.cli import main as hamkor

_POLL_S: Final = 0.02


def can_fork() -> bool:
    """Return whether forking is safe. With other threads, the child would inherit locks that are never released."""
    return sys.platform == "linux" and threading.active_count() == 1


class ForkedNode:
    """`hamkor run` in a process and session of its own, with the methods of `subprocess.Popen` that end it.

    No store or index may be open in this process: neither LMDB nor SQLite survives a fork.
    """

    def __init__(self, home: Path) -> None:
        import_module("node.daemon.main")
        sys.stdout.flush()
        sys.stderr.flush()
        self.returncode: int | None = None
        self.pid = os.fork()
        if self.pid == 0:
            _run(home)

    def poll(self) -> int | None:
        """Return the exit status, or None while the node runs."""
        if self.returncode is None:
            pid, status = os.waitpid(self.pid, os.WNOHANG)
            self.returncode = os.waitstatus_to_exitcode(status) if pid else None
        return self.returncode

    def wait(self, timeout: float = float("inf")) -> int:
        """Wait for the node to end, and return its exit status. Raises TimeoutExpired after about `timeout` seconds."""
        waited_s = 0.0
        while (status := self.poll()) is None:
            if waited_s > timeout:
                raise subprocess.TimeoutExpired(["hamkor", "run"], timeout)
            time.sleep(_POLL_S)
            waited_s += _POLL_S
        return status

    def send_signal(self, number: int) -> None:
        """Send a signal to the node, unless it has ended."""
        if self.poll() is None:
            os.kill(self.pid, number)

    def kill(self) -> None:
        """Kill the node with SIGKILL."""
        self.send_signal(signal.SIGKILL)


def _run(home: Path) -> NoReturn:
    """Run the node in the forked child. It never returns, since the parent's code would stop and delete all nodes."""
    status = 1
    try:
        gc.freeze()  # the parent's objects: collecting them would copy their pages
        os.setsid()
        for number in (signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, signal.SIG_DFL)
        output = os.open(home / "output", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
        for source, target in ((os.open(os.devnull, os.O_RDONLY), 0), (output, 1), (output, 2)):
            os.dup2(source, target)
        _close_inherited()
        sys.stdout, sys.stderr = sys.__stdout__, sys.__stderr__
        status = hamkor(["--home", str(home), "run"])
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(status)


def _close_inherited() -> None:
    """Close the pipes and locks that the parent's caller passed down: a node that is kept would hold them open."""
    for descriptor in [int(path.name) for path in Path("/proc/self/fd").glob("*")]:
        with suppress(OSError):  # the listing's own is closed already
            if descriptor > 2 and os.get_inheritable(descriptor):
                os.close(descriptor)
