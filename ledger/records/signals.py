"""Says which entries ask for an officer's attention at once, beside new alerts (SPEC.md 11.2)."""

from collections.abc import Mapping
from typing import Final

from protocol.codec import Value

_PRECEDENCES: Final = ("routine", "priority", "immediate", "flash")


def is_pressing(fields: Mapping[str, Value]) -> bool:
    """Return whether an entry's fields report a stop, flag a comment as urgent, or make a request urgent."""
    corrected = fields.get("set")
    if isinstance(corrected, dict):
        return corrected.get("urgency") == "urgent"
    return fields.get("outcome") == "stopped" or fields.get("urgent") is True or fields.get("urgency") == "urgent"


def rank_precedence(precedence: object) -> int:
    """Return 3 for "flash", down to 0 for "routine" and for an alert that states none."""
    return _PRECEDENCES.index(precedence) if precedence in _PRECEDENCES else 0


def list_raised_precedences() -> tuple[str, ...]:
    return _PRECEDENCES[1:]
