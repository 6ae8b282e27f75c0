"""Finds officers' key files in a folder."""

from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.errors import HamkorError, UsageError
from keys.keyfile import KeyOwner, read_owner
from keys.paths import exists
from keys.translatable import translatable
from node.home import Home

_FILES_MAX: Final = 256  # key files in one folder that are looked at


def officer_keys_in(folder: Path) -> dict[Path, KeyOwner]:
    """Return the officers' key files in a folder with their owners, sorted by name. Unreadable files are skipped."""
    owners, home = {}, Home(folder)
    for path in sorted(folder.glob("*.key"))[:_FILES_MAX]:
        if path == home.key_path and exists(home.settings_path):
            continue  # it is the node's key, and checking it would slow down every command that has no officer's key
        with suppress(HamkorError):  # not a key file, or not ours to read
            if (owner := read_owner(path)).rank == "officer":
                owners[path] = owner
    return owners


def no_key_error() -> UsageError:
    """Return the error for an action that needs an officer's key when none was named or found."""
    return UsageError(
        "no key was given", hint=translatable("give it with --key or in HAMKOR_KEY; to create one: hamkor help writing")
    )
