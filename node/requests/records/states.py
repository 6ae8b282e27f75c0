"""Answers the requests for the current state of records."""

from keys.errors import UsageError
from ledger.entries.in_memory import InMemory
from node.api.arguments import LIMIT_MAX
from node.api.calls.states import PlainStatesRequest, StatesAnswer, StatesRequest
from node.requests.core.sources import Handlers, Sources
from node.requests.records.state_rows import state_row


def states(sources: Sources, request: StatesRequest) -> StatesAnswer:
    if len(request.records) > LIMIT_MAX:
        raise UsageError("the limit must be from 1 to {limit_max}", limit_max=LIMIT_MAX)
    ledger = sources.ledger
    records = list(dict.fromkeys(request.records))
    if isinstance(ledger, InMemory):  # the plain answer has the others
        records = [record for record in records if ledger.opened(record) is not None]
    current = sources.current_states()
    rows = [state_row(current, state, entry) for entry, state in current.with_entries(records)]
    if request.with_arrivals:
        for row in rows:
            if (arrival := sources.index.arrival_of(ledger, bytes.fromhex(row["id"]))) is not None:
                row["arrival"] = arrival
    return {"rows": rows}


HANDLERS: Handlers = [StatesRequest.answered_by(states), PlainStatesRequest.answered_by(states)]
