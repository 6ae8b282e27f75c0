"""Searches whose matches are counted or checked, so that they need every one."""

from collections.abc import Sequence
from typing import NamedTuple

from keys.errors import UsageError
from node.api.arguments import MATCHES_MAX
from node.api.calls.search import FindAnswer, FindRequest, SearchMatch
from node.api.calls.states import StateRow
from node.api.request import RequestTarget, send


class AllMatches(NamedTuple):
    """Every match of a query."""

    query: str
    rows: Sequence[SearchMatch | StateRow]


def find_all(node: RequestTarget, request: FindRequest) -> FindAnswer:
    """Return the answer with all matches, whatever the request's limit. Raises UsageError as `require_all` does."""
    return require_all(send(node, FindRequest.parse({**request.fields(), "limit": MATCHES_MAX, "total": True})))


def require_all(answer: FindAnswer) -> FindAnswer:
    """Return the answer to a search for MATCHES_MAX records. Raises UsageError if even more match."""
    if answer.get("total", 0) > MATCHES_MAX:
        raise UsageError("more than {count} records match; narrow the search", count=MATCHES_MAX)
    return answer
