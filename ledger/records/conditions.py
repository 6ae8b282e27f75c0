"""Compares the seal and mass in a handover with what had been recorded before it (SPEC.md 11.4).

"Before" follows from what the steps name, and from the order within each log. So a correction that is written after a
handover neither hides a difference nor creates one, whatever its date.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from ledger.records.custody_order import CustodyOrder, order_handovers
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


class Statement(NamedTuple):
    """A seal or a mass as text, "" if there is none, and the step that stated it."""

    text: str
    step: Operation


@dataclass(frozen=True, slots=True)
class GiveComparison:
    """How a `give` step compares with what its giver had recorded."""

    source: Operation  # the registration, or the `take` by which the giver had received the exhibit
    last_recorded: dict[str, str]  # the seal and mass before; empty unless the step certainly differs from them
    alternatives: dict[str, list[str]]  # the fields that had one of several values, because the order is unknown
    # for each field that certainly differs, its earlier statement; several if the order is unknown
    stated_by: dict[str, list[Statement]] = field(default_factory=dict, compare=False)


class ConditionHistory:
    """The registration of one exhibit, and the corrections of its seal and mass."""

    def __init__(self, creation: Operation, steps: Sequence[Operation]) -> None:
        self._creation, self._steps = creation, steps
        self.corrections = _list_corrections(creation, steps)
        self._values_by_seen: dict[tuple[EntryId, ...], dict[str, list[Statement]]] = {}

    def compare_gives(
        self, handovers: Sequence[Handover], place_of: Callable[[Operation], str], order: CustodyOrder | None = None
    ) -> dict[EntryId, GiveComparison]:
        """Return the `give` steps that differ, or may differ, from what their giver had recorded.

        `place_of` is as for `order_handovers`, and `order` is its result, if the caller has that already.
        """
        order = order or order_handovers(self._creation, handovers, place_of)
        comparisons = {}
        changes: dict[tuple[EntryId, ...], dict[str, Statement]] = {}  # by receipts, what the last `give` changed
        for give in (handover.give for handover in order.handovers):
            if not (sources := order.sources.get(give.id)):
                continue
            source_ids, statements = tuple(source.id for source in sources), self._list_statements(give, sources)
            changed = [name for name in CONDITION_FIELDS if not _list_agreeing(name, statements[name], give)]
            # A loss is shown once, also if its handover is withdrawn and then written again.
            statements |= {name: [said] for name, said in changes.get(source_ids, {}).items() if name in changed}
            changes[source_ids] = {name: read_statement(give, name) for name in changed}
            comparison = _compare(give, sources[0], statements)
            if comparison.last_recorded or comparison.alternatives:
                comparisons[give.id] = comparison
        return comparisons

    def _list_statements(self, give: Operation, sources: Sequence[Operation]) -> dict[str, list[Statement]]:
        """Return, by field, each statement that may be the last one before `give`."""
        takes = [source for source in sources if source is not self._creation]
        registered = self._list_values_before(give) if len(takes) < len(sources) else {}
        return {
            name: [*registered.get(name, ()), *(read_statement(take, name) for take in takes)]
            for name in CONDITION_FIELDS
        }

    def _list_values_before(self, give: Operation) -> dict[str, list[Statement]]:
        """Return each value that a field of the record may have had when `give` was written."""
        seen = {correction.step.id: correction.step for correction in self.corrections}
        seen = {step_id: step for step_id, step in seen.items() if came_before(step, give)}
        seen_ids = tuple(seen)
        if seen_ids not in self._values_by_seen:
            self._values_by_seen[seen_ids] = self._read_record(seen)
        values = {name: [*known] for name, known in self._values_by_seen[seen_ids].items()}
        if give.saw is None:  # an earlier release wrote it, and did not say what it saw
            for correction in self._list_unordered(give, set(seen_ids)):
                for name, value in correction.after.items():
                    values[name].append(Statement(str(value or ""), correction.step))
        return values

    def _read_record(self, corrections: Mapping[EntryId, Operation]) -> dict[str, list[Statement]]:
        """Return the values that stand in the record after some of its corrections."""
        standing = dict(fold(self._creation, [*corrections.values()]).standing(FIELD))
        values = {name: [Statement("", self._creation)] for name in CONDITION_FIELDS}
        for name in standing.keys() & values.keys():
            values[name] = [
                Statement(str(said.value or ""), corrections.get(said.op, self._creation)) for said in standing[name]
            ]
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


def _compare(give: Operation, source: Operation, earlier: Mapping[str, Sequence[Statement]]) -> GiveComparison:
    """Compare a `give` with the statements that may be the last ones before it, by field."""
    closest, alternatives, stated_by = dict[str, str](), dict[str, list[str]](), dict[str, list[Statement]]()
    for name, statements in earlier.items():
        texts = [*dict.fromkeys(statement.text for statement in statements)]
        agreeing = _list_agreeing(name, statements, give)
        closest[name] = (agreeing or texts)[0]
        if len(texts) > 1 and len(agreeing) < len(texts):
            alternatives[name] = texts
        if not agreeing:
            stated_by[name] = [*statements]
    return GiveComparison(source, closest if stated_by else {}, alternatives, stated_by)


def read_statement(step: Operation, name: str) -> Statement:
    return Statement(str(step.fields.get(name) or ""), step)


def _list_agreeing(name: str, statements: Iterable[Statement], give: Operation) -> list[str]:
    """Return the distinct values of a field from which `give` does not differ."""
    texts = dict.fromkeys(statement.text for statement in statements)
    return [text for text in texts if not any(compare_with_last({name: text}, give.fields))]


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
