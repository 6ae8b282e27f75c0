"""Lists what others have done in place of an agency or a unit, so that it can object (SPEC.md 11.6).

Both sides of a handover also learn here that it was called off, or was completed all the same (SPEC.md 11.4).

The rows say who wrote which kind of step on which record, and nothing of a record's content. So marked records have
them too, without a purpose.
"""

from collections.abc import Iterator

from ledger.records.document import Document, Operation, SlotValue
from ledger.records.exhibits import ExhibitHandover, Receivers
from ledger.records.view import short_id
from ledger.search.alert_ends import list_ends
from ledger.search.exhibit_state import ExhibitState, compute_exhibit_state
from ledger.search.operations import step_operations
from node.api.calls.questions import StandInRow
from node.requests.core.rows import writer_row
from node.requests.core.sources import Sources
from node.requests.exhibits.board import ExhibitBoard


def list_stand_ins(sources: Sources, unit: str, agency: str) -> list[StandInRow]:
    """Return a row for each such step that is in effect, on an alert of `agency` or on an exhibit that `unit` held."""
    ledger, rows = sources.ledger, list[StandInRow]()
    ids = sources.index.stood_in_for({unit, agency}, sources.clock())
    for type_name, _entry, record in list(sources.index.documents(ledger, ids)):
        if type_name == "alert":
            steps = [("end", end.op, end.author) for end in _list_foreign_ends(sources, record, agency)[:1]]
        else:
            receivers = ExhibitBoard(sources).receivers()
            operations = step_operations(ledger, sources.index.workflow_steps_of(record.record))
            state = compute_exhibit_state(record.record, record.author, operations, receivers)
            losses = [*_list_losses(state, unit or agency, receivers)][:1]
            outcomes = _list_outcomes(state.handovers, unit, agency, receivers)
            steps = [(step.step, step.id, step.author) for step in (*losses, *outcomes)]
        rows += [
            {
                "id": step_id.hex(),
                "step": name,
                "author": writer_row(ledger, author, step_id),
                "record": record.record.hex(),
                "short": short_id(ledger, record.record),
            }
            for name, step_id, author in steps
        ]
    return rows


def _list_foreign_ends(sources: Sources, alert: Document, agency: str) -> list[SlotValue]:
    """Return the ends of an alert of `agency`, if all that hold are by other agencies."""
    ends = [end.step for end in list_ends(sources.ledger, alert)] if alert.agency == agency else []
    return [] if any(end.agency == agency for end in ends) else ends


def _list_losses(state: ExhibitState, unit: str, receivers: Receivers) -> Iterator[Operation]:
    """Yield the steps by which others have given an exhibit for `unit`, or have reclaimed it from there."""
    handovers, possession = state.handovers, state.possession
    takers = {receivers.workplace(receivers.signer(handover.take)) for handover in handovers if handover.take}
    yield from (handover.give for handover in handovers if possession.dissolved.get(handover.give.id) == unit)
    if unit in takers - possession.holders:
        yield from possession.reclaimed.values()


def _list_outcomes(
    handovers: list[ExhibitHandover], unit: str, agency: str, receivers: Receivers
) -> Iterator[Operation]:
    """Yield what a unit must learn of its handovers that were called off.

    That is the `take` that has completed one all the same, or else the other side's step that has ended the latest.
    """
    for handover in handovers:
        if not handover.called_off or receivers.list_parties(handover).isdisjoint((unit, agency)):
            continue
        if handover.take is not None:
            yield handover.take
        elif handover is handovers[-1]:
            writers = {receivers.workplace(receivers.signer(step)) for step in handover.called_off}
            if (unit or agency) not in writers:
                yield handover.called_off[0]
