"""The accounts of a machine: where each finds its node, and whom to ask for access."""

import grp
import os
import pwd
from pathlib import Path
from typing import Final

from keys.errors import HomeError, LocalError
from keys.paths import is_dir

HOME: Final = Path("/var/lib/hamkor")  # the home of the node that the package's service runs
_GROUP_TRAVERSE_MODE: Final = 0o710  # a folder that its group may enter but not list


def account_folder() -> Path:
    """Return this account's home directory. Raises LocalError if it has none, as in many containers."""
    try:
        return Path.home()
    except RuntimeError:
        raise LocalError(
            "this account has no home directory: give the node folder with --home, or set HOME to a folder of your own"
        ) from None


def own_home() -> Path:
    """Return where this account keeps a node of its own. Raises LocalError if it has no home directory."""
    return account_folder() / ".hamkor"


def machine_home() -> Path | None:
    """Return the home folder of the package's service, even if it has no node yet, or None if it does not exist."""
    return HOME if is_dir(HOME) else None


def is_machine_home(path: Path) -> bool:
    """Return whether `path` is the home of the package's service, under any name."""
    try:
        return path.samefile(HOME)
    except OSError:
        return False


def has_own_home() -> bool:
    """Return whether `own_home` exists. A link to a disk that is not mounted counts as existing."""
    try:
        return os.path.lexists(own_home())
    except LocalError:
        return False


def account_name(uid: int) -> str:
    """Return the name of a local account, or "uid N" if it has none."""
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return f"uid {uid}"


def group_of(path: Path) -> str:
    """Return the group that may enter a folder without listing it, or "" if there is none. Raises OSError."""
    folder_stat = path.stat()
    try:
        return grp.getgrgid(folder_stat.st_gid).gr_name if folder_stat.st_mode & 0o777 == _GROUP_TRAVERSE_MODE else ""
    except KeyError:
        return ""


def not_served(path: Path) -> HomeError:
    """Return the error for an account without access to a home, which says whom to ask. Raises OSError."""
    owner, group = account_name(path.stat().st_uid), group_of(path)
    if not group:
        return HomeError("only the account {owner} can use the node in {path}", path=path, owner=owner)
    return HomeError(
        "only accounts in the group {group} can use the node in {path}: ask this machine's admin to add yours "
        "(usermod -aG {group} NAME), and log in again",
        path=path,
        group=group,
    )
