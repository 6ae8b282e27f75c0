"""Works out what would come back if some entries were erased or became void: replaced values, and ended alerts.

A value returns if the step that replaced it goes and no later step saw it. An alert returns if only another record ends
it, as in the chains of earlier releases. Commands show both before they sign.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple

from keys.errors import FormatError
from ledger.entries.ledger import Ledger
from ledger.records.document import FIELD, FILE, LINK, RETRACTED, TAG, WITHDRAWN, Document, fold
from ledger.search.alert_chain import AlertSource, cause_of_chain_end, earlier_alerts, list_chain, relation_of
from ledger.search.index import Index
from ledger.search.operations import operation, step_operations
from protocol.body import parse_step
from protocol.codec import Value, encode
from protocol.entry import Entry, EntryId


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


def find_returns(ledger: Ledger, index: Index, going: Iterable[Entry]) -> Returns:
    """Return what comes back without these entries. Cost: O(the steps on their records, and those alerts' chains)."""
    gone_ids, records = set[EntryId](), dict[EntryId, None]()
    for entry in going:
        with suppress(FormatError):  # a step that cannot be read has no effect now either
            if entry.kind == "step":
                records[parse_step(entry.body or b"").record] = None
            elif entry.kind == "record" and b"alert" in (entry.body or b""):
                records[entry.id] = None
            gone_ids.add(entry.id)
    returns, alerts_before, alerts_after = Returns(), list[Document](), dict[bytes, Document | None]()
    for record in records:
        for type_name, creation, before in list(index.documents(ledger, [record])):
            after = None if record in gone_ids else fold_without(ledger, index, creation, gone_ids)
            if after is not None and (values := list(_compare(before, after))):
                returns.records.append(ReturningValues(type_name, before, values))
            if type_name == "alert":
                alerts_before.append(before)
                alerts_after[record] = after
    returns.alerts += _find_returning_alerts(ledger, index, alerts_before, _ChangedAlerts(index, alerts_after))
    return returns


def fold_without(ledger: Ledger, index: Index, creation: Entry, gone_ids: Collection[EntryId]) -> Document:
    """Return the document that a record would have without the steps in `gone_ids`."""
    step_ids = [step_id for step_id in index.steps_of(creation.id) if step_id not in gone_ids]
    return fold(operation(ledger, creation), step_operations(ledger, step_ids))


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
    shown = [(FIELD + name, value) for name, value in document.fields().items()]
    shown += [(FIELD + name, side.value) for name, sides in document.conflicts().items() if name for side in sides]
    for prefix in (TAG, LINK, FILE):
        shown += [(prefix + name, values[0].value) for name, values in document.members(prefix).items()]
    values: dict[str, dict[bytes, Value]] = {RETRACTED: {b"": document.retracted}} if document.retracted else {}
    for slot, value in shown:
        if value is not None and not slot.endswith("_as_written"):
            elements = value if isinstance(value, list) else [value]
            values.setdefault(slot, {}).update((encode(element), element) for element in elements)
    return values


@dataclass(frozen=True, slots=True)
class _ChangedAlerts:
    """An index in which some alerts are different, or gone."""

    index: Index
    alerts: Mapping[bytes, Document | None]

    def links_to(self, record: bytes) -> list[tuple[EntryId, str]]:
        return self.index.links_to(record)

    def all_steps_of(self, record: bytes) -> list[EntryId]:
        return self.index.all_steps_of(record)

    def documents(self, ledger: Ledger, records: Iterable[bytes]) -> Iterator[tuple[str, Entry, Document]]:
        for type_name, entry, stored in self.index.documents(ledger, records):
            if (document := self.alerts.get(entry.id, stored)) is not None:
                yield type_name, entry, document


def _find_returning_alerts(
    ledger: Ledger, index: AlertSource, changing: Iterable[Document], changed: _ChangedAlerts
) -> list[ReturningAlert]:
    chain: dict[bytes, Document] = {}
    for alert in changing:
        if alert.record not in chain:
            chain |= {member.record: member for member in list_chain(ledger, index, alert)}
    returning: dict[bytes, ReturningAlert] = {}
    uncancelled: dict[bytes, ReturningAlert] = {}  # first alerts that would merely be replaced
    for record, before in chain.items():
        after = changed.alerts.get(record, before)
        if relation_of(before) != "cancels" and after is not None:
            cause = cause_of_chain_end(ledger, index, before)
            cause_after = cause and cause_of_chain_end(ledger, changed, after)
            if cause and not cause_after:
                returning[record] = ReturningAlert(record, before.agency, cause)
            elif (cause, cause_after) == ("cancelled", "replaced") and not relation_of(before):
                uncancelled[record] = ReturningAlert(record, before.agency, cause)
        if before.retracted is None and (after is None or after.retracted is not None):
            cause = "cancelled" if relation_of(before) == "cancels" else "replaced"
            for earlier in set(earlier_alerts(before)) - chain.keys():
                if ledger.readers_of(record) is not None:  # a sealed alert may end a plain one
                    returning[earlier] = ReturningAlert(earlier, before.agency, cause, is_elsewhere=True)
    if returning:  # then the cancellation must also go on reaching the updates that have not arrived yet
        returning |= uncancelled
    return [returning[record] for record in sorted(returning)]
