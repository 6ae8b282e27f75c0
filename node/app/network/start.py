"""Starts a home's node in the background, so that it outlives the program that started it."""

import subprocess
from contextlib import suppress
from tempfile import TemporaryFile
from threading import Thread
from typing import Final

from keys.errors import LocalError
from keys.keyfile import COSTS, read_cost
from node.home import Home
from node.home.layout import is_alive, is_closed
from node.system.subprocesses import python
from node.system.systemd import is_service_home
from node.text.i18n import language

_POLL_S: Final = 0.1
_POLLS_MAX: Final = 600
_ERROR_BYTES_MAX: Final = 2000


def can_start(home: Home) -> bool:
    """Return whether this account may start the node itself. A service is started by root."""
    return not (is_closed(home) or is_service_home(home.path))


def node_has_passphrase(home: Home) -> bool:
    return read_cost(home.key_path) != COSTS["none"]


def start_node(home: Home, passphrase: bytes) -> None:
    """Start the node unless it runs, and wait until it answers. `passphrase` is that of the node's key, if it has one.

    Raises:
        LocalError: the node ended at once, with its own message; or it did not answer within a minute.
    """
    if is_alive(home):
        return
    options = ["--passphrase-fd=0"] if node_has_passphrase(home) else []
    command, environment = python("node.cli", "--home", str(home.path.resolve()), "--lang", language(), "run", *options)
    with TemporaryFile() as errors:
        process = subprocess.Popen(
            command,
            env=environment,
            cwd="/",
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=errors,
            start_new_session=True,
        )
        assert process.stdin is not None
        with suppress(BrokenPipeError), process.stdin:  # if it has ended already, its message says why
            process.stdin.write(passphrase + b"\n")
        for _poll in range(_POLLS_MAX):
            if is_alive(home):
                Thread(target=process.wait, daemon=True).start()  # or it would stay a zombie once it stops
                return
            with suppress(subprocess.TimeoutExpired):
                process.wait(_POLL_S)
                errors.seek(0)
                message = errors.read(_ERROR_BYTES_MAX).decode(errors="replace").strip().removeprefix("hamkor: ")
                raise LocalError("the node did not start: {why}", why=message or process.returncode)
    raise LocalError("the node is still starting; check again in a minute")
