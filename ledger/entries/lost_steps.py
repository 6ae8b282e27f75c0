"""Finds a writer's steps that were closed or erased along with another agency's record (SPEC.md 14.2)."""

from collections import Counter
from typing import NamedTuple, cast

from keys.signing import PublicKey
from ledger.entries.eraser import find_recently_erased_records
from ledger.entries.ledger import Ledger
from ledger.storage.damage import Undamaged
from ledger.storage.layout import PLACE, is_stored_kind
from protocol.codec import unpack_row
from protocol.entry import Entry, EntryId


class LostSteps(NamedTuple):
    """A closed or erased record, and how many of the writer's steps were closed or erased with it."""

    record: Entry
    state: str  # "closed" or "erased"
    steps: int


def find_lost_steps(ledger: Ledger, writer: PublicKey, cursor: int) -> list[LostSteps]:
    """Return the other agencies' records on which `writer` lost steps to a recent erasure, oldest first.

    An erasure is recent if its arrival number is at least `cursor`. Cost: nothing before the first erasure; then
    O(texts named by erasures), and O(the writer's log) after a new one.
    """
    log = ledger.log(writer)
    if log is None or not ledger.emptied():
        return []
    grown = ledger.grown(cursor)
    counts = Counter[EntryId]()
    with ledger.storage.read() as view:
        record_states = dict(find_recently_erased_records(view, grown))
        rows = (
            Undamaged(view).scan("rows", PLACE.pack(log.number, 0), PLACE.pack(log.number, log.size))
            if record_states
            else ()
        )
        for _, id_and_row in rows:
            if is_stored_kind(id_and_row, "step"):
                counts.update(record_states.keys() & cast("list[EntryId]", unpack_row(id_and_row[32:])[2]))
    first_root = ledger.authority.first_root
    lost_steps = []
    for record_id, count in counts.items():
        record = ledger.entry(record_id)
        if record is not None and first_root(record.key) != first_root(writer):
            lost_steps.append(LostSteps(record, record_states[record_id], count))
    return lost_steps
