"""Finds the steps that changed one field since its values parted, and which of them saw which (SPEC.md 10.1.1)."""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import NamedTuple

from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import MERGE_STEPS_MAX


class FieldStep(NamedTuple):
    """What a merge needs to know about an operation."""

    id: EntryId
    author: bytes
    agency: str
    time_ms: int
    values: Mapping[str, Value]  # the fields that it sets or proposes; None removes one
    refs: frozenset[EntryId]  # without the record, and without the proposal that it answers
    is_proposal: bool


StepReader = Callable[[EntryId], FieldStep | None]  # returns None for a step that is missing or does not count


class Ancestry(NamedTuple):
    """All the operations from which some values of a field descend."""

    steps: dict[EntryId, FieldStep]
    parents: dict[EntryId, list[EntryId]]  # the operations whose values each one replaced; parents come first
    incomplete: set[EntryId]  # the steps that name a step that cannot be read


def read_ancestry(record: EntryId, name: str, sides: Sequence[EntryId], read_step: StepReader) -> Ancestry | None:
    """Follow `refs` from `sides` back to the creation, through the steps that set the field `name`.

    Return None if the creation or one of the sides cannot be read.
    """
    steps = {op: step for op in (record, *sides) if (step := read_step(op)) is not None}
    if not steps.keys() >= {record, *sides}:
        return None
    ancestry = Ancestry(steps, {record: []}, set())
    # A step is visited twice: first to find its parents, and again after they have all been listed.
    stack: list[tuple[EntryId, list[EntryId] | None]] = [(side, None) for side in sides]
    while stack:
        op, parents = stack.pop()
        if parents is not None:
            ancestry.parents[op] = parents
        elif op not in ancestry.parents:
            named = [read_step(ref) for ref in sorted(steps[op].refs)]
            if None in named:
                ancestry.incomplete.add(op)
            replaced = {step.id: step for step in named if step and not step.is_proposal and name in step.values}
            steps.update(replaced)
            stack.append((op, list(replaced) or [record]))
            stack.extend((parent, None) for parent in replaced)
    return ancestry


def since_base(ancestry: Ancestry, sides: Sequence[EntryId]) -> "FieldHistory | None":
    """Return the history from the base on: the last operation through which every path from `sides` leads.

    Return None if a step after the base names one that cannot be read, or if too many steps follow the base.
    """
    later: list[EntryId] = []
    frontier = set(sides)
    for op in reversed(ancestry.parents):
        if frontier == {op}:
            return FieldHistory({op: []} | {step: ancestry.parents[step] for step in reversed(later)}, sides)
        if op in ancestry.incomplete or len(later) == MERGE_STEPS_MAX:
            break
        later.append(op)
        frontier.remove(op)
        frontier.update(ancestry.parents[op])
    return None


class FieldHistory:
    """The base and the steps after it.

    The steps are divided into chains, in which each step saw the one before it. A vector clock over these chains then
    tells in constant time whether one step saw another, directly or through others.
    """

    def __init__(self, parents: Mapping[EntryId, list[EntryId]], sides: Sequence[EntryId]) -> None:
        self.chain: dict[EntryId, int] = {}
        self.position: dict[EntryId, int] = {}  # in its chain, counted from 1
        self._clocks: dict[EntryId, dict[int, int]] = {}
        lengths: Counter[int] = Counter()
        for op, named in parents.items():
            clock = self._clocks[op] = self.clock_of(named)
            chain = next((chain for chain, seen in clock.items() if seen == lengths[chain]), len(lengths))
            lengths[chain] += 1
            self.chain[op] = chain
            self.position[op] = clock[chain] = lengths[chain]
        self.parents = {op: self._latest(named) for op, named in parents.items()}  # parents come first
        self.sides = self._latest(sides)

    def clock_of(self, ops: Iterable[EntryId]) -> dict[int, int]:
        """Return, for each chain, the position of the last step that one of `ops` saw."""
        return dict(sorted(seen for op in ops for seen in self._clocks[op].items()))

    def saw(self, op: EntryId, other: EntryId) -> bool:
        """Return True if `other` is `op` or one of its ancestors."""
        return self._clocks[op].get(self.chain[other], 0) >= self.position[other]

    def _latest(self, ops: Sequence[EntryId]) -> list[EntryId]:
        """Leave out the steps that another of them saw. A step may name an old one for the sake of another field."""
        return [op for op in ops if not any(other != op and self.saw(other, op) for other in ops)]
