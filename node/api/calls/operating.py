"""Requests about a node's links to its peers, and those that change how it runs."""

from typing import Annotated, NotRequired, TypedDict

from node.api.arguments import Truthy
from node.api.calls.checkpoints import EntryBacklog
from node.api.request import NodeRequest
from node.api.table import NO_RECORDS, RequestSpec


class MonthBytes(TypedDict):
    """The bytes that links to one node have carried this month, by purpose."""

    entries: int
    files: int
    comparing: int
    upkeep: int


class SendQueue(TypedDict):
    entries: int
    bytes: int


class PeerTraffic(TypedDict):
    month_bytes: MonthBytes
    rate: int | None  # bytes a second
    waiting: NotRequired[SendQueue]  # only while it is linked
    through: NotRequired[str | None]  # only while it is not: the peer through which it is reached


class PeerRow(PeerTraffic):
    key: str
    name: str
    unit: str
    agency: str
    program: str
    can: list[str]  # its capabilities
    up: bool  # it is linked
    unlinked: bool  # this node does not link with its agency
    banned: bool
    ended: bool  # its key was revoked
    has_run: bool
    heard_ms: int | None
    refused: dict[str, int]  # what this node has refused from it, by reason
    lacks: EntryBacklog | None  # entries that it is not known to have
    troubles: list[str] | None  # what it says is wrong with it; None if that is not known
    # Only while it is linked:
    since_ms: NotRequired[int]
    same_ms: NotRequired[int | None]  # when both last held the same entries
    ahead_ms: NotRequired[int | None]  # how far its clock is ahead of ours, once it has said the time
    eager: NotRequired[bool]  # it is sent new entries at once
    admitted: NotRequired[int]
    duplicates: NotRequired[int]
    owed: NotRequired[int]  # logs of which it is still to be sent entries


class StrangerRow(TypedDict):
    """A key that tried to link and was refused."""

    key: str
    times: int
    addresses: list[str]


class PeersAnswer(TypedDict):
    peers: list[PeerRow]
    strangers: list[StrangerRow]
    metered: NotRequired[bool]  # this node's traffic is paid for


class PeersRequest(NodeRequest[PeersAnswer]):
    """Get the state of the running node's link to every other node."""

    op = "peers"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)


class LinksAnswer(TypedDict):
    offline: bool


class LinksRequest(NodeRequest[LinksAnswer]):
    """Take the running node offline, or bring it back online."""

    op = "links"
    spec = RequestSpec(action=True, operating=True, no_join=NO_RECORDS)
    up: bool


class UnlinkAnswer(TypedDict):
    unlinked: list[str]  # all agencies with which the node does not link now


class UnlinkRequest(NodeRequest[UnlinkAnswer]):
    """Stop linking with the nodes of an agency."""

    op = "unlink"
    spec = RequestSpec(action=True, operating=True, no_join=NO_RECORDS)
    agency: Annotated[str, lambda raw, _name: str(raw)]
    undo: Truthy = False  # link with them again


class ReindexAnswer(TypedDict):
    entries: int  # to be indexed


class ReindexRequest(NodeRequest[ReindexAnswer]):
    """Have the running node rebuild its search index. It answers once the old index is gone."""

    op = "reindex"
    spec = RequestSpec(action=True, operating=True, no_join=NO_RECORDS)
