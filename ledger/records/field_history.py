"""Finds the steps that changed one field since its values parted, and which of them saw which (SPEC.md 10.1.1)."""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache
from operator import attrgetter
from typing import NamedTuple

from protocol.body import last_seen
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
    seq: int = 0
    saw: Mapping[bytes, int] | None = None

    def has_seen(self, other: "FieldStep") -> bool:
        """Return whether this step saw the other by its position, and the other does not claim the reverse."""
        if other.seq > last_seen(self.author, self.seq, self.saw, other.author):
            return False
        return self.seq > last_seen(other.author, other.seq, other.saw, self.author)


type StepReader = Callable[[EntryId], FieldStep | None]  # returns None for a step that is missing or does not count


class Ancestry(NamedTuple):
    """All the operations from which some values of a field descend."""

    steps: dict[EntryId, FieldStep]
    parents: dict[EntryId, list[EntryId]]  # the operations whose values each one replaced; parents come first
    incomplete: set[EntryId]  # the steps that name a step that cannot be read


def read_ancestry(
    record: EntryId,
    name: str,
    sides: Sequence[EntryId],
    read_step: StepReader,
    list_steps: Callable[[], Iterable[EntryId]] = tuple,
) -> Ancestry | None:
    """Follow `refs` from `sides` back to the creation, through the steps that set the field `name`.

    Where a step names one that cannot be read, its `saw` leads on. Return None if the creation or one of the sides
    cannot be read, or if steps claim to have seen each other in a circle.
    """
    steps = {op: step for op in (record, *sides) if (step := read_step(op)) is not None}
    if not steps.keys() >= {record, *sides}:
        return None

    @cache
    def list_setters() -> list[FieldStep]:
        return sorted(_setting(name, (read_step(op) for op in list_steps() if op != record)), key=attrgetter("seq"))

    ancestry, started = Ancestry(steps, {record: []}, set()), set[EntryId]()
    # A step is visited twice: first to find its parents, and again after they have all been listed.
    stack: list[tuple[EntryId, list[EntryId] | None]] = [(side, None) for side in sides]
    while stack:
        op, parents = stack.pop()
        if parents is not None:
            ancestry.parents[op] = parents
        elif op not in ancestry.parents:
            if op in started:
                return None
            started.add(op)
            named = [read_step(ref) for ref in steps[op].refs]
            if None in named:
                ancestry.incomplete.add(op)
                if steps[op].saw is not None:
                    named += {other.author: other for other in list_setters() if steps[op].has_seen(other)}.values()
            replaced = {step.id: step for step in _setting(name, named)}
            steps.update(replaced)
            stack.append((op, sorted(replaced) or [record]))
            stack.extend((parent, None) for parent in sorted(replaced))
    return ancestry


def _setting(name: str, steps: Iterable[FieldStep | None]) -> list[FieldStep]:
    """Return the steps that set the field `name`, and do not only propose a value."""
    known_steps = (step for step in steps if step is not None)
    return [step for step in known_steps if not step.is_proposal and name in step.values]


def since_base(ancestry: Ancestry, sides: Sequence[EntryId]) -> "FieldHistory | None":
    """Return the history from the base on: the last operation through which every path from `sides` leads.

    One step after the base may name one that cannot be read, if it has `saw`: it then holds the missing changes as its
    own. If two did, nobody could tell what both had found. Return None in that case, and if there are too many steps.
    """
    later: list[EntryId] = []
    frontier, has_gap = set(sides), False
    for op in reversed(ancestry.parents):
        if frontier == {op}:
            return FieldHistory({op: []} | {step: ancestry.parents[step] for step in reversed(later)}, sides)
        if op in ancestry.incomplete:
            if has_gap or ancestry.steps[op].saw is None:
                break
            has_gap = True
        if len(later) == MERGE_STEPS_MAX:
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

        def is_superseded(op: EntryId) -> bool:
            return any(other != op and self.saw(other, op) for other in ops)

        return [op for op in ops if not is_superseded(op)]
