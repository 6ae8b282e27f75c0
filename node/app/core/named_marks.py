"""Says which parts of a mark a request names. Only those can be lowered: leaving something out lowers nothing."""

from collections.abc import Collection, Mapping

from ledger.records.handling import MARK_PARTS, list_stated_parts
from protocol.codec import Value


def list_assigned_parts(changed: Mapping[str, Value], assigned: Collection[str] | None = None) -> frozenset[str]:
    """Return the parts that typed fields name. `assigned` is as for `read_correction`.

    Whoever removes the whole field names both.
    """
    if "handling" not in changed:
        return frozenset()
    if assigned is not None and "handling" not in assigned:
        return list_chosen_parts(assigned)
    handling = changed["handling"]
    return MARK_PARTS if handling in (None, "") else list_stated_parts(handling)


def list_edited_parts(shown: Mapping[str, Value], changed: Mapping[str, Value]) -> frozenset[str]:
    """Return the parts that somebody has changed or cleared in a form that showed them."""
    if "handling" not in changed:
        return frozenset()
    before, after = (side if isinstance(side, dict) else {} for side in (shown.get("handling"), changed["handling"]))
    return frozenset(part for part in MARK_PARTS if before.get(part) != after.get(part))


def list_chosen_parts(names: Collection[str]) -> frozenset[str]:
    """Return the parts that names such as "handling", "handling.tlp" and "handling.codes[0]" stand for."""
    paths = {name.partition("[")[0] for name in names}
    return frozenset(part for part in MARK_PARTS if "handling" in paths or f"handling.{part}" in paths)
