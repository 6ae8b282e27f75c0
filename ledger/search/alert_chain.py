"""Finds the later alerts that cancel or update an alert (SPEC.md 11.2)."""

from collections.abc import Iterable, Iterator
from typing import Final

from ledger.entries.ledger import Ledger
from ledger.records.document import LINK, Document
from ledger.records.state import LaterAlert
from ledger.search.index import Index

_RELATIONS: Final = {"cancel": "cancels", "update": "updates"}  # an alert's kind -> its link to the earlier alert
_CHAIN_MAX: Final = 256  # alerts that are followed from one alert
LISTED_MAX: Final = 8


def find_later_alerts(ledger: Ledger, index: Index, alert: Document) -> list[LaterAlert]:
    """Return the first few alerts that cancel or update an alert: the binding ones first, and then the newest."""
    later_alerts = follow_chain(ledger, index, alert.record, alert.agency)
    if relation_of(alert) == "updates":
        # Whoever cancels the first alert of a chain means its updates too.
        for first_id in _find_first_alerts(ledger, index, alert):
            later_alerts += [
                later
                for later in follow_chain(ledger, index, first_id, alert.agency)
                if relation_of(later.document) == "cancels" and later.document.time_ms >= alert.time_ms
            ]
    distinct = {later.document.record: later for later in later_alerts}.values()
    ordered = sorted(distinct, key=lambda later: rank(later.is_binding, later.order_ms, later.document.record))
    return ordered[:LISTED_MAX]


def rank(is_binding: bool, order_ms: int, record: bytes) -> tuple[bool, int, bytes]:  # noqa: FBT001  # a sort key
    """Return the key by which later alerts are sorted, so that the decisive one comes first."""
    return not is_binding, -order_ms, record


def follow_chain(ledger: Ledger, index: Index, record: bytes, agency: str) -> list[LaterAlert]:
    """Return the alerts that cancel or update the alert `record` of `agency`, directly or through its updates."""
    later_alerts: dict[bytes, LaterAlert] = {}
    chain = [(record, 0)]
    for current_id, since_ms in chain:
        linking_ids = [source for source, relation in index.links_to(current_id) if relation in _RELATIONS.values()]
        for later in load_alerts(ledger, index, linking_ids):
            is_new = later.record != record and later.record not in later_alerts
            if not is_new or later.retracted is not None or current_id not in earlier_alerts(later):
                continue
            order_ms = max(later.time_ms, since_ms + 1)  # it comes after the alert that it names, whatever its clock
            is_binding = later.agency == agency
            later_alerts[later.record] = LaterAlert(later, is_binding, order_ms)
            if is_binding and len(chain) < _CHAIN_MAX:
                chain.append((later.record, order_ms))
    return list(later_alerts.values())


def relation_of(alert: Document) -> str:
    """Return "cancels" or "updates" for an alert of that kind, and "" for any other."""
    return _RELATIONS.get(str(alert.fields().get("kind")), "")


def earlier_alerts(alert: Document) -> list[bytes]:
    """Return the ids of the alerts that an alert cancels or updates. Links added by other agencies do not count."""
    relation = relation_of(alert) or None
    return [
        bytes.fromhex(link.rpartition(":")[2])
        for link, versions in alert.members(LINK).items()
        if link.rpartition(":")[0] == relation and any(version.agency == alert.agency for version in versions)
    ][:LISTED_MAX]


def _find_first_alerts(ledger: Ledger, index: Index, alert: Document) -> list[bytes]:
    """Return the id of the first alert of each chain of updates that leads to this one."""
    chain, seen_ids, first_ids = [alert], {bytes(alert.record)}, []
    for current in chain:
        ids = [] if len(seen_ids) > _CHAIN_MAX else earlier_alerts(current)
        predecessors = [earlier for earlier in load_alerts(ledger, index, ids) if earlier.record not in seen_ids]
        seen_ids.update(ids)
        chain += predecessors
        if not predecessors and current is not alert:
            first_ids.append(bytes(current.record))
    return first_ids


def load_alerts(ledger: Ledger, index: Index, ids: Iterable[bytes]) -> Iterator[Document]:
    """Yield those of these records that are alerts."""
    return (document for type_name, _entry, document in list(index.documents(ledger, ids)) if type_name == "alert")
