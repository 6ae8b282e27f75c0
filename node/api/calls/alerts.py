"""Requests about alerts, and about signals: the sightings, urgent entries and seizures that may get a card."""

from collections.abc import Sequence
from typing import NotRequired, TypedDict, final

from node.api.arguments import AnyText
from node.api.calls.rows import (
    Author,
    BoardAnswer,
    BoardRow,
    EntryView,
    FieldValue,
    Maskable,
    SealedCoverage,
    UnauthorisedStep,
)
from node.api.request import NodeRequest
from node.api.table import Joins, RequestSpec


class SignalRow(EntryView):
    """A step that counts and is not withdrawn."""

    first_alert: str  # of the chain that its record is in; otherwise the record itself
    statement: NotRequired[EntryView]  # of a step `withdraw` that has its effect: what it withdraws or restores


class SignalsAnswer(SealedCoverage):
    rows: list[SignalRow]  # the newest first
    requests: list[str]  # the ids of the requests that wait for the unit and may be urgent
    sent: list[str]  # the ids of the unit's own alerts that may be in force, and of those that they have replaced
    node: str  # the node's key, to which a cursor belongs


class SignalsRequest(NodeRequest[SignalsAnswer]):
    """List the latest signals on the alerts from or to a unit, and on its urgent requests."""

    op = "signals"
    spec = RequestSpec("rows", answered_in="alerts.signals", join="signals")
    unit: AnyText
    by: bytes | None = None  # also those on what this key wrote
    is_unshown: bool = False  # nobody will see the rows, so an exercise does not count them as read


class NewSeizureRow(Maskable):
    id: str
    time_ms: int
    seq: int  # how many steps it has
    sealed: NotRequired[bool]


class NewSeizuresAnswer(SealedCoverage):
    rows: list[NewSeizureRow]
    cursor: int  # pass this as `after` the next time


class NewSeizuresRequest(NodeRequest[NewSeizuresAnswer]):
    """List the seizures that were written lately, without their content."""

    op = "new_seizures"
    spec = RequestSpec("rows", answered_in="alerts.signals", answers=False, join="rows")
    since_ms: int = 0
    after: int = -1  # only those that arrived or changed after this arrival; sealed ones are always listed


class SightingsAnswer(SealedCoverage):
    rows: list[EntryView]  # the newest first


class SightingsRequest(NodeRequest[SightingsAnswer]):
    """List the steps `sighting` that count and are not withdrawn."""

    op = "sightings"
    spec = RequestSpec("rows", answered_in="alerts.signals", join="rows")
    records: Sequence[bytes] = ()  # all those on these alerts' chains; if none are given, the latest on any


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
    size: int  # how many of its rows the unit has yet to acknowledge; on a board, how many are in force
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
    spec = RequestSpec("rows", answered_in="alerts.board", join="board", joins=Joins.FOLLOWED_ALERTS)
    settled_max: int | None = None  # those that are in force first, and then only so many of the others
    open_max: int | None = None  # with `settled_max`: only about so many of those in force, the unacknowledged first
    standing_for: AnyText | None = None  # with `open_max`: only a unit's alerts in force that need nothing of it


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
    spec = RequestSpec(answered_in="questions.waiting", join="rows")
    records: Sequence[bytes]
