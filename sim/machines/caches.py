"""Caches the pure functions that every machine of a world calls with the same input.

A dozen machines decode the same message, and hash and verify the same entry, with the same outcome. So those functions
remember what they returned. Only successes are cached.
"""

from collections.abc import Callable
from functools import lru_cache
from typing import Any, Final

from ledger.authority import evaluate as authority
from ledger.entries import ingest
from ledger.entries import ledger as store
from ledger.entries import what_counts as measure
from node.engine import engine
from sim.machines import links

REMEMBERED: Final = 1 << 15  # results of each function: more than are new within a few virtual minutes
EVALUATED: Final = 1 << 10  # sets of acts: a machine that restarts or lags repeats what others have evaluated
_SHARED: Final = (
    (measure, "verify"),
    (store, "verify"),
    (measure, "read_row"),
    (ingest, "decode_frame"),
    (engine, "read_message"),
    (store, "open_row"),
    (store, "decode_log"),
    (ingest, "decode_log"),
    (ingest, "ActEntry"),
    (authority, "is_unknown_act"),
    (authority, "_evaluate"),
    (authority, "_decide"),
    (links, "decode_message"),
    (links, "decode_frame"),
    (links, "read_row"),
)


def share() -> None:
    """Wrap the shared functions in new, empty caches. Calling it again replaces the caches."""
    cached_functions: dict[Callable[..., Any], Callable[..., Any]] = {}
    for module, name in _SHARED:
        original = getattr(module, name)
        original = getattr(original, "__wrapped__", original)
        if original not in cached_functions:
            cached_functions[original] = lru_cache(EVALUATED if name in ("_evaluate", "_decide") else REMEMBERED)(
                original
            )
        setattr(module, name, cached_functions[original])
