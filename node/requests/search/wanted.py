"""Answers "is it wanted?" inside the node, so that a marked record which does not match is shown to nobody.

The index only narrows the alerts to those that may want a value. `WantedList` alone decides which of them do.
"""

from collections.abc import Container
from dataclasses import replace

from keys.errors import UsageError
from ledger.entries.in_memory import InMemory
from ledger.search.index import Hit
from ledger.search.query import Query
from ledger.search.wanted_list import Sought, WantedAlert, WantedList, list_all_sought, select_candidates
from node.api.calls.search import SearchMatch
from node.api.calls.wanting import ComparedAnswer, WantedAmongRequest, WantingRequest
from node.api.wanted_alerts import build_wanted_list, is_on_wanted_list
from node.requests.core.sources import Handlers, Sources
from node.requests.search.match_rows import MatchRows
from protocol import list_limits
from protocol.limits import SEQ_MAX


def list_wanting(sources: Sources, request: WantingRequest) -> ComparedAnswer:
    """Return the alerts that want what a request asks for. Only these are shown, and so logged as read."""
    sought, match_rows = unpack_sought(request), MatchRows(sources, with_links=True)
    if request.only_sealed and not isinstance(sources.ledger, InMemory):
        return _to_answer(sources, [], match_rows, marked_count=0)
    marked_ids = {*sources.index.marked_alerts(sources.clock())}
    rows = match_rows.build(_find_candidates(sources, request, sought, marked_ids))
    rows = [row for row in rows if is_on_wanted_list(row, with_ended=request.with_ended)]
    if sought:
        wanted = build_wanted_list(rows, with_ended=request.with_ended)
        wanting_ids = {match.alert for match in wanted.compare(sought, only_whole=request.is_recognition)}
        rows = [row for row in rows if row["id"] in wanting_ids]
    answer = _to_answer(sources, rows, match_rows, marked_count=len(marked_ids))
    if request.is_recognition:
        answer["searched"] = 0
    return answer


def list_wanted_among(sources: Sources, request: WantedAmongRequest) -> ComparedAnswer:
    """Return those of a request's records that its alerts want."""
    wanted, match_rows = WantedList(map(WantedAlert.unpack, request.alerts)), MatchRows(sources, with_links=True)
    states = match_rows.states.with_entries(request.among)
    hits = [Hit(0, entry.id) for entry, state in states if wanted.compare(list_all_sought(state.fields))]
    return _to_answer(sources, match_rows.build(hits), match_rows, marked_count=len(request.among))


def unpack_sought(request: WantingRequest) -> list[Sought]:
    if len(request.sought) > list_limits.SOUGHT_PER_REQUEST:
        raise UsageError("a request may have at most {count} searches", count=list_limits.SOUGHT_PER_REQUEST)
    return [*map(Sought.unpack, request.sought)]


def _find_candidates(
    sources: Sources, request: WantingRequest, sought: list[Sought], marked_ids: Container[bytes]
) -> list[Hit]:
    """Return the alerts that may want one of these values. For many values, that is every alert."""
    query, other_than = Query(types=("alert",), unexpired_alerts=not request.with_ended), {*request.other_than}
    candidate_ids = None if request.candidates is None else {*request.candidates} - other_than
    if candidate_ids is None and 0 < len(sought) <= list_limits.SOUGHT_BY_WORDS:
        query = select_candidates(query, sought)
    hits = sources.searched.find(query, SEQ_MAX, None, -1) if candidate_ids != set() else []
    return [
        replace(hit, alike=False, is_earlier=False, matched=())  # the list says how they match
        for hit in hits
        if (hit.id not in other_than if candidate_ids is None else hit.id in candidate_ids)
        and sources.access.allows(hit.id in marked_ids)
        and (hit.id in marked_ids or not request.only_marked)
    ]


def _to_answer(
    sources: Sources, rows: list[SearchMatch], match_rows: MatchRows, *, marked_count: int
) -> ComparedAnswer:
    return {
        "hits": [row for row in rows if sources.access.allows(row["marked"])],
        "not_heard": sources.absent(),
        "unreadable": match_rows.unreadable,
        "closed": sources.reviews.closed(("alert",)),
        **sources.access.count_marked(marked_count),
    }


HANDLERS: Handlers = [WantingRequest.answered_by(list_wanting), WantedAmongRequest.answered_by(list_wanted_among)]
