"""Bodies that arrive after their entries: which to request, and which have arrived (lists: `missing_bodies.py`).

rows, cursor = late(ledger, cursor, 1000)     # readers of entries with a `space` need this and `Ledger.kept`
"""

from typing import Final, cast

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.missing_bodies import SEEN, WANTED, ends, is_bare, log_numbered
from ledger.entries.what_counts import Measure
from ledger.storage.damage import Undamaged
from ledger.storage.layout import PLACE, U64, LogState
from protocol.codec import unpack_row

LOGS_MAX: Final = 64  # asked for at once
_BYTES_MAX: Final = 256 * 1024  # of bodies, beside the last: so mostly one frame answers
_APART_MAX: Final = 16  # complete entries between two missing bodies that are requested along with them

Span = tuple[PublicKey, int, int]  # log, first, end


def wanted(ledger: Ledger, start: int) -> tuple[list[Span], int]:
    """The spans to request for missing bodies from list position `start`, and the position to continue from.

    At most one span per log. It ends on a validly signed entry, so that a peer can send it. Entries that do not count
    are skipped, since peers do not send them. Cost: 60 us for each log, 10 us for each entry.
    """
    spans: dict[PublicKey, tuple[LogState, int, int]] = {}
    size_bytes = 0
    with ledger.storage.read() as txn:
        view = Undamaged(txn)
        for at, value in txn.scan("meta", WANTED + U64.pack(start), WANTED + b"\xff"):
            number, seq, _ = SEEN.unpack(value)
            log = log_numbered(view, number)
            row = view.get("rows", value[: PLACE.size])
            if log is not None and seq < ledger.heads.get(log.key).size and row is not None and is_bare(row[32:]):
                _, first, end = spans.get(log.key, (log, seq, seq))
                full = size_bytes >= _BYTES_MAX or (log.key not in spans and len(spans) == LOGS_MAX)
                if full or not first <= seq <= end + _APART_MAX:
                    break
                spans[log.key] = log, first, max(end, seq + 1)
                size_bytes += cast("list[int]", unpack_row(row[32:])[4])[0] + len(row)
            start = U64.unpack(at[len(WANTED) :])[0] + 1
        else:
            start = ends(txn)[1]
        measure = Measure(ledger.network_id, view)
        return [(key, first, _own_end(measure, log, end)) for key, (log, first, end) in spans.items()], start


def _own_end(measure: Measure, log: LogState, end: int) -> int:
    """Extend `end` until the entry before it has a valid signature of its own."""
    try:
        while end < log.held and not measure.is_own(log.key, measure.fact_at(log, end - 1)):
            end += 1
    except FormatError:
        pass  # the store is damaged here, but the peer may still send it
    return end
