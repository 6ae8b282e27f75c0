"""Caches the pure functions that every machine of a world calls with the same input.

A message that a dozen machines get is decoded, and an entry that they admit is hashed and verified, with the same
outcome on each. So the functions that do it, all pure, remember what they returned. Only successes are kept.
"""

from collections.abc import Callable
from functools import lru_cache
from typing import Any, Final

from ledger.entries import ingest
from ledger.entries import ledger as store
from ledger.entries import what_counts as measure
from node.engine import engine

REMEMBERED: Final = 1 << 15  # results of each function: more than are new within a few virtual minutes
EVALUATED: Final = 1 << 10  # a name of 0.1; nothing here needs it
_SHARED: Final = (
    (measure, "verify"),
    (store, "verify"),
    (measure, "read_row"),
    (ingest, "decode_frame"),
    (engine, "decode_message"),
)


def share() -> None:
    """Install empty caches around the shared functions. Safe to repeat."""
    remembering: dict[Callable[..., Any], Callable[..., Any]] = {}
    for module, name in _SHARED:
        real = getattr(module, name)
        real = getattr(real, "__wrapped__", real)
        if real not in remembering:
            remembering[real] = lru_cache(REMEMBERED)(real)
        setattr(module, name, remembering[real])
