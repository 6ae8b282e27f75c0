"""Tells the windows that something has changed, never what: each then asks for its screen again."""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import suppress
from time import sleep
from typing import Final

from keys.errors import HamkorError
from keys.locked_memory import awake_or_not_s
from node.client import open_node
from node.home.layout import is_alive
from node.web.core.shift import Workplace

_RETRY_S: Final = 1.0


class ChangeFeed:
    """Counts changes, and the windows that listen. Only `follow_node` runs outside the server's loop."""

    def __init__(self, workplace: Workplace) -> None:
        self.count = 0
        self._workplace = workplace
        self._changed = asyncio.Event()
        self._listeners = 0
        self._used_s = awake_or_not_s()
        self._closed = False

    def announce(self) -> None:
        """Wake every window."""
        self.count += 1
        self._changed.set()
        self._changed = asyncio.Event()

    def close(self) -> None:
        """End every stream."""
        self._closed = True
        self.announce()

    def touch(self) -> None:
        """A window has just closed, or is about to open."""
        self._used_s = awake_or_not_s()

    def unused_s(self) -> float:
        """For how long no window has been open."""
        return 0.0 if self._listeners else awake_or_not_s() - self._used_s

    async def stream(self) -> AsyncIterator[str]:
        """Server-sent events for one browser: the state now, and after each change."""
        self._listeners += 1
        try:
            while not self._closed:
                changed = self._changed
                state = {"changes": self.count, "entered": self._workplace.shift is not None}
                yield f"retry: 1000\ndata: {json.dumps(state)}\n\n"
                await changed.wait()
        finally:
            self._listeners -= 1
            self.touch()

    def follow_node(self, loop: asyncio.AbstractEventLoop) -> None:
        """Announce each arrival at the node, and its start and stop. Blocks until the feed is closed."""
        home, was_alive = self._workplace.home, False
        with suppress(RuntimeError):  # the loop has ended
            while not self._closed:
                if was_alive:
                    loop.call_soon_threadsafe(self.announce)
                with suppress(HamkorError):  # the screens say what is wrong with the node
                    if was_alive := is_alive(home):
                        with open_node(home) as node:
                            for _arrival in node.follow("arrivals"):
                                loop.call_soon_threadsafe(self.announce)
                sleep(_RETRY_S)
