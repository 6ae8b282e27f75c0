"""Answers requests about entries as they stand in their logs."""

from node.api.calls.logs import ForkRow, ForksRequest, LogAnswer, LogRequest
from node.requests.handlers.record import marked_views
from node.requests.views.key_lookup import one_standing
from node.requests.views.rows import author_row
from node.requests.views.sources import Sources
from protocol.entry import entry_id


def log(sources: Sources, request: LogRequest) -> LogAnswer:
    """Return a page of entries in the order of their arrival, or of one key's log."""
    ledger, limit = sources.ledger, request.limit
    if request.key:
        page = ledger.log_entries(one_standing(ledger.authority, request.key).key, request.cursor, limit)
        next_cursor = request.cursor + len(page)
    else:
        first = max(0, ledger.arrival() - limit) if request.newest else request.cursor
        page, next_cursor = ledger.arrived(first, limit)
    views = marked_views(sources, (arrived.entry for arrived in page))
    return {
        "entries": [{**view, "arrival": arrived.arrival} for view, arrived in zip(views, page, strict=True)],
        "cursor": next_cursor,
    }


def forks(sources: Sources, _request: ForksRequest) -> list[ForkRow]:
    return [
        {
            "author": author_row(sources.ledger.authority, key),
            "seq": seq,
            "ids": [entry_id(*side).hex() for side in (proof.first, proof.second)],
        }
        for key, seq, proof in sources.ledger.forks()
    ]
