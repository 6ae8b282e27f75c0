"""Lets a quick request pass a slow one.

Python runs one thread at a time, and a request gives up its turn at each of its thousands of reads. Beside a thread
that computes, a look-up would take ten times as long. So a request that has run for a while waits for younger ones.
"""

import time
from collections.abc import Callable
from threading import get_ident
from typing import Final

from node.system.clock import mono_ns

_YOUNG_NS: Final = 150_000_000
_PAUSE_NS: Final = 50_000_000  # at one place, so that a stream of quick requests starves no slow one
_POLL_S: Final = 0.002


class RightOfWay:
    """Knows since when each thread has been answering its request."""

    def __init__(self) -> None:
        self._started_ns: dict[int, int] = {}

    def run[Answer](self, answer: Callable[[], Answer]) -> Answer:
        self._started_ns[get_ident()] = mono_ns()
        try:
            return answer()
        finally:
            del self._started_ns[get_ident()]

    def give_way(self) -> None:
        """Pause if this thread's request is old, while another is young. The index calls this before each query."""
        now_ns = mono_ns()
        if now_ns - self._started_ns.get(get_ident(), now_ns) < _YOUNG_NS:
            return
        deadline_ns = now_ns + _PAUSE_NS
        while (now_ns := mono_ns()) < deadline_ns and now_ns - max(self._started_ns.copy().values()) < _YOUNG_NS:
            time.sleep(_POLL_S)
