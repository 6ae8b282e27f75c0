"""Computes all that follows from the steps on one exhibit, for the lists, the history, the index and the proofs."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from ledger.records.conditions import ConditionComparison, ConditionHistory, CorrectedCondition, came_before
from ledger.records.custody_alarms import CHANGED, find_alarms, is_alarming
from ledger.records.custody_order import order_exhibit_handovers
from ledger.records.document import Operation
from ledger.records.exhibit_accounts import ACCOUNT, CAME_BACK, RESULT, sum_claimed
from ledger.records.exhibits import (
    NOT_HELD,
    RECALL,
    ExhibitHandover,
    ExhibitHandoverRights,
    Possession,
    Receivers,
    compute_possession,
    custody,
)
from ledger.records.holder_statements import CustodyChain, HolderStatement, place_statements
from ledger.records.missing_steps import list_missing_ids, list_stray_answers
from ledger.search.operations import step_operations
from protocol.entry import EntryId


@dataclass(frozen=True, slots=True)
class ExhibitState:
    handovers: list[ExhibitHandover]  # in their order, which no clock decides
    possession: Possession
    corrections: list[CorrectedCondition] = field(default_factory=list)
    # Only of the steps `give`, `result` and `account` that differ, or may differ, from the statement before them.
    comparisons: dict[EntryId, ConditionComparison] = field(default_factory=dict)
    open_ids: frozenset[EntryId] = frozenset()  # the `give` steps whose position in that order is not certain
    last_receipts: list[Operation] = field(default_factory=list)  # by which its holders may have got it last
    statements: list[HolderStatement] = field(default_factory=list)
    missing_ids: list[EntryId] = field(default_factory=list)  # of the steps that are named, and are not here
    stray_answers: list[Operation] = field(default_factory=list)  # whose `give` is not here
    alarms: dict[EntryId, str] = field(default_factory=dict)  # see `ledger/records/custody_alarms.py`

    @property
    def end(self) -> HolderStatement | None:
        """The statement that the exhibit is gone for good, if its only holder has made one and not handed it on."""
        ends = (
            statement
            for statement in self.statements
            if statement.says_gone and statement.is_in_sequence and statement.give is None
        )
        return next(ends, None) if len(self.possession.holders) == 1 else None

    def list_returns(self) -> dict[EntryId, HolderStatement]:
        """Return, by the id of a `give` that was withdrawn, the account that says how that trip outside has ended."""
        recalled = {
            move.give.id.hex(): move.give.id
            for move in self.handovers
            if move.take is None and move.called_off and all(step.step == RECALL for step in move.called_off)
        }
        accounts = (
            statement for statement in self.statements if statement.step.step == ACCOUNT and statement.is_in_sequence
        )
        endings = (
            statement for statement in accounts if statement.says_gone or statement.step.fields.get("what") == CAME_BACK
        )
        named = ((recalled.get(str(statement.step.fields.get("give"))), statement) for statement in endings)
        return {give_id: statement for give_id, statement in named if give_id is not None}

    def find_next_give(self, correction: CorrectedCondition) -> Operation | None:
        """Return the first `give` that a correction came before. Without one, it belongs at the end."""
        gives = (handover.give for handover in self.handovers)
        return next((give for give in gives if came_before(correction.step, give)), None)

    def list_steps(self) -> Iterator[Operation]:
        """Yield each `give` with its answers, and the corrections and statements between them, in order."""
        before: dict[EntryId | None, list[Operation]] = {}  # by the id of a `give`; None stands for the end
        after: dict[EntryId, list[Operation]] = {}
        for correction in self.corrections:
            give = self.find_next_give(correction)
            before.setdefault(give.id if give else None, []).append(correction.step)
        for statement in self.statements:
            if statement.is_late and statement.give is not None:
                after.setdefault(statement.give.id, []).append(statement.step)
            else:
                before.setdefault(statement.precedes.id if statement.precedes else None, []).append(statement.step)
        for handover in self.handovers:
            give = handover.give
            yield from (*before.get(give.id, ()), give, *handover.answers, *after.get(give.id, ()))
        yield from before.get(None, ())

    def reorder[Row](self, rows: Sequence[Row], get_id: Callable[[Row], str]) -> list[Row]:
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
    return ExhibitState(handovers, compute_possession(receivers.author(registrar, record), handovers, receivers))


def trace_custody(creation: Operation, steps: Sequence[Operation], rights: ExhibitHandoverRights) -> ExhibitState:
    """Return the state of an exhibit, from its registration and the steps that count."""
    handovers = custody(steps, rights)
    possession = compute_possession(rights.signer(creation), handovers, rights)

    def place_of(step: Operation) -> str:
        return rights.workplace(possession.custodians.get(step.id) or rights.signer(step))

    order = order_exhibit_handovers(creation, handovers, place_of, possession.reclaimed)
    history = ConditionHistory(creation, steps)
    chain = CustodyChain(creation, order.handovers, place_of, possession.past_holders, possession.reclaimed)
    has_gap = NOT_HELD in possession.doubts.values()  # then the holder is not who has signed last
    state = ExhibitState(
        order.handovers,
        possession,
        history.corrections,
        open_ids=order.open_ids,
        last_receipts=[
            receipt for receipt in order.last_receipts if has_gap or place_of(receipt) in possession.holders
        ],
        statements=place_statements(steps, chain),
        missing_ids=list_missing_ids(creation.id, steps),
        stray_answers=list_stray_answers(steps),
    )
    strays = [take for take in state.stray_answers if take.step == "take" and not _is_followed(take, handovers)]
    chained = [*state.list_steps(), *strays]
    sources = _bridge_gaps(creation, chained, order.sources, strays) if state.missing_ids else order.sources
    alarms = {step.id: reason for step, reason in find_alarms(creation, chained)}
    alarms |= {change.step.id: CHANGED for change in state.corrections if is_alarming(change, handovers)}
    comparisons = history.compare(chained, sources, state.statements)
    return replace(state, comparisons=comparisons, alarms=alarms, last_receipts=[*state.last_receipts, *strays])


def _is_followed(take: Operation, handovers: Sequence[ExhibitHandover]) -> bool:
    return any(came_before(take, handover.give) for handover in handovers)


def _bridge_gaps(
    creation: Operation,
    steps: Sequence[Operation],
    sources: Mapping[EntryId, list[Operation]],
    strays: Sequence[Operation],
) -> dict[EntryId, list[Operation]]:
    """Return `sources`, with the last earlier side of a handover for each step whose own source is missing."""
    bridged, last = dict(sources), creation
    for step in steps:
        if (step.step == "give" and not sources.get(step.id)) or step in strays:
            bridged[step.id] = [last]
        if step.step in ("give", "take") or (step.step in (RESULT, ACCOUNT) and sum_claimed(step.step, step.fields)):
            last = step
    return bridged
