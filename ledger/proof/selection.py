"""Decides which steps go into the proof of a record, and says which are left out and why (SPEC.md 16)."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final

from keys.errors import FormatError
from ledger.entries.ledger import Ledger
from ledger.proof.sealed_entries import decrypt_entry
from ledger.records.document import RETRACTED, Document, Operation, fold
from ledger.records.exhibits import ANSWER_STEPS
from ledger.records.field_values import list_replaced_answers
from ledger.records.missing_steps import may_be_custody
from ledger.search.operations import find_cause_of_absence, operation
from ledger.search.remains import list_removers
from protocol.body import parse_record
from protocol.entry import Entry, EntryId
from protocol.proof import Seal

NOT_SELECTED: Final = "not_selected"
NO_TEXT: Final = "no_text"  # it is erased, or has not arrived
SEALED_APART: Final = "sealed_apart"  # it is sealed, and its record is not


@dataclass(frozen=True, slots=True)
class OmittedStep:
    """A step on the record that its proof does not have."""

    entry: Entry
    step: str  # its type; "" if that cannot be read
    time_ms: int
    reason: str  # one of the three above, or the `Ledger.status` of a step that does not count
    is_known_to_all: bool  # every reader of the record can read it too


@dataclass(frozen=True, slots=True)
class StepSelection:
    included_ids: frozenset[EntryId] = frozenset()
    added_ids: tuple[EntryId, ...] = ()  # those of them that were not chosen, but withdraw something that is here
    withheld_ids: frozenset[EntryId] = frozenset()  # omitted steps whose headers show a gap in an exhibit's chain
    omitted: tuple[OmittedStep, ...] = ()


def select_steps(
    ledger: Ledger,
    record: EntryId,
    step_ids: Iterable[EntryId],
    chosen_ids: Collection[EntryId],
    seals: Mapping[EntryId, Seal],
) -> StepSelection:
    """Return the steps for a proof: the chosen ones that count, and those without which it would mislead.

    `step_ids` has all steps on the record that its maker knows, and `seals` the keys of those that are sealed.
    """
    creation, *entries = [ledger.entry(entry_id) for entry_id in (record, *step_ids)]
    if creation is None:
        return StepSelection()
    stored = sorted(filter(None, entries), key=lambda entry: (entry.key, entry.seq))
    operations = _read_operations(ledger, [creation, *stored], seals)
    statuses = {entry.id: ledger.status(entry) for entry in stored}
    counted_ids = {step_id for step_id, status in statuses.items() if status == "ok"}
    needed_ids = set[EntryId]()
    if record in operations:
        counted = [operations[step_id] for step_id in sorted(counted_ids & operations.keys())]
        needed_ids = _find_needed_retractions(operations[record], counted, chosen_ids)
        needed_ids |= _find_needed_withdrawals(counted, chosen_ids)
    included_ids = counted_ids.intersection(chosen_ids) | needed_ids
    omitted = []
    for entry in (entry for entry in stored if entry.id not in included_ids):
        op, reason = operations.get(entry.id), statuses[entry.id]
        if entry.id in counted_ids and entry.id in seals and record not in seals:
            reason = SEALED_APART
        elif entry.id in counted_ids:
            reason = NOT_SELECTED if op else NO_TEXT
        step, time_ms = (op.step, op.time_ms) if op else ("", entry.time_ms)
        is_known_to_all = entry.space in (None, creation.space)
        omitted.append(OmittedStep(entry, step, time_ms, reason, is_known_to_all))
    is_plain = record in operations and record not in seals
    is_exhibit = is_plain and parse_record(creation.body or b"").type == "evidence"
    gaps = (step.entry for step in omitted if is_exhibit and may_be_custody(ledger, step.entry, step.step))
    return StepSelection(
        frozenset(included_ids),
        tuple(sorted(needed_ids.difference(chosen_ids))),
        frozenset(entry.id for entry in gaps if entry.id in counted_ids and entry.kind == "step"),
        tuple(omitted),
    )


def explain_omission(ledger: Ledger, step: OmittedStep) -> tuple[str, list[tuple[bytes, EntryId]]]:
    """Return why a step is left out, as "closed" or "erased" where that is known, and its `list_removers`."""
    cause = find_cause_of_absence(ledger, step.entry) if step.reason == NO_TEXT else ""
    return cause if cause in ("closed", "erased") else step.reason, list_removers(ledger, step.entry)


def _read_operations(
    ledger: Ledger, entries: Sequence[Entry], seals: Mapping[EntryId, Seal]
) -> dict[EntryId, Operation]:
    """Return those of a record's entries that can be read. The first one is its creation."""
    operations = {}
    for entry in entries:
        with suppress(FormatError):  # the caller reports it as a step without text
            op = operation(ledger, decrypt_entry(entry, seals.get(entry.id), ledger.network_id))
            operations[entry.id] = replace(op, apart=entry.space != entries[0].space)
    return operations


def _find_needed_withdrawals(steps: Sequence[Operation], chosen_ids: Collection[EntryId]) -> set[EntryId]:
    """Return the steps that withdraw a chosen comment, statement, file or handover, and those that undo that."""
    steps = [step for step in steps if not step.apart]
    chosen = [step for step in steps if step.id in chosen_ids]
    ids, files = {step.id.hex() for step in chosen}, {str(step.fields.get("chunks")) for step in chosen}
    replacing = []
    for _step in steps:  # a refusal that replaces a chosen answer may be replaced or withdrawn in turn
        replacing = [step for step in steps if not ids.isdisjoint(list_replaced_answers(step.step, step.fields))]
        if ids >= (replacing_ids := {step.id.hex() for step in replacing}):
            break
        ids |= replacing_ids
    needed = [step for step in steps if step.step == "withdraw" and str(step.fields.get("comment")) in ids]
    needed += replacing
    needed += (step for step in steps if step.step == "attach" and str(step.fields.get("chunks")) in files)

    def get_handover(step: Operation) -> str:
        return str(step.fields.get("give") or step.fields.get("transfer"))

    called_off = ids & {get_handover(step) for step in steps if step.step in ("recall", "reject", "reclaim")}
    answers = (step for step in steps if step.step in (*ANSWER_STEPS, "takeover"))
    return {step.id for step in (*needed, *(step for step in answers if get_handover(step) in called_off))}


def _find_needed_retractions(
    creation: Operation, steps: Sequence[Operation], chosen_ids: Collection[EntryId]
) -> set[EntryId]:
    """Return the retractions that stand, the chosen ones, and all steps that have undone or replaced one of these."""
    is_proposal = Document.created(creation).is_proposal
    all_retractions = (step for step in steps if step.step == "retract")
    retractions = [step for step in all_retractions if not (step.apart or is_proposal(step))]
    standing = fold(creation, retractions).slots.get(RETRACTED, {})
    standing_ids = {step_id for step_id, slot_value in standing.items() if slot_value.value}
    needed = [step for step in retractions if step.id in chosen_ids or step.id in standing_ids]
    others = {step.id: step for step in retractions}
    for step in needed:
        del others[step.id]
    for step in needed:  # the list grows
        later_ids = [
            other.id for other in others.values() if step.id in other.refs or other.has_seen(step.author, step.seq)
        ]
        needed += map(others.pop, later_ids)
    return {step.id for step in needed}
