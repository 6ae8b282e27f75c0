"""Requests about questions and procedures, and for what waits for a unit."""

from collections.abc import Sequence
from typing import Annotated, NotRequired, TypedDict, final

from node.api.arguments import AnyText
from node.api.calls.alerts import AlertRow
from node.api.calls.exhibits import ExhibitRow
from node.api.calls.rows import Author, BoardAnswer, BoardRow, FieldValue, SealedCoverage, UnauthorisedStep
from node.api.request import NodeRequest
from node.api.table import Joins, RequestSpec
from protocol.codec import Value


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
    spec = RequestSpec("rows", answered_in="questions.board", join="board")
    due: bool = False  # only the unanswered ones, the most urgent first
    limit: int | None = None  # rows at most; "total" still counts all
    settled_max: int | None = None  # the unanswered ones first, and then only so many of the others
    open_max: int | None = None  # with `settled_max`: only about so many of the unanswered ones, the most urgent
    only: Sequence[bytes] = ()  # if any are given, only the records with these ids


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
    spec = RequestSpec("rows", answered_in="questions.board", join="rows")


type WaitingRow = AlertRow | RfiRow | ExhibitRow  # narrow it by a key: "message", "question" or "moves" `in row`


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
    spec = RequestSpec("rows", answered_in="questions.waiting", join="board", joins=Joins.FOLLOWED_ALERTS)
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
