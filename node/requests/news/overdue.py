"""Answers the request for everything that is overdue."""

from ledger.search.marked_records import record_marks
from ledger.search.overdue import TYPES_WITH_HIDDEN_DUTIES
from node.api.calls.overdue import OverdueAnswer, OverdueRequest
from node.api.calls.states import StateRow
from node.requests.core.rows import clamp_rows
from node.requests.core.sources import Handlers, Sources
from node.requests.records.state_rows import state_row


def overdue(sources: Sources, request: OverdueRequest) -> OverdueAnswer:
    duties, limit = sources.duties.overdue(), clamp_rows(request.limit)
    listed = {duty.record: duty for duty in duties[:limit]}
    states, rows = sources.current_states(), list[StateRow]()
    for entry, state in states.with_entries(listed):
        duty = listed[entry.id]
        rows.append(state_row(states, state, entry))
        rows[-1]["overdue"] = {"why": duty.why, "since_ms": duty.since_ms, "owed_by": [*duty.owed_by]}
    marks = record_marks(sources.ledger, sources.index, [duty.record for duty in duties if not duty.is_public])
    return {
        "rows": rows,
        "total": len(duties),
        "not_heard": sources.absent(),
        "closed": sources.reviews.closed(()),
        "counted": [record for record, mark in marks.items() if mark],
        **sources.access.count_marked(sum(map(sources.index.marked, TYPES_WITH_HIDDEN_DUTIES))),
    }


HANDLERS: Handlers = [OverdueRequest.answered_by(overdue)]
