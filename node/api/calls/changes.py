"""Requests for programs that follow the ledger: the change feed, and the list of wanted plates, phones and names."""

from collections.abc import Sequence
from typing import Annotated, Literal, NotRequired, TypedDict, final

from node.api.arguments import LIMIT_MAX, AnyText, RowLimit
from node.api.calls.rows import (
    Author,
    CaseHandoverRow,
    Fields,
    FieldVersion,
    HeldLog,
    IncomingEntries,
    LinkRow,
    ResultSummary,
    SilentNode,
    StoreDamage,
    UnloggedRecords,
    WrongClock,
)
from node.api.request import NodeRequest
from node.api.table import IS_FEED, RequestSpec
from protocol.codec import Value


class ChangedRecord(TypedDict):
    """A record as it stands now. One that is gone has only "id", "status" and "cause".

    The status "masked" means that the record is marked and no purpose was given, so its content is empty.
    """

    id: str
    status: Literal["stands", "ended", "retracted", "gone", "masked"]
    cause: str  # why it does not stand: see `ledger/records/state.py`
    type: NotRequired[str]
    author: NotRequired[Author]
    time_ms: NotRequired[int]
    fields: NotRequired[Fields]  # merged, with one value for each
    conflicts: NotRequired[dict[str, list[FieldVersion]]]
    tags: NotRequired[list[str]]
    links: NotRequired[list[LinkRow]]
    retracted: NotRequired[str | None]  # the reason
    marked: NotRequired[str]
    masked: NotRequired[bool]
    sealed: NotRequired[bool]
    until_ms: NotRequired[int]  # it will then expire or be closed to searches, and will come again
    counted_as: NotRequired[str]  # for a second report of a seizure: the report that statistics count
    results: NotRequired[list[ResultSummary]]  # of an exhibit, if it has any
    handover: NotRequired[CaseHandoverRow]  # of a case. The feed leaves it out, since it changes with other records
    # Only for an alert in force that a look-up has found: see `SearchMatch`.
    wanted: NotRequired[str]
    comparison: NotRequired[str]
    characters: NotRequired[str]


class _FeedAnswer(TypedDict):
    cursor: str  # pass this as `since` the next time
    not_heard: list[SilentNode]
    not_searched: NotRequired[int]  # entries that the index lacks
    coming: NotRequired[IncomingEntries]
    held_back: NotRequired[list[HeldLog]]
    no_room_to_log: NotRequired[UnloggedRecords]
    damaged: NotRequired[StoreDamage]
    clock: NotRequired[WrongClock]


class Page(_FeedAnswer):
    """Some changed records. Store the rows and the cursor in one transaction."""

    rows: list[ChangedRecord]
    reset: bool  # forget all earlier rows first: everything comes again
    more: bool  # further pages are waiting


def _read_types(raw: Value, _name: str) -> list[str]:
    """Read a list of record types, or a single one."""
    return sorted({str(name) for name in (raw if isinstance(raw, list) else [raw])})


class ChangesRequest(NodeRequest[Page]):
    """Get the current state of the records that have changed since a cursor."""

    op = "changes"
    spec = RequestSpec("rows", answered_in="changed_ids", counts=True, feed=True, no_join=IS_FEED)
    since: AnyText = ""  # empty for all records
    types: Annotated[Sequence[str], _read_types] = ()  # empty for all types
    limit: RowLimit = LIMIT_MAX  # a page is longer if it has sealed records, or records that depend on others


class WantedTarget(TypedDict):
    """A plate, phone or name that an alert in force is after."""

    kind: Literal["plate", "phone", "name", "other"]
    value: str  # as search compares it, such as 01A777BC; "other" is as it was written
    written: str  # as the alert has it
    alert: str
    instruction: str
    until_ms: int | None  # when the alert expires
    marked: str
    sealed: bool


@final
class Wanted(_FeedAnswer):
    """The targets of all alerts in force."""

    targets: list[WantedTarget]
    marked_left_out: int  # marked alerts that may be in force, if no purpose was given
    closed: NotRequired[int]  # alerts that would be in force, but are left out because their review is overdue
    sealed_unread: int  # sealed entries that this node cannot read; some may be alerts


@final
class Unchanged(_FeedAnswer):
    """The answer if no alert has changed since the cursor. Tell it from `Wanted` with `"targets" in answer`."""

    unchanged: bool


class WantedRequest(NodeRequest[Wanted | Unchanged]):
    """Get the targets of all alerts in force. However long the list is, it counts as one reading."""

    op = "wanted"
    spec = RequestSpec("targets", answered_in="changed_ids", counts=True, feed=True, searches=True, no_join=IS_FEED)
    since: AnyText = ""
