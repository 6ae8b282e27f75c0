"""Paces the signing of the readings that wait in the journal.

A log travels in order, so a receipt must wait for every reading that the node signed before it. A month of them would
take an hour on a slow link. An index, here and at each peer, takes entries in order too, and an alert would wait there.
So only as many are signed as a peer acknowledges, and this node indexes, in about half a second. A pause as long
follows, in which a slower peer catches up.
"""

from collections.abc import Callable
from typing import Final

import trio

WINDOW_BYTES_MIN: Final = 64 * 1024  # of entries: four of the largest, or hundreds of look-ups
_WINDOW_BYTES_MAX: Final = 512 * 1024
_QUICK_S: Final = 0.5  # the window is doubled if it was confirmed within this time, and otherwise halved
_PAUSE_S_MAX: Final = 5.0
_POLL_S_MIN: Final = 0.05
_POLL_S_MAX: Final = 5.0  # each look may send a probe, so they become rare while nobody answers


class BacklogPace:
    """Counts the bytes of readings that were signed since a peer last held the node's whole log."""

    def __init__(self) -> None:
        self.is_unlimited = False  # until the journal is empty: a stick takes everything at once
        self.is_resting = True  # nothing was signed since the journal was last empty
        self._window_bytes = WINDOW_BYTES_MIN
        self._unconfirmed_bytes = 0

    def note_signed(self, size_bytes: int) -> None:
        self._unconfirmed_bytes += size_bytes
        self.is_resting = False

    async def wait_for_room(self, is_confirmed: Callable[[], bool]) -> int:
        """Wait until more may be signed, and return how many bytes. `is_confirmed` says whether the rest is through."""
        if self._unconfirmed_bytes >= self._window_bytes:
            began_s = trio.current_time()
            while not (self.is_unlimited or is_confirmed()):
                await trio.sleep(min(_POLL_S_MIN + (trio.current_time() - began_s) / 8, _POLL_S_MAX))
            waited_s = trio.current_time() - began_s
            await trio.sleep(0 if self.is_unlimited else min(waited_s, _PAUSE_S_MAX))
            if waited_s < _QUICK_S:
                self._window_bytes = min(2 * self._window_bytes, _WINDOW_BYTES_MAX)
            else:
                self._window_bytes = max(self._window_bytes // 2, WINDOW_BYTES_MIN)
            self._unconfirmed_bytes = 0
        return self._window_bytes - self._unconfirmed_bytes

    def rest(self) -> None:
        """Take note that the journal is empty. The link that next has to carry a backlog may be a slow one."""
        self.is_resting, self.is_unlimited, self._window_bytes = True, False, WINDOW_BYTES_MIN
