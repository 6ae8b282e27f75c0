"""Requests about erasing texts (SPEC.md 14)."""

from collections.abc import Sequence
from typing import NotRequired, TypedDict

from node.api.arguments import AnyText, RequiredText
from node.api.calls.records import ErasureOrderRow
from node.api.calls.rows import Author, Fields, RecordRow, SealedCoverage
from node.api.request import NodeRequest
from node.api.table import AS_SIGNED, RequestSpec, SealedScope


class LinkingRecord(TypedDict):
    id: str
    short: str
    relation: str


class PastReading(TypedDict):
    """A logged reading of a marked record."""

    user: str
    officer: Author | None
    time_ms: int


class NodeErasureState(TypedDict):
    node: Author
    program: str
    state: str  # "gone" or "unheard"
    last_ms: int | None  # when it last wrote an entry


class LostNode(TypedDict):
    """A revoked or removed node that may still have the text. No erasure reaches it."""

    node: Author
    ended_ms: int | None


class SealedStepRow(TypedDict):
    """A sealed entry that is erased together with the record."""

    id: str
    agency: str
    hit: NotRequired[bool]  # it is a target or question of hit/no-hit, not a step


class ErasureAnswer(TypedDict):
    id: str
    short: str
    kind: str
    time_ms: int
    author: Author
    can_go: bool  # entries of this kind can be erased
    may: bool  # the caller's key may order it
    state: str  # "kept", "closed" or "erased"
    words: list[ErasureOrderRow]
    steps: int
    steps_by_others: dict[str, int]  # by agency
    sealed_steps: list[SealedStepRow]
    custody_tags: NotRequired[list[str]]  # the refs by which an order says who holds or awaits an exhibit
    chain_tags: NotRequired[list[str]]  # likewise: which alerts an update names
    pending_way: NotRequired[list[list[str]]]  # of an exhibit on its way: the places that hold it, and that await it
    links: list[LinkingRecord]
    read_by: list[PastReading]
    nodes: list[NodeErasureState]
    lost_nodes: list[LostNode]


class ErasureRequest(NodeRequest[ErasureAnswer | None]):
    """Get the facts to review before erasing a text, and the progress afterwards; None if no id has that prefix."""

    op = "erasure"
    spec = RequestSpec(
        answered_in="records.record", patient=True, join="erasure", scope=SealedScope.NAMED_ENTRIES, counts_unread=False
    )
    prefix: AnyText
    key: bytes | None = None  # the caller's


class VoidAnswer(TypedDict):
    author: Author | None
    ids: list[bytes]
    kinds: dict[str, int]  # how many of them are of each kind
    closed: int  # how many wait for a second order
    agencies: list[str]  # that are responsible for them
    may: bool  # the caller's key may order their erasure


class VoidRequest(NodeRequest[VoidAnswer]):
    """List the void entries of a revoked key whose texts are still here."""

    op = "void"
    spec = RequestSpec(answered_in="erasures.erasures", patient=True, no_join=AS_SIGNED)
    name: RequiredText  # the key's owner, or its first digits
    key: bytes | None = None  # the caller's


class GoneRequest(NodeRequest[list[bytes]]):
    """Ask which of these entries have had their text erased here."""

    op = "gone"
    spec = RequestSpec(answered_in="erasures.erasures", index=False, answers=False, no_join=AS_SIGNED)
    ids: Sequence[bytes]


class ReturningRow(RecordRow):
    """A record in which replaced values would stand again."""

    values: Fields  # by the names of `history`; of a list, only the elements that return


class ReturningAlertRow(TypedDict):
    """An alert that would no longer be ended."""

    id: str
    agency: str
    cause: str  # "cancelled" or "replaced"
    elsewhere: bool  # a sealed alert ends it, and whether something else does is not known


class EndingAlertRow(TypedDict):
    """An alert in force that would end or lose targets."""

    id: str
    cause: str  # "" if it stays in force, or if its mark hides whether it does
    targets: list[str]  # that it would no longer want; none of a marked alert
    is_marked: bool


class ReturningAnswer(SealedCoverage):
    rows: list[ReturningRow]
    total: int
    alerts: list[ReturningAlertRow]
    ends: list[str]  # those of the request's ids that end an alert
    unexamined: int  # sealed entries that would go, and that were not decrypted
    ending: NotRequired[list[EndingAlertRow]]
    ending_total: NotRequired[int]
    terms: NotRequired[list[str]]  # the records that set a review term, and would go or change
    detached: NotRequired[list[str]]  # updates in force that would no longer belong to the alerts before them


class ReturningRequest(NodeRequest[ReturningAnswer]):
    """Ask what would come back if some entries were erased, or if logs counted only up to these sizes."""

    op = "returning"
    spec = RequestSpec(
        "rows",
        answered_in="erasures.returning",
        whole=True,
        answers=False,
        join="returning",
        scope=SealedScope.NAMED_ENTRIES,
    )
    ids: Sequence[bytes] = ()
    keys: Sequence[bytes] = ()
    sizes: Sequence[int] = ()  # one for each of `keys`
    limit: int | None = None  # of "rows"; "total" still counts all
