"""Reads the two times that limit a list."""

from keys.errors import UsageError
from ledger.search.language.moments import span
from protocol.limits import SEQ_MAX


def period_ms(since: str | None, until: str | None, now_ms: int) -> tuple[int, int]:
    """Return (first ms, ms after the last) for times as in a query. Either may be absent. Raises UsageError."""
    since_ms = span("since", since, now_ms)[0] if since else 0
    until_ms = span("until", until, now_ms)[1] if until else SEQ_MAX
    if since_ms >= until_ms:
        raise UsageError("the period from {since} to {until} ends before it begins", since=since, until=until)
    return since_ms, until_ms
