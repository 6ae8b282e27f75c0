"""Limits how often one source rings. What the limit holds back stays owed, and rings when the pause has ended."""

from collections.abc import Iterable
from typing import Final

RING_PAUSE_MS: Final = 10 * 60_000  # by this machine's clock


def is_within_pause(rang_ms: int, now_ms: int) -> bool:
    """The clock may have been set back, which must not silence anything for long."""
    return abs(now_ms - rang_ms) < RING_PAUSE_MS


def may_ring(rang_ms: Iterable[int], now_ms: int, rings_per_pause: int = 1) -> bool:
    """Return whether a source that has rung at these times may ring now."""
    return sum(is_within_pause(time_ms, now_ms) for time_ms in rang_ms) < rings_per_pause
