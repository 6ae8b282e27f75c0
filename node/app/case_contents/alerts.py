"""Finds the alerts of a case: those in it, those sent from its records, and those that want what they name."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from ledger.search.wanted_list import list_all_sought
from node.api.calls.search import FindRequest, SearchMatch
from node.api.calls.states import StateRow
from node.api.row_state import is_in_force
from node.app.case_contents.contents import CaseContents
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.discreet_search import DiscreetSearch, open_discreet_search
from node.app.reading.linked import load_linked
from node.app.subjects.wanted import load_readable_wanted
from node.client import Node

type CaseAlert = StateRow | SearchMatch
_BATCH_SIZE: Final = 200  # the ids of one search


class CaseAlerts(NamedTuple):
    in_force: list[CaseAlert]  # the oldest first
    tied: list[CaseAlert]  # those that are in the case or were sent from it, and their updates; ended ones too
    gaps: list[str]  # a clause for each kind of records that was not searched


def find_case_alerts(session: Session, node: Node, contents: CaseContents) -> CaseAlerts:
    records, case_ids = contents.standing, [row["id"] for row in (contents.case, *contents.members.earlier_cases)]
    alerts: list[CaseAlert] = [row for row in records if row["type"] == "alert"]
    alerts += find_sent_from(session, node, [*case_ids, *(row["id"] for row in records)])
    # An update need not repeat the link to the record from which the first alert was sent.
    alerts += load_later_alerts(session, node, alerts)
    tied = [alert for alert in alerts if not alert.get("masked")]
    with open_discreet_search(session, node) as search:
        for is_secret in (False, True):
            own_records = [row for row in records if row["type"] != "alert" and search.is_secret(row) == is_secret]
            alerts[:0] = _find_wanting(search, own_records, is_secret=is_secret)  # a tied alert's own row replaces it
        gaps = search.list_gaps()
    in_force = {alert["id"]: alert for alert in alerts if is_in_force(alert) and not alert.get("masked")}
    return CaseAlerts(sorted(in_force.values(), key=lambda alert: (alert["time_ms"], alert["id"])), tied, gaps)


def load_later_alerts(session: Session, node: Node, alerts: Sequence[CaseAlert]) -> list[StateRow]:
    """Return the binding updates and cancellations of these alerts."""
    later_ids = [later["id"] for alert in alerts for later in alert.get("followed_by", ()) if later["binding"]]
    return load_linked(session, node, later_ids)


def find_sent_from(session: Session, node: Node, record_ids: Sequence[str]) -> Iterator[SearchMatch]:
    """Yield the alerts that link to one of these records, ended ones too."""
    for start in range(0, len(record_ids), _BATCH_SIZE):
        batch = record_ids[start : start + _BATCH_SIZE]
        request = FindRequest(words="type:alert", of_records=[*map(bytes.fromhex, batch)], links=True)
        for alert in find_all(node, request.with_purpose(session.purpose()))["hits"]:
            if alert["status"] == "ok" and any(link["to"] in batch for link in alert.get("links") or ()):
                yield alert


def _find_wanting(search: DiscreetSearch, records: Sequence[StateRow], *, is_secret: bool) -> list[SearchMatch]:
    """Return the alerts that want what these records name, or possibly do."""
    sought = {sought_value for row in records for sought_value in list_all_sought(row["fields"])}
    return [alert.row for alert in load_readable_wanted(search, sought, is_secret=is_secret).compare(sought)]
