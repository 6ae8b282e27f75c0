"""Builds the keys that say why a record is no longer in force, and the rows of the alerts that end an alert.

Every row about a record includes its `validity`, so that no screen can show an alert without its cancellation.
"followed_by" and "follows" hold rows of other records. Without a purpose, a marked row of "followed_by" loses its
text, and a marked row of "follows" is dropped (`node/api/masking.py`).
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.records.field_values import expiry_ms, extract_message, names, with_all_sides
from ledger.records.handling import document_mark
from ledger.records.state import RecordState
from ledger.records.view import short_id
from ledger.search.alert_chain import AlertChains, LaterAlert, rank
from ledger.search.alert_ends import is_unattended, list_ends
from ledger.search.alert_outline import relation_of
from ledger.search.crossed_ends import find_crossed_change
from ledger.search.current import CurrentStates
from node.api.calls.rows import RelatedAlert, Validity
from node.api.row_state import is_lapsed
from node.requests.core.case_handovers import describe_case_handover
from node.requests.core.rows import writer_row
from protocol import list_limits
from protocol.ids import EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

if TYPE_CHECKING:
    from node.api.calls.records import ChainMember


def validity(states: CurrentStates, type_name: str, document: Document) -> Validity:
    """Return the keys that say why a record is no longer in force; none while it simply is."""
    if (
        type_name not in ("alert", "case")
        and document.retracted is None
        and expiry_ms(type_name, document.fields()) is None
    ):
        return {}  # nothing else can end it, and the rest of its state is costly in a long list
    return validity_of(states, states.of_document(type_name, document))


def validity_of(states: CurrentStates, state: RecordState) -> Validity:
    """Return the `validity` of a record whose state is already computed."""
    keys: Validity = {}
    if state.document is None:
        return keys
    if state.expired_ms is not None:
        keys["ended_ms"] = state.expired_ms
    if state.document.retracted is not None:
        keys["retracted"] = state.document.retracted
    if state.type == "alert":
        keys.update(_describe_chain(states, state, state.document))
    if state.type == "case" and (handover := describe_case_handover(states.ledger, states.index, state.document)):
        keys["handover"] = handover
    return keys


def _describe_chain(states: CurrentStates, state: RecordState, alert: Document) -> Validity:
    """Return the keys that say what ends an alert, what it ends, and who disputes or abandons it."""
    ledger, chains = states.ledger, states.chains
    member = chains.outline_of(alert)
    keys: Validity = {}
    if state.closed_ms is not None and member.relation != "cancels":
        keys["lapsed_ms"] = state.closed_ms
    if (end := state.end) is not None:
        keys["end"] = {
            "id": end.step.op.hex(),
            "short": short_id(ledger, end.step.op),
            "cause": end.cause,
            "time_ms": end.step.time_ms,
            "author": writer_row(ledger, end.step.author, end.step.op),
        }
    if crossed := find_crossed_change(ledger, chains, state):
        keys["crossed"] = crossed
    # Another agency's cancellation is binding if its writer could end the alert.
    later_alerts = [
        later._replace(is_binding=True) if end and later.alert.author == end.step.author else later
        for later in chains.find_later_alerts(member)
    ]
    if followers := _describe_later_alerts(states, alert.record, later_alerts):
        keys["followed_by"] = followers
    for earlier in filter(None, map(chains.read_alert, member.earlier)):
        row = _alert_row(ledger, earlier)
        row["targets"] = names(earlier.fields().get("targets"))
        if earlier.agency != alert.agency and alert.author in (end.step.author for end in list_ends(ledger, earlier)):
            row["is_ended_by_writer"] = True
        keys.setdefault("follows", []).append(row)
    if not state.cause and member.relation == "updates" and (rivals := chains.find_rival_updates(member)):
        keys["rivals"] = [rival.hex() for rival in rivals]
    needs_owner = not state.cause or (is_lapsed(keys) and state.expired_ms is None and alert.retracted is None)
    if needs_owner and member.relation != "cancels" and is_unattended(ledger, alert):
        keys["unattended"] = True
    return keys


def list_rival_updates(ledger: Ledger, index: SearchIndex, now_ms: int) -> dict[EntryId, list[str]]:
    """Return the "rivals" of every update in force that has any."""
    # Whatever its limit, a board selects the alerts that follow others, because it cannot judge them.
    chained = [record.id for record in index.board("alert", now_ms, 0, 0)[0].records]
    states = CurrentStates(ledger, index, now_ms)
    alerts = filter(None, map(states.chains.read_alert, chained))
    updates = (alert for alert in alerts if relation_of(alert) == "updates")
    rivals = {alert.record: validity(states, "alert", alert).get("rivals") for alert in updates}
    return {record: ids for record, ids in rivals.items() if ids}


def chain_members(chains: AlertChains, alert: Document) -> list[ChainMember]:
    """Return a row for an alert, and for each other one of its chain in this ledger."""
    chain = chains.list_chain(chains.outline_of(alert))
    standing = [member for member in chain if not member.is_retracted and member.relation == "updates"]
    predecessors = {member.record: chains.list_predecessors(member) for member in chain}
    replaced_ids = {earlier for update in standing for earlier in predecessors[update.record]}
    latest_updates = [update for update in standing if update.record not in replaced_ids]
    final_ids = {
        update.record
        for update in latest_updates
        if any(earlier not in predecessors for earlier, _end in chains.list_earlier_cancellations(update))
    }
    return [
        {
            "id": member.record.hex(),
            "relation": member.relation,
            "is_retracted": bool(member.is_retracted),
            "cause": "replaced" if member.record in replaced_ids else chains.cause_of_end(member),
            "follows": [earlier.hex() for earlier in predecessors[member.record]],
            "is_final": member.record in final_ids,
        }
        for member in chain
    ]


def later_alerts_of(states: CurrentStates, record: bytes, agency: str) -> list[RelatedAlert]:
    """Return the alerts that cancel or update the alert `record` of `agency`, which may be in another ledger."""
    return _describe_later_alerts(states, record, states.chains.follow(record, agency))


def _describe_later_alerts(
    states: CurrentStates, record: bytes, later_alerts: Sequence[LaterAlert]
) -> list[RelatedAlert]:
    """Return the rows of an alert's later alerts, the decisive one first. That one says how many have no row."""
    ranked = sorted(later_alerts, key=lambda later: rank(later.is_binding, later.order_ms, later.alert.record))
    is_long = len(ranked) > list_limits.LATER_UPDATES
    rows: list[RelatedAlert] = [
        {**_alert_row(states.ledger, alert), "binding": later.is_binding, "order_ms": later.order_ms}
        for later in (_without_passing_updates(record, ranked) if is_long else ranked)
        if (alert := states.chains.read_alert(later.alert.record)) is not None
    ]
    if is_long and 0 < len(rows) < len(ranked):
        rows[0]["updates_left_out"] = len(ranked) - len(rows)
    return rows


def _without_passing_updates(record: bytes, ranked: Sequence[LaterAlert]) -> Iterator[LaterAlert]:
    """Yield an alert's later alerts, except the updates that only lead from one to the next.

    Those that are left say the same: what ends the alert, who disputes that, which units have been told, and where the
    chain may go on in another ledger.
    """
    binding = [later.alert for later in ranked if later.is_binding]
    follower_counts = Counter(earlier for alert in binding for earlier in alert.earlier)
    audiences = set[tuple[bytes, bool]]()
    for later in ranked:
        alert = later.alert
        audience = (alert.addressees, alert.is_marked)
        is_passing = (
            later.is_binding
            and alert.relation == "updates"
            and record not in alert.earlier
            and audience in audiences
            and follower_counts[alert.record] >= max(1, len(alert.replacers))
            and not alert.has_other_ends
        )
        if not is_passing:
            audiences.add(audience)
            yield later


def decisive_alerts_first(rows: Iterable[RelatedAlert]) -> list[RelatedAlert]:
    """Return these later alerts without duplicates: the binding ones first, and then the newest."""
    by_id = {row["id"]: row.copy() for row in rows}
    return sorted(by_id.values(), key=lambda row: rank(row["binding"], row["order_ms"], bytes.fromhex(row["id"])))


def alert_message(alert: Document) -> str:
    """Return what an alert tells its readers, with all sides of a conflict."""
    values = {name: [side.value for side in sides] for name, sides in alert.conflicts().items()}
    return extract_message("alert", with_all_sides(alert.fields(), values))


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
        "text": alert_message(alert),
    }
