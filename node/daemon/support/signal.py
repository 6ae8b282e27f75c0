"""A repeating event that wakes the tasks waiting for it."""

import trio


class Bell:
    """Take `next` before checking for work, and wait on it if there was none. Then no ring is missed."""

    def __init__(self) -> None:
        self.next = trio.Event()  # set at the next ring

    def ring(self) -> None:
        """Wake all who wait."""
        self.next.set()
        self.next = trio.Event()
