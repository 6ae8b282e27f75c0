"""Makes a bundle readable for a node that runs under another account, or that can see only its own files."""

import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from shutil import copyfileobj

from keys.errors import LocalError
from keys.files import delete_durably, discard_durably, owned_folder, written_file
from keys.paths import is_file
from node.home import Home
from node.home.layout import is_closed
from node.system.accounts import is_machine_home


@contextmanager
def readable_by_node(home: Home, bundle: Path) -> Iterator[Path]:
    """Yield a path from which the node can read the bundle: its own, or that of a temporary copy in the home.

    Commands take turns, so each may remove a copy that a killed command left behind. The node does so too when it
    starts. Raises LocalError.
    """
    shares_files = home.path.stat().st_uid == os.geteuid() and not is_machine_home(home.path)
    if shares_files or is_closed(home) or not is_file(bundle):  # in the last two cases, the node reports it
        yield bundle
        return
    lock = os.open(home.path, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield _copy_into(bundle, home.incoming_path.absolute())
    finally:
        discard_durably(home.incoming_path)
        os.close(lock)


def _copy_into(bundle: Path, folder: Path) -> Path:
    """Copy the bundle into `folder`, which is emptied first, and return the path of the copy."""
    try:
        delete_durably(folder)
        owned_folder(folder)
        with bundle.open("rb") as source, written_file(folder / bundle.name, fresh=True) as copy:
            copyfileobj(source, copy)
    except OSError as error:
        raise LocalError(
            "{path} cannot be copied into the node folder for import: {strerror}",
            path=bundle,
            strerror=error,
        ) from None
    return folder / bundle.name
