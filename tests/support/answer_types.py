"""Lists the node's request classes, and checks a value strictly against the type of an answer."""

import pkgutil
from collections.abc import Iterator
from importlib import import_module
from types import NoneType
from typing import Any, Literal, Union, get_args, get_origin, get_type_hints, is_typeddict

import node.api.calls
from node.api.request import NodeRequest, StreamRequest, without_alias


def declared_classes() -> list[Any]:
    """Return every class that a module of `node.api.calls` defines."""
    modules = [import_module(f"node.api.calls.{info.name}") for info in pkgutil.iter_modules(node.api.calls.__path__)]
    return [
        member
        for module in modules
        for member in vars(module).values()
        if isinstance(member, type) and member.__module__ == module.__name__
    ]


def request_classes() -> list[Any]:
    return [cls for cls in declared_classes() if issubclass(cls, (NodeRequest, StreamRequest))]


def answer_classes() -> list[Any]:
    """Return every TypedDict of an answer or of a part of one."""
    return [cls for cls in declared_classes() if is_typeddict(cls)]


def type_errors(value: object, expected: Any, path: str = "answer", seen: set[Any] | None = None) -> list[str]:
    """Return what is wrong with a value: unknown keys, missing keys and wrong types, at any depth.

    Every TypedDict that a part of the value was checked against is added to `seen`.
    """
    seen = set() if seen is None else seen
    expected = without_alias(expected)
    origin = get_origin(expected)
    if expected is Any:
        return []
    if origin is Literal:
        return [] if value in get_args(expected) else [f"{path}: {value!r} is none of {get_args(expected)}"]
    if origin is Union:
        attempts = []
        for member in get_args(expected):
            seen_in_member: set[Any] = set()
            errors = type_errors(value, member, path, seen_in_member)
            if not errors:
                seen |= seen_in_member
                return []
            attempts.append(errors)
        return [error for errors in attempts for error in errors]
    container = dict if is_typeddict(expected) else origin or expected or NoneType
    if not isinstance(value, container) or (container is int and isinstance(value, bool)):
        return [f"{path} is {type(value).__name__}, not {getattr(expected, '__name__', expected)}"]
    return list(_content_errors(value, expected, path, seen))


def _content_errors(value: Any, expected: Any, path: str, seen: set[Any]) -> Iterator[str]:
    if is_typeddict(expected):
        seen.add(expected)
        key_types = get_type_hints(expected)
        for key in sorted(expected.__required_keys__ - value.keys()):
            yield f"{path} lacks {key!r} of {expected.__name__}"
        for key, member in value.items():
            if key in key_types:
                yield from type_errors(member, key_types[key], f"{path}.{key}", seen)
            else:
                yield f"{path} has {key!r}, which {expected.__name__} does not declare"
    elif get_origin(expected) is list:
        for element in value:
            yield from type_errors(element, get_args(expected)[0], f"{path}[]", seen)
    elif get_origin(expected) is dict:
        for member in value.values():
            yield from type_errors(member, get_args(expected)[1], f"{path}.*", seen)
