"""Answers what would come back if entries were erased or became void (`ledger/search/returning.py`)."""

from collections.abc import Iterator
from itertools import count

from keys.signing import PublicKey
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.records.handling import document_mark
from ledger.records.view import plain, short_id, slot_name
from ledger.search.returning import find_returns
from node.api.calls.erasures import ReturningAnswer, ReturningRequest
from node.requests.core.rows import writer_row
from node.requests.core.sources import Handlers
from protocol import list_limits
from protocol.body import is_alert_end, rebuild_alert_end
from protocol.entry import Entry
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

_PAGE_ENTRIES = 256  # read at once


def list_returning(ledger: Ledger, index: SearchIndex, request: ReturningRequest, now_ms: int) -> ReturningAnswer:
    """Return the values and alerts that return, and how many of the entries are sealed and so were not examined."""
    sealed_count, end_ids = 0, list[str]()

    def list_readable() -> Iterator[Entry]:
        nonlocal sealed_count
        for entry in _list_going(ledger, request):
            if entry.kind == "sealed":
                sealed_count += entry.body is not None
                continue
            if entry.id in request.ids and is_alert_end(entry.body or rebuild_alert_end(entry) or b""):
                end_ids.append(entry.id.hex())
            sealed_count -= isinstance(ledger, InMemory)  # this answer is added to that of the plain ledger
            yield entry

    returns = find_returns(ledger, index, list_readable(), now_ms)
    rows_max = list_limits.RETURNING_ROWS if request.limit is None else max(0, request.limit)
    return {
        "rows": [
            {
                "id": record.document.record.hex(),
                "short": short_id(ledger, record.document.record),
                "type": record.type,
                "author": writer_row(ledger, record.document.author, record.document.record),
                "time_ms": record.document.time_ms,
                "marked": document_mark(record.document),
                "values": {slot_name(slot): plain(value) for slot, value in record.values},
            }
            for record in returns.records[:rows_max]
        ],
        "total": len(returns.records),
        "alerts": [
            {"id": alert.id.hex(), "agency": alert.agency, "cause": alert.cause, "elsewhere": alert.is_elsewhere}
            for alert in returns.alerts
        ],
        "ending": [
            {"id": alert.id.hex(), "cause": alert.cause, "targets": [*alert.targets], "is_marked": alert.is_marked}
            for alert in returns.ending[:rows_max]
        ],
        "ending_total": len(returns.ending),
        "terms": [record.hex() for record in returns.terms],
        "detached": [record.hex() for record in returns.detached],
        "ends": end_ids,
        "unexamined": sealed_count,
    }


def _list_going(ledger: Ledger, request: ReturningRequest) -> Iterator[Entry]:
    """Yield the entries that the request names, and those that count now and lie beyond its sizes."""
    sizes = dict(zip(map(PublicKey, request.keys), request.sizes, strict=False))
    if isinstance(ledger, InMemory):
        for arrived in ledger.found():
            entry = arrived.entry
            if not arrived.disputed and (entry.id in request.ids or entry.seq >= sizes.get(entry.key, entry.seq + 1)):
                yield entry
        return
    yield from ledger.entries_of(request.ids)
    for key, size in sizes.items():
        for first in count(max(0, size), _PAGE_ENTRIES):
            page = [arrived.entry for arrived in ledger.log_entries(key, first, _PAGE_ENTRIES) if not arrived.disputed]
            yield from page
            if len(page) < _PAGE_ENTRIES:
                break


HANDLERS: Handlers = [
    ReturningRequest.answered_by(
        lambda sources, request: list_returning(sources.ledger, sources.index, request, sources.clock())
    )
]
