"""Builds the rows of the records that a search, or a comparison with the wanted list, has found."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from keys.errors import DamagedError
from ledger.records.view import summary
from ledger.search.language.person_comparison import Sameness
from ledger.search.operations import step_operations
from ledger.search.record_persons import find_person
from node.api.calls.rows import REMARK_STEPS
from node.requests.alerts.stops import list_stops
from node.requests.core.alert_chain import validity_of
from node.requests.core.rows import document_state, entry_row, header_row
from node.requests.records.caveats import add_caveats
from node.requests.records.named_step import describe_named_step
from node.requests.records.record import marked_views
from node.requests.search.brief_matches import BriefMatches
from protocol import list_limits
from protocol.schema import statement_steps

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping, Sequence

    from ledger.records.document import Document
    from ledger.records.state import RecordState
    from ledger.search.best_fit import PartialMatch
    from ledger.search.current import CurrentStates
    from ledger.search.index import Hit
    from ledger.search.language.person_comparison import PersonDescription
    from node.api.calls.search import SearchMatch
    from node.requests.core.sources import Sources
    from protocol.entry import Entry, EntryId

    _Preloaded = tuple[Entry, RecordState]

_BATCH_RECORDS: Final = 1000  # whose states are in memory at once


class MatchRows:
    """Builds the rows of one answer. Entries and states cost half as much when many are read at once."""

    def __init__(self, sources: Sources, *, with_links: bool, brief_fields: Sequence[str] = ()) -> None:
        self._sources, self._with_links = sources, with_links
        self.states = sources.current_states()
        self._brief_rows = BriefMatches(self.states, brief_fields) if brief_fields else None
        self._kept: dict[bytes, _Preloaded] = {}
        self.unreadable = 0  # the hits that have no row, because their entries are damaged

    def build(
        self,
        hits: list[Hit],
        fits: Mapping[EntryId, PartialMatch] | None = None,
        person: PersonDescription | None = None,
    ) -> list[SearchMatch]:
        """Return the rows of these hits. `fits` has the partial ones, and `person` is the query's, if it is one."""
        brief_rows, rows = self._brief_rows, []
        for hit, preloaded in self._with_records(hits):
            try:
                row = brief_rows.row_of(hit, *preloaded) if brief_rows and preloaded else None
                row = row or _match_row(self._sources, self.states, hit, preloaded, with_links=self._with_links)
            except DamagedError:
                self.unreadable += 1
                continue
            if row is not None:
                _add_how_it_matches(row, hit, fits.get(hit.id) if fits else None, None if brief_rows else person)
                rows.append(row)
        return rows

    def read_documents(self, records: Iterable[bytes]) -> Iterator[Document]:
        """Yield the documents that `SearchIndex.documents` would, and keep the first ones for `build`."""
        ids = [*records]
        self._kept |= self._read(ids[: max(0, _BATCH_RECORDS - len(self._kept))])
        for record in ids:
            if record in self._kept and (document := self._kept[record][1].document) is not None:
                yield document
            elif (stored := self._sources.index.document(self._sources.ledger, record)) is not None:
                yield stored[1]

    def _with_records(self, hits: list[Hit]) -> Iterator[tuple[Hit, _Preloaded | None]]:
        """Yield each hit with its record's entry and state."""
        for start in range(0, len(hits), _BATCH_RECORDS):
            batch = hits[start : start + _BATCH_RECORDS]
            states = self._kept | self._read([hit.id for hit in batch if hit.id not in self._kept])
            yield from ((hit, states.get(hit.id)) for hit in batch)

    def _read(self, records: Iterable[bytes]) -> dict[bytes, _Preloaded]:
        try:
            return {state.id: (entry, state) for entry, state in self.states.with_entries(records)}
        except DamagedError:  # they are then read one by one, and the damaged ones are counted
            return {}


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
