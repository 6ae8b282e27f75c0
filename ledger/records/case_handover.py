"""Computes where the handover of a case stands (SPEC.md 11.7).

It is a pure function of the steps on the case, and of what has become of the cases that continue it. No time decides
anything, so two agencies that wrote while they were apart come to the same answer.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Final, Literal, NamedTuple

from ledger.authority.units import Voices
from ledger.records.case_words import ANSWERS, CONTINUES, RECALL, REJECT, TAKEOVER, TRANSFER, parse_id
from ledger.records.document import LINK, Document, Operation
from ledger.records.workflow import speaks_for
from protocol.entry import EntryId

type TransferState = Literal["waiting", "taken", "lapsed", "rejected", "recalled", "needless"]
# Returns why the case that an agency has named in a takeover does not stand, such as "retracted"; "" if it stands.
type CauseFinder = Callable[[EntryId, str], str]
# Returns the standing cases to which a case was handed on, directly or through others that do not stand.
type SuccessorFinder = Callable[[EntryId], Sequence[EntryId]]
_NO_ID: Final = EntryId(b"")
PASSING_CAUSES: Final = ("retracted", "closed", "erased")  # they undo no handover that the case has made


class TransferAnswer(NamedTuple):
    """A step `takeover`, `reject` or `recall` whose writer may answer the transfer that it names."""

    step: Operation
    case: EntryId | None = None  # of a takeover: the case that continues this one
    cause: str = ""  # why that case does not stand, or why the takeover does not count
    counts: bool = True  # a void takeover is listed too, so that both sides can be told of it
    passed_to: Sequence[EntryId] = ()  # the cases that stand in the place of one that does not


class CaseTransfer(NamedTuple):
    step: Operation
    to: str
    state: TransferState
    answers: tuple[TransferAnswer, ...]


@dataclass(frozen=True, slots=True)
class CaseHandover:
    transfers: tuple[CaseTransfer, ...] = ()  # by time and then by id, like their answers
    continued_by: tuple[EntryId, ...] = ()  # the continuing cases that stand. With any, the case is handed over


def compute_case_handover(
    case: Document,
    steps: Iterable[Operation],
    voices: Voices,
    find_cause: CauseFinder,
    uncounted: Iterable[tuple[Operation, str]] = (),
    find_successors: SuccessorFinder = lambda _case: (),
) -> CaseHandover:
    """Return the handover of a case. `uncounted` has the steps that do not count, each with the reason."""
    counting = [step for step in steps if not step.apart]
    transfers = {step.id: step for step in sorted(counting, key=_by_time) if _is_transfer(step, case.agency)}
    answers: dict[EntryId, list[TransferAnswer]] = {transfer_id: [] for transfer_id in transfers}
    for step, reason in _list_candidates(counting, uncounted):
        transfer = transfers.get(parse_id(step.fields.get("transfer")) or _NO_ID)
        if transfer is None or not _may_answer(step, transfer, voices):
            continue
        if step.step != TAKEOVER:
            answers[transfer.id].append(TransferAnswer(step))
        elif (own_case := parse_id(step.fields.get("case"))) and own_case != case.record:
            cause = reason or find_cause(own_case, step.agency)
            passed_to = find_successors(own_case) if cause in PASSING_CAUSES and not reason else ()
            answers[transfer.id].append(TransferAnswer(step, own_case, cause, not reason, passed_to))

    continued_by = _list_standing_cases(answer for listed in answers.values() for answer in listed)
    is_needless = bool(continued_by) or case.retracted is not None
    return CaseHandover(
        tuple(_to_transfer(step, answers[step.id], is_needless=is_needless) for step in transfers.values()),
        continued_by,
    )


def list_takers(transfer: CaseTransfer, voices: Voices) -> list[tuple[str, str]]:
    """Return the agency and unit of the officers who may take a transfer or decline it. The unit may be ""."""
    officers = (
        Operation(_NO_ID, b"", agency, 0, TAKEOVER, {}, unit=unit)
        for agency in sorted(voices.agencies)
        for unit in (transfer.to, "")
    )
    return [(officer.agency, officer.unit) for officer in officers if _may_answer(officer, transfer.step, voices)]


def find_continued_case(case: Document) -> EntryId | None:
    """Return the earlier case that a case continues, by the word of its own agency."""
    for name, values in sorted(case.members(LINK).items()):
        relation, _colon, other_id = name.rpartition(":")
        if relation == CONTINUES and any(value.agency == case.agency for value in values):
            return parse_id(other_id)
    return None


def _list_candidates(
    counting: Iterable[Operation], uncounted: Iterable[tuple[Operation, str]]
) -> list[tuple[Operation, str]]:
    """Return the steps that may be answers, in order, each with the reason why it does not count or "" if it does."""
    candidates = [(step, "") for step in counting if step.step in ANSWERS]
    candidates += [(step, reason) for step, reason in uncounted if step.step == TAKEOVER]
    return sorted(candidates, key=lambda candidate: _by_time(candidate[0]))


def _by_time(step: Operation) -> tuple[int, EntryId]:
    return step.time_ms, step.id


def _is_transfer(step: Operation, agency: str) -> bool:
    return step.step == TRANSFER and step.agency == agency and isinstance(step.fields.get("to"), str)


def _may_answer(answer: Operation, transfer: Operation, voices: Voices) -> bool:
    if answer.step == RECALL:
        return answer.agency == transfer.agency
    to = str(transfer.fields["to"])
    return speaks_for(answer, to, [to], voices, transfer.agency)


def _list_standing_cases(answers: Iterable[TransferAnswer]) -> tuple[EntryId, ...]:
    cases = (case for answer in answers for case in (answer.passed_to if answer.cause else [answer.case]))
    return tuple(sorted({case for case in cases if case is not None}))


def _to_transfer(step: Operation, answers: Sequence[TransferAnswer], *, is_needless: bool) -> CaseTransfer:
    """A takeover comes before the other answers, since its agency may have begun to work on the case."""
    written = {answer.step.step for answer in answers if answer.counts}
    state: TransferState
    if _list_standing_cases(answers):
        state = "taken"
    elif TAKEOVER in written:
        state = "lapsed"
    elif REJECT in written:
        state = "rejected"
    elif RECALL in written:
        state = "recalled"
    else:
        state = "needless" if is_needless else "waiting"
    return CaseTransfer(step, str(step.fields["to"]), state, tuple(answers))
