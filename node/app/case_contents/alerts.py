"""Finds the alerts in force of a case: those in it, those sent from its records, and those on its plates."""

from collections.abc import Iterator, Sequence
from typing import Final, TypeAlias

from node.api.calls.rows import EntryView
from node.api.calls.search import FindRequest, SearchMatch
from node.api.calls.states import StateRow
from node.api.row_state import is_in_force
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.discreet_search import DiscreetSearch, open_discreet_search
from node.app.reading.linked import load_linked
from node.app.subjects.identity import Subject, mentions_in
from node.client import Node

CaseAlert: TypeAlias = StateRow | SearchMatch
_BATCH_SIZE: Final = 200  # the ids or plates of one search


def find_case_alerts(
    session: Session, node: Node, case_ids: Sequence[str], records: Sequence[StateRow]
) -> tuple[list[CaseAlert], list[str]]:
    """Return the alerts in force, the oldest first, and a clause for each kind of records that was not searched.

    `case_ids` has the case and those that it continues. `records` are its members that stand.
    """
    alerts: list[CaseAlert] = [row for row in records if row["type"] == "alert"]
    alerts += _find_sent_from(session, node, [*case_ids, *(row["id"] for row in records)])
    # An update need not repeat the link to the record from which the first alert was sent.
    later_ids = [later["id"] for alert in alerts for later in alert.get("followed_by", ()) if later["binding"]]
    alerts += load_linked(session, node, later_ids)
    with open_discreet_search(session, node) as search:
        for is_secret in (False, True):
            own_records = [row for row in records if search.is_secret(row) == is_secret]
            alerts += _find_on_plates(search, _list_plates(own_records), is_secret=is_secret)
        gaps = search.list_gaps()
    in_force = {alert["id"]: alert for alert in alerts if is_in_force(alert) and not alert.get("masked")}
    return sorted(in_force.values(), key=lambda alert: (alert["time_ms"], alert["id"])), gaps


def _find_sent_from(session: Session, node: Node, record_ids: Sequence[str]) -> Iterator[SearchMatch]:
    """Yield the alerts that link to one of these records, ended ones too."""
    for start in range(0, len(record_ids), _BATCH_SIZE):
        batch = record_ids[start : start + _BATCH_SIZE]
        request = FindRequest(words="type:alert", of_records=[*map(bytes.fromhex, batch)], links=True)
        for alert in find_all(node, request.with_purpose(session.purpose()))["hits"]:
            if alert["status"] == "ok" and any(link["to"] in batch for link in alert.get("links") or ()):
                yield alert


def _list_plates(records: Sequence[EntryView]) -> list[Subject]:
    mentions = (mention for row in records for mention in mentions_in(row["fields"], ("Vehicle",)))
    return [*dict.fromkeys(mention.subject for mention in mentions)]


def _find_on_plates(search: DiscreetSearch, plates: Sequence[Subject], *, is_secret: bool) -> Iterator[SearchMatch]:
    """Yield the alerts that name one of these plates now. The node is not told of a plate that is a secret from it."""
    for start in range(0, len(plates), _BATCH_SIZE):
        batch = plates[start : start + _BATCH_SIZE]
        queries = [plate.safe_query for plate in batch]
        request = FindRequest(words="type:alert", any_words=queries, unexpired_alerts=True, earlier=False)
        answer = find_all(search.for_words(is_secret=is_secret), request.with_purpose(search.session.purpose()))
        for alert in answer["hits"]:
            # The search also finds similar plates.
            if alert["status"] == "ok" and any(plate.is_mentioned_in(_list_versions(alert)) for plate in batch):
                yield alert


def _list_versions(alert: SearchMatch) -> list[dict[str, object]]:
    """Return an alert's fields, and each value of those that are in conflict."""
    conflicts = alert.get("conflicts", {})
    return [alert["fields"], *({name: side.get("value")} for name, sides in conflicts.items() for side in sides)]
