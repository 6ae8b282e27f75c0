"""Answers requests that search or list records."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, cast

from ledger.records.causes import alert_is_in_force
from ledger.records.imported import edition_of_step
from ledger.records.view import short_id
from ledger.search.alert_chain import AlertChains
from ledger.search.alert_outline import earlier_alerts
from ledger.search.best_fit import find_partial_matches
from ledger.search.index import SHORT_BACKLOG
from ledger.search.operations import step_operations
from ledger.search.query import parse_query
from node.api.calls.records import ConflictsRequest
from node.api.calls.search import FindRequest
from node.api.calls.seizures import StatsRequest
from node.requests.alerts.passing_updates import find_without_passing_updates
from node.requests.core.alert_chain import list_rival_updates
from node.requests.core.rows import author_row, document_state
from node.requests.core.sources import Handlers
from node.requests.records.caveats import add_replaced
from node.requests.search.match_rows import MatchRows
from protocol.limits import SEQ_MAX
lazy from node.requests.search.seized_items import describe_items

if TYPE_CHECKING:
    from collections.abc import Callable

    from ledger.search.best_fit import PartialMatch
    from ledger.search.current import CurrentStates
    from ledger.search.index import Hit
    from ledger.search.query import Query
    from node.api.calls.records import ConflictRow
    from node.api.calls.search import FindAnswer
    from node.api.calls.seizures import StatsAnswer
    from node.requests.core.sources import Sources
    from protocol.entry import EntryId


def find(sources: Sources, request: FindRequest) -> FindAnswer:
    """Return the records that match a query, newest first, followed by any partial matches that were asked for."""
    query, authors = parse_search(sources, request)
    progress = sources.index.progress(sources.ledger)  # first, so that what arrives meanwhile is repeated, not missed
    cursor = progress.cursor
    after = request.after if request.after is not None and -1 <= request.after <= SEQ_MAX else -1
    if request.alerts_after is not None:
        cursor = min(cursor, after + 1 + SHORT_BACKLOG)
        query = replace(query, before=cursor)
    search = partial(sources.searched.find, authors=authors, after=after)
    match_rows = MatchRows(sources, with_links=request.links, brief_fields=request.brief_fields)
    read_hits = partial(search, query, read=match_rows.read_documents)
    hits, replaced_updates = find_without_passing_updates(sources, read_hits, request)
    is_full = len(hits) == request.limit or bool(replaced_updates)
    total = len(sources.searched.match_kinds(query, authors, after)) if is_full and request.total else len(hits)
    if after >= 0:
        hits += _newly_ended_alerts(sources, query, authors, after, {hit.id for hit in hits})
    if request.alerts_after is not None:
        hits[:0] = _find_early_alerts(
            sources, query, authors, range(max(cursor, request.alerts_after + 1), progress.skimmed)
        )
    left_out_ids = _select_further_list_rows(sources, hits, request.list_rows_max)
    hits = [hit for hit in hits if hit.id not in left_out_ids]
    partial_fits: dict[EntryId, PartialMatch] = {}
    room, in_force = request.limit - len(hits), partial(_find_alerts_in_force, match_rows.states, search)
    has_room = request.partly and room > 0 and not replaced_updates
    fits = find_partial_matches(request.words, query, hits, room + 1, search, in_force) if has_room else []
    for fit in fits[:room]:
        hits.append(fit.hit)
        partial_fits[fit.hit.id] = fit
    rows = match_rows.build(hits, partial_fits, query.person)
    for row in rows if replaced_updates else ():
        if row["id"] in replaced_updates:
            row["replaced_updates"] = replaced_updates[row["id"]]
    answer: FindAnswer = {
        "format": 1,
        "hits": rows,
        "not_heard": sources.absent(),
        "cursor": cursor,
        "unreadable": match_rows.unreadable,
        "sealed": cursor < sources.ledger.arrival() or bool(sources.index.sealed(0, 1)),
        **sources.searched.count_marked(query),
        "closed": sources.reviews.closed(("alert",) if query.unexpired_alerts else query.types),
    }
    if request.alerts_after is not None:
        is_same_index = sources.index.progress(sources.ledger).file == progress.file
        answer["cursor"], answer["alerts_cursor"] = (cursor, progress.skimmed) if is_same_index else (0, 0)
    if request.total:
        answer["total"] = total
    if request.list_rows_max is not None:
        answer["list_rows_left_out"] = len(left_out_ids)
    if fits and len(fits) > room:
        answer["more_partial"] = True
    return answer


def _select_further_list_rows(sources: Sources, hits: list[Hit], rows_max: int | None) -> set[EntryId]:
    """Return the matches beyond `rows_max` that are rows of imported wanted lists, and surely in force."""
    if rows_max is None or len(hits) <= rows_max:
        return set()
    lists = sources.index.lists_in_force(sources.clock())
    ids = {record.id for _name, records in lists for record in records} - sources.searched.outside.followed
    return {*[hit.id for hit in hits if hit.id in ids][max(0, rows_max) :]}


def parse_search(sources: Sources, request: FindRequest) -> tuple[Query, frozenset[bytes] | None]:
    """Return the query of a search, and the keys to which it is limited, if any."""
    query, authors = sources.parse(request.words)
    return _with_options(query, request, sources.clock()), authors


def _with_options(query: Query, request: FindRequest, now_ms: int) -> Query:
    """Return a query with what its request says beside the words."""
    query = replace(query, earlier=request.earlier, is_name=request.is_name, unexpired_alerts=request.unexpired_alerts)
    # A watch has no partial matches, among which a search lists the alerts that possibly name its person.
    query = replace(query, with_doubtful=request.alerts_after is not None)
    if request.of_records or request.any_words:
        query = replace(query, person=None)
    if request.of_records:
        query = replace(query, exact=" OR ".join(f'"{record.hex()}"' for record in request.of_records), coarse="")
    if others := [parse_query(words, now_ms) for words in request.any_words]:
        coarse = " OR ".join(f"({other.coarse or other.exact})" for other in others if other.exact)
        query = replace(query, exact=" OR ".join(f"({other.exact})" for other in others if other.exact), coarse=coarse)
    return replace(query, counted_seizures=request.counted_seizures)


def _find_early_alerts(sources: Sources, query: Query, authors: frozenset[bytes] | None, arrivals: range) -> list[Hit]:
    """Return the unexpired alerts that match by an entry with one of these arrivals, or that such an entry ends."""
    if not arrivals:
        return []
    query, after = (
        replace(query, unexpired_alerts=True, with_ended_alerts=True, before=arrivals.stop),
        arrivals.start - 1,
    )
    hits = sources.searched.find(query, SEQ_MAX, authors, after)
    return hits + _newly_ended_alerts(sources, query, authors, after, {hit.id for hit in hits})


def _find_alerts_in_force(states: CurrentStates, search: Callable[[Query, int], list[Hit]], query: Query) -> list[Hit]:
    """Return the alerts that match a query by their present words, and have not ended."""
    hits = search(replace(query, unexpired_alerts=True, earlier=False), SEQ_MAX)
    alerts = [state for _entry, state in states.with_entries(hit.id for hit in hits)]
    in_force = {alert.id for alert in alerts if alert_is_in_force(alert.fields.get("kind"), alert.cause)}
    return [hit for hit in hits if hit.id in in_force]


def _newly_ended_alerts(
    sources: Sources, query: Query, authors: frozenset[bytes] | None, after: int, listed_ids: set[EntryId]
) -> list[Hit]:
    """Return the matching alerts that were cancelled or updated after an arrival, except those in `listed_ids`.

    A cancellation need not repeat the words of its alert, such as the number plate, so it may not match by itself.
    """
    if query.types and not "alert".startswith(tuple(query.types)):
        return []
    new_alerts = sources.index.older_records(
        after + 1, SEQ_MAX if query.before is None else query.before, ["alert"], SEQ_MAX
    )
    new_ids = [alert.record for alert in new_alerts if alert.record not in listed_ids]
    ending_ids = {alert.record for alert in sources.documents(new_ids) if earlier_alerts(alert)}
    hits = (
        sources.searched.find(replace(query, types=("alert",), before=None), SEQ_MAX, authors, -1) if ending_ids else []
    )
    unlisted_ids = [hit.id for hit in hits if hit.id not in listed_ids]
    chains = AlertChains(sources.ledger, sources.index)
    ended_ids = {
        alert.record
        for alert in sources.documents(unlisted_ids)
        if any(later.alert.record in ending_ids for later in chains.follow(alert.record, alert.agency))
    }
    return [replace(hit, matched=()) for hit in hits if hit.id in ended_ids]


def stats(sources: Sources, request: StatsRequest) -> StatsAnswer:
    query, authors = sources.parse(request.words)
    figures = sources.searched.stats(
        query, request.by, authors, twins=request.twins, also_by=request.also_by, fields=request.values_of or ()
    )
    closed = sources.reviews.closed_to_figures(query)
    answer = cast("StatsAnswer", {**figures, "closed": closed, "not_heard": sources.absent()})
    if request.values_of is not None:
        answer["items"], answer["own_fields"] = describe_items(sources, query, authors, request.values_of)
    return answer


def conflicts(sources: Sources, request: ConflictsRequest) -> list[ConflictRow]:
    unsettled = sources.index.listed(unsettled=True)
    rivals = list_rival_updates(sources.ledger, sources.index, sources.clock())
    types = {**dict.fromkeys(rivals, "alert"), **{listed.record: listed.type for listed in unsettled}}
    matching = [record for record in types if record.hex().startswith(request.prefix or "")]
    rows: list[ConflictRow] = []
    for record in matching:
        stored = sources.index.document(sources.ledger, record)
        if stored is None:
            continue
        _entry, document = stored
        state = document_state(sources.ledger, document)
        add_replaced(sources.ledger, sources.index, document, state["proposals"])
        for proposal in state["proposals"]:
            for step in step_operations(sources.ledger, [cast("EntryId", bytes.fromhex(proposal["op"]))]):
                if found := edition_of_step(step.step, step.fields):
                    proposal["edition"] = found.edition
        rows.append(
            {
                "id": record.hex(),
                "short": short_id(sources.ledger, record),
                "type": types[record],
                "agency": document.agency,
                "summary": state["summary"],
                "conflicts": state["conflicts"],
                "element_conflicts": state["element_conflicts"],
                "proposals": state["proposals"],
                "marked": state["marked"],
            }
        )
        if record in rivals:
            rows[-1]["rivals"] = rivals[record]
    return rows


def agency_of(sources: Sources, record: bytes) -> str:
    """Return the agency of a record's author, or "" if the record is not here or its author is not certified."""
    entry = sources.ledger.entry(record)
    return "" if entry is None else author_row(sources.ledger.authority, entry.key)["agency"]


HANDLERS: Handlers = [
    FindRequest.answered_by(find),
    StatsRequest.answered_by(stats),
    ConflictsRequest.answered_by(conflicts),
]
