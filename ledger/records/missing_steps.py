"""Finds the steps that an exhibit's chain of custody names and does not have (SPEC.md 11.4)."""

from collections.abc import Sequence

from keys.patterns import WHOLE_ID
from ledger.entries.ledger import Ledger
from ledger.records.document import Operation
from ledger.records.exhibits import ANSWER_STEPS
from ledger.records.holder_statements import CUSTODY_STEPS
from protocol.entry import Entry, EntryId


def list_missing_ids(record: EntryId, steps: Sequence[Operation]) -> list[EntryId]:
    """Return the ids that a step of custody names, and that are neither the record nor among `steps`."""
    named_ids = set[EntryId]()
    for step in (step for step in steps if step.step in CUSTODY_STEPS):
        texts = (str(step.fields.get(name)) for name in ("give", "after"))
        named_ids.update(step.refs, (EntryId(bytes.fromhex(text)) for text in texts if WHOLE_ID.fullmatch(text)))
    return sorted(named_ids - {record, *(step.id for step in steps)})


def list_stray_answers(steps: Sequence[Operation]) -> list[Operation]:
    """Return the steps that answer a `give` which is not among `steps`."""
    give_ids = {step.id.hex() for step in steps if step.step == "give"}
    strays = (step for step in steps if step.step in ANSWER_STEPS and str(step.fields.get("give")) not in give_ids)
    return sorted(strays, key=lambda step: (step.author, step.seq))


def may_be_custody(ledger: Ledger, entry: Entry, step: str) -> bool:
    """Return whether an entry on an exhibit may belong to its custody. `step` is "" if its text cannot be read."""
    signer = ledger.authority.of(entry.key)
    is_by_node = signer is not None and signer.rank == "node"
    return step in CUSTODY_STEPS if step else entry.kind in ("step", "sealed") and not is_by_node
