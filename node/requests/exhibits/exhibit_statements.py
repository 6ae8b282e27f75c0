"""Builds those parts of an exhibit's row that are no handovers: results, accounts, and the steps that are missing."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, cast

from ledger.entries.ledger import Ledger
from ledger.records.conditions import ConditionComparison
from ledger.records.document import Document, Operation
from ledger.records.exhibit_accounts import ACCOUNT, CLAIM_FIELDS, RESULT
from ledger.records.exhibits import Receivers
from ledger.records.holder_statements import CUSTODY_STEPS, HolderStatement
from ledger.records.missing_steps import may_be_custody
from ledger.records.view import plain, short_id
from ledger.records.withdrawals import find_withdrawn
from ledger.search.exhibit_state import ExhibitState, compute_exhibit_state
from ledger.search.language.folding import fold
from ledger.search.operations import entry_at, find_cause_of_absence, step_operations
from ledger.search.remains import list_removers
from node.api.calls.rows import Author, ResultSummary
from node.requests.core.rows import writer_row
from protocol.entry import EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

if TYPE_CHECKING:
    from node.api.calls.exhibits import AccountRow, MissingStep, ResultRow, StatementRow

_OWN_FIELDS: Final = {
    RESULT: ("substance", "substance_as_written", "report_no", "purity_pct"),
    ACCOUNT: ("what", "document_no", "text"),
}


def list_results(ledger: Ledger, state: ExhibitState) -> list[ResultRow]:
    return cast("list[ResultRow]", [*_list_rows(ledger, state, RESULT)])


def list_accounts(ledger: Ledger, state: ExhibitState) -> list[AccountRow]:
    return cast("list[AccountRow]", [*_list_rows(ledger, state, ACCOUNT)])


def summarize_results(ledger: Ledger, index: SearchIndex, exhibit: Document) -> list[ResultSummary]:
    steps = step_operations(ledger, index.workflow_steps_of(exhibit.record))
    if not any(step.step == RESULT for step in steps):
        return []
    state = compute_exhibit_state(exhibit.record, exhibit.author, steps, Receivers(ledger, index.voices(ledger), fold))
    rows = _list_rows(ledger, state, RESULT)
    return [cast("ResultSummary", {name: row[name] for name in ResultSummary.__annotations__}) for row in rows]


def _list_rows(ledger: Ledger, state: ExhibitState, name: str) -> Iterator[dict[str, object]]:
    for position, statement in enumerate(state.statements):
        if statement.step.step == name:
            own_fields = {field: plain(statement.step.fields.get(field)) for field in _OWN_FIELDS[name]}
            own_fields |= {
                field: plain(statement.step.fields[field]) for field in statement.step.fields.keys() & CLAIM_FIELDS
            }
            row = _make_row(ledger, statement, state.comparisons.get(statement.step.id), position)
            yield {
                **row,
                **own_fields,
                "alarm": state.alarms.get(statement.step.id, ""),
                "is_copy": statement.repeats_claim,
            }


def _make_row(
    ledger: Ledger, statement: HolderStatement, comparison: ConditionComparison | None, position: int
) -> StatementRow:
    step = statement.step
    return {
        "id": step.id.hex(),
        "short": short_id(ledger, step.id),
        "time_ms": step.time_ms,
        "author": writer_row(ledger, step.author, step.id),
        "seal_no": plain(step.fields.get("seal_no")),
        "net_mass_g": plain(step.fields.get("net_mass_g")),
        "used_g": plain(step.fields.get("used_g")),
        "has_held": statement.has_held,
        "is_withdrawn": statement.is_withdrawn,
        "give": _hex_id(statement.give),
        "timing": statement.timing,
        "differs_from_handover": statement.differs_from_handover,
        "position": position,
        "receipt": _hex_id(statement.receipt),
        "precedes": _hex_id(statement.precedes),
        "is_in_sequence": statement.is_in_sequence,
        "new_used_g": f"{statement.used_g:f}",
        "last_recorded": {**comparison.last_recorded} if comparison else {},
        "compared": {**comparison.compared} if comparison else {},
        "maybe_recorded": comparison.alternatives if comparison else {},
        "recorded_by": list_earlier_writers(ledger, comparison),
    }


def _hex_id(step: Operation | None) -> str:
    return "" if step is None else step.id.hex()


def list_earlier_writers(ledger: Ledger, comparison: ConditionComparison | None) -> dict[str, list[Author]]:
    """Return, for each field that differs, who had stated it before."""
    return {
        name: [writer_row(ledger, step.author, step.id) for _text, step in statements]
        for name, statements in (comparison.stated_by if comparison else {}).items()
    }


def list_holder_comments(
    ledger: Ledger, index: SearchIndex, exhibit: Document, state: ExhibitState, receivers: Receivers
) -> list[Operation]:
    """Return the standing comments by the units that have held an exhibit."""
    comments = [step for step in step_operations(ledger, index.steps_of(exhibit.record)) if step.step == "comment"]
    withdrawn_ids, holders = set(find_withdrawn(exhibit, comments)), state.possession.past_holders
    standing = (step for step in comments if step.id not in withdrawn_ids)
    return [step for step in standing if receivers.workplace(receivers.signer(step)) in holders]


def list_missing_steps(
    ledger: Ledger, index: SearchIndex, record: EntryId, state: ExhibitState, uncounted: Sequence[tuple[Operation, str]]
) -> list[MissingStep]:
    """Return the steps that may be ones of custody, and that do not count, have no text here, or are only named."""
    names = {step.id: step.step for step, _status in uncounted}
    textless_ids = set(index.all_steps_of(record)).difference(index.steps_of(record))
    ids = {*state.missing_ids, *textless_ids, *(step_id for step_id, name in names.items() if name in CUSTODY_STEPS)}
    rows: list[MissingStep] = []
    for step_id in sorted(ids):
        entry = entry_at(ledger, step_id)
        if entry is None:
            rows.append({"short": step_id.hex()[:7], "status": "not_here"})
        elif may_be_custody(ledger, entry, "") and (cause := find_cause_of_absence(ledger, entry)):
            rows.append(
                {
                    "short": short_id(ledger, step_id),
                    "status": cause,
                    "step": names.get(step_id, ""),
                    "time_ms": entry.time_ms,
                    "author": writer_row(ledger, entry.key, step_id),
                    "removed_by": [writer_row(ledger, key, act) for key, act in list_removers(ledger, entry)],
                }
            )
    return rows
