"""Reads the arguments of a request. Any program may send one, so no type is taken for granted."""

from collections.abc import Mapping, Sequence
from typing import Annotated, Final

from keys.errors import UsageError
from ledger.search.query_limits import check_query
from protocol.codec import Value
from protocol.limits import QUERIES_MAX, SEQ_MAX

LIMIT_MAX: Final = 1000
MATCHES_MAX: Final = 100_000  # of one search; such an answer takes about 100 MB

type Request = Mapping[str, Value]  # as it comes from the socket, unchecked


def read_required_text(raw: Value, name: str) -> str:
    """Return a text without surrounding spaces. Raises UsageError if it is blank or not a text."""
    if not isinstance(raw, str) or not raw.strip():
        raise UsageError("{name} is missing", name=name)
    return raw.strip()


def _read_sought_text(raw: Value, _name: str) -> str:
    check_query(text := str(raw or ""))
    return text


def _read_queries(raw: Value, _name: str) -> list[str]:
    queries = [query for query in raw if isinstance(query, str)] if isinstance(raw, list) else []
    if len(queries) > QUERIES_MAX:
        raise UsageError("a request may have at most {count} searches", count=QUERIES_MAX)
    return queries


def _read_whole_number(raw: Value, name: str) -> int:
    if type(raw) is not int or not 0 <= raw <= SEQ_MAX:  # SQLite cannot compare with 2^63 or more
        raise UsageError("{name} must be a whole number", name=name)
    return raw


def _read_limit(raw: Value, _name: str, limit_max: int = LIMIT_MAX) -> int:
    if type(raw) is not int or not 0 < raw <= limit_max:
        raise UsageError("the limit must be from 1 to {limit_max}", limit_max=limit_max)
    return raw


# Types for the arguments of request classes. Each names the function that `NodeRequest.parse` reads it with.
type RequiredText = Annotated[str, read_required_text]
type AnyText = Annotated[str, lambda raw, _name: str(raw or "")]  # any other value is converted to text
type SoughtText = Annotated[str, _read_sought_text]  # any text within the limits of a query
type Queries = Annotated[Sequence[str], _read_queries]
type WholeNumber = Annotated[int, _read_whole_number]
type RowLimit = Annotated[int, _read_limit]  # from 1 to LIMIT_MAX
type MatchLimit = Annotated[int, lambda raw, name: _read_limit(raw, name, MATCHES_MAX)]
type Truthy = Annotated[bool, lambda raw, _name: bool(raw)]  # any value but an empty one or 0 means True


def ids_in(request: Request, name: str) -> list[bytes]:
    """Return the ids or keys in the list `name` of an unchecked request, skipping anything else."""
    elements = request.get(name)
    return [element for element in elements if isinstance(element, bytes)] if isinstance(elements, list) else []
