"""Collects the entries that prove that an erased text existed, and who erased it (SPEC.md 16 and 14)."""

from keys.errors import LocalError
from ledger.authority.erasure_orders import KEYS_MIN, ErasureOrder, agencies_of, agreed
from ledger.entries.eraser import goes_with, words_on
from ledger.entries.ledger import Ledger
from protocol.entry import Entry
from protocol.erasure import parse_erasure


def what_remains(ledger: Ledger, entry: Entry) -> list[Entry]:
    """Return the entries of the proof that `entry`'s text was erased.

    The first is the entry that the erasures name. The erasures follow in order of id, and among them `entry` itself if
    it is a step that was erased with its record. Raises LocalError if too few of the erasures still count.
    """
    with ledger.storage.read() as view:
        erased_id = goes_with(view, entry.id, entry.refs if entry.kind == "step" else ())
        order_places = words_on(view, erased_id)
    erased_entry = ledger.entry(erased_id) or entry
    order_entries: dict[ErasureOrder, Entry] = {}
    for log, seq, order_id in order_places:
        order_entry = ledger.entry(order_id)
        if order_entry is not None and seq < log.size:
            order_entries[ErasureOrder(log.key, seq, parse_erasure(order_entry.body or b""))] = order_entry
    valid_orders = agreed(ledger.authority, agencies_of(ledger.authority, erased_entry.key, ledger.acts), order_entries)
    if len(valid_orders) < KEYS_MIN:
        raise LocalError(
            "too few of the keys that erased {id} are still valid for a proof; to see whose keys they were: hamkor "
            "audit",
            id=erased_entry.id.hex()[:12],
        )
    others = {
        other.id: other
        for other in (entry, *(order_entries[order] for order in valid_orders))
        if other.id != erased_entry.id
    }
    return [erased_entry, *(other for _, other in sorted(others.items()))]
