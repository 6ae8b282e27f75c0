"""Works out what would come back if some entries were erased or became void: replaced values, and ended alerts.

A value returns if the step that replaced it goes and no later step saw it. An alert returns if only another record ends
it, as in the chains of earlier releases. Commands show both before they sign, and the alerts that would end.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple

from keys.errors import FormatError
from ledger.entries.ledger import Ledger
from ledger.records.document import FIELD, FILE, LINK, RETRACTED, TAG, WITHDRAWN, Document, fold
from ledger.records.workflow import compute_request_progress
from ledger.search.alert_chain import AlertChains
from ledger.search.alert_outline import AlertOutline
from ledger.search.ending_alerts import EndingAlert, find_ending_alerts
from ledger.search.operations import operation, step_operations
from protocol.body import parse_step
from protocol.codec import Value, encode
from protocol.entry import Entry, EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


class ReturningValues(NamedTuple):
    """What one record would say again."""

    type: str
    document: Document  # as it is now
    values: list[tuple[str, Value]]  # by slot; of a list only the elements that return. None: it is no longer so


class ReturningAlert(NamedTuple):
    """An alert that would no longer be ended."""

    id: bytes
    agency: str
    cause: str  # why it is ended now
    is_elsewhere: bool = False  # it is in another ledger, so whether something else ends it is not known here


@dataclass(slots=True)
class Returns:
    records: list[ReturningValues] = field(default_factory=list)
    alerts: list[ReturningAlert] = field(default_factory=list)
    ending: list[EndingAlert] = field(default_factory=list)
    terms: list[bytes] = field(default_factory=list)  # the records that set a review term, and go or change
    detached: list[bytes] = field(default_factory=list)  # updates of an update that goes, which splits their chain


def find_returns(ledger: Ledger, index: SearchIndex, going: Iterable[Entry], now_ms: int) -> Returns:
    """Return what comes back without these entries. Cost: O(the steps on their records, and those alerts' chains)."""
    gone_ids, records = set[EntryId](), dict[EntryId, None]()
    for entry in going:
        with suppress(FormatError):  # a step that cannot be read has no effect now either
            if entry.kind == "step":
                records[parse_step(entry.body or b"").record] = None
            elif entry.kind == "record" and any(name in (entry.body or b"") for name in (b"alert", b"retention")):
                records[entry.id] = None
            gone_ids.add(entry.id)
    returns, alerts_before, alerts_after = Returns(), list[Document](), dict[bytes, Document | None]()
    for record in records:
        for type_name, creation, before in list(index.documents(ledger, [record])):
            after = None if record in gone_ids else fold_without(ledger, index, creation, gone_ids)
            values = [] if after is None else [*_compare(before, after)]
            if after is not None and type_name == "rfi":
                values += (
                    (WITHDRAWN + id_.hex(), None) for id_ in _find_returning_answers(ledger, index, before, gone_ids)
                )
            if values:
                returns.records.append(ReturningValues(type_name, before, values))
            if type_name == "alert":
                alerts_before.append(before)
                alerts_after[record] = after
            elif type_name == "retention" and (after is None or after.fields() != before.fields()):
                returns.terms += [record] if before.retracted is None else []
    chains, chains_after = AlertChains(ledger, index), AlertChains(ledger, index, alerts_after)
    members = _list_members(chains, alerts_before)
    returns.alerts += _find_returning_alerts(ledger, index, members, alerts_after)
    returns.ending += find_ending_alerts(ledger, index, members.values(), alerts_after, now_ms)
    for before in alerts_before:
        if alerts_after[before.record] is None and chains.outline_of(before).relation == "updates":
            later = (later.alert for later in chains.follow(before.record, before.agency) if later.is_binding)
            staying = (alert for alert in later if alerts_after.get(alert.record, before) is not None)
            latest = (
                alert for alert in staying if alert.relation == "updates" and not chains_after.cause_of_end(alert)
            )
            returns.detached += (alert.record for alert in latest if alert.record not in returns.detached)
    return returns


def fold_without(ledger: Ledger, index: SearchIndex, creation: Entry, gone_ids: Collection[EntryId]) -> Document:
    """Return the document that a record would have without the steps in `gone_ids`."""
    step_ids = [step_id for step_id in index.steps_of(creation.id) if step_id not in gone_ids]
    return fold(operation(ledger, creation), step_operations(ledger, step_ids))


def _find_returning_answers(
    ledger: Ledger, index: SearchIndex, request: Document, gone_ids: Collection[EntryId]
) -> list[EntryId]:
    """Return the answers that only the steps in `gone_ids` replace."""
    steps, voices = step_operations(ledger, index.workflow_steps_of(request.record)), index.voices(ledger)
    staying = [step for step in steps if step.id not in gone_ids]
    before = compute_request_progress(request.fields(), steps, voices, request.agency)
    after = compute_request_progress(request.fields(), staying, voices, request.agency)
    return sorted({id_ for unit in before for id_ in unit.replaced} & {id_ for unit in after for id_ in unit.answers})


def _compare(before: Document, after: Document) -> Iterator[tuple[str, Value]]:
    """Yield the values that stand in `after` and not in `before`, and the retraction and withdrawals that end."""
    old_values = _list_values(before)
    for slot, values in _list_values(after).items():
        if new_values := [value for encoded, value in values.items() if encoded not in old_values.get(slot, ())]:
            yield slot, new_values if len(new_values) > 1 else new_values[0]
    if before.retracted is not None and after.retracted is None:
        yield RETRACTED, None
    yield from ((slot, None) for slot in before.slots if slot.startswith(WITHDRAWN) and slot not in after.slots)


def _list_values(document: Document) -> dict[str, dict[bytes, Value]]:
    """Return what a record shows in each slot, on any side of a conflict, by its encoding. Lists are taken apart."""
    shown_values = [(FIELD + name, value) for name, value in document.fields().items()]
    shown_values += [
        (FIELD + name, side.value) for name, sides in document.conflicts().items() if name for side in sides
    ]
    for prefix in (TAG, LINK, FILE):
        shown_values += [(prefix + name, values[0].value) for name, values in document.members(prefix).items()]
    values: dict[str, dict[bytes, Value]] = {RETRACTED: {b"": document.retracted}} if document.retracted else {}
    for slot, value in shown_values:
        if value is not None and not slot.endswith("_as_written"):
            elements = value if isinstance(value, list) else [value]
            values.setdefault(slot, {}).update((encode(element), element) for element in elements)
    return values


def _list_members(chains: AlertChains, alerts: Iterable[Document]) -> dict[bytes, AlertOutline]:
    """Return the members of these alerts' chains, by id."""
    members: dict[bytes, AlertOutline] = {}
    for alert in alerts:
        if alert.record not in members:
            members |= {member.record: member for member in chains.list_chain(chains.outline_of(alert))}
    return members


def _find_returning_alerts(
    ledger: Ledger, index: SearchIndex, chain: Mapping[bytes, AlertOutline], changed: Mapping[bytes, Document | None]
) -> list[ReturningAlert]:
    chains, chains_after = AlertChains(ledger, index), AlertChains(ledger, index, changed)
    members_after = {record: None if alert is None else AlertOutline.of(alert) for record, alert in changed.items()}
    returning: dict[bytes, ReturningAlert] = {}
    uncancelled: dict[bytes, ReturningAlert] = {}  # first alerts that would merely be replaced
    for record, before in chain.items():
        after = members_after.get(record, before)
        if before.relation != "cancels" and after is not None:
            cause = chains.cause_of_end(before)
            cause_after = cause and chains_after.cause_of_end(after)
            if cause and not cause_after:
                returning[record] = ReturningAlert(record, before.agency, cause)
            elif (cause, cause_after) == ("cancelled", "replaced") and not before.relation:
                uncancelled[record] = ReturningAlert(record, before.agency, cause)
        if not before.is_retracted and (after is None or after.is_retracted):
            cause = "cancelled" if before.relation == "cancels" else "replaced"
            for earlier in set(before.earlier) - chain.keys():
                if ledger.readers_of(record) is not None:  # a sealed alert may end a plain one
                    returning[earlier] = ReturningAlert(earlier, before.agency, cause, is_elsewhere=True)
    if returning:  # then the cancellation must also go on reaching the updates that have not arrived yet
        returning |= uncancelled
    return [returning[record] for record in sorted(returning)]
