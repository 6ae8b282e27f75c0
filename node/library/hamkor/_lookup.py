"""Puts the answer to a look-up into the library's types."""

from typing import cast

from hamkor._results import Found, Partial, Record
from hamkor._values import check_text
from node.api.calls.search import SearchMatch
from node.api.calls.states import StateRow
from node.app.analysis.connections import describe_way_to_alert, load_states
from node.app.analysis.every_record import list_every_record
from node.app.analysis.lookup import look_up
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.records.find import read_search
from node.app.subjects.linked_records import LinkedRecord
from node.app.subjects.other_names import describe_way
from node.client import Node
from node.requests.feed.answers import change_of
from node.text.record_state import is_alert_in_force


def find_records(session: Session, node: Node, words: str) -> Found:
    """Return the answer to `Client.find`. Its notices go to the call's collector."""
    lookup = look_up(session, node, read_search(session, node, check_text("words", words)), list_every_record)
    found_records = Found(map(to_record, lookup.listing))
    found_records.partial = tuple(map(_to_partial, lookup.partial_matches))
    for notice in (*([lookup.former_target.notice] if lookup.former_target else ()), *lookup.why_empty):
        notify(notice)
    if (connections := lookup.connections) is None:
        return found_records
    for notice in (*(alert.warn(words) for alert in connections.alerts), *connections.followed.list_notices()):
        notify(notice)
    followed, alerts = connections.followed.cut(None).rows, connections.linked_alerts
    states = load_states(session, node, [*followed, *alerts])
    found_records.followed = tuple(
        {"record": to_record(states[record.row["id"]]), "via": describe_way(record)}
        for record in followed
        if record.row["id"] in states
    )
    found_records.linked_alerts = tuple(
        {"record": _to_linked_alert(states[alert.row["id"]], alert), "via": describe_way_to_alert(alert)}
        for alert in alerts
        if alert.row["id"] in states
    )
    return found_records


def to_record(state: StateRow) -> Record:
    """Return a record as the feed has it, and a case with its handover."""
    record = change_of(state)
    if "handover" in state and state["state"] != "gone":
        record["handover"] = state["handover"]
    return _add_verdict(record, cast("SearchMatch", state))


def _to_linked_alert(state: StateRow, alert: LinkedRecord[SearchMatch]) -> Record:
    """The list's verdict on a linked vehicle or person would be taken for one on the words."""
    return _add_verdict(to_record(state), alert.row) if alert.lead.is_own else to_record(state)


def _add_verdict(record: Record, match: SearchMatch) -> Record:
    if "wanted" in match:
        record["wanted"], record["comparison"] = match["wanted"], match.get("comparison", "same")
    if "characters" in match:
        record["characters"] = match["characters"]
    return record


def _to_partial(match: SearchMatch) -> Partial:
    partial: Partial = {
        "id": match["id"],
        "type": match["type"],
        "fields": match["fields"],
        "words": match["fits"],
        "is_alert_in_force": is_alert_in_force(match),
    }
    if "wanted" in match:
        partial["wanted"], partial["comparison"] = match["wanted"], match.get("comparison", "same")
    return partial
