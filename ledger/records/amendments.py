"""Decides whether an acknowledgement or an answer is about a record's present content (SPEC.md 11.2).

A response names in `refs` the amendments that its writer saw, so no clock is involved. These are pure functions of a
record's type, its agency and the steps on it.
"""

from collections.abc import Sequence
from typing import Final

from ledger.records.document import FIELD, Operation, fold_steps
from protocol.body import CORRECTING_STEPS
from protocol.entry import EntryId
from protocol.limits import REFS_MAX

RESPONSE_STEPS: Final = frozenset({"ack", "reply", "refuse"})
CONTENT_FIELDS: Final = {  # what a unit responds to; other fields, such as the addressees or the handling, are not
    "alert": ("kind", "status", "headline", "instruction", "targets", "region", "precedence", "valid_until"),
    "rfi": ("question", "purpose"),
    "sop": ("title", "version", "in_force_from", "narrative"),
}


def current_amendments(type_name: str, agency: str, steps: Sequence[Operation]) -> list[Operation]:
    """Return the amendments that a response must name, ascending by id. `agency` is the record's.

    They are the steps whose values are in a content field now. A response has room for REFS_MAX - 1 of them.
    """
    amendments = {step.id: step for step in steps if step.step in CORRECTING_STEPS and step.agency == agency}
    if not amendments:
        return []
    content_slots = [FIELD + name for name in CONTENT_FIELDS.get(type_name, ())]
    return [amendments[op] for op in fold_steps(agency, amendments.values()).live(content_slots)[: REFS_MAX - 1]]


def outdated_responses(type_name: str, agency: str, steps: Sequence[Operation]) -> frozenset[EntryId]:
    """Return the ids of the responses that are about other content than the record has now.

    Such a response has missed a current amendment, or it names a step that is void or has not arrived.
    """
    responses = [step for step in steps if step.step in RESPONSE_STEPS]
    if not responses or type_name not in CONTENT_FIELDS:
        return frozenset()
    amendments = current_amendments(type_name, agency, steps)
    step_ids = {step.id for step in steps}

    def is_outdated(response: Operation) -> bool:
        has_seen_all = all(step.id in response.refs or response.has_seen(step.author, step.seq) for step in amendments)
        return not has_seen_all or len(set(response.refs) - step_ids) > 1  # one of its refs is the record itself

    return frozenset(response.id for response in responses if is_outdated(response))
