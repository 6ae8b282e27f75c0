"""The login at a terminal from which a process was started, and whether it has ended. Source: proc(5), `stat`."""

from pathlib import Path
from typing import NamedTuple


class _Process(NamedTuple):
    parent: int
    session: int
    terminal: int  # 0: none
    started: int  # clock ticks after boot: tells it from a later process with the same id
    uid: int


class Login(NamedTuple):
    """The first process of an account at a terminal: its shell."""

    pid: int
    started: int

    def has_ended(self) -> bool:
        """Whether the shell has gone, or has lost its terminal. Cost: 30 us."""
        shell = _process(self.pid)
        return shell is None or shell.started != self.started or not shell.terminal


def login_of(pid: int) -> Login | None:
    """The login of a process; None where it has no terminal, as a service has none.

    After `su` the session's leader is another account's and stays, so the search ends where the account changes.
    """
    process = _process(pid)
    if process is None or not process.terminal:
        return None
    command = pid
    while (parent := _process(process.parent)) and (parent.session, parent.uid) == (process.session, process.uid):
        pid, process = process.parent, parent
    if pid == command and (leader := _process(process.session)):  # under `sudo`, the account has no shell here
        pid, process = process.session, leader
    return Login(pid, process.started)


def _process(pid: int) -> _Process | None:
    try:
        fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
        uid = Path(f"/proc/{pid}").stat().st_uid
    except OSError:
        return None
    return None if fields[0] == b"Z" else _Process(int(fields[1]), int(fields[3]), int(fields[4]), int(fields[19]), uid)
