"""Histories of one record, written by hand or at random, for the tests of merging."""

from collections.abc import Callable, Iterable, Mapping
from random import Random
from typing import Any

from ledger.records.document import FIELD, Document, Operation, fold
from ledger.records.merged_field import ITEM_WORDS, ITEMS, Chooser, MergedField
from protocol.entry import EntryId

MOVES = [*["add", "edit"] * 3, *["remove", "send", "meet"] * 2, "send some", "split", "propose", "accept"]


def item(substance: str, amount: int) -> dict[str, Any]:
    return {"substance": substance, "amount": str(amount), "unit": "kg", "mass_g": str(1000 * amount)}


def words_of(seized: Mapping[str, Any]) -> dict[str, str]:
    """Return words that fit this item and no other."""
    return {"text": f"{seized['substance']} {seized['amount']}", "substance": seized["substance"].upper()}


class History:
    """A record of the agency mia, and every step that anybody has written on it."""

    def __init__(self, seed: int = 0, **fields: Any) -> None:
        self.random = Random(seed)
        self.record = EntryId(self.random.randbytes(32))
        self.operations = {self.record: Operation(self.record, b"officer", "mia", 0, "", fields)}

    def step(self, name: str, fields: Mapping[str, Any], refs: Iterable[EntryId], agency: str = "mia") -> EntryId:
        op = EntryId(self.random.randbytes(32))
        self.operations[op] = Operation(op, b"officer", agency, 0, name, fields, (self.record, *refs))
        return op

    def amend(self, *refs: EntryId, agency: str = "mia", **changed: Any) -> EntryId:
        return self.step("amend", {"set": changed}, refs, agency)

    def document(self, ids: Iterable[EntryId] | None = None) -> Document:
        """Return the record as it stands on a node that holds the steps `ids`; by default, all."""
        return fold(self.operations[self.record], [self.operations[op] for op in self._or_all(ids)])

    def with_proposal(self, proposal: EntryId, ids: Iterable[EntryId] | None = None) -> dict[str, MergedField | None]:
        held = {op: self.operations[op] for op in (self.record, *self._or_all(ids))}
        return self.document(held).merge_proposal(proposal, held.get)

    def values(self, op: EntryId) -> Any:
        """Return the fields that an operation sets."""
        operation = self.operations[op]
        return operation.fields["set"] if operation.step else operation.fields

    def ancestors(self, ids: set[EntryId], name: str) -> tuple[dict[EntryId, set[EntryId]], ...]:
        """Return, for each held step on a field, the steps that it names, and all that it saw including itself."""
        parents: dict[EntryId, set[EntryId]] = {self.record: set()}
        saw = {self.record: {self.record}}
        for op, operation in self.operations.items():
            if op in ids and operation.step and operation.agency == "mia" and name in self.values(op):
                parents[op] = {ref for ref in operation.refs[1:] if ref in saw} or {self.record}
                saw[op] = {op}.union(*(saw[parent] for parent in parents[op]))
        return parents, saw

    def play(self, write: Callable[[set[EntryId], str, int], None], *, voids: bool) -> list[set[EntryId]]:
        """Let some nodes write, part, and pass on steps. Return what each holds in the end, and then all the steps.

        `write` is given what a node holds, the move and the node's number. With `voids`, nodes also lose steps.
        """
        random = self.random
        nodes: list[set[EntryId]] = [set() for _ in range(random.randint(3, 5))]
        groups = [0] * len(nodes)
        for move in random.choices(MOVES, k=random.randint(12, 36)):
            number = random.randrange(len(nodes))
            here = nodes[number]
            there = random.choice([node for node, group in zip(nodes, groups, strict=True) if group == groups[number]])
            if move == "split":
                groups = [random.randrange(2) for _ in nodes]
            elif move == "send some":
                here |= {op for op in sorted(there) if random.random() < 0.6}
            elif move in ("send", "meet"):
                here |= there
                there |= here if move == "meet" else set()
            else:
                write(here, move, number)
            if voids and here and random.random() < 0.02:
                here.remove(random.choice(sorted(here)))
        return [*nodes, set(self.operations)]

    def choose_any(self) -> Chooser:
        return lambda _name, options: self.random.choice(options)

    def _or_all(self, ids: Iterable[EntryId] | None) -> Iterable[EntryId]:
        return self.operations if ids is None else ids


def crowded_history(seed: int) -> tuple[History, str, list[set[EntryId]]]:
    """Return a history of one list, the list's name, and the steps that each node holds.

    It has equal elements, several changes in one step, proposals and missing steps. Node 0 does not merge, as in 0.1.
    """
    random, name = Random(seed), ITEMS if seed % 2 else "suspects"

    def new_element() -> Any:
        return item(random.choice("abc"), random.randint(1, 6)) if name == ITEMS else f"name {random.randrange(12)}"

    def with_words(elements: Any) -> dict[str, Any]:
        words = {ITEM_WORDS: [*map(words_of, elements or ())] or None} if name == ITEMS else {}
        return {name: elements or None, **words}

    history = History(seed + 1, **with_words([new_element() for _ in range(3)]))

    def edited(elements: list[Any], move: str) -> list[Any]:
        for change in [move, *random.choices(["add", "edit", "remove"], k=random.choice([0, 0, 1, 2]))]:
            if change == "edit" and elements:
                elements[random.randrange(len(elements))] = new_element()
            elif change == "remove" and elements:
                del elements[random.randrange(len(elements))]
            else:
                elements.append(new_element())
        return elements

    def write(held: set[EntryId], move: str, node: int) -> None:
        document = history.document(held)
        proposal = min(document.proposals) if move == "accept" and document.proposals else None
        merged = history.with_proposal(proposal, held).get(name) if proposal else document.merged.get(name)
        if merged and node != 0:
            found: Any = merged.fields(history.choose_any())[name]
        else:
            found = history.values(proposal or min(document.slots[FIELD + name]))[name]
        changed = with_words(found if proposal else edited(list(found or ()), move))
        if random.random() < 0.2:
            changed.pop(ITEM_WORDS, None)
        refs = document.live(FIELD + field for field in changed)
        if proposal:
            held.add(history.step("accept", {"set": changed, "proposal": proposal.hex()}, (proposal, *refs)))
        else:
            held.add(history.amend(*refs, agency="scc" if move == "propose" else "mia", **changed))

    return history, name, history.play(write, voids=True)
