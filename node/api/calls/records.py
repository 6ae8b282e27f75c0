"""Requests about one entry or record. Their answer is None if no id begins with `prefix`."""

from collections.abc import Sequence
from typing import NotRequired, TypedDict, final

from node.api.arguments import AnyText, RequiredText
from node.api.calls.element_conflicts import PartlyMergedField
from node.api.calls.rows import (
    Author,
    EntryView,
    Fields,
    FieldValue,
    FieldVersion,
    LinkRow,
    Maskable,
    OverlappingOperation,
    ProposedChange,
    SealedCoverage,
    SentenceParts,
    StepCaveat,
    Validity,
)
from node.api.request import NodeRequest
from node.api.table import WRITER_DECRYPTS, Joins, RequestSpec, SealedScope

# A link from another record to this one. "from" is a keyword, so the class syntax cannot declare it.
BackLink = TypedDict(
    "BackLink",
    {
        "relation": str,
        "from": str,
        "short": str,
        "marked": str,
        "masked": NotRequired[bool],
        "sealed": NotRequired[bool],
    },
)


class FileRow(TypedDict):
    """An attached file: who attached it when, and the fields of that step."""

    by: Author
    time_ms: int
    name: NotRequired[FieldValue]
    size: NotRequired[FieldValue]
    sha256: NotRequired[FieldValue]
    chunks: NotRequired[FieldValue]
    media: NotRequired[FieldValue]
    key: NotRequired[FieldValue]
    here: NotRequired[bool | None]  # added by the client: this home has all of it; None if the account cannot look
    sealed: NotRequired[bool]


class LastReview(TypedDict, total=False):
    """Who last decided to keep a record. It is empty in a masked row."""

    time_ms: int
    author: Author
    reason: str


class ReviewState(TypedDict, total=False):
    """When a record must be reviewed (SPEC.md 10.3)."""

    review_ms: int
    ended_ms: int  # as in `Validity`
    due: bool
    closed: bool  # the review is so long overdue that searches leave the record out
    reviewed: LastReview


class ErasureOrderRow(TypedDict):
    """An order to erase a text, or the cancellation of one."""

    id: str
    author: Author
    seq: int
    time_ms: int
    ground: str | None  # None: it cancels its author's earlier order
    reason: str
    counts: bool


class ErasedState(TypedDict, total=False):
    """Why a text is not here. It is empty in a masked row."""

    state: str  # "erased", or "closed" while it waits for a second order
    words: list[ErasureOrderRow]


class FieldChange(TypedDict):
    """What one operation did to one field."""

    field: str
    replaces: list[FieldVersion]
    value: NotRequired[FieldValue]
    removed: NotRequired[bool]


class HistoryRow(StepCaveat):
    """One operation on a record."""

    short: str
    step: str  # "created" for the record itself
    time_ms: int
    author: Author
    changes: list[FieldChange]
    fields: Fields  # of a step that changes no field
    state: str  # "" if it simply applies
    not_here: NotRequired[list[str]]  # the entries that it refers to and that have not arrived
    # A step that is sealed or does not count has the keys of an `EntryView` too.
    kind: NotRequired[str]
    type: NotRequired[str]
    seq: NotRequired[int]
    refs: NotRequired[list[str]]
    status: NotRequired[str]
    marked: NotRequired[str]
    header_ms: NotRequired[int]
    record: NotRequired[str]
    note: NotRequired[str]
    told: NotRequired[SentenceParts | None]
    sealed: NotRequired[bool]


class ShowAnswer(EntryView, ReviewState):
    """An entry. For a readable record, "fields" is its current state, and the keys from "summary" on are present."""

    steps: list[EntryView]
    waits_for: NotRequired[str]  # for a step: its record, which has not arrived
    gone: NotRequired[ErasedState]
    withdrawn: NotRequired[bool | None]  # a sealed record whose agency has hidden its text from other readers
    summary: NotRequired[str]
    conflicts: NotRequired[dict[str, list[FieldVersion]]]  # the fields that have several values
    element_conflicts: NotRequired[dict[str, PartlyMergedField]]  # those of them that differ only in some elements
    proposals: NotRequired[list[ProposedChange]]
    counted_as: NotRequired[str]  # for a second report of a seizure: the report that statistics count
    tags: NotRequired[list[str]]
    links: NotRequired[list[LinkRow]]
    linked_from: NotRequired[list[BackLink]]
    files: NotRequired[list[FileRow]]
    left_out: NotRequired[int | None]  # operations without effect, because their agency had no room left
    history: NotRequired[list[HistoryRow]]  # only if it was asked for
    amendments: NotRequired[list[str]]  # of an alert, a question or a procedure: see `RecordAnswer`
    meets: NotRequired[list[OverlappingOperation]]  # added by the client: the operations that overlap this one
    meets_total: NotRequired[int]  # how many there are, since that list may be cut


class ShowRequest(NodeRequest[ShowAnswer | None]):
    """Get an entry, or a record as it stands now with its steps."""

    op = "show"
    spec = RequestSpec(
        "",
        answered_in="records.record",
        join="show",
        joins=Joins.READERS,
        scope=SealedScope.ONE_RECORD,
        counts_unread=False,
        gives_receipt=True,
    )
    prefix: RequiredText
    history: bool = False  # include the history, so that both count as one reading
    is_unshown: bool = False  # nobody will see the record, so an exercise does not count it as read


@final
class UnopenedRecord(TypedDict):
    """The answer about a sealed entry that was not opened. The caller's own key may open it."""

    sealed: str  # its id


@final
class HistoryAnswer(Validity):
    """Tell it from an `UnopenedRecord` with `"history" in answer`."""

    record: str
    short: str
    history: list[HistoryRow]
    marked: str
    masked: NotRequired[bool]
    sealed: NotRequired[bool]
    # Only for an alert, as are the keys of `Validity`:
    id: NotRequired[str]
    type: NotRequired[str]
    author: NotRequired[Author]


class HistoryRequest(NodeRequest[HistoryAnswer | UnopenedRecord | None]):
    """Get everything that happened to a record: who changed which field when, and its earlier value."""

    op = "history"
    spec = RequestSpec(
        "", answered_in="records.record", join="history", scope=SealedScope.ONE_RECORD, counts_unread=False
    )
    prefix: RequiredText


class OpenProposal(TypedDict):
    set: Fields
    agency: str
    # For each list or map that has changed since, its packed `MergedField` with the proposal; None if there is none.
    # Only the proposal that the request can accept has this key.
    merged: NotRequired[dict[str, FieldValue]]
    overtaken: NotRequired[list[str]]  # likewise: the other fields, that got another value which its writer did not see


class NamedStep(TypedDict):
    """The step whose id was given in place of its record's."""

    type: str
    agency: str
    is_withdrawn: bool
    file: Fields  # the fields of a step that attaches one


class ChainMember(TypedDict):
    """One of the alerts that updates and cancellations connect."""

    id: str
    relation: str  # "cancels", "updates" or ""
    is_retracted: bool
    cause: str  # "cancelled", "replaced" or ""
    follows: list[str]  # also the alerts that closed or erased ones among them follow
    is_final: NotRequired[bool]  # the cancellation that ends it is on an erased alert, so nobody can undo it


@final
class RecordAnswer(Validity):
    """Tell it from an `UnopenedRecord` with `"record" in answer`."""

    record: bytes
    named: str  # the entry that the prefix names: the record, or a step on it
    type: str
    agency: str
    author: Author
    to: list[str]
    marked: str
    masked: NotRequired[bool]
    values: Fields
    live: dict[str, list[str]]  # for each slot, the operations that hold its current values
    members: NotRequired[dict[str, dict[str, str]]]  # for the slot of each tag and link: by operation, its agency
    conflicting: dict[str, list[list[FieldValue]]]  # for each field with several values, [operation, value] pairs
    merged: NotRequired[dict[str, FieldValue]]  # for each field whose values merge, its packed `MergedField`
    proposals: dict[str, OpenProposal]  # by operation
    amendments: NotRequired[list[str]]  # that an acknowledgement or an answer must name (SPEC.md 11.2)
    acknowledgers: NotRequired[list[str]]  # beside "amendments": the keys that have ever written an `ack` on it
    to_name: NotRequired[
        dict[str, list[str]]
    ]  # of an exhibit: the steps that a `give` or a `result` names, by its type
    saw: NotRequired[dict[str, int]]  # for a step that replaces values: by key, the seq of its last step (SPEC.md 10.1)
    step: NotRequired[NamedStep]
    history: NotRequired[list[HistoryRow]]  # if it was asked for, and steps have changed the record
    # Only of an alert:
    chain: NotRequired[list[ChainMember]]
    review_ms: NotRequired[int | None]  # the day of its review, if one is stated
    tags: NotRequired[list[str]]
    links: NotRequired[list[LinkRow]]


class RecordRequest(NodeRequest[RecordAnswer | UnopenedRecord | None]):
    """Get what is needed to write a step on a record. `prefix` may also name a step on that record."""

    op = "record"
    spec = RequestSpec("", answered_in="records.record", answers=False, no_join=WRITER_DECRYPTS)
    prefix: RequiredText
    merge_proposal: bool = True  # prepare to accept the proposal that `prefix` names, or the named record's only one


class TargetsAnswer(TypedDict):
    rows: list[RecordAnswer]


class TargetsRequest(NodeRequest[TargetsAnswer]):
    """Do `RecordRequest` for many whole ids. It skips all but the plain records that can take a step."""

    op = "targets"
    spec = RequestSpec("rows", answered_in="records.record", answers=False, no_join=WRITER_DECRYPTS)
    records: Sequence[bytes]
    merge_proposal: bool = False  # then the ids may also be those of open proposals
    with_history: bool = False


class AttachedRow(TypedDict):
    id: str
    sealed: NotRequired[bool]


class AttachedAnswer(SealedCoverage):
    rows: list[AttachedRow]


class AttachedRequest(NodeRequest[AttachedAnswer]):
    """Ask which of these records have ever got a remark or a file. The answer has none of their content."""

    op = "attached"
    spec = RequestSpec(answered_in="records.record", answers=False, join="rows")
    records: Sequence[bytes]


class MarksRequest(NodeRequest[list[str]]):
    """Get the handling marks of records, in the same order; "" for a record without one."""

    op = "marks"
    spec = RequestSpec(answered_in="records.record", answers=False, no_join=WRITER_DECRYPTS)
    records: Sequence[bytes]


class ConflictRow(Maskable):
    id: str
    short: str
    type: str
    agency: str
    summary: str
    conflicts: dict[str, list[FieldVersion]]
    element_conflicts: NotRequired[dict[str, PartlyMergedField]]  # the conflicts that concern only some elements
    proposals: list[ProposedChange]
    rivals: NotRequired[list[str]]  # as in `Validity`
    sealed: NotRequired[bool]


class ConflictsRequest(NodeRequest[list[ConflictRow]]):
    """List the records that have a field with several values, or a proposal that nobody has answered."""

    op = "conflicts"
    spec = RequestSpec("[]", answered_in="search.search", join="list")
    prefix: AnyText | None = None  # only records whose id begins with this
