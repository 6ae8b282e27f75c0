"""Describes the chain of custody in the proof of an exhibit (SPEC.md 16).

Nothing is decided here. `trace_custody` decides, as it does for the lists, and `signers.py` says where a proof lacks
what that needs.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Final

from ledger.proof.signers import ProofSigners
from ledger.records.conditions import CONDITION_FIELDS, Statement, read_statement, to_compared_fields
from ledger.records.document import Operation
from ledger.records.exhibit_accounts import ACCOUNT, CLAIM_FIELDS, RESULT, is_claimed_return, sum_claimed
from ledger.records.exhibits import ExhibitHandover, compare_exhibit_handover, compare_with_last
from ledger.records.holder_statements import BEFORE, LATER, HolderStatement
from ledger.records.view import plain
from ledger.search.exhibit_state import ExhibitState, trace_custody
from protocol.codec import Value
from protocol.entry import EntryId

type Row = dict[str, Value]
_STATED_FIELDS: Final = (*CONDITION_FIELDS, *CLAIM_FIELDS, "to", "for_unit", "reason", "remark")
_OWN_FIELDS: Final = {
    RESULT: ("substance", "substance_as_written", "used_g", "report_no", "purity_pct"),
    ACCOUNT: ("what", "used_g", "document_no", "text"),
}
_FINDINGS: Final = (  # other steps decide them
    "differences", "alternatives", "may_differ", "doubt", "is_order_open", "has_no_effect",
    "lacks_receipt", "is_withdrawn", "timing", "accounted_g", "contradicts_handover", "is_return",
    "differs_from_handover", "precedes_receipt", "alarm", "is_copy",
)  # fmt: skip
_MINUTE_MS: Final = 60_000  # the precision of shown times


def describe_custody(
    creation: Operation,
    steps: Sequence[Operation],
    attested_ids: Collection[EntryId],
    describe_key: Callable[[bytes], Row],
    signers: ProofSigners,
) -> tuple[list[Value], ExhibitState]:
    """Return the rows of the chain, and the state that all steps make.

    The rows that the attested steps make come first, and then those that are "apart". A row of the first kind has only
    the findings that hold with and without the steps that are not attested. It is repeated apart with the others, so
    that each finding is in one row.
    """
    state = trace_custody(creation, steps, signers)
    attested_hex = {entry_id.hex() for entry_id in (creation.id, *attested_ids)}
    attested = [step for step in steps if step.id in attested_ids]
    attested_state = state if len(attested) == len(steps) else trace_custody(creation, attested, signers)
    rows = {row["id"]: row for row in _Chain(creation, attested, attested_state, signers, describe_key).list_rows()}
    apart_rows = []
    for whole_row in _Chain(creation, steps, state, signers, describe_key).list_rows():
        row = rows.get(whole_row["id"])
        if row is None:
            apart_rows.append(whole_row)
            continue
        row["has_any_take"] = whole_row.get("is_taken", False)
        unsettled = _list_differing_findings(row, whole_row)
        for name in unsettled:
            row.pop(name, None)
        row["depends_on_unattested"] = bool(unsettled)
        # An attested answer is repeated under a handover that is not attested, to which it belongs.
        if unsettled or (whole_row["give"] is not None and whole_row["give"] not in attested_hex):
            apart_rows.append(
                {name: whole_row[name] for name in whole_row if name not in _FINDINGS or name in unsettled}
            )
    all_rows: list[Value] = [
        row | {"is_apart": is_apart, "is_attested": bytes.fromhex(str(row["id"])) in attested_ids}
        for is_apart, part in ((False, [*rows.values()]), (True, apart_rows))
        for row in part
    ]
    return all_rows, state


def _list_differing_findings(row: Row, other: Row) -> list[str]:
    """Return the findings on which two rows of one step differ. A missing finding equals an empty one."""
    findings = (name for name in _FINDINGS if row.get(name) or other.get(name))
    return [name for name in findings if row.get(name) != other.get(name)]


class _Chain:
    """The rows of the chain of custody that some steps make."""

    def __init__(
        self,
        creation: Operation,
        steps: Sequence[Operation],
        state: ExhibitState,
        signers: ProofSigners,
        describe_key: Callable[[bytes], Row],
    ) -> None:
        self._creation, self._steps, self._state = creation, steps, state
        self._signers, self._describe_key = signers, describe_key
        self._ids = {creation.id, *(step.id for step in steps)}
        self._places = {(step.author, step.seq) for step in steps}
        self._last_ids = {receipt.id for receipt in state.last_receipts}
        self._returns = state.list_returns()
        self._early_ids = self._find_early_steps()

    def list_rows(self) -> Iterator[Row]:
        """Yield the registration, the steps in their order, and then the answers to handovers that are not here."""
        rows = {row["id"]: row for row in self._describe_steps()}
        yield self._make_row(self._creation) | {"gap": self._signers.find_gap(self._creation, self._creation)}
        yield from (rows[step.id.hex()] for step in self._state.list_steps())
        for step in self._state.stray_answers:
            yield self._make_row(step) | {"lacks_give": True} | self._describe_comparison(step)

    def _describe_steps(self) -> Iterator[Row]:
        for correction in self._state.corrections:
            yield self._make_row(correction.step) | {
                "replaced": {name: plain(values) for name, values in correction.before.items()},
                "corrected": {name: plain(value) for name, value in correction.after.items()},
            }
        for handover in self._state.handovers:
            yield self._describe_give(handover)
            yield from (self._describe_answer(handover, answer) for answer in handover.answers)
        yield from map(self._describe_statement, self._state.statements)

    def _describe_statement(self, statement: HolderStatement) -> Row:
        step, give = statement.step, statement.give
        stated = {name: plain(step.fields.get(name)) for name in _OWN_FIELDS[step.step]}
        findings: Row = {
            "gap": self._signers.find_gap(step, step),
            "lacks_receipt": not statement.has_held,
            "is_withdrawn": statement.is_withdrawn,
            "timing": {"give": give.id.hex(), "signed": statement.timing} if give else None,
            "accounted_g": f"{statement.used_g:f}" if statement.is_in_sequence and statement.used_g else None,
            "contradicts_handover": statement.contradicts_handover,
            "differs_from_handover": statement.differs_from_handover and self._is_sure(statement),
            "is_copy": statement.repeats_claim,
            "precedes_receipt": statement.has_held and statement.receipt is None,
        }
        return self._make_row(step) | stated | findings | self._describe_comparison(step)

    def _is_sure(self, statement: HolderStatement) -> bool:
        return statement.receipt is not None and self._signers.is_surely_holder(statement.step, statement.receipt)

    def _describe_give(self, handover: ExhibitHandover) -> Row:
        give, state = handover.give, self._state
        row: Row = {
            **self._make_row(give),
            "gap": self._signers.find_gap(give, give),
            "doubt": state.possession.doubts.get(give.id, ""),
            "is_order_open": give.id in state.open_ids,
            "is_taken": handover.take is not None,
            "is_called_off": handover.take is None and bool(handover.called_off),
            "has_other_takes": bool(handover.other_takes),
            "is_return": give.id in self._returns,
        }
        return row | self._describe_comparison(give)

    def _describe_comparison(self, step: Operation) -> Row:
        """Describe how a `give`, `result` or `account` differs from the statement before it, if it does."""
        if (comparison := self._state.comparisons.get(step.id)) is None:
            return {}
        between = [step, *(statement.step for statements in comparison.stated_by.values() for statement in statements)]
        statements = (other for other in between if other.step in _OWN_FIELDS)
        if not all(self._signers.is_surely_holder(other, comparison.source) for other in statements):
            return {"may_differ": True}
        is_complete = self._ids.issuperset(step.refs) and self._places.issuperset((step.saw or {}).items())
        uncertain: Row = {
            name: [*values] for name, values in comparison.alternatives.items() if name not in comparison.stated_by
        }
        differences = comparison.stated_by.items()
        return {
            "differences": [
                self._describe_difference(name, difference, comparison.compared) for name, difference in differences
            ],
            "alternatives": uncertain,
            "lacks_steps": comparison.source is self._creation and not is_complete,
        }

    def _describe_answer(self, handover: ExhibitHandover, answer: Operation) -> Row:
        give = handover.give
        effective = (
            handover.take,
            *handover.repeated_takes,
            self._state.possession.reclaimed.get(give.id),
            *handover.called_off,
        )
        row: Row = {
            **self._make_row(answer),
            "give": give.id.hex(),
            "gap": self._signers.find_gap(answer, give),
            "is_return": give.id in self._returns,
            "has_no_effect": not any(step is answer for step in effective),
        }
        if not any(answer is take for take in (handover.take, *handover.repeated_takes)):
            return row
        grams, seal_differs = compare_exhibit_handover(give.fields, answer.fields)
        is_return = is_claimed_return(give.fields, answer.fields)
        taken = (
            to_compared_fields("take", answer.fields, sum_claimed("take", answer.fields))
            if is_return
            else answer.fields
        )
        differences: list[Value] = [
            self._describe_difference(name, [read_statement(give, name)], taken)
            for name, differs in (("seal_no", seal_differs), ("net_mass_g", grams))
            if differs
        ]
        return row | {"differences": differences, "overrides": bool(handover.called_off) and answer is handover.take}

    def _describe_difference(self, name: str, earlier: Sequence[Statement], later: Mapping[str, object]) -> Row:
        """Describe how a step differs from each statement that may be the last before it. "grams" is set if certain."""
        amounts = {compare_with_last({name: statement.text}, later)[0] for statement in earlier}
        grams = amounts.pop() if len(amounts) == 1 else None
        return {
            "field": name,
            "compared": str(later.get(name) or ""),
            "grams": None if grams is None else f"{grams:f}",
            "earlier": [self._describe_signature(statement.step) | {"value": statement.text} for statement in earlier],
        }

    def _find_early_steps(self) -> set[EntryId]:
        """Return the steps that are dated before one that they certainly follow."""
        state = self._state
        pairs = [(move.give, move.take) for move in state.handovers if move.take is not None]
        if not (state.open_ids or state.possession.doubts):
            paired_steps = (step for pair in pairs for step in pair)
            pending = (move.give for move in state.handovers if move.is_pending)
            pairs = [*pairwise([self._creation, *paired_steps, *pending])]
        for statement in state.statements:
            if statement.give is not None and statement.timing in (BEFORE, LATER):
                pairs.append(
                    (statement.step, statement.give) if statement.timing == BEFORE else (statement.give, statement.step)
                )
        return {later.id for step, later in pairs if later.time_ms // _MINUTE_MS < step.time_ms // _MINUTE_MS}

    def _describe_signature(self, op: Operation) -> Row:
        return self._describe_key(op.author) | {"step": op.step, "id": op.id.hex(), "time_ms": op.time_ms}

    def _make_row(self, op: Operation) -> Row:
        stated = {name: plain(op.fields.get(name)) for name in _STATED_FIELDS}
        findings: Row = {"give": None, "is_last": op.id in self._last_ids, "is_dated_early": op.id in self._early_ids}
        return self._describe_signature(op) | stated | findings | {"alarm": self._state.alarms.get(op.id, "")}
