"""The request for everything that is overdue."""

from typing import NotRequired

from node.api.calls.rows import SealedCoverage, SilentNode
from node.api.calls.states import StateRow
from node.api.request import NodeRequest
from node.api.table import RequestSpec


class OverdueAnswer(SealedCoverage):
    rows: list[StateRow]  # each with "overdue"
    total: int
    not_heard: list[SilentNode]
    marked_left_out: int  # marked cases and exhibits, which may be overdue too, if no purpose was given
    closed: int  # records that are left out, because their review is so long overdue that they are closed
    # The node logs and removes these:
    searched: NotRequired[int]  # marked records that were looked at
    counted: NotRequired[list[bytes]]  # the marked ones that are in the total by their content


class OverdueRequest(NodeRequest[OverdueAnswer]):
    """List what is overdue: the work first and then the reviews, each the longest overdue first."""

    op = "overdue"
    spec = RequestSpec("rows", answered_in="news.overdue", searches=True, sums_up=True, join="overdue")
    limit: int | None = None  # rows at most; "total" still counts all
