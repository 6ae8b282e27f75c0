"""Waiting for input on file descriptors. `select.select` cannot do it: it refuses descriptors from 1,024 on."""

import select
from collections.abc import Iterable
from typing import Protocol


class HasDescriptor(Protocol):
    """A file, a socket or anything else that has a file descriptor."""

    def fileno(self) -> int:
        """Return the descriptor."""


def wait_readable[Source: int | HasDescriptor](sources: Iterable[Source], wait_s: float | None = None) -> list[Source]:
    """Return the sources on which a read would not block: input, its end or an error has come.

    Returns an empty list after `wait_s`. With None it waits without a limit.
    """
    by_descriptor = {source if isinstance(source, int) else source.fileno(): source for source in sources}
    poll = select.poll()
    for descriptor in by_descriptor:
        poll.register(descriptor, select.POLLIN)
    events = poll.poll(None if wait_s is None else max(0, wait_s) * 1000)  # a negative time would mean no limit
    return [by_descriptor[descriptor] for descriptor, _ in events]
