"""Says which records are overdue. `hamkor due`, the first screens and the filter `status:overdue` all ask here."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final, NamedTuple

from ledger.entries.ledger import Ledger
from ledger.records.case_handover import CaseHandover
from ledger.records.exhibits import Receivers, custody
from ledger.records.field_values import time_ms
from ledger.records.workflow import compute_request_progress
from ledger.search.case_state import load_case_handover
from ledger.search.language.folding import fold
from ledger.search.marked_records import record_marks
from ledger.search.operations import step_operations
from ledger.search.query import Query
from protocol.entry import EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

TYPES_WITH_HIDDEN_DUTIES: Final = ("case", "evidence")  # see `OverdueRecord.is_public`


class OverdueRecord(NamedTuple):
    record: EntryId
    why: str  # "unanswered", "deadline", "not_taken" or "review"
    since_ms: int
    owed_by: tuple[str, ...] = ()  # the units, officers or agencies that must act
    is_public: bool = True  # the duty is known even if its record is marked (SPEC.md 12)


def list_overdue(ledger: Ledger, index: SearchIndex, now_ms: int, *, marked: bool = True) -> list[OverdueRecord]:
    """Return each overdue record once: the work first and then the reviews, each the longest overdue first.

    A record that is closed to searches is not among them. Without `marked`, a marked record is listed only for a public
    duty. Cost: O(requests, exhibits, open cases and due reviews).
    """
    reviews = index.due(now_ms)
    work = [*_list_requests(ledger, index, now_ms), *_list_cases(ledger, index, now_ms), *_list_exhibits(ledger, index)]
    if not marked:
        marks = record_marks(ledger, index, [overdue.record for overdue in work if not overdue.is_public])
        work = [overdue for overdue in work if overdue.is_public or not marks[overdue.record]]
    closed_ids, first = {due.record for due in reviews if due.closed}, dict[EntryId, OverdueRecord]()
    due_reviews = (OverdueRecord(due.record, "review", due.due_ms, (due.agency,)) for due in reviews)
    for overdue in (*sorted(work, key=lambda overdue: (overdue.since_ms, overdue.record)), *due_reviews):
        if overdue.record not in closed_ids:
            first.setdefault(overdue.record, overdue)
    return [*first.values()]


def with_overdue(ledger: Ledger, index: SearchIndex, query: Query, now_ms: int) -> Query:
    """Return a query that knows which records are overdue, if it asks for that status."""
    if not any("overdue" in alternatives.split(",") for alternatives in query.statuses):
        return query
    return replace(query, overdue=frozenset(overdue.record for overdue in list_overdue(ledger, index, now_ms)))


def _list_requests(ledger: Ledger, index: SearchIndex, now_ms: int) -> Iterator[OverdueRecord]:
    deadlines_ms = {row.record: row.due_ms for row in index.listed("rfi") if row.due_ms and row.due_ms < now_ms}
    for _type, _entry, request in [*index.documents(ledger, deadlines_ms)]:
        steps = step_operations(ledger, index.workflow_steps_of(request.record))
        units = compute_request_progress(request.fields(), steps, index.voices(ledger), request.agency)
        late_units = tuple(unit.unit for unit in units if unit.overdue(now_ms))
        yield OverdueRecord(request.record, "unanswered", deadlines_ms[request.record], late_units)


def _list_cases(ledger: Ledger, index: SearchIndex, now_ms: int) -> Iterator[OverdueRecord]:
    transferred_ids, listed = {*index.transferred_cases()}, index.listed("case")
    ids = [row.record for row in listed if "closed" not in row.status or row.record in transferred_ids]
    for _type, _entry, case in [*index.documents(ledger, ids)]:
        fields = case.fields()
        handover = load_case_handover(ledger, index, case) if case.record in transferred_ids else CaseHandover()
        for transfer in handover.transfers:
            if transfer.state == "waiting":
                yield OverdueRecord(case.record, "not_taken", transfer.step.time_ms, (transfer.to,))
        is_open = fields.get("status") not in ("closed", "suspended") and not handover.continued_by
        if is_open and (deadline_ms := time_ms(fields.get("deadline"))) is not None and deadline_ms < now_ms:
            lead = str(fields.get("lead_unit") or case.agency)
            yield OverdueRecord(case.record, "deadline", deadline_ms, (lead,), is_public=False)


def _list_exhibits(ledger: Ledger, index: SearchIndex) -> Iterator[OverdueRecord]:
    for exhibit in (row.record for row in index.listed("evidence") if "pending" in row.status):
        steps = step_operations(ledger, index.workflow_steps_of(exhibit))
        for handover in custody(steps, Receivers(ledger, index.voices(ledger), fold)):
            if handover.is_pending:
                taker = str(handover.give.fields.get("to"))
                yield OverdueRecord(exhibit, "not_taken", handover.give.time_ms, (taker,), is_public=False)
