"""The rules for steps that several types share: answers, reviews, withdrawals and links.

`common.py` applies them. An error stops everybody.
"""

from collections.abc import Iterator
from typing import Final

from keys.errors import HamkorError, UsageError
from keys.translatable import translatable
from ledger.records.amendments import RESPONSE_STEPS
from ledger.records.field_values import time_ms
from ledger.records.withdrawals import list_withdrawing_agencies
from ledger.search.likeness import SAME_EVENT
from ledger.search.reviews import day_of
from node.app.core.input_errors import step_named_error
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.target import Target, target_of
from node.text.i18n import _
from node.text.labels import label, value_text
from node.text.notices import Notice

_ANSWERS: Final = (*RESPONSE_STEPS, "delay")


def check_answer(step: RecordChange, target: Target, now_ms: int) -> Iterator[Notice]:
    """Warn of an answer to what is no longer in force, and of a delay until a time that is over."""
    if step.step in _ANSWERS and target.cause:
        text = _("{id} is {state}, so nobody is waiting for this")
        yield Notice(text.format(id=target.short, state=target.state), kind="not_in_force")
    until_ms = time_ms(step.fields.get("until")) if step.step == "delay" else None
    if until_ms is not None and until_ms <= now_ms:
        text = _("{field}: {time} has already passed")
        yield Notice(text.format(field=label("until"), time=value_text(step.fields["until"])))


def check_review(review: RecordChange, target: Target, agency: str, now_ms: int) -> Iterator[UsageError]:
    if target.names_step:
        yield step_named_error(target.named[:7], target.record)
    if agency != target.agency:
        yield UsageError(
            "{id} belongs to {agency}, and only that agency can review it", id=target.short, agency=target.agency or "–"
        )
    day = str(review.fields["review_at"])
    if day[:10] <= day_of(now_ms):  # a month or a year stands for its first day, and sorts before that
        yield UsageError("{day} is not in the future", day=day)


def check_proposal_answer(session: Session, answer: RecordChange, target: Target) -> Iterator[UsageError]:
    """Only the record's agency accepts. It may decline an open proposal, and so may the proposer, to withdraw it."""
    agencies = [target.agency]
    if answer.step == "decline":
        if target.is_masked:  # its proposals are part of its content
            target = target_of(session, target.record.hex(), content=True)
        if (proposal := target.proposals.get(str(answer.fields["proposal"]))) is None:
            yield UsageError("{id} is not an open proposal", id=str(answer.fields["proposal"])[:10])
            return
        agencies.append(proposal["agency"])
    if session.key[1].agency not in agencies:
        yield UsageError("only officers of {agency}, which owns the record, can answer proposals", agency=target.agency)


def check_withdrawal(target: Target, agency: str) -> Iterator[UsageError]:
    """Only the agency that wrote the step which `target` names can withdraw it, or for a file the record's agency."""
    if target.step is None:
        return
    agencies = list_withdrawing_agencies(target.step["type"], target.step["agency"], target.agency)
    if agency not in agencies:
        yield UsageError(
            "only officers of {agency} can withdraw {id}",
            agency=", ".join(sorted(agencies)),
            id=target.named[:7],
            hint=translatable("to object to it: hamkor comment {id}", id=target.short),
        )


def check_new_links(session: Session, change: RecordChange) -> Iterator[UsageError]:
    """Check the link that a step adds, or those with which a record begins."""
    for link in change.new_links:
        if change.target is not None and link["to"] == change.target.record.hex():
            yield UsageError("a record cannot be linked to itself")
        elif link.get("relation") == SAME_EVENT and not _are_seizures(session, change, str(link["to"])):
            yield UsageError("only seizures are counted, so only two seizures can be the same event")


def _are_seizures(session: Session, change: RecordChange, other_id: str) -> bool:
    if change.type != "seizure" or change.position:  # each line of a file would cost a request
        return change.type == "seizure"
    try:
        return target_of(session, other_id).type == "seizure"
    except HamkorError:  # a program may link to a record that has not arrived yet, or that it cannot read
        return True
