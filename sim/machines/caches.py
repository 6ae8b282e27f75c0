"""Caches the pure functions that every machine of a world calls with the same input.

A dozen machines decode the same message, and hash and verify the same entry, with the same outcome. So those functions
remember what they returned. Only successes are cached.
"""

from collections.abc import Callable
from functools import lru_cache
from typing import Any, Final

from ledger.entries import ingest
from ledger.entries import ledger as store
from ledger.entries import what_counts as measure
from node.engine import engine

REMEMBERED: Final = 1 << 15  # results of each function: more than are new within a few virtual minutes
EVALUATED: Final = 1 << 10  # released in 0.1; nothing uses it now
_SHARED: Final = (
    (measure, "verify"),
    (store, "verify"),
    (measure, "read_row"),
    (ingest, "decode_frame"),
    (engine, "decode_message"),
)


def share() -> None:
    """Wrap the shared functions in new, empty caches. Calling it again replaces the caches."""
    cached_functions: dict[Callable[..., Any], Callable[..., Any]] = {}
    for module, name in _SHARED:
        original = getattr(module, name)
        original = getattr(original, "__wrapped__", original)
        if original not in cached_functions:
            cached_functions[original] = lru_cache(REMEMBERED)(original)
        setattr(module, name, cached_functions[original])
