"""Sees to it that a node ignores no argument of a request in silence: it refuses one that it does not know.

A node of 0.9.0 does so only for the arguments that a wrapper names, so every request is sent in one:

    {"op": "needing", "needing": ["person"], "request": {"op": "knowledge", "person": ...}}
"""

from collections.abc import Mapping
from typing import Final

from keys.errors import FormatError, UsageError
from node.api.request import ARGUMENT_NAMES
from protocol.codec import Value

_NEEDING: Final = "needing"
_OF_EVERY_REQUEST: Final = frozenset(
    {
        "op",
        "officer",
        "sign",
        "public_why",
        "signs_public_why",
        "is_private",
        "follow",
        "user",
        "unread_for",
        "elsewhere",
    }
)


def wrap_request(request: Mapping[str, Value]) -> Mapping[str, Value]:
    """Return a request in the form in which a running node either heeds all its arguments or refuses it."""
    names: list[Value] = [name for name, argument in request.items() if argument and name != "op"]
    return {"op": _NEEDING, _NEEDING: names, "request": dict(request)}


def unwrap_request(message: Mapping[str, Value]) -> Mapping[str, Value]:
    """Return the request that a message stands for. Raises UsageError if it has an argument that is unknown here."""
    request = message.get("request") if _NEEDING in message else message
    if not isinstance(request, Mapping) or not isinstance(op := request.get("op"), str):
        raise FormatError('a request must be a map with an "op" field')
    if op in ARGUMENT_NAMES and (unknown := request.keys() - ARGUMENT_NAMES[op] - _OF_EVERY_REQUEST):
        raise UsageError(
            "unknown request {request}; the command and the running node have different versions",
            request=repr(f"{op}({', '.join(sorted(map(str, unknown)))})"[:80]),
        )
    return request
