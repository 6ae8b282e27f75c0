"""A repeating event that wakes the tasks waiting for it."""

import trio


class RepeatingEvent:
    """A repeating event.

    Read `next` before checking for work and wait on it afterwards, so that no signal is missed.
    """

    def __init__(self) -> None:
        self.next = trio.Event()  # set by the next signal

    def ring(self) -> None:
        """Wake all waiting tasks."""
        self.next.set()
        self.next = trio.Event()
