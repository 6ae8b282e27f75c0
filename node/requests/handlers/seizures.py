"""Requests that help to count one seizure once. They never look at marked or sealed records."""

from typing import Final

from ledger.records.handling import document_mark
from ledger.records.view import author_view, short_id
from ledger.search.likeness import OTHER_EVENT, day_start_ms
from ledger.search.query import Query
from node.api.arguments import LIMIT_MAX, Request, ids_in, text_in
from node.requests.views.sources import Sources
from protocol.codec import Value

_FACTS_MAX: Final = 10_000  # in one answer, of about 1 MB
_DAY_MAX: Final = 3_000_000  # after the year 9999
_SHOWN: Final = ("seized_at", "region", "place", "vehicles", "items")


def facts(sources: Sources, request: Request) -> Value:
    """`SeizureFacts` of these `days`, except those by this `agency` and `unit`. "more": the list is cut."""
    authority, days = sources.ledger.authority, request.get("days")
    own = request.get("agency"), request.get("unit")
    others = frozenset(
        bytes(key) for key, standing in authority.standings.items() if (standing.agency, authority.unit_of(key)) != own
    )
    rows: list[Value] = []
    for day in days[:LIMIT_MAX] if isinstance(days, list) else ():
        if type(day) is int and abs(day) < _DAY_MAX and len(rows) <= _FACTS_MAX:
            query = Query(since_ms=day_start_ms(day), until_ms=day_start_ms(day + 1), marked=False)
            most = _FACTS_MAX + 1 - len(rows)
            for report in sources.index.seizure_facts(query, most, now_ms=sources.clock(), authors=others):
                amounts: list[Value] = [[drug, unit, repr(amount)] for drug, unit, amount in report.amounts]
                rows.append([*report[:5], [*report.plates], amounts])
    return {"rows": rows[:_FACTS_MAX], "more": len(rows) > _FACTS_MAX}


def briefs(sources: Sources, request: Request) -> Value:
    """Who reported each of these `records`, when, where and what; None for one that cannot be shown."""
    return [_brief(sources, record) for record in ids_in(request, "records")[:LIMIT_MAX]]


def questions(sources: Sources, request: Request) -> Value:
    """[ours, theirs] of the seizures that another agency calls the same as one of `agency`, which has not answered.

    alike: also those that look the same, and about which nobody has spoken. "more": there may be further pairs.
    """
    agency, index = text_in(request, "agency"), sources.index
    denied = index.said_same(OTHER_EVENT)
    asked = [pair for pair, by in sorted(index.said_same().items()) if agency not in {*by, *denied.get(pair, ())}]
    more = False
    if request.get("alike"):
        alike, more = sources.searched.alike(Query(marked=False), None, index.repeated(marked=False))
        asked += alike
    pairs: list[Value] = []
    for pair in asked:
        ours, theirs = pair if _agency_of(sources, pair[0]) == agency else pair[::-1]
        if _agency_of(sources, ours) == agency and all(both := [_brief(sources, ours), _brief(sources, theirs)]):
            if len(pairs) == LIMIT_MAX:
                return {"pairs": pairs, "more": True}
            pairs.append(both)
    return {"pairs": pairs, "more": more}


def _agency_of(sources: Sources, record: bytes) -> Value:
    entry = sources.ledger.entry(record)
    return None if entry is None else author_view(sources.ledger.authority, entry.key)["agency"]


def _brief(sources: Sources, record: bytes) -> Value:
    for type_name, entry, document in sources.index.documents(sources.ledger, [record]):
        if type_name == "seizure" and document.retracted is None and not document_mark(document):
            return {
                "id": record.hex(),
                "short": short_id(sources.ledger, record),
                "author": author_view(sources.ledger.authority, entry.key),
                "fields": {name: value for name, value in document.fields().items() if name in _SHOWN},
            }
    return None
