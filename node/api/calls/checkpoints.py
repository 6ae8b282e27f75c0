"""Requests about checkpoints and receipts (SPEC.md 15)."""

from collections.abc import Sequence
from typing import NotRequired, TypedDict

from node.api.arguments import AnyText
from node.api.calls.rows import Author
from node.api.request import NodeRequest
from node.api.table import AS_SIGNED, NO_RECORDS, RequestSpec


class CheckpointRow(TypedDict):
    """A checkpoint, and the result of comparing it with this node's ledger."""

    id: str
    seq: int
    time_ms: int
    entries: int
    seen_ms: int  # when this node first saw it
    verdict: str | None  # "agrees", "differs", "parts" or "malformed"; None while entries that it attests are missing
    fault: str
    here: str | None  # this node's root over the same entries


class EntryBacklog(TypedDict):
    entries: int
    since_ms: int | None  # the date of the oldest


class HeldBackLog(Author):
    entries: int
    since_ms: int


class HeldBackEntries(EntryBacklog):
    logs: list[HeldBackLog]


class CountMismatch(TypedDict):
    """The logs of which a node counts other entries than this one, although both have the same acts."""

    logs: list[Author]  # the first few
    differing: int


class NodeCheckpoints(Author):
    """How one node's checkpoints compare with this node's ledger."""

    me: bool
    checkpoint: CheckpointRow | None  # its last
    checkpoint_s: int  # how long it may wait between checkpoints; 0 if it signs none
    differing: list[str]  # ids of checkpoints
    malformed: list[str]
    differs_since_ms: int | None
    held_back: HeldBackEntries  # it attests them, and they have not arrived here
    behind: EntryBacklog  # they count here, and it has not attested them
    otherwise: CountMismatch | None


class AlarmRow(TypedDict):
    """A node's statement that another node's checkpoint differs from its own ledger."""

    id: str
    time_ms: int
    by: Author
    checkpoint: str
    root: str
    about: Author | None


class CheckpointStatus(TypedDict):
    nodes: list[NodeCheckpoints]
    alarms: list[AlarmRow]  # the newest, and all about a node's last checkpoint
    alarms_total: NotRequired[int]


class CheckpointsRequest(NodeRequest[list[NodeCheckpoints]]):
    """Get the last checkpoint of every certified node."""

    op = "checkpoints"
    spec = RequestSpec(answered_in="auditing.receipts", patient=True, no_join=NO_RECORDS)


class AttestedHead(Author):
    size: int
    id: str | None


class CheckpointAnswer(TypedDict):
    """One checkpoint in full. A malformed one lacks "root", "logs" and "full"."""

    id: str
    short: str
    seq: int
    time_ms: int
    author: Author
    status: str
    verdict: str | None  # as in `CheckpointRow`
    fault: str
    here: str | None
    vkey: str  # the key that verifies the note
    note: str | None  # the checkpoint as a signed note
    heads: list[AttestedHead]
    seen_ms: NotRequired[int]
    entries: NotRequired[int]
    root: NotRequired[str]
    logs: NotRequired[int]
    full: NotRequired[bool]


class CheckpointRequest(NodeRequest[CheckpointAnswer | None]):
    """Get one checkpoint; None if the node has written none."""

    op = "checkpoint"
    spec = RequestSpec(answered_in="auditing.receipts", patient=True, no_join=NO_RECORDS)
    name: AnyText | None = None  # the first digits of its id, or a node for its last one; by default this node


class NodeReceipt(Author):
    checkpoint: CheckpointRow | None  # the first by which this node attested the entry


class ReceiptsRow(TypedDict):
    id: str
    short: str
    kind: str
    time_ms: int
    status: str
    author: Author
    nodes: list[NodeReceipt]


class ReceiptsRequest(NodeRequest[list[ReceiptsRow] | None]):
    """Ask which nodes have attested an entry; None if no id has that prefix."""

    op = "receipts"
    spec = RequestSpec(answered_in="auditing.receipts", patient=True, no_join=AS_SIGNED)
    prefix: AnyText
    all: bool = False  # add a row for each step on that record


class NoteRequest(NodeRequest[str | None]):
    """Get a checkpoint of this node as a note for witnesses; None if it is another node's, or the key is locked."""

    op = "note"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
    id: str | None
    old: int | None = None  # the log size that a witness last saw; the answer is then the request to that witness


class AttestAnswer(TypedDict):
    agencies: list[str]  # that were reached


class AttestRequest(NodeRequest[AttestAnswer]):
    """Have the running node ask one node of each agency to sign a checkpoint now."""

    op = "attest"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
    but: Sequence[str] = ()  # the agencies to leave out
