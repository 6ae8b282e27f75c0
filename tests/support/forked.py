"""Nodes for tests that start in a tenth of the time: forked from a process that has loaded their code already.

They run the same `main`, as processes of their own. `tests/node/cli/test_running_node.py` starts them as people do.
"""

import fcntl
import multiprocessing
import os
import signal
import subprocess
import sys
from collections.abc import Callable
from contextlib import chdir
from functools import cache
from multiprocessing import forkserver
from pathlib import Path

from tests.support.forked_indexer import prepare_indexer
from tests.support.paths import ROOT

_CONTEXT = multiprocessing.get_context("forkserver")
_CONTEXT.set_forkserver_preload(["tests.support.forked_preload"])


class Forked:
    """`hamkor WORDS`, with the part of `subprocess.Popen` that tests use. output: where what it prints is added."""

    def __init__(self, words: list[str], output: Path, before: Callable[[], None] | None = None) -> None:
        self._process = _CONTEXT.Process(target=_run, args=(words, str(output), dict(os.environ), before), daemon=True)
        _start_fork_server()
        self._process.start()
        assert self._process.pid is not None
        self.pid: int = self._process.pid

    @property
    def returncode(self) -> int | None:
        """The exit status, minus the signal that ended it, or None while it runs."""
        return self._process.exitcode

    def poll(self) -> int | None:
        """The same."""
        return self._process.exitcode

    def wait(self, timeout: float | None = None) -> int:
        """Wait for its end."""
        self._process.join(timeout)
        if self._process.exitcode is None:
            raise subprocess.TimeoutExpired(str(self.pid), timeout or 0.0)
        return self._process.exitcode

    def send_signal(self, number: int) -> None:
        """Send it a signal, unless it has ended."""
        if self.poll() is None:
            os.kill(self.pid, number)

    def kill(self) -> None:
        """kill -9."""
        self.send_signal(signal.SIGKILL)


@cache
def _start_fork_server() -> None:
    with chdir(ROOT):  # some Pythons give it no other way to find `tests`, and then preload nothing
        forkserver.ensure_running()


def _run(words: list[str], output: str, environment: dict[str, str], before: Callable[[], None] | None) -> None:
    os.setsid()
    _end_with_parent()
    signal.signal(signal.SIGHUP, signal.SIG_DFL)  # even if the tests themselves run under nohup
    file = os.open(output, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
    os.dup2(file, 1)
    os.dup2(file, 2)
    os.environ.clear()
    os.environ.update(environment)
    if before is not None:
        before()  # an indexer that is started in the usual way inherits its limits, and none of its patches
    elif "run" in words:
        prepare_indexer()
    from node.cli import main

    sys.exit(main(words))


def _end_with_parent() -> None:
    """Let SIGIO end this process when the one that runs the test has gone, even if that was killed."""
    parent_pipe = multiprocessing.parent_process().sentinel
    fcntl.fcntl(parent_pipe, fcntl.F_SETOWN, os.getpid())
    fcntl.fcntl(parent_pipe, fcntl.F_SETFL, os.O_ASYNC)
