"""The requests by which a command learns whether what it shows is up to date."""

from typing import TypedDict

from node.api.calls.rows import SilentNode
from node.api.request import NodeRequest
from node.api.table import NO_RECORDS, RequestSpec


class QuietLink(TypedDict):
    name: str
    heard_ms: int


class HeardAnswer(TypedDict):
    answering: int
    silent: list[QuietLink]  # linked, but it did not answer
    resting: list[QuietLink]  # not asked, because its traffic is paid for
    not_heard: list[SilentNode]


class HeardRequest(NodeRequest[HeardAnswer]):
    """Have the node check which of its links work right now."""

    op = "heard"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)


class HoldingRow(TypedDict):
    """A `PeerHolding`."""

    source: bytes
    log: bytes | None
    size: int


class HoldingsAnswer(TypedDict):
    rows: list[HoldingRow]
    linked: bool  # with any node


class HoldingsRequest(NodeRequest[HoldingsAnswer]):
    """Ask a running node what its peers hold beyond its own ledger."""

    op = "holdings"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
