"""Requests about exhibits and their handovers."""

from collections.abc import Sequence
from typing import NotRequired, TypedDict, final

from node.api.arguments import AnyText
from node.api.calls.rows import Author, BoardAnswer, BoardRow, Fields, FieldValue, UnauthorisedStep, UncountedStep
from node.api.request import NodeRequest
from node.api.table import WRITER_DECRYPTS, RequestSpec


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
    spec = RequestSpec("rows", answered_in="exhibits.board", join="board")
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
    spec = RequestSpec("[]", answered_in="exhibits.board", answers=False, no_join=WRITER_DECRYPTS)
    record: bytes
    by: bytes | None = None  # say which handovers this key may complete
