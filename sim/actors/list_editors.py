"""Makes officers correct the lists of shared seizures while nodes are cut off (SPEC.md 10.1.1).

Each step makes one change to one element, or settles the conflicts that its writer sees. The step holds only the whole
new list, but `intended` notes what was meant, for `sim/checks/merged_lists.py`. The editors use their own random
stream.
"""

from itertools import count
from random import Random
from typing import cast

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.records.document import FIELD, Document, fold
from ledger.records.merged_field import ITEMS
from ledger.search.operations import step_operations
from protocol.body import encode_record, encode_step
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.frame import Draft
from sim.actors.writers import Writers
from sim.machines.stage import Machine, Stage

type Amounts = dict[str, int | None]  # by drug; None means that the item is removed


class ListEditors:
    """The officers of one agency, who edit the items of the same seizures at different machines."""

    def __init__(self, stage: Stage, writers: Writers) -> None:
        self._rng = Random(f"list editors {stage.seed}")
        self._stage = stage
        self._writers = writers
        self._numbers = count(1)  # every drug and every amount is used only once
        self._agency = writers.agency[stage.machines[0].officers[0].public]
        self.intended: dict[bytes, Amounts] = {}  # by the body of the record or step
        stage.every(stage.weather.edit_every_s, self._edit_somewhere)

    def records(self) -> list[EntryId]:
        """Return the ids of the shared seizures that were ever signed."""
        signed = self._writers.signed.values()
        return [entry.id for entry in signed if entry.kind == "record" and entry.body in self.intended]

    def document(self, ledger: Ledger, record: EntryId) -> Document | None:
        """Return a shared seizure as it stands in a ledger, or None if it does not count there."""
        step_ids = [entry.id for entry in self._writers.signed.values() if record in entry.refs]
        for creation in step_operations(ledger, [record]):
            return fold(creation, step_operations(ledger, step_ids))
        return None

    def _edit_somewhere(self) -> None:
        idle_machines = [machine for machine in self._stage.machines if machine.alive and not machine.outbox]
        candidates = [
            (machine, officer)
            for machine in idle_machines
            for officer in machine.officers
            if self._may_edit(machine, officer.public)
        ]
        if candidates:
            machine, officer = self._rng.choice(candidates)
            self._writers.ask(machine, officer, lambda: self._draft(machine))

    def _may_edit(self, machine: Machine, officer: PublicKey) -> bool:
        """Return whether an officer belongs to the editing agency, and the machine knows their certificate."""
        return self._writers.agency[officer] == self._agency and machine.ledger.authority.of(officer) is not None

    def _draft(self, machine: Machine) -> list[Draft]:
        """Return a correction of the oldest seizure that this machine has, or else a new seizure."""
        document = next(filter(None, (self.document(machine.ledger, record) for record in self.records())), None)
        if document is None:
            amounts: Amounts = {f"drug-{number}": number for number in [next(self._numbers) for _ in range(3)]}
            body = encode_record("seizure", {ITEMS: _to_items(amounts)})
            self.intended[body] = amounts
            return [("record", body, ())]
        if ITEMS in document.conflicts() and ITEMS not in document.merged:
            return []  # a step has not arrived yet, or is void
        amounts, change = self._choose_change(machine, document)
        fields = {"set": {ITEMS: _to_items(amounts | change)}, "number": next(self._numbers)}
        body = encode_step(document.record, "amend", fields)
        self.intended[body] = change
        return [("step", body, (document.record, *document.live([FIELD + ITEMS])))]

    def _choose_change(self, machine: Machine, document: Document) -> tuple[Amounts, Amounts]:
        """Return the amounts that the writer finds, and those that the step is to change."""
        amounts = amounts_of(document.fields()[ITEMS])
        conflicts = document.merged[ITEMS].conflicts() if ITEMS in document.merged else {}
        if conflicts:
            self._stage.count("settled", "settles the conflicts of a list", machine)
            change: Amounts = {}
            for options in conflicts.values():
                change |= dict.fromkeys(amounts_of([options[0].value])) | amounts_of([self._rng.choice(options).value])
            return amounts, change
        if ITEMS in document.merged:
            self._stage.count("merged", "edits a list that has merged", machine)
        move, number = self._rng.choice(["add", "correct", "correct", "remove"]), next(self._numbers)
        if move == "add":
            return amounts, {f"drug-{number}": number}
        drug = self._rng.choice(list(amounts)[:3])  # few, so that two officers often change the same one
        is_first = drug == next(iter(amounts))  # it always stays, so that the list is never empty
        return amounts, {drug: None if move == "remove" and not is_first else number}


def amounts_of(items: Value) -> Amounts:
    """Return the amount of each drug in a list of items. None in the list stands for no item."""
    return {item["substance"]: int(item["amount"]) for item in cast("list[dict[str, str]]", items) if item}


def _to_items(amounts: Amounts) -> list[Value]:
    return [{"substance": drug, "amount": str(amount), "unit": "g"} for drug, amount in amounts.items() if amount]
