"""Finds the records for which a node owes a receipt."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from ledger.records.field_values import names
from ledger.search.operations import step_operations

if TYPE_CHECKING:
    from keys.signing import PublicKey
    from ledger.entries.ledger import Ledger
    from ledger.search.sqlite.sqlite_index import SearchIndex
    from protocol.entry import EntryId


RECEIPTED: Final = ("alert", "rfi", "sop")  # the types for which a unit's node signs a receipt on arrival


URGENT_AGE_MS: Final = 7 * 86_400_000  # logs with such a record of at most this age go first, by link or USB drive


def receipts_due(ledger: Ledger, projection: SearchIndex, me: PublicKey, after: int) -> tuple[list[EntryId], int]:
    """Return the records for this node's unit that arrived or changed after `after`, and lack this node's receipt.

    They come oldest first, with the arrival to pass as `after` the next time. Cost: O(such records, and steps since).
    """
    unit = ledger.authority.unit_of(me)
    last_indexed = projection.cursor() - 1
    if not unit:
        return [], after
    listed = (row for type_name in RECEIPTED for row in projection.listed(type_name, after=after))
    arrivals = {row.record: row.arrival for row in listed if row.arrival <= last_indexed}
    for change in projection.new_steps(after, me, RECEIPTED) if after >= 0 else ():  # it may have new addressees
        if change.type in ("amend", "accept", "retract") and change.arrival <= last_indexed:
            arrivals[change.record] = change.record_arrival
    due, records = [], sorted(arrivals, key=arrivals.__getitem__)
    for type_name, _entry, document in projection.documents(ledger, records):
        if type_name in RECEIPTED and document.retracted is None and unit in names(document.fields().get("to")):
            steps = step_operations(ledger, projection.workflow_steps_of(document.record))
            if not any((step.author, step.step, step.unit) == (me, "receipt", unit) for step in steps):
                due.append(document.record)
    return due, max(after, last_indexed)
