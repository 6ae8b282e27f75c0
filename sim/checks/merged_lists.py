"""A model of the lists that `sim/actors/list_editors.py` edits, from what each step was meant to change.

It knows which drug every step touched, so it compares no lists and shares no code with the merge. A drug has the
amounts of those steps that no later step on the same drug saw.
"""

from collections.abc import Mapping

from ledger.records.document import Document
from ledger.records.merged_field import ITEMS
from protocol.entry import EntryId
from sim.actors.list_editors import ListEditors, amounts_of
from sim.actors.writers import Written
from sim.checks.model import Found
from sim.machines.stage import Machine

type _Options = dict[str, set[int | None]]  # the amounts that stand for each drug; None is a removal


def wrong_merges(
    editors: ListEditors, signed: Mapping[EntryId, Written], model: Found, machines: list[Machine]
) -> list[str]:
    """Return a sentence for each list that a machine shows wrongly. Call it after convergence."""
    counted = {entry_id for ids in model.counted.values() for entry_id in ids}
    problems = []
    for record in editors.records():
        documents = {machine.number: editors.document(machine.ledger, record) for machine in machines}
        if len({document.to_bytes() for document in documents.values() if document}) > 1:
            problems.append(f"the machines show the record {record.hex()[:12]} differently")
        history = [entry for entry in signed.values() if entry.id in counted and record in (entry.id, *entry.refs)]
        history = [entry for entry in history if entry.body in editors.intended]
        if not all(counted.issuperset(entry.refs) for entry in history):
            continue  # a later step repeats what a void one said, so nobody can tell what was meant
        expected = _expected_options(editors, history)
        problems += [
            f"machine {number} merges the items of {record.hex()[:12]} to {_shown_options(document)}, not {expected}"
            for number, document in documents.items()
            if document and _shown_options(document) != expected
        ]
    return problems


def _expected_options(editors: ListEditors, history: list[Written]) -> _Options:
    """Return what stands after these entries, which are in the order in which they were signed."""
    saw: dict[EntryId, set[EntryId]] = {}
    standing: dict[str, dict[EntryId, int | None]] = {}
    for entry in history:
        saw[entry.id] = set(entry.refs).union(*(saw[ref] for ref in entry.refs))
        for drug, amount in editors.intended[entry.body].items():
            unseen = {op: old for op, old in standing.get(drug, {}).items() if op not in saw[entry.id]}
            standing[drug] = unseen | {entry.id: amount}
    return {drug: set(amounts.values()) for drug, amounts in standing.items() if any(amounts.values())}


def _shown_options(document: Document) -> _Options:
    if ITEMS not in document.merged:
        return {drug: {amount} for drug, amount in amounts_of(document.fields()[ITEMS]).items()}
    options_by_element: _Options = {}
    for _path, options in document.merged[ITEMS].elements:
        for drug in amounts_of([option.value for option in options]):
            options_by_element.setdefault(drug, set()).update(
                amounts_of([option.value]).get(drug) for option in options
            )
    return options_by_element
