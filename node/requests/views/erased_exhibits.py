"""Keeps a closed or erased exhibit on the lists of the units that hold or await it (SPEC.md 11.4)."""

from collections.abc import Iterator
from itertools import groupby
from typing import TYPE_CHECKING

from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.records.custody_tags import PLAIN_SECRET, Custody, TagReader
from ledger.records.exhibits import Receivers
from ledger.records.view import short_id
from ledger.search.language.folding import fold
from ledger.search.operations import step_operations
from node.requests.views.erasures import gone_view, read_erasure
from node.requests.views.rows import writer_row
from protocol.entry import Entry, EntryId

if TYPE_CHECKING:
    from ledger.search.index import Index
    from node.api.calls.records import ErasedState
    from node.api.calls.teamwork import ExhibitRow


def list_erased_exhibits(ledger: Ledger, index: "Index") -> list["ExhibitRow"]:
    """Return a row without text for each closed or erased exhibit whose holder can still be told."""
    stored = ledger.beside if isinstance(ledger, InMemory) else ledger
    if stored is None:
        return []
    receivers = Receivers(ledger, index.voices(ledger), fold)
    custodies = dict(_read_remaining_steps(ledger, index, receivers)) if isinstance(ledger, InMemory) else {}
    custodies |= reversed([*_read_orders(ledger, stored, index, receivers)])
    return [
        _make_row(stored, exhibit, gone["state"], custodies[exhibit.id])
        for exhibit in stored.entries_of(custodies)
        if custodies[exhibit.id] and (gone := gone_view(stored, exhibit))
    ]


def _read_orders(
    ledger: Ledger, stored: Ledger, index: "Index", receivers: Receivers
) -> Iterator[tuple[EntryId, list[Custody]]]:
    """Yield what the tags of each order that stands say about its exhibit, the latest order first."""
    reader = None
    for order_id, rows in groupby(index.named_by_erasures(), key=lambda row: row[0]):
        refs = [ref for _order, ref in rows]
        has_tags = any(stored.entry(ref) is None for ref in refs)  # the other refs are acts
        order = read_erasure(stored.entry(order_id)) if has_tags else None
        for exhibit in stored.entries_of(order.entries if order else ()):
            reader = reader or TagReader(receivers.list_places())
            for secret in _list_secrets(ledger, exhibit):
                custodies = reader.read(secret, exhibit.id, refs)
                if custodies and _stands(order_id, gone_view(stored, exhibit)):
                    yield exhibit.id, custodies


def _list_secrets(ledger: Ledger, exhibit: Entry) -> list[bytes]:
    """Return the secrets with which the tags for an entry of this ledger may have been made."""
    if isinstance(ledger, InMemory):
        return [*ledger.find_secrets(exhibit.space).values()] if exhibit.space is not None else []
    return [PLAIN_SECRET] if exhibit.kind == "record" else []


def _stands(order_id: EntryId, gone: "ErasedState | None") -> bool:
    """Return whether an order counts, and its author has not cancelled it since."""
    words = gone["words"] if gone else []
    return any(
        order["id"] == order_id.hex()
        and order["counts"]
        and not any(
            later["ground"] is None and later["author"]["key"] == order["author"]["key"] and later["seq"] > order["seq"]
            for later in words
        )
        for order in words
    )


def _read_remaining_steps(
    ledger: InMemory, index: "Index", receivers: Receivers
) -> Iterator[tuple[EntryId, list[Custody]]]:
    """Yield what each unit's last handover step says about each record that is not decrypted.

    Other agencies' sealed steps outlast an order. They serve if it has no tags, or if this reader lacks its secret.
    """
    entries = (arrived.entry for arrived in ledger.found())
    takes = [entry for entry in entries if entry.kind == "step" and b"\xa4take" in (entry.body or b"")]
    for record in dict.fromkeys(ref for take in takes for ref in take.refs):
        if ledger.opened(record) is None:
            steps = sorted(step_operations(ledger, index.steps_of(record)), key=lambda step: (step.time_ms, step.seq))
            last = {
                receivers.workplace(receivers.signer(step)): step.step
                for step in steps
                if step.step in ("give", "take")
            }
            yield record, [Custody("held", place) for place, step in last.items() if step == "take"]


def _make_row(ledger: Ledger, exhibit: Entry, state: str, custodies: list[Custody]) -> "ExhibitRow":
    return {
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
        "held_by": [place for role, place in custodies if role == "held"],
        "awaited_by": [place for role, place in custodies if role == "awaited"],
        "exhibit_no": None,
        "object": None,
        "seal_no": None,
        "net_mass_g": None,
        "moves": [],
    }
