"""Compares with the wanted list inside the node, so that a marked record which does not match is shown to nobody."""

from collections.abc import Container, Sequence
from dataclasses import replace

from keys.errors import UsageError
from ledger.search.current import CurrentStates
from ledger.search.index import Hit
from ledger.search.query import Query
from ledger.search.wanted_list import Sought, WantedAlert, WantedList, list_all_sought, select_candidates
from node.api.calls.search import FindRequest, SearchMatch
from node.api.wanted_alerts import build_wanted_list, is_on_wanted_list
from node.requests.core.sources import Sources
from protocol import list_limits
from protocol.limits import SEQ_MAX


def list_candidate_alerts(
    sources: Sources, request: FindRequest, query: Query, marked_ids: Container[bytes]
) -> list[Hit]:
    """Return the alerts that may want what a request asks for. For many things, that is every alert."""
    sought = unpack_sought(request)
    if request.candidates is None and sought and len(sought) <= list_limits.SOUGHT_BY_WORDS:
        query = select_candidates(query, sought)
    hits = sources.searched.find(query, SEQ_MAX, None, -1) if request.candidates != [] else []
    if request.candidates:
        candidate_ids = {*request.candidates}
        hits = [hit for hit in hits if hit.id in candidate_ids]
    if not query.marked:
        hits = [hit for hit in hits if hit.id not in marked_ids]
    if request.only_marked:
        hits = [hit for hit in hits if hit.id in marked_ids]
    return [replace(hit, alike=False, is_earlier=False, matched=()) for hit in hits]  # the list says how they match


def select_wanting_alerts(rows: Sequence[SearchMatch], request: FindRequest) -> list[SearchMatch]:
    """Return the rows that want what a request asks for; if it asks for nothing, all that are on the list."""
    if not request.wanting:
        return [row for row in rows if is_on_wanted_list(row, with_ended=request.with_ended)]
    wanted = build_wanted_list(rows, with_ended=request.with_ended)
    wanting_ids = {match.alert for match in wanted.compare(unpack_sought(request), only_whole=request.is_recognition)}
    return [row for row in rows if row["id"] in wanting_ids]


def select_wanted_records(states: CurrentStates, request: FindRequest, *, has_purpose: bool) -> list[Hit]:
    """Return those of a request's records that its alerts want. Only marked ones are asked for in this way."""
    wanted = WantedList(map(WantedAlert.unpack, request.wanted_by))
    records = states.with_entries(request.among if has_purpose else ())
    return [Hit(0, entry.id) for entry, state in records if wanted.compare(list_all_sought(state.fields))]


def unpack_sought(request: FindRequest) -> list[Sought]:
    if len(request.wanting) > list_limits.SOUGHT_PER_REQUEST:
        raise UsageError("a request may have at most {count} searches", count=list_limits.SOUGHT_PER_REQUEST)
    return [*map(Sought.unpack, request.wanting)]
