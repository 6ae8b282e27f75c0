"""The chain of custody in the proof of an exhibit (SPEC.md 16).

A proof has only the certificates of its signers, so it shows who signed each handover, but not whether the signer was
its addressee (SPEC.md 11.4). Every answer to a handover is therefore listed, and no holder is named.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Final

from ledger.records.conditions import (
    CONDITION_FIELDS,
    ConditionHistory,
    CorrectedCondition,
    GiveComparison,
    came_before,
)
from ledger.records.document import Operation
from ledger.records.exhibits import ANSWER_STEPS, RECALL, Handover, compare_handover, compare_with_last, custody
from ledger.records.view import plain
from protocol.codec import Value
from protocol.entry import EntryId

Row = dict[str, Value]
_STATED_FIELDS: Final = (*CONDITION_FIELDS, "to", "for_unit", "reason", "remark")


def describe_custody(
    creation: Operation,
    steps: Sequence[Operation],
    attested_ids: Collection[EntryId],
    describe_key: Callable[[bytes], Row],
) -> list[Value]:
    """Return the rows of the chain that the attested steps make, and then those that are "apart".

    No row of the first kind depends on a step that is not attested.
    """
    attested = [step for step in steps if step.id in attested_ids]
    attested_hex = {entry_id.hex() for entry_id in attested_ids}
    whole_chain = [*_Chain(creation, steps, describe_key).list_rows()]
    answered_ids = {row["give"] for row in whole_chain if row["step"] == "take"}
    rows = [row | {"is_apart": False} for row in _Chain(creation, attested, describe_key).list_rows()]
    # An attested answer is repeated under a handover that is not attested, because only there can they be compared.
    rows += [
        row | {"is_apart": True}
        for row in whole_chain[1:]
        if row["id"] not in attested_hex or (row["give"] is not None and row["give"] not in attested_hex)
    ]
    return [row | {"is_attested": row["id"] in attested_hex, "has_any_take": row["id"] in answered_ids} for row in rows]


class _Chain:
    """The chain of custody that some steps make."""

    def __init__(self, creation: Operation, steps: Sequence[Operation], describe_key: Callable[[bytes], Row]) -> None:
        self._creation, self._steps, self._describe_key = creation, steps, describe_key
        self._handovers = custody(steps)
        self._history = ConditionHistory(creation, steps)
        self._ids = {creation.id, *(step.id for step in steps)}
        self._places = {(step.author, step.seq) for step in steps}

    def list_rows(self) -> Iterator[Row]:
        """Yield the registration, and each `give` with its answers. A correction precedes the first that saw it."""
        yield self._make_row(self._creation)
        comparisons = self._history.compare_gives(self._handovers, self._make_agency_finder())
        corrections = self._history.corrections
        for handover in self._handovers:
            earlier = [correction for correction in corrections if came_before(correction.step, handover.give)]
            corrections = [correction for correction in corrections if not came_before(correction.step, handover.give)]
            yield from map(self._describe_correction, earlier)
            yield from self._describe_handover(handover, comparisons.get(handover.give.id))
        yield from map(self._describe_correction, corrections)
        give_ids = {handover.give.id.hex() for handover in self._handovers}
        answers = (step for step in self._steps if step.step in ANSWER_STEPS)
        for step in sorted(answers, key=lambda step: (step.time_ms, step.id)):
            if str(step.fields.get("give")) not in give_ids:
                yield self._make_row(step) | {"lacks_give": True}

    def _make_agency_finder(self) -> Callable[[Operation], str]:
        """Return a function that says with which agency's record a step belongs, since a proof establishes no units.

        A giver of an agency that never received the exhibit, as in a joint team, follows the last who did.
        """
        takes = sorted(filter(None, (handover.take for handover in self._handovers)), key=lambda take: take.time_ms)
        agencies = {receipt.agency for receipt in (self._creation, *takes)}

        def find_agency(step: Operation) -> str:
            if step.agency in agencies:
                return step.agency
            earlier = (take for take in reversed(takes) if take.time_ms <= step.time_ms)
            return next(earlier, self._creation).agency

        return find_agency

    def _describe_handover(self, handover: Handover, comparison: GiveComparison | None) -> Iterator[Row]:
        give = handover.give
        row = self._make_row(give) | {"is_pending": handover.take is None}
        if comparison is not None:
            row["before"] = self._describe_comparison(give, comparison)
        yield row
        answers = (*filter(None, [handover.take]), *handover.other_takes, *handover.objections, *handover.reclaims)
        for answer in sorted(answers, key=lambda step: (step.time_ms, step.id)):
            row = self._make_row(answer) | {"give": give.id.hex()}
            if answer.step == "take":
                difference_g, seal_differs = compare_handover(give.fields, answer.fields)
                row |= {"difference_g": f"{difference_g:+f}" if difference_g else None, "seal_differs": seal_differs}
                row["overrides"] = bool(handover.called_off) and answer.author != give.author
            elif answer.step == RECALL:
                row["is_by_other"] = answer.author != give.author
            yield row

    def _describe_comparison(self, give: Operation, comparison: GiveComparison) -> Row:
        """Describe what had been recorded before a `give`, by whom, and whether the giver saw more than is here."""
        difference_g, seal_differs = compare_with_last(comparison.last_recorded, give.fields)
        is_complete = self._ids.issuperset(give.refs) and self._places.issuperset((give.saw or {}).items())
        return self._make_row(comparison.source) | {
            **comparison.last_recorded,
            "difference_g": f"{difference_g:+f}" if difference_g else None,
            "seal_differs": seal_differs,
            "alternatives": {name: [*values] for name, values in comparison.alternatives.items()},
            "lacks_steps": comparison.source is self._creation and not is_complete,
        }

    def _describe_correction(self, correction: CorrectedCondition) -> Row:
        return self._make_row(correction.step) | {
            "replaced": {name: plain(values) for name, values in correction.before.items()},
            "corrected": {name: plain(value) for name, value in correction.after.items()},
        }

    def _make_row(self, op: Operation) -> Row:
        stated = {name: plain(op.fields.get(name)) for name in _STATED_FIELDS}
        signed: Row = {"step": op.step, "id": op.id.hex(), "time_ms": op.time_ms, "give": None}
        return self._describe_key(op.author) | stated | signed
