"""The request for the state of a node."""

from typing import Final, NotRequired, TypedDict

from node.api.arguments import Truthy
from node.api.calls.checkpoints import CheckpointStatus
from node.api.calls.members import TeamRow
from node.api.calls.rows import Author, HeldLog, IncomingEntries, SentenceParts, SilentNode
from node.api.calls.sealed import CrossedListChange
from node.api.calls.writing import ClockDoubt, SentAnswer
from node.api.request import NodeRequest
from node.api.table import RequestSpec


class FailedPart(TypedDict):
    part: str  # "disk", "store", "erasure", "index", "own log", "peers" or "settings"
    why: str
    told: NotRequired[SentenceParts]  # the same sentence, for translation


class DisagreeingNode(Author):
    """A node that still differs from this one after a full exchange."""

    since_ms: int
    logs: list[Author]  # the first few that differ
    differing: int


class WrongClockNode(TypedDict):
    key: str
    name: str
    agency: str
    unit: str
    own: bool
    ahead_ms: int | None  # how far its clock is ahead of ours, if it is linked and has said so
    log_ahead_ms: int  # how far its last entry is dated into the future


class ClockStatus(TypedDict):
    now_ms: int
    doubt: ClockDoubt | None
    waits: bool  # the node signs nothing because of that doubt
    alone: int | None  # how many ms this clock is ahead, if several agencies' clocks all differ from it the same way
    outvoted: bool  # most linked clocks differ from this one in the same direction
    nodes: list[WrongClockNode]


class CappedLogRow(Author):
    """A certified key that was proposed as a root key, which limits the length of its log (SPEC.md 4.4.4)."""

    by: str  # the agency that proposed it
    proposal: str
    room: int  # entries that it can still write
    lost: int  # entries that would count without the limit
    ended: bool
    ours: bool


class ReaderLackingKeys(Author):
    helpers: list[str]  # the nodes that can provide them
    people: NotRequired[list[str]]


class UnopenedAtDesk(TypedDict):
    """Entries that may be kept targets, and that this node of the desk cannot open. Its answers are not final."""

    count: int
    people: list[str]  # the officers whose keys can open some of them


class SoleReader(Author):
    """The only person who can still open some sealed entries."""

    count: int
    ids: list[str]


WRITTEN_AGAIN: Final = "written_again"  # the relation of the link from a record to the void one that it repeats


class VoidRecord(TypedDict):
    id: str
    short: str
    type: str  # "" if it is sealed
    author: Author


class VoidRecords(TypedDict):
    """The records of this node's people that a revocation has made void, and that nobody has written again."""

    count: int
    rows: list[VoidRecord]  # the latest
    unexamined: int  # further void entries, which may be records too


class WaitingReadings(TypedDict):
    """The readings of marked records that are in the node's journal, and not entries yet."""

    count: int  # of the entries that they will become
    size_bytes: int
    room_bytes: int  # for more of them. At 0, no marked record is shown


class LedgerStatus(TypedDict):
    """The facts that follow from a ledger and its index alone."""

    network: str
    network_id: str
    node: Author | None
    certified: bool
    root: str
    entries: int
    arrived: int
    logs: int
    records: int
    types: dict[str, int]  # records by type
    malformed: int
    store_bytes: int
    programs: dict[str, int]  # nodes by version
    teams: list[TeamRow]
    checkpoints: CheckpointStatus | None  # None while the index cannot be read
    conflicts: int
    review_due: int
    forks: int
    open_forks: list[str]  # names of this agency's forked keys that are not revoked yet
    acts_unknown: list[str]  # ids of acts that this version does not know
    acts_not_for_all: list[str]  # ids of acts that have no effect because they are sealed
    capped_logs: list[CappedLogRow]
    long_logs: list[str]  # names of this agency's keys that would lose entries if their logs were capped
    void_records: NotRequired[VoidRecords | None]
    held_back: NotRequired[list[HeldLog]]  # the largest first
    crowded: NotRequired[list[str]]  # the agencies of those logs


class RefusedProgram(TypedDict):
    """An account that keeps asking with a program of another release."""

    account: str
    pid: int  # of the process that asked last


class StatusAnswer(LedgerStatus):
    running: bool
    peers: int
    unwell: list[FailedPart]
    disagreements: list[DisagreeingNode]
    clock: NotRequired[ClockStatus]
    # Only if the node holds sealed entries:
    sole_readers: NotRequired[list[SoleReader]]
    crossed_lists: NotRequired[list[CrossedListChange]]
    # Only if it also runs:
    sealed_unread: NotRequired[int | None]  # None: the indexer did not answer in time
    lacking_keys: NotRequired[list[ReaderLackingKeys]]
    desk_unopened: NotRequired[UnopenedAtDesk | None]
    swapped: NotRequired[bool]  # decrypted texts may be written to unencrypted swap space
    # Only from a running node:
    failure: NotRequired[str | None]  # why it stores nothing
    failed_services: NotRequired[list[SentenceParts]]  # why parts of it had to restart lately
    projected: NotRequired[int]  # arrivals that the index has
    offline: NotRequired[bool]
    readings: NotRequired[WaitingReadings | None]  # None if none wait and there is room
    unlinked: NotRequired[list[str]]  # the agencies with which it does not link
    cut_off_ms: NotRequired[int | None]  # since when it has had no link, if that is more than a day ago
    refused_by: NotRequired[list[str]]  # if it has no link: the nodes that answer, and turn its key away
    refused_programs: NotRequired[list[RefusedProgram]]
    not_heard: NotRequired[list[SilentNode]]
    far: NotRequired[int]  # nodes that it reaches only through others
    coming: NotRequired[IncomingEntries | None]
    files_only_here: NotRequired[int]
    last_backup_ms: NotRequired[int | None]  # None if no backup or copy of this home is known
    addresses: NotRequired[list[str]]
    bytes_sent: NotRequired[int]
    bytes_received: NotRequired[int]
    memory_items: NotRequired[int]
    sent: NotRequired[SentAnswer]  # if it was asked for, and the index can be read


class StatusRequest(NodeRequest[StatusAnswer]):
    op = "status"
    spec = RequestSpec(
        answered_in="status.handler",
        action=True,
        describes_node=True,
        no_join="it describes the node, so it counts only what the node decrypts",
    )
    settle: Truthy = False  # a running node waits longer for its index
    brief: Truthy = False  # a stopped node does without its index if that is far behind
    with_sent: Truthy = False  # a running node adds the answer to "sent", which saves a request
