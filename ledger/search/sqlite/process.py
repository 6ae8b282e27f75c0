"""Says whether the process is hamkor's own. Only there may the index change SQLite's settings for all connections.

This is apart from `connections.py`, so that a command which opens no index need not load SQLite.
"""

_is_own = False


def claim_process() -> None:
    """Take note that no other program's code runs in this process."""
    global _is_own
    _is_own = True


def is_own_process() -> bool:
    return _is_own
