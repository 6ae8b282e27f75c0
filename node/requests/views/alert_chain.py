"""Builds the keys that say why a record is no longer in force, and the rows of the alerts that end an alert.

Every row about a record includes its `validity`, so that no screen can show an alert without its cancellation.
"followed_by" and "follows" hold rows of other records. Without a purpose, a marked row of "followed_by" loses its
text, and a marked row of "follows" is dropped (`node/api/masking.py`).
"""

from collections.abc import Iterable

from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.records.field_values import expiry_ms, extract_message, names
from ledger.records.handling import document_mark
from ledger.records.state import LaterAlert, RecordState
from ledger.records.view import short_id
from ledger.search.alert_chain import LISTED_MAX, earlier_alerts, follow_chain, load_alerts, rank, relation_of
from ledger.search.current import CurrentStates
from ledger.search.index import Index
from node.api.calls.rows import RelatedAlert, Validity
from node.requests.views.rows import author_row


def validity(ledger: Ledger, index: Index, type_name: str, document: Document, now_ms: int) -> Validity:
    """Return the keys that say why a record is no longer in force; none while it simply is."""
    if type_name != "alert" and document.retracted is None and expiry_ms(type_name, document.fields()) is None:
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
    if state.later_alerts:
        keys["followed_by"] = [_later_alert_row(ledger, later) for later in state.later_alerts]
    if state.type == "alert" and (predecessors := list(load_alerts(ledger, index, earlier_alerts(state.document)))):
        keys["follows"] = [_alert_row(ledger, alert) for alert in predecessors]
    return keys


def later_alerts_of(ledger: Ledger, index: Index, record: bytes, agency: str) -> list[RelatedAlert]:
    """Return the alerts that cancel or update the alert `record` of `agency`, which may be in another ledger."""
    return [_later_alert_row(ledger, later) for later in follow_chain(ledger, index, record, agency)]


def decisive_alerts_first(rows: Iterable[RelatedAlert]) -> list[RelatedAlert]:
    """Return the first few of these later alerts without duplicates: the binding ones first, and then the newest."""
    by_id = {row["id"]: row.copy() for row in rows}
    ordered = sorted(by_id.values(), key=lambda row: rank(row["binding"], row["order_ms"], bytes.fromhex(row["id"])))
    return ordered[:LISTED_MAX]


def _later_alert_row(ledger: Ledger, later: LaterAlert) -> RelatedAlert:
    return {**_alert_row(ledger, later.document), "binding": later.is_binding, "order_ms": later.order_ms}


def _alert_row(ledger: Ledger, alert: Document) -> RelatedAlert:
    fields = alert.fields()
    return {
        "id": alert.record.hex(),
        "short": short_id(ledger, alert.record),
        "time_ms": alert.time_ms,
        "author": author_row(ledger.authority, alert.author),
        "marked": document_mark(alert),
        "to": names(fields.get("to")),
        "relation": relation_of(alert),
        "text": extract_message("alert", fields),
    }
