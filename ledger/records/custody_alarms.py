"""Finds the steps on an exhibit that are alarms by themselves, and not by a comparison of figures (SPEC.md 11.4)."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from ledger.records.conditions import CONDITION_FIELDS, CorrectedCondition, came_before
from ledger.records.document import Operation
from ledger.records.exhibit_accounts import ACCOUNT, NO_DRUG, RESULT, says_missing
from ledger.records.exhibits import ExhibitHandover

LOST: Final = "lost"
NO_DRUG_FOUND: Final = "no_drug"
DROPS_MASS: Final = "drops_mass"
CHANGED: Final = "changed"  # a correction of what somebody has signed for
_WEIGHING_STEPS: Final = ("give", "take", RESULT, ACCOUNT)


def find_alarms(creation: Operation, steps: Iterable[Operation]) -> Iterator[tuple[Operation, str]]:
    """Yield each step of a chain that is an alarm, with the reason. `steps` are in the order of the chain."""
    has_mass = creation.fields.get("net_mass_g") is not None
    for step in steps:
        if says_missing(step.step, step.fields):
            yield step, LOST
        elif step.step == RESULT and step.fields.get("substance") == NO_DRUG:
            yield step, NO_DRUG_FOUND
        elif step.step in _WEIGHING_STEPS and step.fields.get("net_mass_g") is not None:
            has_mass = True
        elif step.step in _WEIGHING_STEPS and has_mass:
            has_mass = False
            yield step, DROPS_MASS


def is_alarming(correction: CorrectedCondition, handovers: Sequence[ExhibitHandover]) -> bool:
    """Return whether a correction changes what a receiver has signed for, or a seal or mass that was stated."""
    earlier = [handover for handover in handovers if not came_before(correction.step, handover.give)]
    if any(handover.take for handover in earlier):
        return True
    replaced = [correction.before[name] for name in CONDITION_FIELDS if name in correction.before]
    return bool(replaced) and (bool(earlier) or any(value is not None for values in replaced for value in values))
