"""Answers the request for everything that is overdue. Marked records take part only with a purpose, as in a search."""

from ledger.search.marked_records import record_marks
from ledger.search.overdue import list_overdue
from node.api.calls.overdue import OverdueAnswer, OverdueRequest
from node.api.calls.states import StateRow
from node.requests.core.rows import clamp_rows
from node.requests.core.sources import Handlers, Sources
from node.requests.records.state_rows import state_row


def overdue(sources: Sources, request: OverdueRequest) -> OverdueAnswer:
    records, marked_count = list_overdue(sources.ledger, sources.index, sources.clock()), sources.index.marked()
    if marked_count and not request.why:
        marks = record_marks(sources.ledger, sources.index, [overdue.record for overdue in records])
        records = [overdue for overdue in records if not marks[overdue.record]]
    listed = {overdue.record: overdue for overdue in records[: clamp_rows(request.limit)]}
    states, rows = sources.current_states(marked=bool(request.why)), list[StateRow]()
    for entry, state in states.with_entries(listed):
        _record, why, since_ms, owed_by = listed[entry.id]
        rows.append(state_row(states, state, entry))
        rows[-1]["overdue"] = {"why": why, "since_ms": since_ms, "owed_by": [*owed_by]}
    return {
        "rows": rows,
        "total": len(records),
        "marked_left_out": 0 if request.why else marked_count,
        "closed": sources.reviews.closed(()),
        "searched": marked_count if request.why else 0,
    }


HANDLERS: Handlers = [OverdueRequest.answered_by(overdue)]
