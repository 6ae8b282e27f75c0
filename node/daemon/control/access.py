"""Decides which accounts may use a node: its own, root, and those in the group that its settings name.

The kernel identifies the caller (SO_PEERCRED), so nobody can ask in another's name. An unsigned consultation names that
account. The group's accounts may do an officer's work, but cannot read the store or control the node.
"""

import grp
import os
import socket
import struct
from dataclasses import dataclass
from pathlib import Path
from typing import Final

import trio

from keys.errors import HomeError
from node.home import Home
from node.system.accounts import account_name

_PEER_GROUPS: Final = 59  # SO_PEERGROUPS of Linux, which Python has no name for
_GROUPS_BYTES_MAX: Final = 1024  # the most that Python reads: 256 groups


@dataclass(frozen=True, slots=True)
class Caller:
    """The account at the other end of the control socket. `own` is True for the node's own account and for root."""

    name: str
    own: bool
    pid: int


def caller(client: trio.socket.SocketType, group: int | None) -> Caller | None:
    """Identify the caller. Return None unless it is the node's own account, root or a member of `group`."""
    pid, uid, gid = struct.unpack("3i", client.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, struct.calcsize("3i")))
    own = uid in (os.getuid(), 0)
    if not own and group not in (gid, *_read_peer_groups(client)):
        return None
    return Caller(account_name(uid), own, pid)


def _read_peer_groups(client: trio.socket.SocketType) -> tuple[int, ...]:
    """Return the caller's supplementary groups, or () if there are too many to read."""
    try:
        raw = client.getsockopt(socket.SOL_SOCKET, _PEER_GROUPS, _GROUPS_BYTES_MAX)
    except OSError:
        return ()
    return struct.unpack(f"{len(raw) // 4}I", raw)


def open_home_to(home: Home) -> int | None:
    """Let the group that the settings name reach the node's socket. Return its id, or None if they name none.

    Its accounts may enter the folder and read the settings and the charter, and nothing else. Raises HomeError if there
    is no such group, or this account may not change the permissions.
    """
    name = home.settings.group
    if not name:
        return None
    try:
        group = grp.getgrnam(name).gr_gid
    except KeyError:
        raise HomeError(
            "this machine has no group {group}; create it, or change the settings (hamkor.toml)", group=repr(name)
        ) from None
    try:
        for path, mode in ((home.path, 0o710), (home.settings_path, 0o640), (home.charter_path, 0o640)):
            give_to_group(path, group, mode)
    except OSError as error:
        raise HomeError(
            "the group {group} cannot be given access to {path}: {strerror}; the account that runs the node must be "
            "in that group",
            path=home.path,
            group=repr(name),
            strerror=error,
        ) from None
    return group


def give_to_group(path: Path, group: int, mode: int) -> None:
    """Set a file's group, and then its mode. Raises OSError."""
    os.chown(path, -1, group)
    path.chmod(mode)
