"""Decides which statements and files of a record have been withdrawn (SPEC.md 10.1)."""

from collections.abc import Sequence

from ledger.records.document import FILE, WITHDRAWN, Document, Operation, changes
from protocol.entry import EntryId
from protocol.schema import statement_steps


def list_withdrawing_agencies(step: str, writer: str, originator: str) -> set[str]:
    """Return who may withdraw a step: its writer's agency, and for a file also that of the record."""
    if step == "attach":
        return {writer, originator}
    return {writer} if step in statement_steps() else set()


def is_withdrawn(document: Document, step_id: EntryId, agency: str) -> bool:
    """Return whether the statement with this id was withdrawn by `agency`, which wrote it."""
    return any(value.agency == agency for value in document.slots.get(WITHDRAWN + step_id.hex(), {}).values())


def find_withdrawn(document: Document, steps: Sequence[Operation]) -> list[EntryId]:
    """Return the ids of those steps that are a withdrawn statement, or that attach a file which is gone again."""
    return [step.id for step in steps if _is_withdrawn_step(document, step)]


def _is_withdrawn_step(document: Document, step: Operation) -> bool:
    if step.step in statement_steps():
        return is_withdrawn(document, step.id, step.agency)
    files = (slot for slot, value in changes(step) if slot.startswith(FILE) and value is not None)
    return not step.apart and any(slot not in document.slots for slot in files)
