"""Sorts and counts the matches of a search by what the index knows of them. No record is read for it."""

from collections import Counter
from collections.abc import Iterable, Mapping
from operator import itemgetter

from ledger.search.index import MatchOrder, MatchTally
from ledger.search.marked_records import record_marks
from node.api.calls.match_table import MatchTableAnswer, MatchTableRequest, SortedMatch
from node.requests.core.sources import Handlers, Sources
from protocol.limits import SEQ_MAX


def match_table(sources: Sources, request: MatchTableRequest) -> MatchTableAnswer:
    query, authors = sources.parse(request.words)
    limit = min(max(0, request.limit), SEQ_MAX)
    if request.heaviest:
        heaviest = sources.searched.heaviest(query, limit, authors)
        marked = sources.searched.list_marked_seizures(query, authors)
        tally = MatchTally(heaviest, len(heaviest), {}, marked)
    else:
        kinds = sources.searched.match_kinds(query, authors)
        tally = sources.index.tally(kinds, query, MatchOrder(request.order, request.ascending, limit))
    matches = (SortedMatch(id=id_.hex(), rank=rank, key=key, at_ms=at_ms) for id_, rank, key, at_ms in tally.first)
    marks = record_marks(sources.ledger, sources.index, tally.marked)
    return {
        "matches": first_matches(matches, request) if request.heaviest else [*matches],  # a tally is sorted already
        "total": tally.total,
        "counts": tally.counts,
        "has_steps": tally.has_steps,
        "rows": [{"id": record.hex(), "marked": marks[record]} for record in tally.marked],
        "closed": sources.reviews.closed(query.types),
        "searched": sources.searched.count_marked(query)["searched"],
    }


def first_matches(matches: Iterable[SortedMatch], request: MatchTableRequest) -> list[SortedMatch]:
    """Return as many of the matches as the request asks for, in its order. Among equals the latest comes first."""
    ordered = sorted(matches, key=itemgetter("at_ms", "id"), reverse=True)
    ordered.sort(key=itemgetter("key"), reverse=not request.ascending)
    ordered.sort(key=itemgetter("rank"))
    return ordered[: max(0, request.limit)]


def add_counts(first: Mapping[str, dict[str, int]], second: Mapping[str, dict[str, int]]) -> dict[str, dict[str, int]]:
    """Return the sum of the "counts" of two answers."""
    return {name: dict(Counter(counts) + Counter(second.get(name))) for name, counts in first.items()}


HANDLERS: Handlers = [MatchTableRequest.answered_by(match_table)]
