"""Sees to it that a node ignores no argument of a request in silence.

A program that misspells an argument gets a warning. An argument that is newer than the running node is another matter:
nodes up to 0.6.0 ignore it. So a request with such an argument is sent inside a request "needing", which they refuse:

    {"op": "needing", "needing": ["person"], "request": {"op": "knowledge", ...}}

A later node answers the inner request if it knows those arguments.
"""

import warnings
from collections.abc import Collection, Mapping
from functools import cache
from importlib import import_module
from typing import Final

from keys.errors import FormatError, NewOptionError, UsageError
from keys.translatable import translatable
from node.api.errors import UnknownRequestError
from node.api.released_arguments import list_released_arguments
from node.api.request import ARGUMENT_DEFAULTS, ARGUMENT_NAMES
from protocol.codec import Value

_NEEDING: Final = "needing"
_ADDED_BY_CLIENTS: Final = frozenset(
    {"officer", "sign", "public_why", "signs_public_why", "is_private", "follow", "user", "unread_for", "elsewhere"}
)
_HINTS: Final = frozenset(
    {"updates_max", "groups_exports", "whole", "with_retracted", "with_arrivals"}
)  # no answer becomes wrong without these


class UnknownArgumentWarning(UserWarning):
    """A request was given an argument that it does not have."""


def list_new_arguments(request: Mapping[str, Value]) -> list[str]:
    """Return the arguments that a running node may not know, and whose absence would change its answer."""
    op = str(request.get("op"))
    declared = (request.keys() & ARGUMENT_NAMES.get(op, ())) - _ADDED_BY_CLIENTS - _HINTS
    new_names = declared.difference(list_released_arguments(op) or ())
    return sorted(name for name in new_names if not _is_default(op, name, request[name]))


def _is_default(op: str, name: str, argument: Value) -> bool:
    default = ARGUMENT_DEFAULTS[op].get(name)
    return argument == (list(default) if isinstance(default, tuple) else default)


def wrap_request(request: Mapping[str, Value]) -> Mapping[str, Value]:
    """Return a request in the form in which a running node either heeds all its arguments or refuses it."""
    if names := list_new_arguments(request):
        return {"op": _NEEDING, _NEEDING: [*names], "request": dict(request)}
    return request


def unwrap_request(message: Mapping[str, Value]) -> Mapping[str, Value]:
    """Return the request that a message stands for. Raises UsageError if it needs an argument that is unknown here."""
    if _NEEDING not in message:
        return message
    request, names = message.get("request"), message[_NEEDING]
    if not isinstance(request, dict) or not isinstance(op := request.get("op"), str) or not isinstance(names, list):
        raise FormatError('a request must be a map with an "op" field')
    unknown = _find_unknown(op, [*map(str, names)])
    if unknown and op in ARGUMENT_NAMES:  # an unknown request is refused later
        raise _make_new_option_error(op, unknown)
    return request


def explain_refusal(request: Mapping[str, Value]) -> UsageError:
    """Return the error for a request that the running node has called unknown, perhaps only for its wrapping."""
    op, names = str(request.get("op")), list_new_arguments(request)
    if names and list_released_arguments(op) is not None:
        return _make_new_option_error(op, names)
    return UnknownRequestError(
        "unknown request {request}; the command and the running node have different versions",
        request=repr(op),
        hint=translatable("restart the node"),
    )


def _make_new_option_error(op: str, names: Collection[str]) -> NewOptionError:
    return NewOptionError(
        "the running node is of an older version, and would ignore {option} in the request {request}",
        option=", ".join(map(repr, names)),
        request=repr(op),
        hint=translatable("restart the node"),
    )


def warn_of_unknown_arguments(op: str, names: Collection[str]) -> None:
    """Warn of each name that no request class for `op` declares. The node itself refuses an unknown `op`."""
    if not _find_unknown(op, names):
        return
    try:
        _load_all_request_classes()  # a caller of `ask` may not have imported the class
    except (ImportError, PermissionError):  # it has changed to an account that cannot read the program's files
        return
    if op in ARGUMENT_NAMES and (unknown := _find_unknown(op, names)):
        text = f"the request {op!r} has no argument {', '.join(map(repr, unknown))}, so it is ignored"
        valid_names = ", ".join(sorted(ARGUMENT_NAMES[op]))
        warnings.warn(f"{text}; its arguments are: {valid_names}", UnknownArgumentWarning, stacklevel=3)


def _find_unknown(op: str, names: Collection[str]) -> list[str]:
    return sorted(set(names) - ARGUMENT_NAMES.get(op, set()) - _ADDED_BY_CLIENTS)


@cache
def _load_all_request_classes() -> None:
    from pkgutil import iter_modules  # imported late: commands send only typed requests

    package = import_module("node.api.calls")
    for module in iter_modules(package.__path__):
        import_module(f"{package.__name__}.{module.name}")
