"""Turns the current state of a record into the row of an answer."""

from typing import TYPE_CHECKING

from ledger.entries.ledger import Ledger
from ledger.records.document import RETRACTED
from ledger.records.field_values import names
from ledger.records.state import RecordState
from ledger.search.current import CurrentStates
from node.requests.core.alert_chain import validity_of
from node.requests.core.rows import document_state, entry_row, header_row, plain_fields
from node.requests.erasures.erasures import gone_view
from protocol.entry import Entry
lazy from node.requests.exhibits.exhibit_statements import summarize_results

if TYPE_CHECKING:
    from node.api.calls.states import StateRow


def state_row(states: CurrentStates, state: RecordState, entry: Entry | None = None) -> "StateRow":
    """Return the row of a record's state. A marked record's row must still be logged or masked.

    `entry` is the record's creating entry, if the caller has read it already.
    """
    ledger = states.ledger
    entry = entry or ledger.entry(state.id)
    assert entry is not None, "only a stored entry has a state"
    is_parsed = state.document is not None and entry.space is None
    row: StateRow = {
        **(header_row(ledger, entry, state.type) if is_parsed else entry_row(ledger, entry)),
        "state": state.status,
        "cause": state.cause,
        "reason": "",
        "marked": state.mark,
        "fields": plain_fields(state.fields),
        "summary": "",
        "conflicts": {},
        "proposals": 0,
        "tags": [],
        "links": [],
        "retracted": None,
    }
    if state.document is None:
        row["reason"] = _find_reason_of_absence(ledger, entry)
        return row
    content = document_state(ledger, state.document, state.fields)
    row["summary"], row["conflicts"] = content["summary"], content["conflicts"]
    row["tags"], row["links"], row["proposals"] = content["tags"], content["links"], len(content["proposals"])
    row["reason"] = state.document.retracted or ""
    row.update({**validity_of(states, state)})
    if state.until_ms is not None:
        row["until_ms"] = state.until_ms
    if state.counted_as is not None:
        row["counted_as"] = state.counted_as.hex()
    if state.type == "evidence" and (results := summarize_results(ledger, states.index, state.document)):
        row["results"] = results
    if state.mark and state.type in ("alert", "rfi"):
        row["to"], row["urgency"] = names(state.fields.get("to")), row["fields"].get("urgency")
    if state.mark and state.type == "alert" and (retractions := state.document.live([RETRACTED])):
        row["retractions"] = [step.hex() for step in retractions]
    return row


def _find_reason_of_absence(ledger: Ledger, entry: Entry) -> str:
    """Return the reason that was given for erasing a text or for revoking its author's key. Both are public."""
    if (erased := gone_view(ledger, entry)) is not None:
        orders = [order for order in erased["words"] if order["counts"] and order["ground"]]
        return "; ".join(dict.fromkeys(order["reason"] or order["ground"] or "" for order in orders))
    standing = ledger.authority.of(entry.key)
    return standing.ended.reason if standing is not None and standing.ended is not None else ""
