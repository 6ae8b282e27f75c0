"""Sorts and counts the matches of a search by what the index knows of them. No record is read for it."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from operator import itemgetter

from ledger.search.index import Hit, MatchFacts
from ledger.search.marked_records import record_marks
from ledger.search.query import parse_query, wanted_authors
from node.api.arguments import COUNTED_MAX, LIMIT_MAX
from node.api.calls.match_table import MatchTableAnswer, MatchTableRequest, SortedMatch
from node.requests.views.sources import Sources
from protocol.zone import local


def match_table(sources: Sources, request: MatchTableRequest) -> MatchTableAnswer:
    query = replace(parse_query(request.words, sources.clock()), marked=bool(request.why))
    authors = wanted_authors(query, sources.ledger.authority)
    hits = sources.searched.find(query, COUNTED_MAX, authors, -1, named_max=LIMIT_MAX)
    facts = sources.index.match_facts(hits, query)
    matches = [_place(hit, facts[hit.id], request.order) for hit in hits if hit.id in facts]
    marked = [record for record, row in facts.items() if row.is_marked] if query.marked else []
    marks = record_marks(sources.ledger, sources.index, marked)
    return {
        "matches": first_matches(matches, request),
        "total": len(matches),
        "is_cut": len(hits) >= COUNTED_MAX,
        "counts": _count_values([*facts.values()]),
        "rows": [{"id": record.hex(), "marked": marks[record]} for record in marked],
        "searched": sources.searched.looked_into(query),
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


def _place(hit: Hit, facts: MatchFacts, order: str) -> SortedMatch:
    keys: dict[str, int | str] = {
        "date": facts.at_ms,
        "amount": facts.mass_mg,
        "type": facts.type,
        "region": facts.region,
        "unit": facts.unit,
    }
    rank = 3 if facts.is_retracted else 2 if hit.is_earlier else int(hit.alike)
    return {"id": hit.id.hex(), "rank": rank, "key": keys[order], "at_ms": facts.at_ms}


def _count_values(rows: Sequence[MatchFacts]) -> dict[str, dict[str, int]]:
    values: dict[str, Iterable[str]] = {
        "type": (row.type for row in rows),
        "month": (local(row.at_ms).isoformat()[:7] for row in rows),
        "substance": (substance for row in rows for substance in row.substances),
        "region": (row.region for row in rows),
        "unit": (row.unit for row in rows),
    }
    return {name: dict(Counter(filter(None, texts))) for name, texts in values.items()}
