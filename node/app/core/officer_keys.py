"""Find the key files of the officers who work at this machine."""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final, Protocol

from keys.errors import HamkorError
from keys.keyfile import KeyOwner
from keys.unlocked_key import find_unlocked_key
from node.app.core.key_files import officer_keys_in
from node.home import Home
from node.system.accounts import account_folder

SHIFT_S: Final = 8 * 3600


class HasHome(Protocol):
    """The part of a `Session` that is needed here. Its `home` raises HamkorError if this machine has no node."""

    @property
    def home(self) -> Home: ...


def other_officer(session: HasHome, path: Path, owner: KeyOwner) -> tuple[Path, KeyOwner] | None:
    """Return the key file and owner of an officer other than `owner` who uses this account, or None."""
    unlocked = find_unlocked_key()
    keys = [*([(unlocked.path, unlocked.owner)] if unlocked is not None else []), *officer_keys(session, path)]
    return next(
        ((file, other) for file, other in keys if (other.agency, other.name) != (owner.agency, owner.name)), None
    )


def officer_keys(session: HasHome, path: Path | None) -> Iterator[tuple[Path, KeyOwner]]:
    """Yield each officer's key file and owner: beside `path`, in the node's home and in the account's folder."""
    folders = {path.parent} if path is not None else set()
    with suppress(HamkorError):  # some accounts have none
        folders.add(account_folder())
    with suppress(HamkorError):  # a laptop may have no node
        folders.add(session.home.own_path)
    for folder in sorted(folders):
        yield from officer_keys_in(folder).items()
