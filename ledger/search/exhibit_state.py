"""Computes all that follows from the steps on one exhibit, for the lists, the history, the index and the proofs."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import TypeVar

from ledger.records.conditions import ConditionHistory, CorrectedCondition, GiveComparison, came_before
from ledger.records.custody_order import order_handovers
from ledger.records.document import Operation
from ledger.records.exhibits import Handover, HandoverRights, Possession, Receivers, compute_possession, custody
from ledger.records.lab_results import BEFORE, CustodyChain, LabResult, place_results
from ledger.search.operations import step_operations
from protocol.entry import EntryId

_Row = TypeVar("_Row")


@dataclass(frozen=True, slots=True)
class ExhibitState:
    handovers: list[Handover]  # in their order, which no clock decides
    possession: Possession
    corrections: list[CorrectedCondition]
    comparisons: dict[EntryId, GiveComparison]  # only of the `give` steps that differ, or may differ, from the record
    open_ids: frozenset[EntryId] = frozenset()  # the `give` steps whose position in that order is not certain
    last_receipts: list[Operation] = field(default_factory=list)  # by which its holders may have got it last
    results: list[LabResult] = field(default_factory=list)

    def find_next_give(self, correction: CorrectedCondition) -> Operation | None:
        """Return the first `give` that a correction came before. Without one, it belongs at the end."""
        gives = (handover.give for handover in self.handovers)
        return next((give for give in gives if came_before(correction.step, give)), None)

    def list_steps(self) -> Iterator[Operation]:
        """Yield each `give` with its answers, and the corrections and results between them, in order."""
        # By the id of the `give` that they precede or follow. What belongs at the end follows None.
        before: dict[EntryId | None, list[Operation]] = {}
        after: dict[EntryId | None, list[Operation]] = {}
        for correction in self.corrections:
            if give := self.find_next_give(correction):
                before.setdefault(give.id, []).append(correction.step)
            else:
                after.setdefault(None, []).append(correction.step)
        for result in self.results:
            side = before if result.timing == BEFORE else after
            side.setdefault(result.give.id if result.give else None, []).append(result.step)
        for handover in self.handovers:
            give = handover.give
            yield from (*before.get(give.id, ()), give, *handover.answers, *after.get(give.id, ()))
        yield from after.get(None, ())

    def reorder(self, rows: Sequence[_Row], get_id: Callable[[_Row], str]) -> list[_Row]:
        """Return rows of the exhibit's steps with those of `list_steps` in that order. The others stay in place."""
        by_id = {get_id(row): row for row in rows}
        ids = [step.id.hex() for step in self.list_steps() if step.id.hex() in by_id]
        moved_ids, ordered = set(ids), map(by_id.__getitem__, ids)
        return [next(ordered) if row_id in moved_ids else row for row_id, row in by_id.items()]


def compute_exhibit_state(
    record: EntryId, registrar: bytes, steps: Sequence[Operation], receivers: Receivers
) -> ExhibitState:
    """Return the state of the exhibit that the key `registrar` has registered in a ledger."""
    if steps and (creation := step_operations(receivers.ledger, [record])):
        return trace_custody(creation[0], steps, receivers)
    handovers = custody(steps, receivers)
    return ExhibitState(
        handovers, compute_possession(receivers.author(registrar, record), handovers, receivers), [], {}
    )


def trace_custody(creation: Operation, steps: Sequence[Operation], rights: HandoverRights) -> ExhibitState:
    """Return the state of an exhibit, from its registration and the steps that count."""
    handovers = custody(steps, rights)
    possession = compute_possession(rights.signer(creation), handovers, rights)

    def place_of(step: Operation) -> str:
        return rights.workplace(possession.custodians.get(step.id) or rights.signer(step))

    order = order_handovers(creation, handovers, place_of, possession.reclaimed)
    history = ConditionHistory(creation, steps)
    comparisons = history.compare_gives(handovers, place_of, order)
    last_receipts = [receipt for receipt in order.last_receipts if place_of(receipt) in possession.holders]
    changed_mass_ids = {give_id for give_id, comparison in comparisons.items() if "net_mass_g" in comparison.stated_by}
    results = place_results(steps, CustodyChain(order.handovers, place_of, possession.past_holders, changed_mass_ids))
    return ExhibitState(
        order.handovers, possession, history.corrections, comparisons, order.open_ids, last_receipts, results
    )
