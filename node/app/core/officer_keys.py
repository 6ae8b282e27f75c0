"""Find the key files of the officers who work at this machine."""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.errors import HamkorError
from keys.keyfile import KeyOwner
from keys.unlocked_key import opened
from node.app.core.key_files import officer_keys_in
from node.app.core.session import Session
from node.system.accounts import account_folder

SHIFT_S: Final = 8 * 3600


def other_officer(session: Session, path: Path, owner: KeyOwner) -> tuple[Path, KeyOwner] | None:
    """The key file of another officer who uses this account, and whose it is."""
    held = opened()
    keys = [*([(held.path, held.owner)] if held is not None else []), *officer_keys(session, path)]
    return next(((file, one) for file, one in keys if (one.agency, one.name) != (owner.agency, owner.name)), None)


def officer_keys(session: Session, path: Path | None) -> Iterator[tuple[Path, KeyOwner]]:
    """Key files of officers that this account has: beside `path`, in the node's home and in the account's own."""
    folders = {path.parent} if path is not None else set()
    with suppress(HamkorError):  # some accounts have none
        folders.add(account_folder())
    with suppress(HamkorError):  # a laptop may have no node
        folders.add(session.home.own_path)
    for folder in sorted(folders):
        yield from officer_keys_in(folder).items()
