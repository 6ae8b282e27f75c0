"""The accounts of a machine: where each finds its node, and whom to ask for access."""

import grp
import os
import pwd
from pathlib import Path
from typing import Final

from keys.errors import HomeError, LocalError

HOME: Final = Path("/var/lib/hamkor")  # of the node that the package's service runs
_LETS_THROUGH: Final = 0o710  # the mode of a folder that is open to a group, and not to be listed by it


def account_folder() -> Path:
    """This account's home directory. Raises LocalError if it has none, as in many containers."""
    try:
        return Path.home()
    except RuntimeError:
        raise LocalError(
            "this account has no home directory: name the node's home with --home, or set HOME to a folder of your own"
        ) from None


def own_home() -> Path:
    """Where this account keeps a node of its own. Raises LocalError if it has no home directory."""
    return account_folder() / ".hamkor"


def machine_home() -> Path | None:
    """The home of the package's service, with or without a node in it; None where the machine has none."""
    return HOME if HOME.is_dir() else None


def is_machine_home(path: Path) -> bool:
    """Whether this is that home, under whatever name."""
    try:
        return path.samefile(HOME)
    except OSError:
        return False


def has_own_home() -> bool:
    """Whether `own_home` exists. A link to a disk that is not mounted does."""
    try:
        return os.path.lexists(own_home())
    except LocalError:
        return False


def account_name(uid: int) -> str:
    """The name of an account at this machine, its number where it has none."""
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return f"uid {uid}"


def group_of(path: Path) -> str:
    """The group that a folder lets through, or "". Raises OSError."""
    found = path.stat()
    try:
        return grp.getgrgid(found.st_gid).gr_name if found.st_mode & 0o777 == _LETS_THROUGH else ""
    except KeyError:
        return ""


def not_served(path: Path) -> HomeError:
    """The error for an account without access to a home; it says whom to ask. Raises OSError."""
    owner, group = account_name(path.stat().st_uid), group_of(path)
    if not group:
        return HomeError("the node in {path} is for the account {owner} alone", path=path, owner=owner)
    return HomeError(
        "the node in {path} is for the accounts in the group {group}: ask who looks after this machine to add yours"
        " (usermod -aG {group} NAME), and log in again",
        path=path,
        group=group,
    )
