"""Requests for the boards of open work: questions, alerts, procedures, exhibits and operations."""

from collections.abc import Sequence
from typing import Annotated, NotRequired, TypedDict, final

from node.api.arguments import AnyText
from node.api.calls.rows import (
    Author,
    Fields,
    FieldValue,
    OverlappingOperation,
    SealedCoverage,
    SilentNode,
    SummaryRow,
    UncountedStep,
)
from node.api.request import NodeRequest
from protocol.codec import Value


class BoardRow(SummaryRow):
    """What the rows of all boards have."""

    to: list[str]
    for_us: bool  # it is addressed to this node's unit
    conflicts: int | None  # how many fields have several values
    uncounted: NotRequired[list[UncountedStep]]  # only if there are any; those that answer a handover are in its move


class BoardAnswer(SealedCoverage):
    """What the answers of all boards have besides their rows."""

    total: int  # there may be more records than rows
    not_heard: list[SilentNode]
    open_unlisted: NotRequired[int]  # of a short list: how many of the records without a row still need attention


class UnauthorisedStep(TypedDict):
    """A step written in a unit's name by somebody who may not speak for it."""

    short: str
    time_ms: int
    step: str
    author: Author


class RfiUnit(TypedDict):
    """Where a request for information stands with one unit."""

    unit: str
    state: str  # "undelivered", "open", "acknowledged", "delayed", "replied" or "refused"
    received_ms: int | None
    due_ms: int | None  # None: the clock has not started
    overdue: bool
    answer: str | None  # the id of the reply or refusal
    answers: NotRequired[list[str]]  # the ids of all its replies and refusals that stand
    is_also_refused: NotRequired[bool]  # a refusal stands beside its reply
    changed_since: NotRequired[bool]  # it waits again: the unit has responded only to an earlier text
    obstacle: NotRequired[str]  # why it cannot respond: "cannot_read" or "no_officers"
    others: list[UnauthorisedStep]


@final
class RfiRow(BoardRow):
    """A request for information."""

    question: FieldValue
    urgency: FieldValue
    kind: NotRequired[str]  # "question" or "task"
    officer: NotRequired[str]  # for whom it is meant, as the sender wrote it; "" if it is for the whole unit
    officer_keys: NotRequired[list[str]]  # of the officers whom that name calls in its units now
    units: list[RfiUnit]
    amendments: list[str]  # that an answer to this text must name
    open: bool  # some unit has not answered
    due_ms: int | None  # the earliest deadline of those units; 2**53 if no clock has started
    late: list[str]  # the units that are overdue


class RfisAnswer(BoardAnswer):
    rows: list[RfiRow]
    now_ms: int


class RfisRequest(NodeRequest[RfisAnswer]):
    """List the requests for information, newest first."""

    op = "requests"
    due: bool = False  # only the unanswered ones, the most urgent first
    limit: int | None = None  # rows at most; "total" still counts all
    settled_max: int | None = None  # the unanswered ones first, and then only so many of the others
    open_max: int | None = None  # with `settled_max`: only about so many of the unanswered ones, the most urgent
    only: Sequence[bytes] = ()  # if any are given, only the records with these ids


class AlertUnit(TypedDict):
    """How far an alert has come with one unit."""

    unit: str
    delivered_ms: int | None
    read_ms: int | None
    acknowledged_ms: int | None
    acknowledged_by: NotRequired[list[Author]]  # only for a `WaitingRequest` with `recent_max`, and for its unit
    changed_since: NotRequired[bool]  # it waits again: the unit has acknowledged only an earlier text
    obstacle: NotRequired[str]  # as in `RfiUnit`
    others: list[UnauthorisedStep]


class OwedList(TypedDict):
    """An imported wanted list, for which one of its rows stands."""

    name: str
    size: int  # how many of its rows the unit has yet to acknowledge
    ids: NotRequired[list[str]]  # those rows, the oldest first, if `WaitingRequest.also` has one of them


@final
class AlertRow(BoardRow):
    wanted_list: NotRequired[OwedList]
    units: list[AlertUnit]
    amendments: list[str]  # that an acknowledgement of this text must name
    message: str  # its whole text
    kind: FieldValue
    status: FieldValue
    headline: FieldValue
    instruction: FieldValue
    valid_until: FieldValue
    precedence: NotRequired[FieldValue]


class AlertsAnswer(BoardAnswer):
    rows: list[AlertRow]


class AlertsRequest(NodeRequest[AlertsAnswer]):
    """List the alerts, newest first."""

    op = "alerts"
    settled_max: int | None = None  # those that are in force first, and then only so many of the others
    open_max: int | None = None  # with `settled_max`: only about so many of those in force, the unacknowledged first
    standing_for: AnyText | None = None  # with `open_max`: only a unit's alerts in force that need nothing of it


class Acknowledger(Author):
    time_ms: int


class ProcedureRow(BoardRow):
    title: FieldValue
    version: FieldValue
    in_force_from: FieldValue
    units: list[str]  # empty if it is for everybody
    acknowledged: list[Acknowledger]
    missing: list[Author]  # the officers who have not acknowledged it
    changed_since: NotRequired[list[Author]]  # the officers who have acknowledged only an earlier text


class ProceduresAnswer(BoardAnswer):
    rows: list[ProcedureRow]


class ProceduresRequest(NodeRequest[ProceduresAnswer]):
    """List the standing procedures."""

    op = "procedures"


class CustodyStep(TypedDict):
    """A step that gives or takes an exhibit, with its fields."""

    id: str
    short: str
    time_ms: int
    author: Author
    seal_no: FieldValue
    net_mass_g: FieldValue
    to: NotRequired[FieldValue]
    reason: NotRequired[FieldValue]
    give: NotRequired[FieldValue]
    analysed_g: NotRequired[FieldValue]
    kept_g: NotRequired[FieldValue]
    dried_g: NotRequired[FieldValue]
    outside: NotRequired[FieldValue]  # of a `give`: its receiver is outside the network
    alarm: NotRequired[str]  # see `ledger/records/custody_alarms.py`
    last_recorded: NotRequired[Fields]  # in "stray_answers": as in `CustodyMove`
    text: NotRequired[FieldValue]  # in "comments"
    after: NotRequired[FieldValue]  # of a `give`: the receipt that it follows
    remark: NotRequired[FieldValue]
    step: NotRequired[str]  # in "called_off", "recall" by the giver or "reject" by the receiver; in "stray_answers"


class ConditionCorrection(TypedDict):
    """A step that has changed the number, the object, the seal or the mass in an exhibit's record."""

    id: str
    short: str
    time_ms: int
    author: Author
    before: Fields  # for each field that it changes, a list of the values that it replaced
    after: Fields
    precedes: NotRequired[str]  # the id of the first `give` that it came before, if there is one
    is_harmless: NotRequired[bool]  # nobody else had signed for what it changes


class CustodyMove(TypedDict):
    """One handover of an exhibit, as both sides recorded it."""

    give: CustodyStep
    take: CustodyStep | None  # None while it is pending, and if it was called off
    difference_g: str | None  # between the two masses, as a decimal number
    seal_differs: bool
    calls: NotRequired[list[str]]  # while it is pending on a board: "to", and the full names of the officers it means
    obstacle: NotRequired[str]  # with that: as in `RfiUnit`
    others: NotRequired[list[UnauthorisedStep]]  # further steps that take it, which complete nothing
    repeated: NotRequired[list[CustodyStep]]  # those of them that are by the receiver's own unit
    doubt: NotRequired[str]  # "given_twice", "not_held", "reclaimed" or "": see `StepCaveat`
    last_recorded: NotRequired[Fields]  # the seal and mass that the giver's unit had recorded; {} if "give" agrees
    maybe_recorded: NotRequired[dict[str, list[str]]]  # by field, its values if it is unknown which came before "give"
    recorded_by: NotRequired[dict[str, list[Author]]]  # for each field of "last_recorded" that differs, who stated it
    is_order_open: NotRequired[bool | None]  # its position among the handovers is not certain
    uncounted: NotRequired[list[UncountedStep]]  # the steps that name it and count for nothing; only if there are any
    has_uncounted_receipt: NotRequired[bool]  # with "doubt": the giver's unit has signed a `take` that does not count
    called_off: NotRequired[list[CustodyStep]]  # the steps that withdraw or decline it; a "take" overrides them
    ended_by: NotRequired[str]  # with that: the id of the account that says how this trip outside has ended
    for_dissolved: NotRequired[str]  # the dissolved unit for which the giver's agency handed the exhibit on
    may_reclaim: NotRequired[bool | None]  # with that: the key `by` of the request may undo the handover
    taker_holds: NotRequired[bool | None]  # the unit that took it holds it now
    may_take: NotRequired[bool | None]  # the key `by` of the request may complete or decline it; only without "take"
    may_recall: NotRequired[bool | None]  # likewise: it may withdraw it


class StatementRow(TypedDict):
    """What a unit states of an exhibit between its handovers."""

    id: str
    short: str
    time_ms: int
    author: Author
    net_mass_g: FieldValue  # what is left
    used_g: FieldValue
    has_held: bool  # the unit has held the exhibit at some time
    differs_from_handover: NotRequired[bool]  # it is late, and leaves another mass than the unit has handed on
    is_withdrawn: bool
    give: str  # the id of the step by which the unit handed the exhibit on; "" if it has not
    timing: str  # with that: the statement was signed "before" that step or "later", or it is "unknown"
    seal_no: NotRequired[FieldValue]
    analysed_g: NotRequired[FieldValue]
    kept_g: NotRequired[FieldValue]
    dried_g: NotRequired[FieldValue]
    alarm: NotRequired[str]  # as in `CustodyStep`
    is_copy: NotRequired[bool]  # an earlier step has stated its figures
    position: NotRequired[int]  # among the exhibit's results and accounts
    receipt: NotRequired[str]  # the id of the unit's `take` or registration that it follows, or ""
    precedes: NotRequired[str]  # the id of the first `give` that follows it, or ""
    is_in_sequence: NotRequired[bool]  # the next statement is compared with it
    new_used_g: NotRequired[str]  # "used_g", or "0" if an earlier statement has the same figures
    last_recorded: NotRequired[Fields]  # this and the next two are as in `CustodyMove`
    maybe_recorded: NotRequired[dict[str, list[str]]]
    recorded_by: NotRequired[dict[str, list[Author]]]
    compared: NotRequired[Fields]  # with "last_recorded": its own seal, and its mass with "new_used_g"


class ResultRow(StatementRow):
    """What a laboratory states that it has found in an exhibit. The laboratory is the unit of the author."""

    substance: FieldValue  # "no_drug" if it has found none
    substance_as_written: FieldValue
    report_no: FieldValue
    purity_pct: NotRequired[FieldValue]


class AccountRow(StatementRow):
    """What the holder of an exhibit states has happened to it."""

    what: FieldValue
    document_no: FieldValue
    text: FieldValue


class MissingStep(TypedDict):
    """A step that may be one of custody, and that the chain lacks."""

    short: str
    status: str  # "not_here" if it is only named; else "erased", "closed", "withheld", or as in `UncountedStep`
    step: NotRequired[str]  # "" if its text cannot be read
    time_ms: NotRequired[int]
    author: NotRequired[Author]
    removed_by: NotRequired[list[Author]]  # who has ordered it erased, or has revoked its key


@final
class ExhibitRow(BoardRow):
    may_hand_on: NotRequired[list[str]]  # only if its holder is dissolved: the agencies that had officers there
    text_state: NotRequired[str]  # "closed" or "erased": the row then has no text and no moves
    held_by: NotRequired[list[str]]  # with "text_state": the units that hold it
    awaited_by: NotRequired[list[str]]  # with "text_state": the units or agencies to which it was on its way
    maybe_held_by: NotRequired[list[str]]  # in place of those two, if the holder is uncertain: all who may hold it
    exhibit_no: FieldValue
    object: FieldValue
    seal_no: FieldValue
    net_mass_g: FieldValue
    moves: list[CustodyMove]  # in their order, which no clock decides
    corrections: NotRequired[list[ConditionCorrection]]  # of its seal and mass, oldest first
    results: NotRequired[list[ResultRow]]  # each after those that it is known to follow
    accounts: NotRequired[list[AccountRow]]  # likewise
    gone: NotRequired[AccountRow]  # the one of them by which it is gone for good, if there is one
    comments: NotRequired[list[CustodyStep]]  # by the units that have held it; only if there are any
    missing_steps: NotRequired[list[MissingStep]]
    stray_answers: NotRequired[list[CustodyStep]]  # the steps that answer a `give` which is missing
    past_holders: NotRequired[list[str]]  # the units that have held it at some time, the present holder too
    seizure: NotRequired[str]  # the id of the seizure that it came from, or ""


class CustodyAnswer(BoardAnswer):
    rows: list[ExhibitRow]


class CustodyRequest(NodeRequest[CustodyAnswer]):
    """List the exhibits, newest first."""

    op = "custody"
    settled_max: int | None = None  # those with a pending or faulty handover first, and only so many of the others
    open_max: int | None = None  # with `settled_max`: only about so many of the former
    held_by: AnyText | None = None  # with `open_max`: also so many of those that this unit holds
    by: bytes | None = None  # say which handovers this key may complete
    only: Sequence[bytes] = ()  # if any are given, only the records with these ids
    with_retracted: bool = False  # with `only`: also those that are retracted
    only_examined: bool = False  # only those that have a laboratory's result


class MoveRow(CustodyMove):
    """A handover with its exhibit. In a masked row, "give" and "take" are empty and "seal_differs" is None."""

    record: str
    marked: str
    masked: NotRequired[bool]
    retracted: NotRequired[str | None]


class MovesRequest(NodeRequest[list[MoveRow]]):
    """Get the handovers of one exhibit, in order to write the next one."""

    op = "moves"
    record: bytes
    by: bytes | None = None  # say which handovers this key may complete


class OperationRow(BoardRow):
    kind: FieldValue
    window: FieldValue
    area: FieldValue
    lead_unit: FieldValue
    participants: FieldValue
    meets: list[OverlappingOperation]  # other units' operations in the same place at the same time
    meets_total: NotRequired[int]  # how many there are, since that list may be cut


class OperationsAnswer(BoardAnswer):
    rows: list[OperationRow]
    answer: str  # "conflict" if any overlap; else "unknown" if some may be missing here; else "none"
    now_ms: int


class OperationsRequest(NodeRequest[OperationsAnswer]):
    """List the operations that have not ended, and which of them overlap."""

    op = "operations"
    all: bool = False  # include those that have ended


class InventoryRow(BoardRow):
    fields: Fields  # including what a later move, service or score has changed
    latest: str  # the latest such step and its unit; "" if there is none
    stated_by: NotRequired[
        dict[str, Author]
    ]  # for each field that names a unit or agency: who wrote it, if an outsider


class RecordsAnswer(BoardAnswer):
    rows: list[InventoryRow]


class RecordsRequest(NodeRequest[RecordsAnswer]):
    """List the records of one type with their fields."""

    op = "records"
    type: Annotated[str, lambda raw, _name: str(raw)]


WaitingRow = AlertRow | RfiRow | ExhibitRow  # narrow it by a key: "message", "question" or "moves" `in row`


class UnlistedWork(TypedDict):
    """How many records of each kind are counted and not listed."""

    owed_alerts: int
    owed_questions: int
    awaited_alerts: int
    awaited_questions: int
    held_exhibits: int


class StandInRow(TypedDict):
    """A step by which somebody else has ended an agency's alert, or has changed what becomes of a unit's exhibit."""

    id: str
    step: str  # "end", "give", "reclaim", "recall", "reject", or "take" of a handover that was called off
    author: Author
    record: str
    short: str  # of the record
    sealed: NotRequired[bool]


class WaitingAnswer(SealedCoverage):
    rows: list[WaitingRow]
    stand_ins: NotRequired[list[StandInRow]]  # those that concern the unit, or the agency of the key `by`
    total: int
    unlisted: NotRequired[UnlistedWork]  # only if the request sets a limit
    now_ms: int


def _read_names(raw: Value, _name: str) -> list[str]:
    """Read a list of names, or a single one."""
    return [name for name in (raw if isinstance(raw, list) else [raw]) if isinstance(name, str)]


class WaitingRequest(NodeRequest[WaitingAnswer]):
    """List the open alerts and questions that are addressed to a unit, or that it has sent."""

    op = "waiting"
    unit: AnyText
    by: bytes | None = None  # also those that this key wrote
    exhibits: bool = False  # also the exhibits that the unit holds
    given: Annotated[Sequence[str], _read_names] = ()  # also exhibits given to one of these names and not yet taken
    owed_max: int | None = None  # list about so many alerts and so many questions that wait for the unit
    own_max: int | None = None  # and about so many of each kind that it has sent or holds
    also: Sequence[bytes] = ()  # list these alerts and questions beyond `owed_max` if they wait for the unit
    recent_max: int = 0  # also the unended alerts to or from the unit that need nothing of it, among its latest so many
    dismissed: Sequence[bytes] = ()  # leave these out of those, unless they were ever amended
    is_unshown: bool = False  # nobody will see the rows, so an exercise does not count them as read


class ProgressRow(TypedDict):
    id: str
    time_ms: int
    units: list[AlertUnit]
    sealed: NotRequired[bool]


class ProgressAnswer(SealedCoverage):
    rows: list[ProgressRow]


class ProgressRequest(NodeRequest[ProgressAnswer]):
    """Ask how far alerts or questions have come with each unit. The answer has none of their content."""

    op = "progress"
    records: Sequence[bytes]
