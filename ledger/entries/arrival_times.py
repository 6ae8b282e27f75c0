"""Finds which entries had certainly arrived by some time, from the dates in the node's own log."""

from bisect import bisect_left
from typing import Final

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.storage.layout import ARRIVAL, U64

_FIRST_SPAN: Final = 1024  # arrivals that are searched first; each further span is twice as long


def last_arrival_before(ledger: Ledger, node: PublicKey, time_ms: int) -> int:
    """Return the arrival of the node's last own entry that is dated before a time, or -1 if it has none.

    Cost: O(log of its log's size), and one row for each group of entries that arrived together since.
    """
    log = ledger.log(node)
    if log is None:
        return -1
    # Dates never go back along a log.
    seq = bisect_left(range(log.held), time_ms, key=lambda seq: ledger.log_entries(node, seq, 1)[0].entry.time_ms) - 1
    stop, span = ledger.arrival() if seq >= 0 else 0, _FIRST_SPAN
    with ledger.storage.read() as view:
        while stop > 0:
            start = max(0, stop - span)
            for raw_arrival, group in view.scan("arrivals", U64.pack(start), U64.pack(stop)):
                number, first_seq, count = ARRIVAL.unpack(group)
                if number == log.number and first_seq <= seq < first_seq + count:
                    return int(U64.unpack(raw_arrival)[0] + seq - first_seq)
            stop, span = start, 2 * span
    return -1
