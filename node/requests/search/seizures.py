"""Answers the requests that help to count each seizure only once. Marked ones take part only with a purpose."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Any, Final

from ledger.entries.rows import stretches
from ledger.records.handling import document_mark
from ledger.records.view import short_id
from ledger.search.disagreements import list_seized_items
from ledger.search.likeness import OTHER_EVENT, SeizureFacts, day_start_ms
from ledger.search.marked_records import record_marks
from ledger.search.query import Query
from ledger.search.sqlite.conditions import period_of
from node.api.calls.seizures import (
    MarkedReport,
    SameAnswer,
    SameRequest,
    SameSeizureRow,
    SeizureBrief,
    SeizureBriefsRequest,
    SeizureFactsAnswer,
    SeizureFactsRequest,
    SeizureQuestionsAnswer,
    SeizureQuestionsRequest,
)
from node.requests.core.rows import writer_row
from node.requests.core.sources import Handlers, Sources
from node.requests.search.same_event import list_same_seizures
from node.requests.search.search import agency_of

_FACTS_MAX: Final = 10_000  # in one answer, which is then about 1 MB
_DAY_MAX: Final = 3_000_000  # days since 1970: after the year 9999
_BRIEF_FIELDS: Final = ("seized_at", "region", "place", "vehicles", "items", "items_as_written")


def same(sources: Sources, request: SameRequest) -> SameAnswer:
    """Return the plain reports that an index of decrypted entries needs (`node/requests/sealed/joint_seizures.py`)."""
    rows = list_same_seizures(sources, request)["rows"]
    add_matches(sources, request, rows)
    answer = list_counted_facts(sources, request)
    return {**answer, "rows": [*{row["record"]: row for row in (*answer["rows"], *rows)}.values()]}


def add_matches(sources: Sources, request: SameRequest, rows: Sequence[SameSeizureRow]) -> None:
    """Say in each row whether the request's words select it, and add its items if they are wanted."""
    if not rows or not (request.words or request.with_items):
        return
    query, authors = sources.parse(request.words)
    if request.words:
        selection = replace(query, since_ms=None, until_ms=None, substances=())
        matching = set(sources.searched.select_seizures(query, authors))
        is_selective = selection.asks_content or authors is not None
        speaking = set(sources.searched.select_seizures(selection, authors)) if is_selective else None
        for row in rows:
            row["matches"], row["speaks"] = row["record"] in matching, speaking is None or row["record"] in speaking
    by_id = {row["record"]: row for row in rows}
    for _type, _entry, document in sources.index.documents(sources.ledger, by_id if request.with_items else ()):
        by_id[document.record]["items"] = list_seized_items(document, query.substances)


def load_counted_facts(sources: Sources, request: SameRequest) -> list[SeizureFacts]:
    """Return the facts of the counted seizures that the request's words select, on its days if it has any."""
    query, authors = sources.parse(request.words)
    first_ms, end_ms = period_of(query)
    days = sorted({day for day in request.days if abs(day) < _DAY_MAX})
    spans = [(day_start_ms(first), day_start_ms(first + count)) for first, count in stretches(days)]
    spans = [(max(first_ms, since_ms), min(end_ms, until_ms)) for since_ms, until_ms in spans]
    return sources.searched.counted_facts(query, authors, spans if request.days else [(first_ms, end_ms)])


def list_counted_facts(sources: Sources, request: SameRequest) -> SameAnswer:
    """Return "facts" for the request's days. Each marked report among them has a row, so that its reading is logged."""
    reports = load_counted_facts(sources, request) if request.days else []
    marked = sources.searched.list_marked_seizures(Query()) if reports else []
    agencies = {report.record: report.agency for report in reports}
    marks = record_marks(sources.ledger, sources.index, agencies.keys() & marked)
    rows: list[SameSeizureRow] = [
        {"record": record, "agency": agencies[record], "marked": mark, "same": []} for record, mark in marks.items()
    ]
    return {"rows": rows, "facts": [*map(_pack_facts, reports)]}


def _pack_facts(report: SeizureFacts) -> list[Any]:
    """Return the facts as a row of an answer, which can hold no floats."""
    amounts = [[substance, unit, repr(amount)] for substance, unit, amount in report.amounts]
    return [*report[:5], list(report.plates), amounts]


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
            rows += map(
                _pack_facts, sources.index.seizure_facts(query, limit, now_ms=sources.clock(), authors=other_authors)
            )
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
        open_pairs += sources.searched.alike(Query(), None, sources.searched.counted_elsewhere())
    pairs: list[list[SeizureBrief]] = []
    for pair in open_pairs:
        own_id, other_id = pair if agency_of(sources, pair[0]) == agency else pair[::-1]
        if agency_of(sources, own_id) != agency:
            continue
        own_brief, other_brief = (_load_brief(sources, record) for record in (own_id, other_id))
        if own_brief is not None and other_brief is not None:
            pairs.append([own_brief, other_brief])
    return {"pairs": pairs, "more": False, "rows": list_marked_reports(pairs)}


def list_marked_reports(pairs: Iterable[Sequence[SeizureBrief]]) -> list[MarkedReport]:
    """Return the "rows" of an answer that has these pairs."""
    return [{"id": brief["id"], "marked": brief["marked"]} for pair in pairs for brief in pair if "marked" in brief]


def _load_brief(sources: Sources, record: bytes) -> SeizureBrief | None:
    """Return the main facts of a seizure; None if it is none, is retracted, or the reader may not read it."""
    for type_name, entry, document in sources.index.documents(sources.ledger, [record]):
        mark = document_mark(document)
        if type_name == "seizure" and document.retracted is None and sources.access.allows(mark):
            brief: SeizureBrief = {
                "id": record.hex(),
                "short": short_id(sources.ledger, record),
                "author": writer_row(sources.ledger, entry.key, entry.id),
                "fields": {name: field for name, field in document.fields().items() if name in _BRIEF_FIELDS},
            }
            return {**brief, "marked": mark} if mark else brief
    return None


HANDLERS: Handlers = [
    SameRequest.answered_by(same),
    SeizureFactsRequest.answered_by(facts),
    SeizureBriefsRequest.answered_by(briefs),
    SeizureQuestionsRequest.answered_by(questions),
]
