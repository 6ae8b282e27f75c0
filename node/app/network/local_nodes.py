"""Starts and stops nodes as children of this process, for an exercise or the tests of a program."""

import contextlib
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final, Protocol

from keys.errors import BusyError, LocalError
from keys.paths import exists
from node.system.subprocesses import python

START_WAIT_S: Final = 60.0
_POLL_S: Final = 0.05


class NodeProcess(Protocol):
    """The part of `subprocess.Popen` that is needed here."""

    def poll(self) -> int | None: ...

    def send_signal(self, number: int, /) -> None: ...

    def wait(self, timeout: float = ..., /) -> object: ...

    def kill(self) -> None: ...


def start(home: Path) -> "subprocess.Popen[bytes]":
    """Start a home's node as a child process. Its output goes to the home's file `output`."""
    command, environment = python("node.cli", "--home", str(home), "run")
    with (home / "output").open("wb") as output:
        return subprocess.Popen(command, env=environment, stdout=output, stderr=output, start_new_session=True)


def serves(home: Path, process: NodeProcess | None) -> bool:
    """Return whether a node that was started has opened its control socket. Raises LocalError if it has exited."""
    if process is not None and process.poll() is not None:
        text = (home / "output").read_text(errors="replace").strip()
        raise LocalError("node {unit} did not start: {why}", unit=home.name, why=text[-300:])
    return exists(home / "control.sock")


def end(processes: Sequence[NodeProcess]) -> None:
    """Stop these nodes together, and wait for them. One that takes over 20 s is killed."""
    for process in processes:
        with contextlib.suppress(ProcessLookupError):
            process.send_signal(signal.SIGTERM)
    for process in processes:
        try:
            process.wait(20)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


def until(true: Callable[[], bool], wait_s: float, what: str, poll_s: float = _POLL_S) -> None:
    """Wait until `true()`. Raises BusyError after `wait_s` seconds."""
    deadline = time.monotonic() + wait_s  # noqa: TID251  # how long a machine takes has nothing to do with any clock
    while not true():
        if time.monotonic() > deadline:  # noqa: TID251
            raise BusyError("timed out after {seconds} s, waiting until {what}", seconds=round(wait_s), what=what)
        time.sleep(poll_s)


def free_ports(count: int) -> list[int]:
    """Return `count` local TCP ports that are free now."""
    with contextlib.ExitStack() as stack:
        ports = []
        for _ in range(count):
            listener = stack.enter_context(socket.socket())
            listener.bind(("127.0.0.1", 0))
            ports.append(listener.getsockname()[1])
        return ports
