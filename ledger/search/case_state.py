"""Loads what `ledger/records/case_handover.py` needs from a ledger and its index."""

from dataclasses import replace
from functools import partial
from typing import Final

from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.records.case_handover import PASSING_CAUSES, CaseHandover, compute_case_handover, find_continued_case
from ledger.records.case_words import CASE_HANDOVER_STEPS, CONTINUES, HANDED_OVER
from ledger.records.document import Document
from ledger.search.operations import entry_at, find_cause_of_absence, list_uncounted, step_operations
from ledger.search.query import Query
from protocol.entry import EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

_AFFECTED_STATUSES: Final = frozenset({"open", "suspended", HANDED_OVER})


def load_case_handover(ledger: Ledger, index: SearchIndex, case: Document) -> CaseHandover:
    """Return where the handover of a case stands. One that was never transferred costs one query."""
    step_ids = index.steps_named(case.record, CASE_HANDOVER_STEPS)
    if not step_ids:
        return CaseHandover()
    steps = step_operations(ledger, step_ids)
    counted_ids = {step.id for step in steps}
    uncounted = list_uncounted(ledger, (step_id for step_id in step_ids if step_id not in counted_ids))
    find_cause, find_successors = (
        partial(_find_cause, ledger, index),
        partial(_find_successors, ledger, index, case.record),
    )
    return compute_case_handover(case, steps, index.voices(ledger), find_cause, uncounted, find_successors)


def _find_successors(ledger: Ledger, index: SearchIndex, first_id: EntryId, middle_id: EntryId) -> list[EntryId]:
    """Return the first standing cases after one in the middle of a chain that does not stand."""
    standing, seen_ids, passed_ids = [], {first_id, middle_id}, [middle_id]
    for passed_id in passed_ids:  # the list grows
        for later_id, cause in _list_next_cases(ledger, index, passed_id):
            if later_id not in seen_ids and not cause:
                standing.append(later_id)
            elif later_id not in seen_ids and cause in PASSING_CAUSES:
                passed_ids.append(later_id)
            seen_ids.add(later_id)
    return standing


def _list_next_cases(ledger: Ledger, index: SearchIndex, case_id: EntryId) -> list[tuple[EntryId, str]]:
    """Return the cases that continue a case, each with the reason why it does not stand, or ""."""
    find_cause = partial(_find_cause, ledger, index)
    cases = [case for _type, _entry, case in index.documents(ledger, [case_id])]
    # If its text is erased or hidden, so are its takeovers. Then only the later cases' own links tell.
    if find_absence(ledger, case_id) or not any(case.fields().get("title") for case in cases):
        linked = index.documents(
            ledger, [source for source, relation in index.links_to(case_id) if relation == CONTINUES]
        )
        cases = [case for _type, _entry, case in linked if find_continued_case(case) == case_id]
        return [(case.record, find_cause(case.record, case.agency)) for case in cases]
    steps = step_operations(ledger, index.steps_named(case_id, CASE_HANDOVER_STEPS))
    transfers = (
        transfer
        for case in cases
        for transfer in compute_case_handover(case, steps, index.voices(ledger), find_cause).transfers
    )
    return [(answer.case, answer.cause) for transfer in transfers for answer in transfer.answers if answer.case]


def find_absence(ledger: Ledger, record: EntryId) -> str:
    """Return "erased", "closed", "void" or the like for a record that is gone, which is known even if it is sealed.

    A record that has only not arrived yet is not gone.
    """
    entry = entry_at(ledger, record)
    if entry is not None:
        cause = find_cause_of_absence(ledger, entry)
    else:
        cause = ledger.find_absence(record) if isinstance(ledger, InMemory) else ""
    return "" if cause in ("withheld", "unreviewed") else cause


def with_handed_over(ledger: Ledger, index: SearchIndex, query: Query) -> Query:
    """Return a query that knows which cases are handed over, if it asks for a status that depends on that.

    The index cannot keep that status, because it changes with another record.
    """
    statuses = {status for alternatives in query.statuses for status in alternatives.split(",")}
    may_find_cases = not query.types or any(map("case".startswith, query.types))
    if statuses.isdisjoint(_AFFECTED_STATUSES) or not may_find_cases:
        return query
    cases = [case for _type, _entry, case in index.documents(ledger, index.transferred_cases())]
    handed_over = (case.record for case in cases if load_case_handover(ledger, index, case).continued_by)
    return replace(query, handed_over=frozenset(handed_over))


def _find_cause(ledger: Ledger, index: SearchIndex, case_id: EntryId, agency: str) -> str:
    """Return why a continuing case does not stand. One that cannot be read here is taken at the takeover's word."""
    if cause := find_absence(ledger, case_id):
        return cause
    for type_name, _entry, case in [*index.documents(ledger, [case_id])]:
        if (type_name, case.agency) != ("case", agency):
            return "invalid"
        if case.retracted is not None:
            return "retracted"
    return ""
