"""Selects the records of one ledger for a query. It uses the searches of "find" and "stats", and their joins."""

from dataclasses import dataclass, field, replace

from ledger.entries.in_memory import InMemory
from ledger.search.analysed_values import SubjectMention
from ledger.search.marked_records import record_marks
from ledger.search.query import Query, wanted_authors
from node.api.calls.selection import SelectAnswer, SelectRequest
from node.requests.core.sources import Handlers, Sources
from node.requests.elsewhere import Elsewhere
from node.requests.readings.marked_search import Authors, Searched
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX
from protocol.schema import type_names


@dataclass(frozen=True, slots=True)
class _Selected:
    """The ids of the selected records. `alike` and `closed` are as in `SelectAnswer`."""

    ids: list[EntryId] = field(default_factory=list)
    alike: set[EntryId] = field(default_factory=set)
    closed: int = 0


def select(sources: Sources, request: SelectRequest) -> SelectAnswer:
    """Return the selected records as "plain_ids". If they are decrypted ones, the merge moves them to "sealed_ids"."""
    ledger, index = sources.ledger, sources.index
    query = replace(sources.parse(request.words)[0], earlier=False)
    if isinstance(ledger, InMemory):
        selected = _select(sources, sources.searched, request, query)
        # A search also finds void records, and sealed steps whose records are in another ledger.
        selected = replace(
            selected, ids=[entry.id for _type, entry, _document in index.documents(ledger, selected.ids)]
        )
    elif request.only_added:
        selected = _select_through_sealed(sources, request, query)
    else:
        selected = _select(sources, sources.searched, request, query)
    mentions: list[SubjectMention] = []
    if request.mentions_of:
        mentions = sources.searched.mentions(request.mentions_of, {*selected.ids} - selected.alike)
        mentions = _without_replaced_alerts(sources, mentions)
        selected = _Selected([*{mention.record for mention in mentions if mention.is_marked}], closed=selected.closed)
    marks = record_marks(ledger, index, selected.ids) if sources.access.count_marked(index.marked())["searched"] else {}
    alike_ids: list[bytes] = [record for record in selected.ids if record in selected.alike]
    answer: SelectAnswer = {
        "plain_ids": [*selected.ids],
        "sealed_ids": [],
        "alike_ids": alike_ids,
        "rows": [{"id": record.hex(), "marked": mark} for record, mark in marks.items() if mark],
        "closed": selected.closed,
        **sources.access.count_marked(_count_searchable_marked(sources, request, query)),
    }
    if request.mentions_of:
        counted_as, is_sealed = sources.searched.counted_as(), isinstance(ledger, InMemory)
        answer["mentions"] = [
            [
                key,
                text,
                born,
                counted_as.get(record, record),
                type_name == "seizure",
                agency,
                at_ms,
                is_sealed,
            ]
            for record, key, text, born, type_name, agency, at_ms, _is_marked in mentions
        ]
    return answer


def _count_searchable_marked(sources: Sources, request: SelectRequest, query: Query) -> int:
    """Return of how many marked records the content decides whether they are selected."""
    if request.counted:
        return sources.index.marked("seizure")
    has_period = query.since_ms is not None or query.until_ms is not None
    # Without a purpose, a period selects marked records by when they were written. They are listed, without content.
    if not (query.asks_content or request.mentions_of or (has_period and request.only_added)):
        return 0
    named_types = [name for name in type_names() if name.startswith(tuple(query.types))]
    return sum(map(sources.index.marked, named_types)) if named_types else sources.index.marked()


def _without_replaced_alerts(sources: Sources, mentions: list[SubjectMention]) -> list[SubjectMention]:
    """An update names all that stays wanted, and what it has taken out connects nobody."""
    alert_ids = sorted({mention.record for mention in mentions if mention.type == "alert"})
    states = sources.current_states().with_entries(alert_ids)
    replaced_ids = {state.id for _entry, state in states if state.cause == "replaced"}
    return [mention for mention in mentions if mention.record not in replaced_ids]


def _select_through_sealed(sources: Sources, request: SelectRequest, query: Query) -> _Selected:
    """Return the plain records that only a sealed step or a sealed report of their seizure selects."""
    outside = sources.searched.outside
    if not (outside.steps or outside.selected):
        return _Selected()
    joined = _select(sources, sources.searched, request, query)
    alone = _select(sources, sources.searched.bind(sources.access, Elsewhere()), request, query)
    own_ids = set(alone.ids)
    return _Selected([record for record in joined.ids if record not in own_ids], closed=joined.closed - alone.closed)


def _select(sources: Sources, searched: Searched, request: SelectRequest, query: Query) -> _Selected:
    index, authors = sources.index, wanted_authors(query, sources.ledger.authority)
    if request.counted:
        return _Selected(searched.select_seizures(query, authors), closed=sources.reviews.closed_to_figures(query))
    closed = set(index.closed(query, now_ms=sources.clock(), authors=authors))
    if not request.words.strip():
        return _Selected([record for record in index.newest_ids(SEQ_MAX) if record not in closed], closed=len(closed))
    return _select_matches(sources, searched, query, authors, closed, only_matches=request.only_matches)


def _select_matches(
    sources: Sources, searched: Searched, query: Query, authors: Authors, closed: set[EntryId], *, only_matches: bool
) -> _Selected:
    """Return the matches of a search, followed by the reports that count in place of matching ones."""
    kinds = searched.match_kinds(query, authors)
    ids_by_number = sources.index.ids_of(kinds)
    matches = {ids_by_number[number]: kind for number, kind in kinds.items() if number in ids_by_number}
    # Statistics judge the period report by report, and the type is the same for all reports.
    may_join = (query.asks_content or authors is not None) and not only_matches
    seizures = searched.select_seizures(query, authors) if may_join else []
    unmatched = [record for record in seizures if record not in matches and record not in closed]
    states = sources.current_states().with_entries(unmatched)
    counting = [state for _entry, state in states if state.counted_as is None]
    joined = [state.id for state in counting if state.cause != "unreviewed"]
    alike = {record for record, kind in matches.items() if kind.is_alike}.difference(seizures)
    return _Selected([*matches, *joined], alike, len(closed) + len(counting) - len(joined))


HANDLERS: Handlers = [SelectRequest.answered_by(select)]
