"""Reads the arguments of a request. Any program may send one, so no type is taken for granted."""

from collections.abc import Mapping
from typing import Annotated, Final

from keys.errors import UsageError
from protocol.codec import Value
from protocol.limits import SEQ_MAX

LIMIT_MAX: Final = 1000
COUNTED_MAX: Final = 10_000  # rows that are counted beyond those shown: more would slow every wide search

Request = Mapping[str, Value]


def text_in(request: Request, name: str) -> str:
    """A text that must be given. Raises UsageError."""
    value = request.get(name)
    if not isinstance(value, str) or not value.strip():
        raise UsageError("{name} is missing", name=name)
    return value.strip()


def number_in(request: Request, name: str) -> int:
    """A whole number, 0 by default. Raises UsageError."""
    value = request.get(name, 0)
    if type(value) is not int or not 0 <= value <= SEQ_MAX:  # more than SQLite can compare with, at 2^63
        raise UsageError("{name} must be a whole number", name=name)
    return value


def limit_in(request: Request, default: int) -> int:
    """How many rows are asked for. Raises UsageError."""
    value = request.get("limit", default)
    if type(value) is not int or not 0 < value <= LIMIT_MAX:
        raise UsageError("the limit must be from 1 to {limit_max}", limit_max=LIMIT_MAX)
    return value


def ids_in(request: Request, name: str) -> list[bytes]:
    """The ids or keys in a list; anything else is left out."""
    given = request.get(name)
    return [one for one in given if isinstance(one, bytes)] if isinstance(given, list) else []


def _read_required_text(raw: Value, name: str) -> str:
    return text_in({name: raw}, name)


def _read_whole_number(raw: Value, name: str) -> int:
    return number_in({name: raw}, name)


def _read_limit(raw: Value, _name: str) -> int:
    return limit_in({"limit": raw}, 0)


# Types for the arguments of request classes. Each names the function that `NodeRequest.parse` reads it with.
RequiredText = Annotated[str, _read_required_text]  # not blank; surrounding spaces are removed
AnyText = Annotated[str, lambda raw, _name: str(raw or "")]  # any other value is converted to text
WholeNumber = Annotated[int, _read_whole_number]
RowLimit = Annotated[int, _read_limit]  # from 1 to LIMIT_MAX
Truthy = Annotated[bool, lambda raw, _name: bool(raw)]  # any value but an empty one or 0 means True
