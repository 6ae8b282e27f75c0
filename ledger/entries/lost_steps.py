"""A writer's steps that were closed or erased because they stand on another agency's record (SPEC.md 14.2)."""

from collections import Counter
from typing import NamedTuple, cast

from keys.signing import PublicKey
from ledger.entries.eraser import records_gone
from ledger.entries.ledger import Ledger
from ledger.storage.damage import Undamaged
from ledger.storage.layout import PLACE
from protocol.codec import unpack_row
from protocol.entry import Entry, EntryId


class LostSteps(NamedTuple):
    """One record, and how many of the writer's steps went with it."""

    record: Entry
    state: str  # "closed" or "erased"
    steps: int


def lost_steps(ledger: Ledger, writer: PublicKey, cursor: int) -> list[LostSteps]:
    """The records that an order closed or erased which arrived from `cursor` on, oldest first.

    Cost: nothing before the first erasure; then O(texts named by erasures), and O(the writer's log) after a new one.
    """
    log = ledger.log(writer)
    if log is None or not ledger.emptied():
        return []
    grown = ledger.grown(cursor)
    counts = Counter[EntryId]()
    with ledger.storage.read() as view:
        gone = dict(records_gone(view, grown))
        rows = Undamaged(view).scan("rows", PLACE.pack(log.number, 0), PLACE.pack(log.number, log.size)) if gone else ()
        for _, value in rows:
            if value[33:38] == b"\xa4step":
                counts.update(gone.keys() & cast("list[EntryId]", unpack_row(value[32:])[2]))
    first_root = ledger.authority.first_root
    return [
        LostSteps(record, gone[known], count)
        for known, count in counts.items()
        if (record := ledger.entry(known)) is not None and first_root(record.key) != first_root(writer)
    ]
