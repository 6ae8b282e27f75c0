"""Folders in the account's cache for files that hold readable text, and that must not outlive their command.

They serve SQLite, which cannot use a file without a name. So three things delete such a folder: the command itself, a
small process that outlives kill -9, and after a power cut the account's next command, whichever that is.
"""

import fcntl
import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Final
lazy import subprocess

from keys.entropy import system_entropy
from keys.files import delete_durably, discard_durably, owned_folder
from node.system.accounts import account_folder

_SCRATCH: Final = "scratch"


def cache_root() -> Path:
    """Return this account's cache, which has a folder for each network."""
    return Path(os.environ.get("XDG_CACHE_HOME") or account_folder() / ".cache") / "hamkor"


@contextmanager
def open_scratch_folder(network_folder: Path) -> Iterator[Path]:
    """Yield an empty folder in a network's cache, and delete it afterwards. Raises OSError."""
    folder = network_folder / _SCRATCH
    path = folder / system_entropy(8).hex()
    with ExitStack() as until_done:
        owned_folder(folder)
        until_done.enter_context(_deleting_afterwards(path))
        with locked_folder(folder, fcntl.LOCK_EX):
            delete_unused(folder)
            owned_folder(path)
            until_done.enter_context(locked_folder(path, fcntl.LOCK_SH))
        until_done.callback(discard_durably, path)
        yield path


def delete_abandoned_scratch() -> None:
    """Delete the scratch folders that no process uses. This never waits, and a failure is left to the next command."""
    with suppress(OSError):
        for folder in cache_root().glob(f"*/{_SCRATCH}"):
            with suppress(OSError), locked_folder(folder, fcntl.LOCK_EX | fcntl.LOCK_NB):
                delete_unused(folder)


def delete_unused(folder: Path) -> None:
    """Delete the folders in `folder` that no process has locked. The caller must have locked `folder` itself."""
    for path in sorted(folder.iterdir(), key=lambda path: path.suffix != ".old"):
        with suppress(BlockingIOError, FileNotFoundError), locked_folder(path, fcntl.LOCK_EX | fcntl.LOCK_NB):
            # A half-deleted home must not be taken for a whole one.
            delete_durably(path.rename(path.with_suffix(".old")))


@contextmanager
def locked_folder(folder: Path, how: int) -> Iterator[None]:
    descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        fcntl.flock(descriptor, how)
        yield
    finally:
        os.close(descriptor)


@contextmanager
def _deleting_afterwards(path: Path) -> Iterator[None]:
    """Keep a small process that deletes a folder at the end of its input, which comes even after kill -9.

    It has a session of its own, and ignores the signals that a terminal or a service manager sends to all processes.
    """
    script = 'trap "" HUP INT TERM; read -r line; exec rm -rf -- "$1"'
    with subprocess.Popen(
        ["/bin/sh", "-c", script, "hamkor-cleanup", path],
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        env={"PATH": os.defpath},
        start_new_session=True,
    ) as process:
        try:
            yield
        finally:
            process.communicate(b"\n")  # closing would not do: a forked worker may still have the pipe open
