"""The order of the matches of a search. Whoever joins two lists of matches sorts them by this."""

from collections.abc import Mapping
from typing import Any


def rank_full_match(*, is_earlier: bool, is_alike: bool, arrival: int, step_arrival: int) -> tuple[bool, bool, int]:
    """Return a sort key: present values come first, then the right spelling, then the newest matching entry."""
    return is_earlier, is_alike, -max(arrival, step_arrival)


def rank_match(match: Mapping[str, Any]) -> tuple[bool, int, int, tuple[bool, bool, int]]:
    """Return a sort key for a row of an answer. Full matches come first, and then the better partial ones."""
    strength = -1 if match.get("near_alert") else int(bool(match.get("weak")))
    among_equals = rank_full_match(
        is_earlier=bool(match.get("only_in")),
        is_alike=bool(match.get("alike")),
        arrival=match["arrival"],
        step_arrival=match.get("step_arrival", 0),
    )
    return "fits" in match, strength, -(match.get("fit") or 0), among_equals
