"""Brings a bundle within reach of a node that runs under another account, or sees no files but its own."""

import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from shutil import copyfileobj, rmtree

from keys.errors import LocalError
from keys.files import owned_folder, written_file
from node.home import Home
from node.home.layout import is_closed
from node.system.accounts import is_machine_home


@contextmanager
def within_reach(home: Home, bundle: Path) -> Iterator[Path]:
    """The bundle, or for the time of the block a copy of it in the home. Raises LocalError.

    Commands take turns, so each may remove what one that was killed has left; so does the node when it starts.
    """
    shares_files = home.path.stat().st_uid == os.geteuid() and not is_machine_home(home.path)
    if shares_files or is_closed(home) or not bundle.is_file():  # the node says what is wrong with the last two
        yield bundle
        return
    turn = os.open(home.path, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        fcntl.flock(turn, fcntl.LOCK_EX)
        yield _copied(bundle, home.incoming_path.absolute())
    finally:
        rmtree(home.incoming_path, ignore_errors=True)
        os.close(turn)


def _copied(bundle: Path, folder: Path) -> Path:
    try:
        rmtree(folder, ignore_errors=True)
        owned_folder(folder)
        with bundle.open("rb") as source, written_file(folder / bundle.name, fresh=True) as copy:
            copyfileobj(source, copy)
    except OSError as error:
        raise LocalError(
            "{path} cannot be copied into the node's home, from where the node reads it: {strerror}",
            path=bundle,
            strerror=error,
        ) from None
    return folder / bundle.name
