"""What the holder of an exhibit can say has happened to it, and what each such statement may change (SPEC.md 11.4)."""

from collections.abc import Mapping
from typing import Final

RESULT: Final = "result"
ACCOUNT: Final = "account"
NO_DRUG: Final = "no_drug"  # the `substance` of a result that has found none
# The values of `what` in an account.
CAME_BACK: Final = "came_back"  # from outside the network
GONE: Final = ("destroyed", "used_up", "returned_to_owner", "given_to_court")
HAPPENINGS: Final = (CAME_BACK, "resealed", "sampled", "weighed", *GONE)
_USING: Final = (CAME_BACK, "sampled", "used_up")
_OPENING: Final = (CAME_BACK, "sampled", "resealed")


def may_use_up(step: str, fields: Mapping[str, object]) -> bool:
    """Return whether a step's `used_g` accounts for a loss. Resealing or weighing again accounts for none."""
    return step == RESULT or (step == ACCOUNT and fields.get("what") in _USING)


def may_reseal(step: str, fields: Mapping[str, object]) -> bool:
    """Return whether a step says that the exhibit was opened, so that another seal is no difference."""
    return step == RESULT or (step == ACCOUNT and fields.get("what") in _OPENING)
