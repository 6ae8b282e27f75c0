"""The request that sorts and counts the matches of a search, without sending the records."""

from typing import Annotated, Final, NotRequired, TypedDict

from keys.errors import UsageError
from node.api.arguments import RequiredText
from node.api.calls.rows import SealedCoverage
from node.api.calls.states import SealedRecordRow
from node.api.request import NodeRequest
from node.api.table import SELECTING, RequestSpec
from protocol.codec import Value

ORDERS: Final = ("date", "amount", "type", "region", "unit")


class SortedMatch(TypedDict):
    """The place of one record in the order."""

    id: str
    rank: int  # 0, or for those that come last: 1 a similar spelling, 2 an earlier value, 3 retracted
    key: int | str  # by which it is sorted
    at_ms: int


class MatchTableAnswer(SealedCoverage):
    matches: list[SortedMatch]  # the first `limit`
    total: int
    counts: dict[str, dict[str, int]]  # by "type", "month", "substance", "region" and "unit": matches for each value
    has_steps: bool  # `find` may show more: a listed record has steps, or a step matches whose record is not here
    rows: list[SealedRecordRow]  # with a purpose: the marked records whose content was sorted and counted
    closed: NotRequired[int]  # records left out because their review is overdue
    searched: NotRequired[int]  # marked records that were searched; the node logs and removes this key


def _read_order(raw: Value, _name: str) -> str:
    if raw not in ORDERS:
        raise UsageError("matches can be sorted by one of: {names}", names=", ".join(ORDERS))
    return str(raw)


class MatchTableRequest(NodeRequest[MatchTableAnswer]):
    """Sort the records that match a query, and count them by the values that could narrow it.

    Without a purpose, a marked record has only its type, its unit and the time when it was written.
    """

    op = "match_table"
    spec = RequestSpec("rows", answered_in="search.match_table", searches=True, join="match_table", joins=SELECTING)
    words: RequiredText
    order: Annotated[str, _read_order] = "date"
    ascending: bool = False
    limit: int = 50
    heaviest: bool = False  # list only the heaviest seizures that statistics count, and count nothing
