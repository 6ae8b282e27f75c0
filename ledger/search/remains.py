"""Reads what is left of a record whose text is closed or erased: its orders, and the headers of its steps."""

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple, Protocol

from keys.errors import FormatError
from ledger.authority.erasure_orders import agencies_of, may_erase
from ledger.entries.eraser import words_on
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.entries.rows import read_row_content
from ledger.records.custody_tags import PLAIN_SECRET, unmask
from ledger.records.document import Document, Operation, fold
from ledger.search.operations import entry_at, operation, operation_of, step_operations
from protocol.body import parse_record
from protocol.codec import Value
from protocol.entry import Entry, EntryId
from protocol.erasure import Erasure, parse_erasure


class StepSource(Protocol):
    def all_steps_of(self, record: bytes) -> list[EntryId]: ...


class StoredOrder(NamedTuple):
    """An order to erase a text, which counts and whose writer has a say over it."""

    entry: Entry
    erasure: Erasure
    is_cancelled: bool  # its writer has withdrawn it since


class ClosedRecord(NamedTuple):
    type: str
    creation: Operation
    steps: list[Operation]


def find_stored(ledger: Ledger) -> Ledger | None:
    """Return the ledger that has the orders: the one below, for decrypted entries."""
    return ledger.beside if isinstance(ledger, InMemory) else ledger


def list_orders(
    ledger: Ledger, text: Entry, owners_by_author: dict[bytes, frozenset[str]] | None = None
) -> list[StoredOrder]:
    """Return the orders that name an entry.

    Cost: O(acts) if there are any. A caller that asks about many entries passes a cache as `owners_by_author`.
    """
    stored = find_stored(ledger)
    if stored is None:
        return []
    with stored.storage.read() as view:
        ids = [order_id for log, seq, order_id in words_on(view, text.id) if seq < log.size]
    owners = {} if owners_by_author is None else owners_by_author
    if ids and text.key not in owners:
        owners[text.key] = agencies_of(stored.authority, text.key, stored.acts)
    erasures: list[tuple[Entry, Erasure]] = []
    for entry in stored.entries_of(ids):
        with suppress(FormatError):  # a malformed erasure orders nothing
            if may_erase(stored.authority, entry.key, owners[text.key]):
                erasures.append((entry, parse_erasure(entry.plain or b"")))
    withdrawals = [entry for entry, erasure in erasures if erasure.ground is None]

    def is_withdrawn(order: Entry) -> bool:
        return any(later.key == order.key and later.seq > order.seq for later in withdrawals)

    return [
        StoredOrder(entry, erasure, is_withdrawn(entry)) for entry, erasure in erasures if erasure.ground is not None
    ]


def list_secrets(ledger: Ledger, record: Entry) -> list[bytes]:
    """Return the secrets with which the tags for a record of this ledger may have been made."""
    if isinstance(ledger, InMemory):
        return [*ledger.find_secrets(record.space).values()] if record.space is not None else []
    return [PLAIN_SECRET] if record.kind == "record" else []


def load_gone_alert(ledger: Ledger, index: StepSource, alert_id: bytes) -> Document | None:
    """Return a closed or erased alert as far as its chain needs it: its ends, and the alerts that it updates.

    Returns None if the entry is not here, does not count, or still has its text. See SPEC.md 11.2.
    """
    entry = entry_at(ledger, alert_id)
    if entry is None or entry.body is not None or entry.kind not in ("record", "sealed"):
        return None
    if ledger.text_state(entry) == "kept" or ledger.status(entry) != "ok":
        return None
    stated = [
        value
        for order in list_orders(ledger, entry)
        for secret in list_secrets(ledger, entry)
        for value in unmask(secret, entry.id, order.entry.refs)
    ]
    links: list[Value] = [{"relation": "updates", "to": earlier.id.hex()} for earlier in ledger.entries_of(stated)]
    creation = operation_of(ledger, entry, "", {"kind": "update" if links else "alert", "links": links})
    step_ids = index.all_steps_of(entry.id)
    ends = [step for step in step_operations(ledger, step_ids) if step.step == "end"]
    return fold(creation, [*ends, *_list_undoings(ledger, step_ids, {end.id for end in ends})])


def _list_undoings(ledger: Ledger, step_ids: Iterable[EntryId], end_ids: set[EntryId]) -> list[Operation]:
    """Return the steps that undid an end and lost their text with the alert. No other step names an end."""
    undoings = []
    for step in ledger.entries_of(step_ids if end_ids else ()):
        may_undo_end = step.body is None and step.id not in end_ids and not end_ids.isdisjoint(step.refs)
        if may_undo_end and ledger.status(step) == "ok" and not _is_ordered_itself(ledger, step):
            undoings.append(operation_of(ledger, step, "end", {"undo": True}))
    return undoings


def read_closed_record(ledger: Ledger, index: StepSource, record: Entry) -> ClosedRecord | None:
    """Return a plain record that one key has closed, or None if it cannot be read. It must be shown to nobody."""
    try:
        record = _with_stored_text(ledger, record)
        closed = ClosedRecord(parse_record(record.plain or b"").type, operation(ledger, record), [])
    except FormatError:
        return None
    for step in ledger.entries_of(index.all_steps_of(record.id)):
        with suppress(FormatError):  # it is erased or malformed, and has no effect
            if not _is_ordered_itself(ledger, step):
                closed.steps.append(operation(ledger, _with_stored_text(ledger, step)))
    return closed


def _with_stored_text(ledger: Ledger, entry: Entry) -> Entry:
    """Return an entry with its body even if that is closed. Raises FormatError if the entry does not count."""
    log = ledger.log(entry.key)
    if log is None or ledger.status(entry) != "ok":
        raise FormatError("its body cannot be read on this node")
    with ledger.storage.read() as view:
        return replace(entry, body=read_row_content(view, log, entry.seq).body)


def _is_ordered_itself(ledger: Ledger, step: Entry) -> bool:
    """Return whether a step is closed or erased in its own right, so that it had no effect before its record went."""
    return any(not order.is_cancelled for order in list_orders(ledger, step))


def list_removers(ledger: Ledger, entry: Entry) -> list[tuple[bytes, EntryId]]:
    """Return who has ordered an entry erased, or has revoked its key from before it: each key, and what it signed."""
    orders = (order.entry for order in list_orders(ledger, entry) if not order.is_cancelled)
    removers: dict[bytes, EntryId] = {order.key: order.id for order in orders}
    signer = ledger.authority.of(entry.key)
    if ledger.status(entry) == "void" and signer and signer.ended and signer.ended.by:
        removers[signer.ended.by] = signer.ended.act
    return [*removers.items()]
