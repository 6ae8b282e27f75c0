"""Computes all that follows from the steps on one exhibit. The lists, the history and the index read it from here."""

from collections.abc import Sequence
from dataclasses import dataclass

from ledger.records.conditions import ConditionHistory, CorrectedCondition, GiveComparison
from ledger.records.document import Operation
from ledger.records.exhibits import Handover, Possession, Receivers, compute_possession, custody
from ledger.search.operations import step_operations
from protocol.entry import EntryId


@dataclass(frozen=True, slots=True)
class ExhibitState:
    handovers: list[Handover]
    possession: Possession
    corrections: list[CorrectedCondition]
    comparisons: dict[EntryId, GiveComparison]  # only of the `give` steps that differ, or may differ, from the record


def compute_exhibit_state(
    record: EntryId, registrar: bytes, steps: Sequence[Operation], receivers: Receivers
) -> ExhibitState:
    """Return the state of the exhibit that the key `registrar` has registered."""
    handovers = custody(steps, receivers)
    possession = compute_possession(receivers.author(registrar, record), handovers, receivers)
    creation = step_operations(receivers.ledger, [record]) if steps else []
    if not creation:
        return ExhibitState(handovers, possession, [], {})

    def place_of(step: Operation) -> str:
        return receivers.workplace(possession.custodians.get(step.id) or receivers.signer(step))

    history = ConditionHistory(creation[0], steps)
    return ExhibitState(handovers, possession, history.corrections, history.compare_gives(handovers, place_of))
