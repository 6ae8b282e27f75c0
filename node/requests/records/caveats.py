"""Finds the steps that a reader must not take at face value, so that every list of steps can say so.

An open proposal gets the values that it would replace, so that only its own change is shown.
The values of "caveat" are those of `EntryView`.
The rules are in `ledger/records/amendments.py` and `ledger/records/exhibits.py`.
"""

from collections.abc import Iterable, Mapping
from operator import itemgetter
from typing import cast

from ledger.entries.ledger import Ledger
from ledger.records.amendments import CONTENT_FIELDS, outdated_responses
from ledger.records.document import ENDED, WITHDRAWN, Document
from ledger.records.exhibits import Receivers
from ledger.records.field_values import list_replaced_answers
from ledger.records.view import plain_map
from ledger.records.withdrawals import find_withdrawn
from ledger.records.workflow import compute_request_progress
from ledger.search.alert_ends import list_ends
from ledger.search.exhibit_state import ExhibitState, compute_exhibit_state
from ledger.search.language.folding import fold
from ledger.search.merges import replaced_by_proposals
from ledger.search.operations import step_operations
from node.api.calls.rows import Fields, ProposedChange, StepCaveat
from protocol.ids import EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


def add_caveats(
    ledger: Ledger, index: SearchIndex, type_name: str, document: Document, rows: Iterable[StepCaveat]
) -> None:
    """Set "caveat" in those of the rows of a record's steps that have one, and "replaces" in open proposals.

    A step that gives an exhibit with another seal or mass than its unit had recorded gets "last_recorded", and
    "maybe_recorded" where it is unknown what that was.
    """
    rows = list(rows)
    has_open_proposal = any(bytes.fromhex(row["id"]) in document.proposals for row in rows)
    replaced = _replaced_fields(ledger, index, document) if has_open_proposal else {}
    for row in rows:
        if row["id"] in replaced:
            row["replaces"] = replaced[row["id"]]
    if document.members(WITHDRAWN) or any(map(_is_attachment, rows)):
        rows_by_id = {EntryId(bytes.fromhex(row["id"])): row for row in rows}
        for step_id in find_withdrawn(document, step_operations(ledger, rows_by_id)):
            rows_by_id[step_id]["caveat"] = "withdrawn"
    if not rows or (type_name != "evidence" and type_name not in CONTENT_FIELDS):
        return
    steps = step_operations(ledger, index.workflow_steps_of(document.record))
    if type_name == "evidence":
        receivers = Receivers(ledger, index.voices(ledger), fold)
        state = compute_exhibit_state(document.record, document.author, steps, receivers)
        caveats = _list_custody_caveats(state)
        _add_comparisons(state, rows)
    else:
        caveats = dict.fromkeys(outdated_responses(type_name, document.agency, steps), "changed_since")
    if type_name == "rfi" and any(list_replaced_answers(step.step, step.fields) for step in steps):
        units = compute_request_progress(document.fields(), steps, index.voices(ledger), document.agency)
        caveats |= {answer: "replaced" for unit in units for answer in unit.replaced}
    if type_name == "alert":
        ends = {end.op for _cause, ends in document.standing(ENDED) for end in ends}
        caveats |= dict.fromkeys(ends - {end.step.op for end in list_ends(ledger, document)}, "no_effect")
    by_hex_id = {step_id.hex(): caveat for step_id, caveat in caveats.items()}
    for row in rows:
        if row["id"] in by_hex_id and row.get("caveat") != "withdrawn":
            row["caveat"] = by_hex_id[row["id"]]


def order_steps[Row: StepCaveat](
    ledger: Ledger, index: SearchIndex, type_name: str, document: Document, rows: list[Row]
) -> list[Row]:
    """Return the rows of a record's steps, with the handovers of an exhibit in the order that its list has."""
    if type_name != "evidence" or not rows:
        return rows
    steps = step_operations(ledger, index.workflow_steps_of(document.record))
    receivers = Receivers(ledger, index.voices(ledger), fold)
    return compute_exhibit_state(document.record, document.author, steps, receivers).reorder(rows, itemgetter("id"))


def _add_comparisons(state: ExhibitState, rows: Iterable[StepCaveat]) -> None:
    """Note in the rows of steps what their units had recorded before, where that differs or is not known."""
    for row in rows:
        comparison = state.comparisons.get(EntryId(bytes.fromhex(row["id"])))
        if comparison and comparison.last_recorded:
            row["compared"] = {**comparison.compared}
            row["last_recorded"] = {**comparison.last_recorded}
        if comparison and comparison.alternatives:
            row["maybe_recorded"] = comparison.alternatives


def _list_custody_caveats(state: ExhibitState) -> dict[EntryId, str]:
    caveats = {take.id: "completes_nothing" for handover in state.handovers for take in handover.other_takes}
    for handover in state.handovers:
        if handover.give.id not in state.possession.reclaimed:
            caveats |= {reclaim.id: "no_effect" for reclaim in handover.reclaims}
        valid_ids = {step.id for step in handover.called_off}
        caveats |= {step.id: "no_effect" for step in handover.objections if step.id not in valid_ids}
        if handover.take is not None:
            caveats |= dict.fromkeys(valid_ids, "taken_anyway")
    caveats |= {
        statement.step.id: "never_held"
        for statement in state.statements
        if not (statement.has_held or statement.is_withdrawn)
    }
    return {**state.alarms, **caveats, **dict.fromkeys(state.open_ids, "order_open"), **state.possession.doubts}


def _is_attachment(row: Mapping[str, object]) -> bool:
    return "attach" in (row.get("type"), row.get("step"))


def _replaced_fields(ledger: Ledger, index: SearchIndex, document: Document) -> dict[str, Fields]:
    """Return the value of "replaces" for the open proposals, by their ids."""
    replaced = replaced_by_proposals(ledger, index, document)
    return {proposal.hex(): cast("Fields", plain_map(fields)) for proposal, fields in replaced.items()}


def add_replaced(
    ledger: Ledger,
    index: SearchIndex,
    document: Document,
    proposals: list[ProposedChange],
    steps: Iterable[StepCaveat] = (),
) -> None:
    """Set "replaces" in the rows of a record's open proposals. It is copied from `steps` if those have it already."""
    replaced = {step["id"]: step["replaces"] for step in steps if "replaces" in step}
    if any(proposal["op"] not in replaced for proposal in proposals):
        replaced = _replaced_fields(ledger, index, document)
    for proposal in proposals:
        if proposal["op"] in replaced:
            proposal["replaces"] = replaced[proposal["op"]]
