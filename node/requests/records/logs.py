"""Answers requests about entries as they stand in their logs."""

from collections.abc import Sequence

from keys.errors import UsageError
from keys.signing import PublicKey
from ledger.entries.ledger import Arrived, Ledger
from node.api.calls.logs import ForkRow, ForksRequest, LogAnswer, LogRequest, LogRow
from node.api.calls.rows import EntryView
from node.requests.core.key_lookup import keys_of_one_owner, one_standing
from node.requests.core.periods import period_ms
from node.requests.core.rows import author_row
from node.requests.core.sources import Handlers, Sources
from node.requests.records.record import marked_views
from protocol.body import time_of
from protocol.entry import entry_id
from protocol.erasure import parse_erasure


def log(sources: Sources, request: LogRequest) -> LogAnswer:
    """Return a page of entries in the order of their arrival, or of one key's log."""
    ledger, limit = sources.ledger, request.limit
    if request.since or request.until:
        return _log_of_period(sources, request)
    keys = [one_standing(ledger.authority, request.key).key] if request.key else []
    if keys:
        page = ledger.log_entries(keys[0], request.cursor, limit)
        next_cursor = request.cursor + len(page)
    else:
        first = max(0, ledger.arrival() - limit) if request.newest else request.cursor
        page, next_cursor = ledger.arrived(first, limit)
    views = marked_views(sources, (arrived.entry for arrived in page))
    answer: LogAnswer = {
        "entries": [_make_row(view, arrived) for view, arrived in zip(views, page, strict=True)],
        "cursor": next_cursor,
    }
    return _with_gaps(answer, ledger, keys)


def _log_of_period(sources: Sources, request: LogRequest) -> LogAnswer:
    """Return a page of what one person wrote in a period. Cost: their whole log is read."""
    if not request.key:
        raise UsageError("a period needs --key NAME; to search all records by date: hamkor find since:DATE")
    ledger, written = sources.ledger, list[tuple[int, PublicKey, int]]()
    since_ms, until_ms = period_ms(request.since, request.until, sources.clock())
    keys = keys_of_one_owner(ledger.authority, request.key)
    for key in keys:
        first = 0
        while page := ledger.log_entries(key, first):
            times = ((time_of(arrived.entry), key, arrived.entry.seq) for arrived in page)
            written += [place for place in times if since_ms <= place[0] < until_ms]
            first += len(page)
    places = sorted(written)[request.cursor : request.cursor + request.limit]
    page = [arrived for _time_ms, key, seq in places for arrived in ledger.log_entries(key, seq, 1)]
    views = marked_views(sources, (arrived.entry for arrived in page))
    answer: LogAnswer = {
        "entries": [_make_row(view, arrived) for view, arrived in zip(views, page, strict=True)],
        "cursor": request.cursor + len(page),
        "total": len(written),
        "keys": [key.hex() for key in keys],
    }
    return _with_gaps(answer, ledger, keys)


def _with_gaps(answer: LogAnswer, ledger: Ledger, keys: Sequence[PublicKey]) -> LogAnswer:
    """Add why these keys may have signed more than their logs here have, if there is a reason."""
    reasons = []
    if any(ledger.authority.cutoff(key) is not None for key in keys):
        reasons.append("revoked")
    if keys and any(key in keys for key, _seq, _proof in ledger.forks()):
        reasons.append("forked")
    return {**answer, "incomplete": reasons} if reasons else answer


def _make_row(view: EntryView, arrived: Arrived) -> LogRow:
    row: LogRow = {**view, "arrival": arrived.arrival}
    body = arrived.entry.plain
    if arrived.entry.kind == "erasure" and body is not None and view["status"] != "malformed":
        order = parse_erasure(body)
        ids = [named_id.hex() for named_id in order.entries]
        row.update({"erases": ids} if order.ground else {"cancels_erasure": ids})
    return row


def forks(sources: Sources, _request: ForksRequest) -> list[ForkRow]:
    return [
        {
            "author": author_row(sources.ledger.authority, key),
            "seq": seq,
            "ids": [entry_id(*side).hex() for side in (proof.first, proof.second)],
        }
        for key, seq, proof in sources.ledger.forks()
    ]


HANDLERS: Handlers = [LogRequest.answered_by(log), ForksRequest.answered_by(forks)]
