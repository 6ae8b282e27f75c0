"""Puts the handovers of an exhibit in order, without any clock (SPEC.md 11.4).

Two things are known: a step follows the earlier steps of its log and those that it names, and a place gives only
what it has received. Every order that fits both is tried. Usually there is one. Where there are several, the result
says which handovers they concern, and every receipt that each of these may follow.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from dataclasses import dataclass
from graphlib import CycleError, TopologicalSorter
from itertools import pairwise
from typing import Final, NamedTuple

from ledger.records.document import Operation
from ledger.records.exhibits import ANSWER_STEPS, ExhibitHandover, compare_with_last
from protocol.entry import EntryId
from protocol.limits import CUSTODY_RECEIPTS_MAX, CUSTODY_TRIALS_MAX

_TRIALS_PER_STEP: Final = 4  # added to the limit, so that a long chain without doubts never reaches it


@dataclass(frozen=True, slots=True)
class CustodyOrder:
    """The order of an exhibit's handovers. A receipt is the registration, or a `take` that completes a handover."""

    handovers: list[ExhibitHandover]  # in a possible order; of several, one with the fewest differences
    sources: Mapping[EntryId, list[Operation]]  # for each `give`, the receipts that may be its place's last before it
    open_ids: frozenset[EntryId]  # the `give` steps whose position is not certain
    last_receipts: list[Operation]  # those that may be the last of their places


def order_exhibit_handovers(
    creation: Operation,
    handovers: Sequence[ExhibitHandover],
    place_of: Callable[[Operation], str],
    reclaimed: Container[EntryId] = (),
) -> CustodyOrder:
    """Return the order of an exhibit's handovers. Cost: O(steps x writers).

    `place_of` returns for whom a registration, a `give` or a `take` was written. `reclaimed` has the `give` steps that
    were undone.
    """
    search = _Search(creation, handovers, place_of, reclaimed)
    return search.try_all_orders() or search.order_by_logs()


class CustodyLogs:
    """The `give` steps, their completing `take` steps and any `statements` by writer, and what each follows."""

    def __init__(self, handovers: Sequence[ExhibitHandover], statements: Sequence[Operation] = ()) -> None:
        steps = sorted([*_list_steps(handovers), *statements], key=lambda step: (step.author, step.seq, step.id))
        ordered_ids = {step.id for move in handovers for step in (move.give, move.take) if step is not None}
        ordered_ids.update(statement.id for statement in statements)
        by_author: dict[bytes, list[Operation]] = {step.author: [] for step in steps}
        self._numbers = {author: number for number, author in enumerate(by_author)}
        self._positions: dict[EntryId, int] = {}
        for step in steps:
            if step.id in ordered_ids:
                self._positions[step.id] = len(by_author[step.author])
                by_author[step.author].append(step)
        self.logs = [*by_author.values()]
        self.start = (0,) * len(self.logs)
        self._pasts: dict[EntryId, tuple[int, ...]] = {}  # for each step, how many steps of each log it follows
        self._fill_pasts(steps)

    def _fill_pasts(self, steps: Sequence[Operation]) -> None:
        by_id = {step.id.hex(): step for step in steps}
        in_log = {later.id.hex(): [step.id.hex()] for step, later in pairwise(steps) if step.author == later.author}
        earlier = {
            name: [*in_log.get(name, ()), *by_id.keys() & set(_list_named(step))] for name, step in by_id.items()
        }
        try:
            names = [*TopologicalSorter(earlier).static_order()]
        except CycleError:  # only a proof that mixes the branches of a forked log can have one
            earlier, names = in_log, [*by_id]
        for name in names:
            pasts = [self.advance(self._pasts[by_id[other].id], by_id[other]) for other in earlier.get(name, ())]
            self._pasts[by_id[name].id] = tuple(map(max, zip(self.start, *pasts, strict=True)))

    def advance(self, done: tuple[int, ...], step: Operation) -> tuple[int, ...]:
        """Return how many steps of each log are done, once `step` is too."""
        if step.id not in self._positions:
            return done
        number = self._numbers[step.author]
        return (*done[:number], self._positions[step.id] + 1, *done[number + 1 :])

    def list_ready(self, done: tuple[int, ...]) -> list[Operation]:
        """Return the next step of each log, if all that it follows is done."""
        heads = (log[count] for log, count in zip(self.logs, done, strict=True) if count < len(log))
        return [step for step in heads if all(map(int.__le__, self._pasts[step.id], done, strict=False))]

    def is_before(self, step: Operation, later: Operation) -> bool:
        """Return whether the logs and the names show that one step came before another. The registration did."""
        if not (step.step and later.step):
            return bool(later.step)
        return self._positions[step.id] < self._pasts[later.id][self._numbers[step.author]]


def _list_steps(handovers: Sequence[ExhibitHandover]) -> Iterator[Operation]:
    for handover in handovers:
        yield handover.give
        yield from handover.answers


def _list_named(step: Operation) -> list[str]:
    """Return the ids that a step names, in hexadecimal."""
    field = "give" if step.step in ANSWER_STEPS else "after"
    return [str(step.fields.get(field)), *(ref.hex() for ref in step.refs)]


class _Shelf(NamedTuple):
    """What one place has, at some point of an order."""

    receipt: EntryId | None = None  # its last one
    ungiven: int = 0  # receipts, less the `give` steps that count
    present: int = 0  # receipts, less the handovers that were completed


class _Point(NamedTuple):
    """The beginning of an order, as far as it matters for the rest."""

    done: tuple[int, ...]  # how many steps of each log
    shelves: tuple[_Shelf, ...]  # by the number of the place


class _Search:
    """The search for the possible orders of one exhibit."""

    def __init__(
        self,
        creation: Operation,
        handovers: Sequence[ExhibitHandover],
        place_of: Callable[[Operation], str],
        reclaimed: Container[EntryId],
    ) -> None:
        self._logs = CustodyLogs(handovers)
        self._handovers = {handover.give.id: handover for handover in handovers}
        self._gives_by_take = {move.take.id: move.give for move in handovers if move.take is not None}
        self._receipts = {creation.id: creation} | {move.take.id: move.take for move in handovers if move.take}
        self._counted_ids = {move.give.id for move in handovers if move.take or move.is_pending}
        self._counted_ids = {give_id for give_id in self._counted_ids if give_id not in reclaimed}
        numbers: dict[str, int] = {}
        self._places = {
            step.id: numbers.setdefault(place_of(step), len(numbers))
            for step in (*self._receipts.values(), *(handover.give for handover in handovers))
        }
        self._received = Counter(self._places[receipt_id] for receipt_id in self._receipts)
        give_counts = Counter(self._places[give_id] for give_id in self._counted_ids)
        self._overdrawn = set(give_counts - self._received)  # they gave it more often than they received it
        shelves = (_Shelf(creation.id, 1, 1), *[_Shelf()] * (len(numbers) - 1))
        self._start = _Point(self._logs.start, shelves)
        self._step_count = len(handovers) + len(self._gives_by_take)

    def try_all_orders(self) -> CustodyOrder | None:
        """Return what all possible orders say; None if there is none, or if there are too many to try."""
        moves = self._explore()
        if moves is None:
            return None
        ends = [point for point in moves if sum(point.done) == self._step_count]
        differences = dict.fromkeys(ends, 0)  # the fewest on a way to an end; a dead end has no number
        sources: dict[EntryId, dict[EntryId, Operation]] = defaultdict(dict)
        open_ids = set[EntryId]()
        for point in reversed(moves):
            moves[point] = [(step, after) for step, after in moves[point] if after in differences]
            if not moves[point]:
                continue
            differences[point] = min(self._differs(point, step) + differences[after] for step, after in moves[point])
            gives = [step for step, _after in moves[point] if step.step == "give"]
            open_ids.update(self._list_rivals(gives))
            for give in gives:
                if (receipt := self._get_receipt(point, give)) is not None:
                    sources[give.id][receipt.id] = receipt
        if self._start not in differences:
            return None
        open_ids.update(give_id for give_id, receipts in sources.items() if len(receipts) > 1)
        last_ids = {shelf.receipt for point in ends for shelf in point.shelves}
        steps = self._choose_order(moves, differences)
        return self._make_order(steps, sources, open_ids, last_ids)

    def _explore(self) -> dict[_Point, list[tuple[Operation, _Point]]] | None:
        """Return the steps that can follow each point, and where they lead. Earlier points come first."""
        moves: dict[_Point, list[tuple[Operation, _Point]]] = {self._start: []}
        points, trials_left = [self._start], CUSTODY_TRIALS_MAX + _TRIALS_PER_STEP * self._step_count
        for point in points:  # the list grows as points are reached
            for step in self._logs.list_ready(point.done):
                trials_left -= 1
                if not self._is_possible(point, step):
                    continue
                after = self._apply(point, step)
                moves[point].append((step, after))
                if after not in moves:
                    moves[after] = []
                    points.append(after)
            if trials_left < 0:
                return None
        return moves

    def _is_possible(self, point: _Point, step: Operation) -> bool:
        place = self._places[step.id]
        if step.step != "give" or not self._received[place]:
            return True
        shelf = point.shelves[place]
        if place in self._overdrawn:
            return shelf.receipt is not None
        return (shelf.ungiven if step.id in self._counted_ids else shelf.present) > 0

    def _apply(self, point: _Point, step: Operation) -> _Point:
        shelves, place = [*point.shelves], self._places[step.id]
        if step.id in self._counted_ids:
            shelves[place] = shelves[place]._replace(ungiven=shelves[place].ungiven - 1)
        if (give := self._gives_by_take.get(step.id)) is not None:
            if give.id in self._counted_ids:
                giver = self._places[give.id]
                receipt, ungiven, present = shelves[giver]
                # Forgetting a spent receipt lets orders that differ only in their past meet in one point.
                is_spent = present == 1 and giver not in self._overdrawn
                shelves[giver] = _Shelf(None if is_spent else receipt, ungiven, present - 1)
            shelves[place] = _Shelf(step.id, shelves[place].ungiven + 1, shelves[place].present + 1)
        return _Point(self._logs.advance(point.done, step), tuple(shelves))

    def _get_receipt(self, point: _Point, give: Operation) -> Operation | None:
        receipt_id = point.shelves[self._places[give.id]].receipt
        return None if receipt_id is None else self._receipts[receipt_id]

    def _differs(self, point: _Point, step: Operation) -> bool:
        receipt = self._get_receipt(point, step) if step.step == "give" else None
        return receipt is not None and any(compare_with_last(receipt.fields, step.fields))

    def _list_rivals(self, gives: Sequence[Operation]) -> list[EntryId]:
        """Return those of the possible next `give` steps that share their place with another.

        One that was called off is no rival of one that counts: it is taken to be the earlier.
        """
        groups = {give.id: (self._places[give.id], give.id in self._counted_ids) for give in gives}
        sizes = Counter(groups.values())
        return [give_id for give_id, group in groups.items() if sizes[group] > 1]

    def _choose_order(
        self, moves: Mapping[_Point, list[tuple[Operation, _Point]]], differences: Mapping[_Point, int]
    ) -> list[Operation]:
        """Return one possible order. It has the fewest differences, so that it suggests none that may not exist."""
        point, steps = self._start, list[Operation]()
        while moves[point]:
            best = [
                step
                for step, after in moves[point]
                if self._differs(point, step) + differences[after] == differences[point]
            ]
            steps.append(self._choose_step(point, best, steps))
            point = self._apply(point, steps[-1])
        return steps

    def _choose_step(self, point: _Point, choices: Sequence[Operation], chosen: Sequence[Operation]) -> Operation:
        """Return the step that reads best next: it follows the exhibit, and what was called off comes first."""

        def rank(step: Operation) -> tuple[bool, ...]:
            receipt = self._get_receipt(point, step)
            is_elsewhere = not chosen or receipt is not chosen[-1]
            return step.step == "give", receipt is None, is_elsewhere, step.id in self._counted_ids

        return min(choices, key=rank)

    def order_by_logs(self) -> CustodyOrder:
        """Return what the logs and the names alone say. The position of every handover is then open."""
        point, steps, reached = self._start, list[Operation](), {0}
        while ready := self._logs.list_ready(point.done):
            possible = [step for step in ready if self._is_possible(point, step)]
            plausible = [step for step in ready if self._places[step.id] in reached]
            steps.append(self._choose_step(point, possible or plausible or ready, steps))
            reached.add(self._places[steps[-1].id])
            point = self._apply(point, steps[-1])
        by_place: dict[int, list[Operation]] = defaultdict(list)
        for receipt in self._receipts.values():
            by_place[self._places[receipt.id]].append(receipt)
        sources = {
            give_id: self._list_sources(handover.give, by_place[self._places[give_id]])
            for give_id, handover in self._handovers.items()
        }
        last_ids = {receipt.id for receipts in by_place.values() for receipt in self._drop_followed(receipts)}
        return self._make_order(steps, sources, set(self._handovers), last_ids)

    def _list_sources(self, give: Operation, receipts: Sequence[Operation]) -> dict[EntryId, Operation]:
        """Return the receipts that are neither known to be later than `give`, nor to have another in between."""
        if len(receipts) > CUSTODY_RECEIPTS_MAX:
            return {}
        is_before = self._logs.is_before
        earlier = [receipt for receipt in receipts if is_before(receipt, give)]
        unordered = [receipt for receipt in receipts if not is_before(receipt, give) and not is_before(give, receipt)]
        return {receipt.id: receipt for receipt in (*self._drop_followed(earlier), *unordered)}

    def _drop_followed(self, receipts: Sequence[Operation]) -> list[Operation]:
        """Return the receipts that none of the others is known to follow."""
        latest = {receipt.author: receipt for receipt in sorted(receipts, key=lambda receipt: receipt.seq)}.values()
        return [receipt for receipt in latest if not any(self._logs.is_before(receipt, other) for other in latest)]

    def _make_order(
        self,
        steps: Sequence[Operation],
        sources: Mapping[EntryId, Mapping[EntryId, Operation]],
        open_ids: set[EntryId],
        last_ids: Container[EntryId | None],
    ) -> CustodyOrder:
        positions = {step.id: position for position, step in enumerate(steps)}

        def get_position(receipt: Operation) -> int:
            return positions.get(receipt.id, -1)  # the registration is first

        handovers = [self._handovers[step.id] for step in steps if step.step == "give"]
        in_order = {give_id: sorted(receipts.values(), key=get_position) for give_id, receipts in sources.items()}
        last_receipts = [receipt for receipt in self._receipts.values() if receipt.id in last_ids]
        return CustodyOrder(handovers, in_order, frozenset(open_ids), sorted(last_receipts, key=get_position))
