"""Confirms that a value fits a schema, fifty times faster than the `jsonschema` library.

It knows only the keywords that the types use. For any other keyword, or a value that does not fit, the library decides.
The library also explains the fault, but takes 0.1 s to load.
"""

import re
from collections.abc import Callable, Mapping
from datetime import datetime
from sys import maxsize
from typing import Any, Final, TypeAlias

Fits: TypeAlias = Callable[[Any], object]  # true: it does

_KINDS: Final = {"string": str, "integer": int, "boolean": bool, "array": list, "object": dict}
_OF_TEXT: Final = frozenset({"type", "minLength", "maxLength", "pattern"})
_TOLD: Final = frozenset(
    {  # words that ask nothing of a value
        "$schema",
        "$id",
        "title",
        "description",
        "examples",
        "words",
        "steps",
        "happened",
        "ends",
        "review_months",
    }
)


def is_time(value: object) -> bool:
    """RFC 3339 with a zone."""
    if not isinstance(value, str):
        return True
    try:
        return datetime.fromisoformat(value).tzinfo is not None and value[10:11] == "T"
    except ValueError:
        return False


def fits(schema: Mapping[str, Any]) -> Fits:
    """A test that is true only for what fits the schema, in which no `$ref` is left."""
    words = {word: rule for word, rule in schema.items() if word not in _TOLD}
    tests: list[Fits] = []
    if words.get("type") == "string" and words.keys() <= _OF_TEXT:
        return _text(words.get("minLength", 0), words.get("maxLength", maxsize), words.get("pattern"))
    if "type" in words:
        kind = _KINDS.get(str(words.pop("type")))
        tests.append(lambda value: type(value) is kind)
        if kind is dict:
            names = ("properties", "required", "additionalProperties")
            tests.append(_parts(*(words.pop(name, None) for name in names)))
        if kind is not None:
            tests += [_RULES[kind, word](words.pop(word)) for of, word in _RULES if of is kind and word in words]
    if "enum" in words and all(isinstance(one, str) for one in words["enum"]):
        allowed = frozenset(words.pop("enum"))
        tests.append(lambda value: type(value) is str and value in allowed)
    tests += map(fits, words.pop("allOf", ()))
    return _nothing if words else _all(tests)


def _text(least: int, most: int, pattern: str | None) -> Fits:
    """The test for most values, in one call."""
    if pattern is None:
        return lambda value: type(value) is str and least <= len(value) <= most
    search = re.compile(pattern).search
    return lambda value: type(value) is str and least <= len(value) <= most and search(value)


def _nothing(_value: object) -> bool:
    return False


def _all(tests: list[Fits]) -> Fits:
    if len(tests) < 2:
        return tests[0] if tests else lambda _value: True
    first, rest = tests[0], _all(tests[1:])
    return lambda value: first(value) and rest(value)


def _parts(properties: Mapping[str, Any] | None, required: list[str] | None, others: object) -> Fits:
    """The test for an object's properties."""
    known = {name: fits(schema) for name, schema in (properties or {}).items()}
    other = _nothing if others is False else fits(others) if isinstance(others, Mapping) else _all([])
    needed = frozenset(required or ())

    def test(value: dict[str, Any]) -> bool:
        for name, part in value.items():
            if not known.get(name, other)(part):
                return False
        return needed <= value.keys()

    return test


def _each(schema: Mapping[str, Any]) -> Fits:
    test = fits(schema)
    return lambda value: all(map(test, value))


def _at_least(least: int) -> Fits:
    return lambda value: len(value) >= least


def _at_most(most: int) -> Fits:
    return lambda value: len(value) <= most


_RULES: Final[Mapping[tuple[type, str], Callable[[Any], Fits]]] = {
    (str, "minLength"): _at_least,
    (str, "maxLength"): _at_most,
    (str, "pattern"): lambda rule: re.compile(rule).search,
    (str, "format"): lambda rule: is_time if rule == "date-time" else _nothing,
    (int, "minimum"): lambda least: lambda value: value >= least,
    (int, "maximum"): lambda most: lambda value: value <= most,
    (list, "minItems"): _at_least,
    (list, "maxItems"): _at_most,
    (list, "items"): _each,
    (dict, "minProperties"): _at_least,
    (dict, "maxProperties"): _at_most,
}
