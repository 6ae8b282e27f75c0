"""Finds the terminal login from which a process was started, and detects its end. Source: proc(5), `stat`."""

from pathlib import Path
from typing import NamedTuple


class _Process(NamedTuple):
    parent: int
    session: int
    terminal: int  # 0: none
    started: int  # clock ticks after boot; distinguishes it from a later process with the same id
    uid: int


class Login(NamedTuple):
    """The first process of an account at a terminal: its shell."""

    pid: int
    started: int

    def has_ended(self) -> bool:
        """Return whether the shell has exited or has lost its terminal. Cost: 30 us."""
        shell = _read_process(self.pid)
        return shell is None or shell.started != self.started or not shell.terminal


def find_login(pid: int) -> Login | None:
    """Return the login that a process belongs to, or None if it has no terminal, as with a service.

    After `su` the session leader belongs to another account and outlives the login. So the search through the parents
    stops where the account changes.
    """
    process = _read_process(pid)
    if process is None or not process.terminal:
        return None
    original_pid = pid
    while (parent := _read_process(process.parent)) and (parent.session, parent.uid) == (process.session, process.uid):
        pid, process = process.parent, parent
    # Under `sudo`, the account has no shell here.
    if pid == original_pid and (leader := _read_process(process.session)):
        pid, process = process.session, leader
    return Login(pid, process.started)


def _read_process(pid: int) -> _Process | None:
    """Read a process's details from /proc. Return None if it does not exist or is a zombie."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
        uid = Path(f"/proc/{pid}").stat().st_uid
    except OSError:
        return None
    return None if fields[0] == b"Z" else _Process(int(fields[1]), int(fields[3]), int(fields[4]), int(fields[19]), uid)
