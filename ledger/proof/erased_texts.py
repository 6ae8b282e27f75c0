"""The part of a proof about an erased text: that it existed, and who erased it (SPEC.md 16, 14)."""

from keys.errors import LocalError
from ledger.authority.erasure_orders import KEYS_MIN, ErasureOrder, agencies_of, agreed
from ledger.entries.eraser import goes_with, words_on
from ledger.entries.ledger import Ledger
from protocol.entry import Entry
from protocol.erasure import parse_erasure


def what_remains(ledger: Ledger, entry: Entry) -> list[Entry]:
    """The entry that the erasures name, then the erasures, and `entry` too if it was erased with its record.

    Raises LocalError if too few of the erasures still count.
    """
    with ledger.storage.read() as view:
        named = goes_with(view, entry.id, entry.refs if entry.kind == "step" else ())
        listed = words_on(view, named)
    first = ledger.entry(named) or entry
    words: dict[ErasureOrder, Entry] = {}
    for log, seq, known in listed:
        said = ledger.entry(known)
        if said is not None and seq < log.size:
            words[ErasureOrder(log.key, seq, parse_erasure(said.body or b""))] = said
    counting = agreed(ledger.authority, agencies_of(ledger.authority, first.key, ledger.acts), words)
    if len(counting) < KEYS_MIN:
        raise LocalError(
            "too few of the keys that erased {id} count by now for a proof; who they were tells: hamkor audit",
            id=first.id.hex()[:12],
        )
    others = {one.id: one for one in (entry, *(words[word] for word in counting)) if one.id != first.id}
    return [first, *(one for _, one in sorted(others.items()))]
