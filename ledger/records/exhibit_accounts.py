"""What the holder of an exhibit can say has happened to it, and what each such statement may change (SPEC.md 11.4)."""

from collections.abc import Mapping
from decimal import Decimal
from typing import Final

from ledger.records.field_values import decimal

RESULT: Final = "result"
ACCOUNT: Final = "account"
NO_DRUG: Final = "no_drug"  # the `substance` of a result that has found none
# The values of `what` in an account.
CAME_BACK: Final = "came_back"  # from outside the network
DRIED: Final = "dried"
MISSING: Final = ("lost", "stolen")  # the holder stays
GONE: Final = ("destroyed", "used_up", "returned_to_owner", "given_to_court")
HAPPENINGS: Final = (CAME_BACK, "resealed", "sampled", "weighed", *GONE, DRIED, *MISSING)
CLAIM_FIELDS: Final = ("analysed_g", "kept_g", "dried_g")  # each says where some grams have gone
OUTSIDE: Final = "outside"  # the field of a `give` to somebody outside the network
_USING: Final = (CAME_BACK, "sampled", "used_up")
_OPENING: Final = (CAME_BACK, "sampled", "resealed", DRIED)
_NOTHING: Final = Decimal(0)


def may_use_up(step: str, fields: Mapping[str, object]) -> bool:
    """Return whether a step's `used_g` accounts for a loss. Resealing or weighing again accounts for none."""
    return step == RESULT or (step == ACCOUNT and fields.get("what") in _USING)


def may_reseal(step: str, fields: Mapping[str, object]) -> bool:
    """Return whether a step says that the exhibit was opened, so that another seal is no difference."""
    return step == RESULT or (step == ACCOUNT and fields.get("what") in _OPENING) or has_claim(fields)


def has_claim(fields: Mapping[str, object]) -> bool:
    return any(fields.get(name) is not None for name in CLAIM_FIELDS)


def says_missing(step: str, fields: Mapping[str, object]) -> bool:
    return step == ACCOUNT and fields.get("what") in MISSING


def sum_claimed(step: str, fields: Mapping[str, object]) -> Decimal:
    """Return the grams of which a step says where they have gone."""
    names = (*CLAIM_FIELDS, "used_g") if may_use_up(step, fields) else CLAIM_FIELDS
    return sum((max(decimal(str(fields.get(name))) or _NOTHING, _NOTHING) for name in names), _NOTHING)


def is_claimed_return(give: Mapping[str, object], take: Mapping[str, object]) -> bool:
    """Return whether a `take` says what was done to an exhibit that its `give` has sent outside the network."""
    return give.get(OUTSIDE) is True and has_claim(take)


def is_same_analysis(result: Mapping[str, object], step: str, fields: Mapping[str, object]) -> bool:
    """Return whether a result reports the analysis for which an earlier step has accounted.

    It has used the same grams, and leaves the same mass. On return from outside, some more may have been missing.
    """
    left_g, earlier_left_g = (decimal(str(side.get("net_mass_g"))) for side in (result, fields))
    earlier_uses = (sum_claimed(step, fields), *(decimal(str(fields.get(name))) for name in ("used_g", "analysed_g")))
    uses = filter(None, (sum_claimed(RESULT, result), decimal(str(result.get("used_g")))))
    if left_g is None or earlier_left_g is None or not any(used_g in earlier_uses for used_g in uses):
        return False
    return left_g == earlier_left_g or (left_g > earlier_left_g and (step == "take" or fields.get("what") == CAME_BACK))
