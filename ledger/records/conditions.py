"""Compares the seal and mass in a handover with what had been recorded before it (SPEC.md 11.4).

"Before" follows from what the steps name, and from the order within each log. So a correction that is written after a
handover neither hides a difference nor creates one, whatever its date.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from ledger.records.document import FIELD, Document, Operation, fold
from ledger.records.exhibits import Handover, compare_with_last
from ledger.records.view import replacing
from protocol.codec import Value
from protocol.entry import EntryId

CONDITION_FIELDS: Final = ("seal_no", "net_mass_g")


class CorrectedCondition(NamedTuple):
    """A step that has changed the seal or the mass in an exhibit's record."""

    step: Operation
    before: dict[str, list[Value]]  # by field, the values that it replaced
    after: dict[str, Value]  # None: the field was removed


@dataclass(frozen=True, slots=True)
class GiveComparison:
    """How a `give` step compares with what its giver had recorded."""

    source: Operation  # the registration, or the `take` by which the giver had received the exhibit
    last_recorded: dict[str, str]  # the seal and mass before; empty unless the step certainly differs from them
    alternatives: dict[str, list[str]]  # the fields that had one of several values, because the order is unknown


class ConditionHistory:
    """The registration of one exhibit, and the corrections of its seal and mass."""

    def __init__(self, creation: Operation, steps: Sequence[Operation]) -> None:
        self._creation, self._steps = creation, steps
        self.corrections = _list_corrections(creation, steps)
        self._values_by_seen: dict[tuple[EntryId, ...], dict[str, list[Value]]] = {}

    def compare_gives(
        self, handovers: Sequence[Handover], place_of: Callable[[Operation], str]
    ) -> dict[EntryId, GiveComparison]:
        """Return the `give` steps that differ, or may differ, from what their giver had recorded.

        `place_of` returns for whom a registration, a `give` or a `take` was written. Only times of one place are
        compared, so it does not matter whether the clocks of different places agree.
        """
        receipts: dict[str, list[Operation]] = {place_of(self._creation): [self._creation]}
        for take in sorted(filter(None, (handover.take for handover in handovers)), key=lambda take: take.time_ms):
            receipts.setdefault(place_of(take), []).append(take)
        comparisons = {}
        for handover in handovers:
            give = handover.give
            if own_receipts := receipts.get(place_of(give)):
                index = bisect_right(own_receipts, give.time_ms, lo=1, key=lambda receipt: receipt.time_ms) - 1
                if index and own_receipts[index] is handover.take:  # that came later, whatever its clock says
                    index -= 1
                comparison = self._compare(give, own_receipts[index])
                if comparison.last_recorded or comparison.alternatives:
                    comparisons[give.id] = comparison
        return comparisons

    def _compare(self, give: Operation, source: Operation) -> GiveComparison:
        if source is self._creation:
            candidates = self._list_values_before(give)
        else:
            candidates = {name: [source.fields.get(name)] for name in CONDITION_FIELDS}
        closest, alternatives = dict[str, str](), dict[str, list[str]]()
        for name, values in candidates.items():
            texts = [*dict.fromkeys(str(value or "") for value in values)]
            agreeing = [text for text in texts if not any(compare_with_last({name: text}, give.fields))]
            closest[name] = (agreeing or texts)[0]
            if len(texts) > 1 and len(agreeing) < len(texts):
                alternatives[name] = texts
        differs = any(compare_with_last(closest, give.fields))
        return GiveComparison(source, closest if differs else {}, alternatives)

    def _list_values_before(self, give: Operation) -> dict[str, list[Value]]:
        """Return each value that a field of the record may have had when `give` was written."""
        seen = [correction.step for correction in self.corrections if came_before(correction.step, give)]
        seen_ids = tuple(step.id for step in seen)
        if seen_ids not in self._values_by_seen:
            standing = dict(fold(self._creation, seen).standing(FIELD))
            self._values_by_seen[seen_ids] = {
                name: [said.value for said in standing.get(name, ())] or [None] for name in CONDITION_FIELDS
            }
        values = {name: [*known] for name, known in self._values_by_seen[seen_ids].items()}
        if give.saw is None:  # an earlier release wrote it, and did not say what it saw
            for correction in self._list_unordered(give, set(seen_ids)):
                for name, value in correction.after.items():
                    values[name].append(value)
        return values

    def _list_unordered(self, give: Operation, seen_ids: set[EntryId]) -> Iterable[CorrectedCondition]:
        """Return the corrections that are neither known to be earlier than `give`, nor known to be later."""
        unseen = [correction for correction in self.corrections if correction.step.id not in seen_ids]
        known_from = {give.author: give.seq}  # from which place on each log knew of the handover
        for step in self._steps if unseen else ():
            if give.id in step.refs or step.fields.get("give") == give.id.hex():
                known_from[step.author] = min(step.seq, known_from.get(step.author, step.seq))
        return [
            correction
            for correction in unseen
            if correction.step.author not in known_from or correction.step.seq < known_from[correction.step.author]
        ]


def came_before(step: Operation, give: Operation) -> bool:
    """Return whether a step came before `give`. Earlier steps of its own log did, whatever it claims."""
    if step.author == give.author:
        return step.seq < give.seq
    return step.id in give.refs or give.has_seen(step.author, step.seq)


def _list_corrections(creation: Operation, steps: Sequence[Operation]) -> list[CorrectedCondition]:
    """Return the corrections in order. Another agency's proposal is none until it is accepted."""
    registered = Document.created(creation)
    correcting = [step for step in steps if _sets_condition(step.fields) and registered.sets_fields(step)]
    corrections = []
    for step, changes in replacing(creation, correcting) if correcting else ():
        correction = CorrectedCondition(step, {}, {})
        for slot, value, old_values in changes:
            if (name := slot.removeprefix(FIELD)) in CONDITION_FIELDS:
                correction.before[name] = [said.value for said in old_values]
                correction.after[name] = value
        corrections.append(correction)
    return corrections


def _sets_condition(fields: Mapping[str, Value]) -> bool:
    changed = fields.get("set")
    return isinstance(changed, dict) and any(name in changed for name in CONDITION_FIELDS)
