"""Compares each statement of an exhibit's seal and mass with the one before it (SPEC.md 11.4).

"Before" follows from what the steps name, and from the order within each log. So a correction that is written after a
handover neither hides a difference nor creates one, whatever its date.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Final, NamedTuple

from ledger.records.document import FIELD, Document, Operation, fold
from ledger.records.exhibit_accounts import has_claim, may_reseal, sum_claimed
from ledger.records.exhibits import compare_with_last
from ledger.records.field_values import decimal
from ledger.records.holder_statements import HolderStatement
from ledger.records.view import replacing
from protocol.codec import Value
from protocol.entry import EntryId

CONDITION_FIELDS: Final = ("seal_no", "net_mass_g")
_IDENTIFYING_FIELDS: Final = ("exhibit_no", "object", *CONDITION_FIELDS)


class CorrectedCondition(NamedTuple):
    """A step that has changed the number, the object, the seal or the mass in an exhibit's record."""

    step: Operation
    before: dict[str, list[Value]]  # by field, the values that it replaced
    after: dict[str, Value]  # None: the field was removed


class Statement(NamedTuple):
    """A seal or a mass as text, "" if there is none, and the step that stated it."""

    text: str
    step: Operation


@dataclass(frozen=True, slots=True)
class ConditionComparison:
    """How a `give`, `result` or `account` compares with what its unit had recorded."""

    source: Operation  # the registration, or the `take` by which the unit had received the exhibit
    last_recorded: dict[str, str]  # the seal and mass before; empty unless the step certainly differs from them
    alternatives: dict[str, list[str]]  # the fields that had one of several values, because the order is unknown
    # for each field that certainly differs, its earlier statement; several if the order is unknown
    stated_by: dict[str, list[Statement]] = field(default_factory=dict, compare=False)
    compared: dict[str, str] = field(default_factory=dict, compare=False)  # see `to_compared_fields`


class ConditionHistory:
    """The registration of one exhibit, and the corrections of its seal and mass."""

    def __init__(self, creation: Operation, steps: Sequence[Operation]) -> None:
        self._creation, self._steps = creation, steps
        self.corrections = _list_corrections(creation, steps)
        self._values_by_seen: dict[tuple[EntryId, ...], dict[str, list[Statement]]] = {}

    def compare(
        self,
        steps: Iterable[Operation],
        sources: Mapping[EntryId, Sequence[Operation]],
        statements: Iterable[HolderStatement] = (),
    ) -> dict[EntryId, ConditionComparison]:
        """Return the steps `give`, `result` and `account` that differ, or may differ, from the statement before them.

        `steps` are in the order of the chain, and `sources` has the receipts that each `give` may follow.
        """
        placed = {statement.step.id: statement for statement in statements if statement.is_compared}
        latest: dict[EntryId, dict[str, Statement]] = defaultdict(dict)  # by receipt, what its holder has stated since
        changes: dict[tuple[EntryId, ...], dict[str, Statement]] = {}  # by receipts, what the last `give` changed
        first_given: dict[tuple[EntryId, ...], dict[str, Statement]] = defaultdict(dict)  # by receipts
        before_claims: dict[EntryId, dict[str, Statement]] = {}  # by receipt, what a claiming `give` has replaced
        comparisons = {}
        for step in steps:
            statement = placed.get(step.id)
            receipts = [statement.receipt] if statement and statement.receipt else sources.get(step.id)
            if not receipts:
                continue
            receipt_ids = tuple(receipt.id for receipt in receipts)
            before_claim = before_claims.pop(receipts[0].id, {})
            if before_claim and decimal(before_claim["net_mass_g"].text) == decimal(step.fields.get("net_mass_g")):
                latest[receipts[0].id] |= before_claim  # the claim was withdrawn with its handover
            masses = self._list_statements(step, "net_mass_g", receipts, latest)
            used_g = statement.used_g if statement else find_new_claim(step.fields, [text for text, _step in masses])
            stated = to_compared_fields(step.step, step.fields, used_g)
            earlier = {name: self._list_statements(step, name, receipts, latest) for name in stated}
            if statement is None or not statement.is_late:
                earlier = _fill_unstated(earlier, first_given[receipt_ids])
            changed = [name for name in stated if not _list_agreeing(name, earlier[name], stated)]
            for name, change in changes.get(receipt_ids, {}).items():
                # A loss is shown once, also if its handover is withdrawn and then written again.
                if name in changed and _list_agreeing(name, [change], step.fields):
                    earlier[name], stated[name] = [change], change.text
            comparison = _compare(stated, receipts[0], earlier)
            if comparison.last_recorded or comparison.alternatives:
                comparisons[step.id] = comparison
            if statement is None:
                changes[receipt_ids] = {name: read_statement(step, name) for name in changed}
                first_given[receipt_ids] = _read_stated(step) | first_given[receipt_ids]
                if has_claim(step.fields):  # those grams stay gone if the handover is called off
                    before_claims[receipts[0].id] = {
                        name: self._list_statements(step, name, receipts, latest)[0] for name in CONDITION_FIELDS
                    }
                    latest[receipts[0].id] |= _read_stated(step)
            elif statement.is_in_sequence:
                latest[receipts[0].id] |= _read_stated(step)
                changes.get(receipt_ids, {}).pop("net_mass_g", None)
        return comparisons

    def _list_statements(
        self,
        step: Operation,
        name: str,
        receipts: Sequence[Operation],
        latest: Mapping[EntryId, Mapping[str, Statement]],
    ) -> list[Statement]:
        """Return each statement of a field that may be the last one before `step`."""
        statements = []
        for receipt in receipts:
            if name in latest[receipt.id]:
                statements.append(latest[receipt.id][name])
            elif receipt is self._creation:
                statements += self._list_values_before(step)[name]
            else:
                statements.append(read_statement(receipt, name))
        return statements

    def _list_values_before(self, give: Operation) -> dict[str, list[Statement]]:
        """Return each value that a field of the record may have had when `give` was written."""
        seen = {correction.step.id: correction.step for correction in self.corrections}
        seen = {step_id: step for step_id, step in seen.items() if came_before(step, give)}
        seen_ids = tuple(seen)
        if seen_ids not in self._values_by_seen:
            self._values_by_seen[seen_ids] = self._read_record(seen)
        values = {name: [*known_values] for name, known_values in self._values_by_seen[seen_ids].items()}
        if give.saw is None:  # an earlier release wrote it, and did not say what it saw
            for correction in self._list_unordered(give, set(seen_ids)):
                for name in correction.after.keys() & values.keys():
                    values[name].append(Statement(str(correction.after[name] or ""), correction.step))
        return values

    def _read_record(self, corrections: Mapping[EntryId, Operation]) -> dict[str, list[Statement]]:
        """Return the values that stand in the record after some of its corrections."""
        standing = dict(fold(self._creation, [*corrections.values()]).standing(FIELD))
        values = {name: [Statement("", self._creation)] for name in CONDITION_FIELDS}
        for name in standing.keys() & values.keys():
            values[name] = [
                Statement(str(statement.value or ""), corrections.get(statement.op, self._creation))
                for statement in standing[name]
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


def to_compared_fields(step: str, fields: Mapping[str, object], used_g: Decimal) -> dict[str, str]:
    """Return what a step says that the exhibit was like before it: the mass includes what it says was used up."""
    compared = {name: str(fields.get(name) or "") for name in CONDITION_FIELDS}
    if (left_g := decimal(str(fields.get("net_mass_g")))) is not None:
        compared["net_mass_g"] = f"{left_g + used_g:f}"
    if may_reseal(step, fields):
        del compared["seal_no"]
    return compared


def find_new_claim(give: Mapping[str, object], last_masses: Iterable[str]) -> Decimal:
    """Return the grams that a `give` accounts for. Those are none if its mass was stated last already."""
    left_g = decimal(str(give.get("net_mass_g")))
    return Decimal(0) if left_g in map(decimal, last_masses) else sum_claimed("give", give)


def _compare(
    stated: Mapping[str, str], source: Operation, earlier: Mapping[str, Sequence[Statement]]
) -> ConditionComparison:
    """Compare a step with the statements that may be the last ones before it, by field."""
    closest, alternatives, stated_by = dict[str, str](), dict[str, list[str]](), dict[str, list[Statement]]()
    for name, statements in earlier.items():
        texts = [*dict.fromkeys(statement.text for statement in statements)]
        agreeing = _list_agreeing(name, statements, stated)
        closest[name] = (agreeing or texts)[0]
        if len(texts) > 1 and len(agreeing) < len(texts):
            alternatives[name] = texts
        if not agreeing:
            stated_by[name] = [*statements]
    return ConditionComparison(source, closest if stated_by else {}, alternatives, stated_by, {**stated})


def read_statement(step: Operation, name: str) -> Statement:
    return Statement(str(step.fields.get(name) or ""), step)


def _read_stated(step: Operation) -> dict[str, Statement]:
    return {name: read_statement(step, name) for name in CONDITION_FIELDS if step.fields.get(name) not in (None, "")}


def _fill_unstated(
    earlier: dict[str, list[Statement]], first_given: Mapping[str, Statement]
) -> dict[str, list[Statement]]:
    """An exhibit may be registered without seal or mass. Its first `give` then states them, even if it is recalled."""
    unstated = (name for name, statements in earlier.items() if not any(statement.text for statement in statements))
    return earlier | {name: [first_given[name]] for name in unstated if name in first_given}


def _list_agreeing(name: str, statements: Iterable[Statement], stated: Mapping[str, object]) -> list[str]:
    """Return the distinct values of a field from which the `stated` fields do not differ."""
    texts = dict.fromkeys(statement.text for statement in statements)
    return [text for text in texts if not any(compare_with_last({name: text}, stated))]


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
            if (name := slot.removeprefix(FIELD)) in _IDENTIFYING_FIELDS:
                correction.before[name] = [statement.value for statement in old_values]
                correction.after[name] = value
        corrections.append(correction)
    return corrections


def _sets_condition(fields: Mapping[str, Value]) -> bool:
    changed = fields.get("set")
    return isinstance(changed, dict) and any(name in changed for name in _IDENTIFYING_FIELDS)
