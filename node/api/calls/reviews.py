"""The request for the records that are due for review."""

from typing import NotRequired, TypedDict

from node.api.calls.rows import SealedCoverage, SummaryRow
from node.api.request import NodeRequest
from node.api.table import RequestSpec


class ReviewRow(SummaryRow):
    kind: str
    due_ms: int
    closed: bool  # the review is so long overdue that searches leave the record out
    message: NotRequired[str]  # of an alert
    closes_ms: NotRequired[int]  # when they begin to; only in the answer to a request with `lapsing`


class ReviewTermRow(TypedDict):
    """The review term that an agency has set for one type of record."""

    agency: str
    type: str
    months: int
    closed_days: int


class ReviewAnswer(SealedCoverage):
    rows: list[ReviewRow]  # the longest overdue first
    count: int  # of all that are due
    now_ms: int
    months: dict[str, int]  # the default term of each type
    said: list[ReviewTermRow]
    would_close: NotRequired[int]  # with `term_type`
    would_open: NotRequired[int]  # likewise


def months_of(answer: ReviewAnswer, agency: str, type_name: str) -> int:
    """Return the review term in months for an agency's records of a type."""
    agency_terms = {(row["agency"], row["type"]): row["months"] for row in answer["said"]}
    default_terms = answer["months"]
    return agency_terms.get((agency, type_name), default_terms.get(type_name, default_terms[""]))


class ReviewRequest(NodeRequest[ReviewAnswer]):
    """List the records that are due for review (SPEC.md 10.3)."""

    op = "review"
    spec = RequestSpec("rows", answered_in="news.news", join="reviews")
    agency: str | None = None  # "*" for all agencies; by default the node's own
    limit: int | None = None  # rows at most; "count" still counts all
    # Instead, list the alerts that only the lack of a review ends, now or within a month, and those whose row has
    # "crossed".
    lapsing: bool = False
    # A term that the agency considers for one type. The answer then says how many records it would close at once.
    term_type: str = ""
    term_months: int = 0
    term_closed_days: int = 0
