"""Chooses which missing bodies to request from peers. `missing_bodies.py` has the lists.

Code that reads entries with a `space` must follow `Ledger.late` as well as `Ledger.kept`, to get these bodies.
"""

from typing import Final, cast

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.missing_bodies import BARE, SEEN, WANTED, ends, log_numbered
from ledger.entries.what_counts import Measure
from ledger.storage.damage import Undamaged
from ledger.storage.layout import PLACE, U64, LogState
from protocol.codec import unpack_row
from protocol.peeking import is_bare

LOGS_MAX: Final = 64  # logs in one request
_BYTES_MAX: Final = 256 * 1024  # of bodies, not counting the last, so that the answer usually fits in one frame
_GAP_ENTRIES_MAX: Final = 16  # complete entries between two missing bodies that are requested along with them

type Span = tuple[PublicKey, int, int]  # log, first, end


def wanted(ledger: Ledger, start: int) -> tuple[list[Span], int]:
    """Return the spans to request for missing bodies from list position `start`, and the position to continue from.

    At most one span per log. It ends on a validly signed entry, so that a peer can send it. Entries that do not count
    are skipped, since peers do not send them. Cost: 60 us for each log, 10 us for each entry.
    """
    spans: dict[PublicKey, tuple[LogState, int, int]] = {}
    size_bytes = 0
    with ledger.storage.read() as txn:
        view = Undamaged(txn)
        for meta_key, packed_place in txn.scan("meta", WANTED + U64.pack(start), WANTED + b"\xff"):
            number, seq, _ = SEEN.unpack(packed_place)
            log = log_numbered(view, number)
            row = view.get("rows", packed_place[: PLACE.size])
            if log is not None and seq < ledger.heads.get(log.key).size and row is not None and is_bare(row[32:]):
                _, first, end = spans.get(log.key, (log, seq, seq))
                is_full = size_bytes >= _BYTES_MAX or (log.key not in spans and len(spans) == LOGS_MAX)
                if is_full or not first <= seq <= end + _GAP_ENTRIES_MAX:
                    break
                spans[log.key] = log, first, max(end, seq + 1)
                size_bytes += cast("list[int]", unpack_row(row[32:])[4])[0] + len(row)
            start = U64.unpack(meta_key[len(WANTED) :])[0] + 1
        else:
            start = ends(txn)[1]
        measure = Measure(ledger.network_id, view)
        return [(key, first, _extend_to_signed(measure, log, end)) for key, (log, first, end) in spans.items()], start


def find_first_missing(ledger: Ledger) -> dict[PublicKey, int]:
    """Return, for each log that lacks a body which was not erased, the seq of the first such entry."""
    first_seqs: dict[int, int] = {}  # by the number of the log
    with ledger.storage.read() as txn:
        for meta_key, _ in txn.scan("meta", BARE, BARE + b"\xff"):
            first_seqs.setdefault(*PLACE.unpack(meta_key[len(BARE) :]))
        logs = ((log_numbered(txn, number), seq) for number, seq in first_seqs.items())
        return {log.key: seq for log, seq in logs if log is not None}


def _extend_to_signed(measure: Measure, log: LogState, end: int) -> int:
    """Extend `end` until the entry before it has a valid signature of its own."""
    try:
        while end < log.held and not measure.is_own(log.key, measure.fact_at(log, end - 1)):
            end += 1
    except FormatError:
        pass  # the store is damaged here, but the peer may still send it
    return end
