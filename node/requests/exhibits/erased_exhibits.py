"""Keeps a closed or erased exhibit on the lists of the units that hold or await it (SPEC.md 11.4)."""

from collections.abc import Iterator
from itertools import groupby
from typing import TYPE_CHECKING

from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.records.custody_tags import Custody
from ledger.records.exhibits import Receivers
from ledger.records.view import short_id
from ledger.search.erased_holdings import ErasedHoldings, Holding
from ledger.search.language.folding import fold
from ledger.search.operations import step_operations
from ledger.search.remains import find_stored
from node.requests.core.rows import writer_row
from node.requests.erasures.erasures import gone_view, read_erasure
from protocol.entry import Entry, EntryId
from protocol.peeking import may_have_word

if TYPE_CHECKING:
    from ledger.search.sqlite.sqlite_index import SearchIndex
    from node.api.calls.exhibits import ExhibitRow


def list_erased_exhibits(ledger: Ledger, index: "SearchIndex") -> list["ExhibitRow"]:
    """Return a row without text for each closed or erased exhibit whose holder can still be told."""
    stored = find_stored(ledger)
    if stored is None:
        return []
    receivers = Receivers(ledger, index.voices(ledger), fold)
    remaining = _read_remaining_steps(ledger, index, receivers) if isinstance(ledger, InMemory) else ()
    holdings = {record: Holding(custodies) for record, custodies in remaining}
    reader = ErasedHoldings(ledger, index, receivers)
    for exhibit in stored.entries_of(_list_tagged_texts(stored, index)):
        if holding := reader.find(exhibit):
            holdings[exhibit.id] = holding
    rows = []
    for exhibit in sorted(stored.entries_of(holdings), key=lambda exhibit: (exhibit.time_ms, exhibit.id)):
        erasure_view = gone_view(stored, exhibit) if holdings[exhibit.id].custodies else None
        if erasure_view:
            rows.append(_make_row(stored, exhibit, erasure_view["state"], holdings[exhibit.id]))
    return rows


def _list_tagged_texts(stored: Ledger, index: "SearchIndex") -> set[EntryId]:
    """Return the ids that the orders with tags name."""
    ids = set[EntryId]()
    for order_id, rows in groupby(index.named_by_erasures(), key=lambda row: row[0]):
        has_tags = any(stored.entry(ref) is None for _order, ref in rows)  # the other refs are acts
        if has_tags and (order := read_erasure(stored.entry(order_id))):
            ids.update(order.entries)
    return ids


def _read_remaining_steps(
    ledger: InMemory, index: "SearchIndex", receivers: Receivers
) -> Iterator[tuple[EntryId, list[Custody]]]:
    """Yield what each unit's last handover step says about each record that is not decrypted.

    Other agencies' sealed steps outlast an order. They serve if it has no tags, or if this reader lacks its secret.
    """
    step_entries = (arrived.entry for arrived in ledger.found() if arrived.entry.kind == "step")
    takes = [entry for entry in step_entries if may_have_word(entry.body or b"", "take")]
    for record in dict.fromkeys(ref for take in takes for ref in take.refs):
        if ledger.opened(record) is None:
            steps = sorted(step_operations(ledger, index.steps_of(record)), key=lambda step: (step.time_ms, step.seq))
            last = {
                receivers.workplace(receivers.signer(step)): step.step
                for step in steps
                if step.step in ("give", "take")
            }
            yield record, [Custody("held", place) for place, step in last.items() if step == "take"]


def _make_row(ledger: Ledger, exhibit: Entry, state: str, holding: Holding) -> "ExhibitRow":
    row: ExhibitRow = {
        "id": exhibit.id.hex(),
        "short": short_id(ledger, exhibit.id),
        "type": "evidence",
        "author": writer_row(ledger, exhibit.key, exhibit.id),
        "time_ms": exhibit.time_ms,
        "to": [],
        "summary": "",
        "conflicts": 0,
        "for_us": False,
        "marked": "",
        "text_state": state,
        "exhibit_no": None,
        "object": None,
        "seal_no": None,
        "net_mass_g": None,
        "moves": [],
    }
    held_by = [place for role, place in holding.custodies if role == "held"]
    if not holding.is_certain:
        return {**row, "maybe_held_by": held_by}
    return {**row, "held_by": held_by, "awaited_by": [place for role, place in holding.custodies if role == "awaited"]}
