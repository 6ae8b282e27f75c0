"""Places the results that laboratories have reported in an exhibit's chain of custody (SPEC.md 11.4).

A result is its signer's statement. It moves nothing and explains no difference away: it only says how much was used up,
and the logs say whether that was signed before the laboratory handed the exhibit on. No clock is involved.
"""

from collections.abc import Callable, Container, Sequence
from dataclasses import dataclass
from typing import Final

from ledger.records.custody_order import CustodyLogs
from ledger.records.document import Operation, fold_steps
from ledger.records.exhibits import Handover
from ledger.records.withdrawals import is_withdrawn
from protocol.entry import EntryId
from protocol.limits import REFS_MAX

RESULT: Final = "result"
BEFORE: Final = "before"
LATER: Final = "later"
UNKNOWN: Final = "unknown"


@dataclass(frozen=True, slots=True)
class LabResult:
    """A step `result`, and where it stands. The laboratory is the place of its signer."""

    step: Operation
    has_held: bool  # the laboratory has held the exhibit at some time
    is_withdrawn: bool
    give: Operation | None = None  # by which the laboratory handed the exhibit on; None if it has not
    timing: str = ""  # with `give`: whether the result was signed BEFORE it or LATER, or UNKNOWN


@dataclass(frozen=True, slots=True)
class CustodyChain:
    """What `trace_custody` has found out about the handovers."""

    handovers: Sequence[Handover]  # in their order
    place_of: Callable[[Operation], str]
    past_holders: Container[str]  # the present ones too
    changed_mass_ids: Container[EntryId]  # the `give` steps that state another mass than their giver had recorded


def place_results(steps: Sequence[Operation], chain: CustodyChain) -> list[LabResult]:
    """Return the results among an exhibit's steps, each after those that it is known to follow."""
    results = [step for step in steps if step.step == RESULT]
    if not results:
        return []
    logs = CustodyLogs(chain.handovers, results)
    withdrawals = fold_steps("", [step for step in steps if step.step == "withdraw"])
    placed = []
    for result in sorted(results, key=lambda step: (logs.count_earlier(step), step.time_ms, step.id)):
        give = _find_give(result, chain, logs)
        placed.append(
            LabResult(
                result,
                has_held=chain.place_of(result) in chain.past_holders,
                is_withdrawn=is_withdrawn(withdrawals, result.id, result.agency),
                give=give,
                timing="" if give is None else _compare(result, give, logs),
            )
        )
    return placed


def _find_give(result: Operation, chain: CustodyChain, logs: CustodyLogs) -> Operation | None:
    """Return the laboratory's first `give` since the last of its receipts that the result follows."""
    laboratory, first_give = chain.place_of(result), None
    for handover in chain.handovers:
        give, take = handover.give, handover.take
        # A loss is shown at its first handover, so calling that one off must not make a late result an early one.
        is_void = take is None and not handover.is_pending and give.id not in chain.changed_mass_ids
        if first_give is None and not is_void and chain.place_of(give) == laboratory:
            first_give = give
        if take is not None and chain.place_of(take) == laboratory and logs.is_before(take, result):
            first_give = None
    return first_give


def _compare(result: Operation, give: Operation, logs: CustodyLogs) -> str:
    if logs.is_before(result, give):
        return BEFORE
    return LATER if logs.is_before(give, result) else UNKNOWN


def list_steps_to_name(steps: Sequence[Operation]) -> dict[str, list[EntryId]]:
    """Return what a new `give` and a new `result` name in `refs`, so that their order can be told later."""
    results = [step for step in steps if step.step == RESULT]
    handing = [step for step in steps if step.step in ("give", "take")]
    return {"give": _choose_latest(results), RESULT: _choose_latest(handing)}


def _choose_latest(steps: Sequence[Operation]) -> list[EntryId]:
    """Return the last step of each log, which stands for the earlier ones, and then these, in case it is erased.

    Half of the refs stay free for the corrections that a `give` names.
    """
    last_ids = {step.author: step.id for step in sorted(steps, key=lambda step: step.seq)}
    ranked = sorted(steps, key=lambda step: (last_ids[step.author] != step.id, -step.time_ms, step.id))
    return [step.id for step in ranked[: REFS_MAX // 2]]
