"""Works out whether a record is still in force, and which later alerts cancel or update an alert (SPEC.md 11.2).

Every row about a record includes its `validity`, so that no screen can show an alert without its cancellation.
"followed_by" and "follows" hold rows of other records. Without a purpose, a marked row of "followed_by" loses its
text, and a marked row of "follows" is dropped (`node/api/masking.py`).
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from ledger.entries.ledger import Ledger
from ledger.records.document import LINK, Document
from ledger.records.field_values import extract_message, names, time_ms
from ledger.records.handling import document_mark
from ledger.records.view import short_id
from ledger.search.index import Index
from node.api.calls.rows import RelatedAlert, Validity
from node.requests.views.rows import author_row
from protocol.codec import Value
from protocol.schema import ends

_RELATIONS: Final = {"cancel": "cancels", "update": "updates"}  # an alert's kind -> its link to the earlier alert
_CHAIN_MAX: Final = 256  # alerts that are followed from one alert
_LISTED_MAX: Final = 8


def validity(ledger: Ledger, index: Index, type_name: str, document: Document, now_ms: int) -> Validity:
    """Return the keys that say why a record is no longer in force; none while it simply is."""
    state = ended(type_name, document.fields(), now_ms)
    if document.retracted is not None:
        state["retracted"] = document.retracted
    if type_name != "alert":
        return state
    later_alerts = later_alerts_of(ledger, index, document.record, document.agency)
    if document.fields().get("kind") == "update":
        # Whoever cancels the first alert of a chain means its updates too.
        for first_id in _first_alerts(ledger, index, document):
            later_alerts += [
                row
                for row in later_alerts_of(ledger, index, first_id, document.agency)
                if row["relation"] == "cancels" and row["time_ms"] >= document.time_ms
            ]
    if later_alerts:
        state["followed_by"] = decisive_alerts_first(later_alerts)
    if predecessors := list(_load_alerts(ledger, index, earlier_alerts(document))):
        state["follows"] = [_alert_row(ledger, alert) for alert in predecessors]
    return state


def ended(type_name: str, fields: Mapping[str, Value], now_ms: int) -> Validity:
    """Return {"ended_ms": time} if an alert or an intelligence report has expired, and {} otherwise."""
    end_ms = time_ms(ends(type_name, fields))
    return {"ended_ms": end_ms} if end_ms is not None and end_ms <= now_ms else {}


def later_alerts_of(ledger: Ledger, index: Index, record: bytes, agency: str) -> list[RelatedAlert]:
    """Return the alerts that cancel or update the alert `record` of `agency`, directly or through its updates."""
    rows: dict[bytes, RelatedAlert] = {}
    chain = [(record, 0)]
    for current_id, since_ms in chain:
        linking_ids = [source for source, relation in index.links_to(current_id) if relation in _RELATIONS.values()]
        for later in _load_alerts(ledger, index, linking_ids):
            is_new = later.record != record and later.record not in rows
            if not is_new or later.retracted is not None or current_id not in earlier_alerts(later):
                continue
            order_ms = max(later.time_ms, since_ms + 1)  # it comes after the alert that it names, whatever its clock
            is_binding = later.agency == agency
            rows[later.record] = {**_alert_row(ledger, later), "binding": is_binding, "order_ms": order_ms}
            if is_binding and len(chain) < _CHAIN_MAX:
                chain.append((later.record, order_ms))
    return list(rows.values())


def decisive_alerts_first(rows: Iterable[RelatedAlert]) -> list[RelatedAlert]:
    """Return the first few of these later alerts without duplicates: the binding ones first, and then the newest."""
    by_id = {row["id"]: row.copy() for row in rows}
    ordered = sorted(by_id.values(), key=lambda row: (not row["binding"], -row["order_ms"], row["id"]))
    return ordered[:_LISTED_MAX]


def earlier_alerts(alert: Document) -> list[bytes]:
    """Return the ids of the alerts that an alert cancels or updates. Links added by other agencies do not count."""
    relation = _RELATIONS.get(str(alert.fields().get("kind")))
    return [
        bytes.fromhex(link.rpartition(":")[2])
        for link, versions in alert.members(LINK).items()
        if link.rpartition(":")[0] == relation and any(version.agency == alert.agency for version in versions)
    ][:_LISTED_MAX]


def _first_alerts(ledger: Ledger, index: Index, alert: Document) -> list[bytes]:
    """Return the id of the first alert of each chain of updates that leads to this one."""
    chain, seen_ids, first_ids = [alert], {bytes(alert.record)}, []
    for current in chain:
        ids = [] if len(seen_ids) > _CHAIN_MAX else earlier_alerts(current)
        predecessors = [earlier for earlier in _load_alerts(ledger, index, ids) if earlier.record not in seen_ids]
        seen_ids.update(ids)
        chain += predecessors
        if not predecessors and current is not alert:
            first_ids.append(bytes(current.record))
    return first_ids


def _load_alerts(ledger: Ledger, index: Index, ids: Iterable[bytes]) -> Iterator[Document]:
    """Yield those of these records that are alerts."""
    return (document for type_name, _entry, document in list(index.documents(ledger, ids)) if type_name == "alert")


def _alert_row(ledger: Ledger, alert: Document) -> RelatedAlert:
    fields = alert.fields()
    return {
        "id": alert.record.hex(),
        "short": short_id(ledger, alert.record),
        "time_ms": alert.time_ms,
        "author": author_row(ledger.authority, alert.author),
        "marked": document_mark(alert),
        "to": names(fields.get("to")),
        "relation": _RELATIONS.get(str(fields.get("kind")), ""),
        "text": extract_message("alert", fields),
    }
