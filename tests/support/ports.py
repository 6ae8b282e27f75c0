"""Hands out TCP ports that stay free until a test's node listens on them.

A port from `bind(0)` can be given to any other process as soon as it is closed. So these ports lie below the range from
which the kernel picks, and test processes reserve them among themselves with a named local socket.
"""

import errno
import socket
from collections import deque
from random import SystemRandom

_PORTS = range(21_000, 32_000)
_RESERVED_MAX = 100  # for each process; an older port has its listener by now, or is no longer needed
_reservations: deque[socket.socket] = deque()
_lasting_reservations: list[socket.socket] = []


def free_port() -> int:
    """Return a port that nobody uses, and that no other test will be given."""
    for port in SystemRandom().sample(_PORTS, 200):
        if _reserve(port):
            return port
    raise AssertionError("found no free port")


def lasting_port() -> int:
    """Return a free port that stays reserved until this process ends."""
    port = free_port()
    _lasting_reservations.append(_reservations.pop())
    return port


def free_ports(count: int) -> list[int]:
    """Return several different free ports."""
    return [free_port() for _ in range(count)]


def _reserve(port: int) -> bool:
    reservation = socket.socket(socket.AF_UNIX)
    try:
        reservation.bind(f"\0hamkor-test-port-{port}")
        with socket.socket() as probe:
            probe.bind(("", port))
    except OSError as error:
        reservation.close()
        if error.errno != errno.EADDRINUSE:
            raise
        return False
    _reservations.append(reservation)
    if len(_reservations) > _RESERVED_MAX:
        _reservations.popleft().close()
    return True
