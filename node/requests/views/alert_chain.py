"""Builds the keys that say why a record is no longer in force, and the rows of the alerts that end an alert.

Every row about a record includes its `validity`, so that no screen can show an alert without its cancellation.
"followed_by" and "follows" hold rows of other records. Without a purpose, a marked row of "followed_by" loses its
text, and a marked row of "follows" is dropped (`node/api/masking.py`).
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.records.field_values import expiry_ms, extract_message, names
from ledger.records.handling import document_mark
from ledger.records.state import LaterAlert, RecordState
from ledger.records.view import short_id
from ledger.search.alert_chain import (
    cause_of_chain_end,
    earlier_alerts,
    find_rival_updates,
    follow_chain,
    list_chain,
    list_earlier_cancellations,
    list_predecessors,
    load_alerts,
    rank,
    relation_of,
)
from ledger.search.alert_ends import is_unattended, list_ends
from ledger.search.current import CurrentStates
from ledger.search.index import Index
from node.api.calls.rows import RelatedAlert, Validity
from node.requests.views.case_handovers import describe_handover
from node.requests.views.rows import writer_row
from protocol.codec import Value
from protocol.ids import EntryId

if TYPE_CHECKING:
    from node.api.calls.records import ChainMember


def validity(ledger: Ledger, index: Index, type_name: str, document: Document, now_ms: int) -> Validity:
    """Return the keys that say why a record is no longer in force; none while it simply is."""
    if (
        type_name not in ("alert", "case")
        and document.retracted is None
        and expiry_ms(type_name, document.fields()) is None
    ):
        return {}  # nothing else can end it, and the rest of its state is costly in a long list
    return validity_of(ledger, index, CurrentStates(ledger, index, now_ms).of_document(type_name, document))


def validity_of(ledger: Ledger, index: Index, state: RecordState) -> Validity:
    """Return the `validity` of a record whose state is already computed."""
    keys: Validity = {}
    if state.document is None:
        return keys
    if state.expired_ms is not None:
        keys["ended_ms"] = state.expired_ms
    if state.document.retracted is not None:
        keys["retracted"] = state.document.retracted
    if state.type == "alert":
        keys.update(_describe_chain(ledger, index, state, state.document))
    if state.type == "case" and (handover := describe_handover(ledger, index, state.document)):
        keys["handover"] = handover
    return keys


def _describe_chain(ledger: Ledger, index: Index, state: RecordState, alert: Document) -> Validity:
    """Return the keys that say what ends an alert, what it ends, and who disputes or abandons it."""
    keys: Validity = {}
    if (end := state.end) is not None:
        keys["end"] = {
            "id": end.step.op.hex(),
            "short": short_id(ledger, end.step.op),
            "cause": end.cause,
            "time_ms": end.step.time_ms,
            "author": writer_row(ledger, end.step.author, end.step.op),
        }
    if state.later_alerts:
        # Another agency's cancellation is binding if its writer could end the alert.
        later_alerts = (
            later._replace(is_binding=True) if end and later.document.author == end.step.author else later
            for later in state.later_alerts
        )
        keys["followed_by"] = decisive_alerts_first(_later_alert_row(ledger, later) for later in later_alerts)
    for earlier in load_alerts(ledger, index, earlier_alerts(alert)):
        row = _alert_row(ledger, earlier)
        if earlier.agency != alert.agency and alert.author in (end.step.author for end in list_ends(ledger, earlier)):
            row["is_ended_by_writer"] = True
        keys.setdefault("follows", []).append(row)
    if not state.cause and relation_of(alert) == "updates" and (rivals := find_rival_updates(ledger, index, alert)):
        keys["rivals"] = [rival.hex() for rival in rivals]
    if not state.cause and relation_of(alert) != "cancels" and is_unattended(ledger, alert):
        keys["unattended"] = True
    return keys


def list_rival_updates(ledger: Ledger, index: Index, now_ms: int) -> dict[EntryId, list[str]]:
    """Return the "rivals" of every update in force that has any."""
    # Whatever its limit, a board selects the alerts that follow others, because it cannot judge them.
    chained = [record.id for record in index.board("alert", now_ms, 0, 0)[0].records]
    updates = [alert for alert in load_alerts(ledger, index, chained) if relation_of(alert) == "updates"]
    rivals = {alert.record: validity(ledger, index, "alert", alert, now_ms).get("rivals") for alert in updates}
    return {record: ids for record, ids in rivals.items() if ids}


def chain_members(ledger: Ledger, index: Index, alert: Document) -> list[ChainMember]:
    """Return a row for an alert, and for each other one of its chain in this ledger."""
    chain = list_chain(ledger, index, alert)
    standing = [member for member in chain if member.retracted is None and relation_of(member) == "updates"]
    predecessors = {member.record: list_predecessors(ledger, index, member) for member in chain}
    replaced_ids = {earlier for update in standing for earlier in predecessors[update.record]}
    latest_updates = [update for update in standing if update.record not in replaced_ids]
    final_ids = {
        update.record
        for update in latest_updates
        if any(earlier not in predecessors for earlier, _end in list_earlier_cancellations(ledger, index, update))
    }
    return [
        {
            "id": member.record.hex(),
            "relation": relation_of(member),
            "is_retracted": member.retracted is not None,
            "cause": "replaced" if member.record in replaced_ids else cause_of_chain_end(ledger, index, member),
            "follows": [earlier.hex() for earlier in predecessors[member.record]],
            "is_final": member.record in final_ids,
        }
        for member in chain
    ]


def later_alerts_of(ledger: Ledger, index: Index, record: bytes, agency: str) -> list[RelatedAlert]:
    """Return the alerts that cancel or update the alert `record` of `agency`, which may be in another ledger."""
    return [_later_alert_row(ledger, later) for later in follow_chain(ledger, index, record, agency)]


def decisive_alerts_first(rows: Iterable[RelatedAlert]) -> list[RelatedAlert]:
    """Return these later alerts without duplicates: the binding ones first, and then the newest."""
    by_id = {row["id"]: row.copy() for row in rows}
    return sorted(by_id.values(), key=lambda row: rank(row["binding"], row["order_ms"], bytes.fromhex(row["id"])))


def with_all_targets(alert: Document) -> dict[str, Value]:
    """Return an alert's fields. While officers disagree about its targets, those of all sides are wanted."""
    fields = alert.fields()
    lists = [fields.get("targets"), *(side.value for side in alert.conflicts().get("targets", ()))]
    return fields | {"targets": [*dict.fromkeys(target for targets in lists for target in names(targets))]}


def _later_alert_row(ledger: Ledger, later: LaterAlert) -> RelatedAlert:
    return {**_alert_row(ledger, later.document), "binding": later.is_binding, "order_ms": later.order_ms}


def _alert_row(ledger: Ledger, alert: Document) -> RelatedAlert:
    fields = alert.fields()
    return {
        "id": alert.record.hex(),
        "short": short_id(ledger, alert.record),
        "time_ms": alert.time_ms,
        "author": writer_row(ledger, alert.author, alert.record),
        "marked": document_mark(alert),
        "to": names(fields.get("to")),
        "relation": relation_of(alert),
        "text": extract_message("alert", with_all_targets(alert)),
    }
