"""Answers the requests that help to count each seizure only once. They never look at marked or sealed records."""

from typing import Any, Final

from ledger.records.handling import document_mark
from ledger.records.view import short_id
from ledger.search.likeness import OTHER_EVENT, day_start_ms
from ledger.search.query import Query
from node.api.calls.seizures import (
    SeizureBrief,
    SeizureBriefsRequest,
    SeizureFactsAnswer,
    SeizureFactsRequest,
    SeizureQuestionsAnswer,
    SeizureQuestionsRequest,
)
from node.requests.handlers.search import agency_of
from node.requests.views.rows import writer_row
from node.requests.views.sources import Sources

_FACTS_MAX: Final = 10_000  # in one answer, which is then about 1 MB
_DAY_MAX: Final = 3_000_000  # days since 1970: after the year 9999
_BRIEF_FIELDS: Final = ("seized_at", "region", "place", "vehicles", "items")


def facts(sources: Sources, request: SeizureFactsRequest) -> SeizureFactsAnswer:
    """Return the facts of the seizures on the requested days, except for those that the caller's unit reported."""
    authority, careers, own = sources.ledger.authority, sources.ledger.postings.careers, (request.agency, request.unit)
    other_authors = frozenset(
        bytes(key)
        for key in authority.standings
        if any((standing.agency, authority.unit_under(standing)) != own for standing in careers.of(key))
    )
    rows: list[list[Any]] = []
    for day in request.days:
        if abs(day) < _DAY_MAX and len(rows) <= _FACTS_MAX:
            query = Query(since_ms=day_start_ms(day), until_ms=day_start_ms(day + 1), marked=False)
            limit = _FACTS_MAX + 1 - len(rows)
            for report in sources.index.seizure_facts(query, limit, now_ms=sources.clock(), authors=other_authors):
                amounts = [[substance, unit, repr(amount)] for substance, unit, amount in report.amounts]
                rows.append([*report[:5], list(report.plates), amounts])
    # Somebody who has moved has reports in the caller's unit and in another.
    others = [row for row in rows[:_FACTS_MAX] if (row[1], row[2]) != own]
    return {"rows": others, "more": len(rows) > _FACTS_MAX}


def briefs(sources: Sources, request: SeizureBriefsRequest) -> list[SeizureBrief | None]:
    return [_load_brief(sources, record) for record in request.records]


def questions(sources: Sources, request: SeizureQuestionsRequest) -> SeizureQuestionsAnswer:
    """Return the pairs of reports that may be of one seizure, and about which the agency has not spoken yet."""
    agency, index = request.agency, sources.index
    denials = index.said_same(OTHER_EVENT)
    open_pairs = [
        pair
        for pair, linked_by in sorted(index.said_same().items())
        if agency not in linked_by and agency not in denials.get(pair, ())
    ]
    if request.alike:
        open_pairs += sources.searched.alike(Query(marked=False), None)
    pairs: list[list[SeizureBrief]] = []
    for pair in open_pairs:
        own_id, other_id = pair if agency_of(sources, pair[0]) == agency else pair[::-1]
        if agency_of(sources, own_id) != agency:
            continue
        own_brief, other_brief = _load_brief(sources, own_id), _load_brief(sources, other_id)
        if own_brief is not None and other_brief is not None:
            pairs.append([own_brief, other_brief])
    return {"pairs": pairs, "more": False}


def _load_brief(sources: Sources, record: bytes) -> SeizureBrief | None:
    """Return the main facts of a seizure, or None if the record is no seizure, is retracted or has a handling mark."""
    for type_name, entry, document in sources.index.documents(sources.ledger, [record]):
        if type_name == "seizure" and document.retracted is None and not document_mark(document):
            return {
                "id": record.hex(),
                "short": short_id(sources.ledger, record),
                "author": writer_row(sources.ledger, entry.key, entry.id),
                "fields": {name: field for name, field in document.fields().items() if name in _BRIEF_FIELDS},
            }
    return None
