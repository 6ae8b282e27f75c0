"""Answers requests that search or list records."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Final, cast

from keys.errors import DamagedError
from ledger.entries.in_memory import InMemory
from ledger.records.causes import alert_is_in_force
from ledger.records.imported import edition_of_step
from ledger.records.view import short_id, summary
from ledger.search.alert_chain import AlertChains
from ledger.search.alert_outline import earlier_alerts
from ledger.search.best_fit import find_partial_matches
from ledger.search.index import SHORT_BACKLOG
from ledger.search.language.person_comparison import Sameness
from ledger.search.operations import step_operations
from ledger.search.query import parse_query, wanted_authors
from ledger.search.record_persons import find_person
from node.api.calls.records import ConflictsRequest
from node.api.calls.rows import REMARK_STEPS
from node.api.calls.search import FindRequest
from node.api.calls.seizures import StatsRequest
from node.requests.alerts.passing_updates import find_without_passing_updates
from node.requests.alerts.stops import list_stops
from node.requests.alerts.wanted import list_candidate_alerts, select_wanted_records, select_wanting_alerts
from node.requests.core.alert_chain import list_rival_updates, validity_of
from node.requests.core.rows import author_row, document_state, entry_row, header_row
from node.requests.core.sources import Handlers
from node.requests.records.caveats import add_caveats, add_replaced
from node.requests.records.named_step import describe_named_step
from node.requests.records.record import marked_views
from node.requests.search.brief_matches import BriefMatches
from protocol import list_limits
from protocol.limits import SEQ_MAX
from protocol.schema import statement_steps
lazy from node.requests.search.seized_items import describe_items

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from ledger.records.document import Document
    from ledger.records.state import RecordState
    from ledger.search.best_fit import PartialMatch
    from ledger.search.current import CurrentStates
    from ledger.search.index import Hit
    from ledger.search.language.person_comparison import PersonDescription
    from ledger.search.query import Query
    from node.api.calls.records import ConflictRow
    from node.api.calls.search import FindAnswer, SearchMatch
    from node.api.calls.seizures import StatsAnswer
    from node.requests.core.sources import Sources
    from protocol.entry import Entry, EntryId

    _Preloaded = tuple[Entry, RecordState]

_BATCH_RECORDS: Final = 1000  # whose states are in memory at once


def find(sources: Sources, request: FindRequest) -> FindAnswer:
    """Return the records that match a query, newest first, followed by any partial matches that were asked for."""
    query, authors = parse_search(sources, request)
    if request.is_wanted_list:
        return _find_wanted(sources, request, query)
    progress = sources.index.progress(sources.ledger)  # first, so that what arrives meanwhile is repeated, not missed
    cursor = progress.cursor
    after = request.after if request.after is not None and -1 <= request.after <= SEQ_MAX else -1
    if request.alerts_after is not None:
        cursor = min(cursor, after + 1 + SHORT_BACKLOG)
        query = replace(query, before=cursor)
    search = partial(sources.searched.find, authors=authors, after=after)
    current_states = sources.current_states(marked=query.marked)
    preloader = _Preloader(sources, current_states)
    read_hits = partial(search, query, read=preloader.read_documents)
    hits, replaced_updates = find_without_passing_updates(sources.index, read_hits, request)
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
    room, in_force = request.limit - len(hits), partial(_find_alerts_in_force, current_states, search)
    has_room = request.partly and room > 0 and not replaced_updates
    fits = find_partial_matches(request.words, query, hits, room + 1, search, in_force) if has_room else []
    for fit in fits[:room]:
        hits.append(fit.hit)
        partial_fits[fit.hit.id] = fit
    rows, unreadable = _build_match_rows(
        sources, request, query, current_states, preloader.with_records(hits), partial_fits
    )
    for row in rows if replaced_updates else ():
        if row["id"] in replaced_updates:
            row["replaced_updates"] = replaced_updates[row["id"]]
    answer: FindAnswer = {
        "format": 1,
        "hits": rows,
        "not_heard": sources.absent(),
        "cursor": cursor,
        "unreadable": unreadable,
        "sealed": cursor < sources.ledger.arrival() or bool(sources.index.sealed(0, 1)),
        "marked_left_out": sources.searched.left_out(query),
        "searched": sources.searched.looked_into(query),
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


def _find_wanted(sources: Sources, request: FindRequest, query: Query) -> FindAnswer:
    """Answer a comparison with the wanted list. Only the records that match are shown, and so logged as read."""
    cursor, marked_ids = sources.index.cursor(), {*sources.index.marked_alerts(sources.clock())}
    states = sources.current_states(marked=query.marked)
    if request.only_sealed and not isinstance(sources.ledger, InMemory):
        hits, marked_ids = [], set()
    elif request.among:
        hits = select_wanted_records(states, request, has_purpose=query.marked)
    else:
        hits = list_candidate_alerts(sources, request, query, marked_ids)
    preloaded = _Preloader(sources, states).with_records(hits)
    rows, unreadable = _build_match_rows(sources, request, query, states, preloaded, {})
    rows = [row for row in rows if query.marked or not row["marked"]]
    if not request.among:
        rows = select_wanting_alerts(rows, request)
    searched_count = len(request.among or marked_ids)
    return {
        "format": 1,
        "hits": rows,
        "total": len(rows),
        "not_heard": sources.absent(),
        "cursor": cursor,
        "unreadable": unreadable,
        "sealed": cursor < sources.ledger.arrival() or bool(sources.index.sealed(0, 1)),
        "marked_left_out": 0 if query.marked else len(marked_ids),
        "searched": searched_count if query.marked and not request.is_recognition else 0,
        "closed": sources.reviews.closed(("alert",)),
    }


def _build_match_rows(
    sources: Sources,
    request: FindRequest,
    query: Query,
    current_states: CurrentStates,
    hits: Iterable[tuple[Hit, _Preloaded | None]],
    partial_fits: dict[EntryId, PartialMatch],
) -> tuple[list[SearchMatch], int]:
    """Return the rows for these hits, and how many hits have none because their entries are damaged."""
    brief_rows = BriefMatches(current_states, request.brief_fields) if request.brief_fields else None
    rows: list[SearchMatch] = []
    unreadable = 0
    for hit, preloaded in hits:
        try:
            row = brief_rows.row_of(hit, *preloaded) if brief_rows and preloaded else None
            row = row or _match_row(sources, current_states, hit, preloaded, with_links=request.links)
        except DamagedError:
            unreadable += 1
            continue
        if row is None:
            continue
        _add_how_it_matches(row, hit, partial_fits.get(hit.id), None if brief_rows else query.person)
        rows.append(row)
    return rows, unreadable


def _add_how_it_matches(row: SearchMatch, hit: Hit, fit: PartialMatch | None, person: PersonDescription | None) -> None:
    if hit.step_arrival:
        row["step_arrival"] = hit.step_arrival
    if fit is not None:
        row.update({"fits": list(fit.words), "fit": fit.weight, "weak": fit.weak})
        if fit.is_near_alert:
            row["near_alert"] = True
        if fit.is_fallback:
            row["fallback"] = True
    if person is not None and (hit.alike or fit is not None):
        _add_comparison(row, person)


def _add_comparison(row: SearchMatch, person: PersonDescription) -> None:
    """Say how a record that lacks some typed word compares with the person, unless only the spelling differs."""
    verdict = find_person(person, [entry["fields"] for entry in (row, *row.get("remarks", ()))])
    if verdict.doubt:
        row["comparison"] = verdict.doubt
    elif verdict.sameness == Sameness.SAME and verdict.is_spelt_alike and row.get("alike"):
        row["comparison"] = "same"


def parse_search(sources: Sources, request: FindRequest) -> tuple[Query, frozenset[bytes] | None]:
    """Return the query of a search, and the keys to which it is limited, if any."""
    query, authors = _parse_words(sources, request)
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


def _parse_words(sources: Sources, request: FindRequest | StatsRequest) -> tuple[Query, frozenset[bytes] | None]:
    """Return the query, and the keys to which it is limited, if any. It covers marked records only with a purpose."""
    query = parse_query(request.words, sources.clock())
    if not request.why:
        query = replace(query, marked=False)
    return query, wanted_authors(query, sources.ledger.authority)


class _Preloader:
    """Reads the entries and states of the records of one answer, which cost half as much when many are read at once."""

    def __init__(self, sources: Sources, current_states: CurrentStates) -> None:
        self._sources = sources
        self._current_states = current_states
        self._kept: dict[bytes, _Preloaded] = {}

    def read_documents(self, records: Iterable[bytes]) -> Iterator[Document]:
        """Yield the documents that `SearchIndex.documents` would, and keep the first ones for `with_records`."""
        ids = [*records]
        self._kept |= self._read(ids[: max(0, _BATCH_RECORDS - len(self._kept))])
        for record in ids:
            if record in self._kept and (document := self._kept[record][1].document) is not None:
                yield document
            elif (stored := self._sources.index.document(self._sources.ledger, record)) is not None:
                yield stored[1]

    def with_records(self, hits: list[Hit]) -> Iterator[tuple[Hit, _Preloaded | None]]:
        """Yield each hit with its record's entry and state."""
        for start in range(0, len(hits), _BATCH_RECORDS):
            batch = hits[start : start + _BATCH_RECORDS]
            states = self._kept | self._read([hit.id for hit in batch if hit.id not in self._kept])
            yield from ((hit, states.get(hit.id)) for hit in batch)

    def _read(self, records: Iterable[bytes]) -> dict[bytes, _Preloaded]:
        try:
            return {state.id: (entry, state) for entry, state in self._current_states.with_entries(records)}
        except DamagedError:  # they are then read one by one, and the damaged ones are counted
            return {}


def _match_row(
    sources: Sources,
    current_states: CurrentStates,
    hit: Hit,
    preloaded: _Preloaded | None,
    *,
    with_links: bool,
) -> SearchMatch | None:
    """Return the row of a match, or None if its entry is not here."""
    stored, current = None, None
    if preloaded is not None and (document := preloaded[1].document) is not None:
        stored, current = (preloaded[0], document), preloaded[1]
    stored = stored or sources.index.document(sources.ledger, hit.id)
    matched = [step_id.hex() for step_id in hit.matched]
    row: SearchMatch
    if stored is None:
        entry = sources.ledger.entry(hit.id)
        if entry is None:
            return None
        view = marked_views(sources, [entry])[0]
        row = {**view, "arrival": hit.arrival, "matched": matched, "summary": summary(view["fields"])}
        is_lone_statement = (row["kind"], row["status"]) == ("step", "ok") and row["type"] in statement_steps()
        if is_lone_statement and describe_named_step(sources.ledger, sources.index, entry, None)["is_withdrawn"]:
            row["only_in"] = "earlier"
    else:
        entry, document = stored
        view = header_row(sources.ledger, entry, current.type) if current else entry_row(sources.ledger, entry)
        current = current or current_states.of_document(view["type"], document)
        state = document_state(sources.ledger, document, current.fields)
        row = {
            **view,
            "arrival": hit.arrival,
            "matched": matched,
            "fields": state["fields"],
            "conflicts": state["conflicts"],
            "tags": state["tags"],
            "retracted": state["retracted"],
            "summary": state["summary"],
            "marked": state["marked"],
            "proposals": len(document.proposals),
            **validity_of(current_states, current),
        }
        if current.counted_as is not None:
            row["counted_as"] = current.counted_as.hex()
        if view["type"] == "alert" and (stops := list_stops(current_states, document)):
            row["stops"] = stops
        if hit.is_earlier:
            row["only_in"] = _locate_words(hit, document)
        if with_links:
            row["links"] = state["links"]
        _add_remarks(sources, row, sources.index.steps_of(hit.id) if view["type"] in ("rfi", "alert") else hit.matched)
        add_caveats(sources.ledger, sources.index, view["type"], document, row.get("remarks", ()))
    if hit.alike:
        row["alike"] = True
    return row


def _locate_words(hit: Hit, document: Document) -> str:
    """Return where a record has the words of a search, if its present fields do not: see `SearchMatch.only_in`."""
    matching_ids = set(hit.matched or [hit.id])
    if any(version.op in matching_ids for versions in document.conflicts().values() for version in versions):
        return "conflict"
    return "earlier" if matching_ids.isdisjoint(document.proposals) else "proposal"


def _add_remarks(sources: Sources, row: SearchMatch, step_ids: Iterable[EntryId]) -> None:
    """Add to a row the latest replies and comments among these steps, and how many more there are."""
    remarks = [op for op in step_operations(sources.ledger, step_ids) if op.step in REMARK_STEPS and op.fields]
    latest = [
        sources.ledger.entry(op.id)
        for op in sorted(remarks, key=lambda op: (op.time_ms, op.id))[-list_limits.REMARKS :]
    ]
    views = [entry_row(sources.ledger, entry) for entry in latest if entry is not None]
    if views:
        row["remarks"] = views
        row["remarks_more"] = len(remarks) - len(views)


def stats(sources: Sources, request: StatsRequest) -> StatsAnswer:
    query, authors = _parse_words(sources, request)
    figures = sources.searched.stats(query, request.by, authors, twins=request.twins, also_by=request.also_by)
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
