"""Builds the key "stops" of an alert's row."""

from ledger.records.document import Document
from ledger.records.field_values import time_ms
from ledger.search.alert_outline import list_all_targets
from ledger.search.current import CurrentStates
from ledger.search.operations import step_operations
from node.api.calls.rows import StopRow
from node.requests.core.rows import writer_row
lazy from ledger.search.language.target_parts import split_targets
lazy from ledger.search.wanted_list import is_meant_target, is_still_target


def list_stops(states: CurrentStates, alert: Document) -> list[StopRow]:
    """Return the latest stop of each target, anywhere in the chain. Once it is updated, the update's row has them."""
    ledger, chains = states.ledger, states.chains
    own = chains.outline_of(alert)
    followers = chains.list_followers(alert.record)
    if own.relation == "cancels" or any(
        (later.relation, later.agency) == ("updates", own.agency) for later in followers
    ):
        return []
    # This row is masked only if its own alert is marked.
    chain = [member.record for member in chains.list_chain(own) if own.is_marked or not member.is_marked]
    steps = step_operations(ledger, states.index.stops_on(chain))
    if not steps:
        return []
    targets = [*list_all_targets(alert)]
    parts = split_targets(targets)

    def has_other_targets(stopped: str) -> bool:
        return len(parts) > 1 and targets != [stopped] and not all(is_meant_target(part, [stopped]) for part in parts)

    stops: list[StopRow] = [
        {
            "id": step.id.hex(),
            "author": writer_row(ledger, step.author, step.id),
            "time_ms": time_ms(step.fields.get("seen_at")) or step.time_ms,
            "target": str(step.fields.get("target", "")),
            "place": str(step.fields.get("place", "")),
            "has_other_targets": has_other_targets(str(step.fields.get("target", ""))),
        }
        for step in steps
        if step.fields.get("outcome") == "stopped" and is_still_target(step.fields, targets)
    ]
    latest = {stop["target"]: stop for stop in sorted(stops, key=lambda stop: (stop["time_ms"], stop["id"]))}
    return [*latest.values()]
