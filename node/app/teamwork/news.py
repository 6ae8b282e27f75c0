"""Decide from which point an officer's news starts."""

from ledger.search.language.moments import span


def start_of(since: str, now_ms: int) -> int:
    """The time that 12h or 3d means."""
    return span("since", since, now_ms)[0]
