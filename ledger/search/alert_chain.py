"""Finds what ends an alert: a step on it or on an alert that it updates, or a later alert (SPEC.md 11.2).

An alert whose text is closed or erased stays in its chain, so that the others keep their state (`remains.py`).
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final, Protocol

from ledger.entries.ledger import Ledger
from ledger.records.causes import cause_of_end
from ledger.records.document import LINK, Document
from ledger.records.state import AlertEnd, LaterAlert
from ledger.search.alert_ends import list_ends
from ledger.search.remains import load_gone_alert
from protocol.entry import Entry, EntryId

_RELATIONS: Final = {"cancel": "cancels", "update": "updates"}  # an alert's kind -> its link to the earlier alert


class AlertSource(Protocol):
    """The part of an index from which chains are read."""

    def links_to(self, record: bytes) -> list[tuple[EntryId, str]]: ...

    def all_steps_of(self, record: bytes) -> list[EntryId]: ...

    def documents(self, ledger: Ledger, records: Iterable[bytes]) -> Iterator[tuple[str, Entry, Document]]: ...


def find_end(ledger: Ledger, index: AlertSource, alert: Document) -> AlertEnd | None:
    """Return the step that ends an alert, if there is one. A cancellation comes before a replacement.

    Whoever cancels an alert means its updates too, also those that were written apart. Only an earlier release can
    update an alert that it knows to be cancelled, and it leaves no end on that alert. Such an update is a new start.
    """
    own_end = next(iter(list_ends(ledger, alert)), None)
    if (own_end is not None and own_end.cause == "cancelled") or relation_of(alert) != "updates":
        return own_end
    return next((end for _earlier, end in list_earlier_cancellations(ledger, index, alert)), own_end)


def list_earlier_cancellations(
    ledger: Ledger, index: AlertSource, update: Document
) -> Iterator[tuple[EntryId, AlertEnd]]:
    """Yield each alert before an update whose cancellation ends the update too, with that end. The nearest is first."""
    chain, since_ms_by_id = [update], {bytes(update.record): 0}
    for later in chain:
        for earlier in _load_members(ledger, index, earlier_alerts(later) if relation_of(later) == "updates" else ()):
            ends = list_ends(ledger, earlier)
            is_bound = any(end.cause == "replaced" and end.step.author == later.author for end in ends)
            since_ms = max(since_ms_by_id[later.record], 0 if is_bound else later.time_ms)
            if earlier.agency == update.agency and since_ms < since_ms_by_id.get(earlier.record, since_ms + 1):
                since_ms_by_id[earlier.record] = since_ms
                chain.append(earlier)
                for end in ends:
                    if end.cause == "cancelled" and end.step.time_ms >= since_ms:
                        yield earlier.record, end


def cause_of_chain_end(ledger: Ledger, index: AlertSource, alert: Document) -> str:
    """Return "cancelled" or "replaced" if a step or a later alert ends an alert, and otherwise ""."""
    end, later_alerts = find_end(ledger, index, alert), find_later_alerts(ledger, index, alert)
    relation = next((relation_of(later.document) for later in later_alerts if later.is_binding), "")
    return cause_of_end(is_retracted=False, relation=relation, has_expired=False, end=end.cause if end else "")


def list_chain(ledger: Ledger, index: AlertSource, alert: Document) -> list[Document]:
    """Return an alert and all of its agency that updates and cancellations connect with it, retracted ones too.

    A closed or erased alert connects others, but is not returned.
    """
    chain, seen_ids, gone_ids = [alert], {bytes(alert.record)}, set[bytes]()
    for current in chain:
        earlier_ids = earlier_alerts(current)
        linking_ids = [source for source, relation in index.links_to(current.record) if relation in _RELATIONS.values()]
        new_ids = sorted({*earlier_ids, *linking_ids} - seen_ids)
        readable = [*load_alerts(ledger, index, new_ids)]
        gone = _load_gone(ledger, index, new_ids, readable)
        gone_ids.update(other.record for other in gone)
        for other in (*readable, *gone):
            if other.agency == alert.agency and (
                other.record in earlier_ids or current.record in earlier_alerts(other)
            ):
                seen_ids.add(other.record)
                chain.append(other)
    return [member for member in chain if member.record not in gone_ids]


def list_predecessors(ledger: Ledger, index: AlertSource, alert: Document) -> list[bytes]:
    """Return the ids of the alerts that an alert names, and of those that closed or erased ones among them name."""
    ids = earlier_alerts(alert)
    for earlier_id in ids:  # the list grows
        if gone := load_gone_alert(ledger, index, earlier_id):
            ids += [other_id for other_id in earlier_alerts(gone) if other_id not in ids]
    return ids


def find_first_alert(ledger: Ledger, index: AlertSource, alert: Document) -> bytes:
    """Return the id of the alert with which a chain began, as far back as it can be followed here."""
    seen_ids = {bytes(alert.record)}
    while earlier_ids := sorted(set(earlier_alerts(alert)) - seen_ids):
        members = _load_members(ledger, index, earlier_ids[:1])
        if not members:
            return earlier_ids[0]
        if members[0].agency != alert.agency:
            break
        alert = members[0]
        seen_ids.add(alert.record)
    return alert.record


def find_rival_updates(ledger: Ledger, index: AlertSource, update: Document) -> list[EntryId]:
    """Return the other updates of the same alert that nothing ends, ascending. Their writers were apart."""
    updates = [alert for alert in list_chain(ledger, index, update)[1:] if relation_of(alert) == "updates"]
    standing = [alert for alert in updates if alert.retracted is None]
    replaced_ids = {earlier for alert in (update, *standing) for earlier in earlier_alerts(alert)}
    latest = (alert for alert in standing if alert.record not in replaced_ids)
    return sorted(alert.record for alert in latest if not cause_of_chain_end(ledger, index, alert))


def find_later_alerts(ledger: Ledger, index: AlertSource, alert: Document) -> list[LaterAlert]:
    """Return the first few alerts that cancel or update an alert: the binding ones first, and then the newest."""
    later_alerts = follow_chain(ledger, index, alert.record, alert.agency)
    if relation_of(alert) == "updates":
        # Whoever cancels an earlier alert of a chain means its updates too.
        following = _follow_in_rounds(ledger, index, _list_ancestors(ledger, index, alert), alert.agency, left_out=b"")
        later_alerts += [
            later
            for later in following
            if relation_of(later.document) == "cancels" and later.document.time_ms >= alert.time_ms
        ]
    later_alerts.sort(key=lambda later: rank(later.is_binding, later.order_ms, later.document.record))
    distinct: dict[bytes, LaterAlert] = {}
    for later in later_alerts:
        distinct.setdefault(later.document.record, later)
    return list(distinct.values())


def rank(is_binding: bool, order_ms: int, record: bytes) -> tuple[bool, int, bytes]:  # noqa: FBT001  # a sort key
    """Return the key by which later alerts are sorted, so that the decisive one comes first."""
    return not is_binding, -order_ms, record


def follow_chain(ledger: Ledger, index: AlertSource, record: bytes, agency: str) -> list[LaterAlert]:
    """Return the alerts that cancel or update the alert `record` of `agency`, directly or through its updates."""
    return _follow_in_rounds(ledger, index, [record], agency, left_out=record)


def _follow_in_rounds(
    ledger: Ledger, index: AlertSource, first_ids: Iterable[bytes], agency: str, *, left_out: bytes
) -> list[LaterAlert]:
    """Return the alerts that name one of `first_ids`, then those that name one of them that is of `agency`, and so on.

    Each comes after the alerts of the round before that it names, whatever its clock says.
    """
    later_alerts: list[LaterAlert] = []
    seen_ids = {left_out}
    last_round = dict.fromkeys(first_ids, 0)  # id -> its time in this order
    while last_round:
        links = (link for earlier_id in last_round for link in index.links_to(earlier_id))
        linking_ids = {source for source, relation in links if relation in _RELATIONS.values()}
        this_round: dict[bytes, int] = {}
        for later in load_alerts(ledger, index, sorted(linking_ids - seen_ids)):
            named_times_ms = [last_round[named] for named in earlier_alerts(later) if named in last_round]
            if later.retracted is not None or not named_times_ms:
                continue
            order_ms = max(later.time_ms, max(named_times_ms) + 1)
            is_binding = later.agency == agency
            seen_ids.add(later.record)
            later_alerts.append(LaterAlert(later, is_binding, order_ms))
            if is_binding:
                this_round[later.record] = order_ms
        last_round = this_round
    return later_alerts


def relation_of(alert: Document) -> str:
    """Return "cancels" or "updates" for an alert of that kind, and "" for any other."""
    return _RELATIONS.get(str(alert.fields().get("kind")), "")


def earlier_alerts(alert: Document) -> list[bytes]:
    """Return the ids of the alerts that an alert cancels or updates. Links added by other agencies do not count."""
    relation = relation_of(alert) or None
    earlier_ids = []
    for link, versions in alert.members(LINK).items():
        link_relation, _colon, target = link.rpartition(":")
        if link_relation == relation and any(version.agency == alert.agency for version in versions):
            earlier_ids.append(bytes.fromhex(target))
    return earlier_ids


def _list_ancestors(ledger: Ledger, index: AlertSource, alert: Document) -> list[bytes]:
    """Return the ids of the alerts that an alert names, directly or through others. The nearest are first."""
    chain, seen_ids = [alert], {bytes(alert.record)}
    for current in chain:
        new_ids = [earlier_id for earlier_id in earlier_alerts(current) if earlier_id not in seen_ids]
        seen_ids.update(new_ids)
        chain += _load_members(ledger, index, new_ids)
    return [earlier.record for earlier in chain[1:]]


def _load_members(ledger: Ledger, index: AlertSource, ids: Sequence[bytes]) -> list[Document]:
    """Return those of these records that are alerts, and what remains of those that are closed or erased."""
    readable = [*load_alerts(ledger, index, ids)]
    return readable + _load_gone(ledger, index, ids, readable)


def _load_gone(
    ledger: Ledger, index: AlertSource, ids: Iterable[bytes], readable: Iterable[Document]
) -> list[Document]:
    readable_ids = {alert.record for alert in readable}
    remains = (load_gone_alert(ledger, index, alert_id) for alert_id in ids if alert_id not in readable_ids)
    return [alert for alert in remains if alert is not None]


def load_alerts(ledger: Ledger, index: AlertSource, ids: Iterable[bytes]) -> Iterator[Document]:
    """Yield those of these records that are alerts."""
    return (document for type_name, _entry, document in list(index.documents(ledger, ids)) if type_name == "alert")
