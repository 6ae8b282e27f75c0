"""The request for everything that is overdue."""

from typing import NotRequired

from node.api.calls.rows import SealedCoverage
from node.api.calls.states import StateRow
from node.api.request import NodeRequest
from node.api.table import RequestSpec


class OverdueAnswer(SealedCoverage):
    rows: list[StateRow]  # each with "overdue"
    total: int
    marked_left_out: int  # marked records that were not looked at, because no purpose was given
    closed: int  # records that are left out, because their review is so long overdue that they are closed
    searched: NotRequired[int]  # marked records that were looked at; the node logs and removes this key


class OverdueRequest(NodeRequest[OverdueAnswer]):
    """List what `status:overdue` finds: the work first and then the reviews, each the longest overdue first."""

    op = "overdue"
    spec = RequestSpec("rows", answered_in="news.overdue", searches=True, join="overdue")
    limit: int | None = None  # rows at most; "total" still counts all
