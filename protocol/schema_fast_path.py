"""Confirms that a value fits a schema, fifty times faster than the `jsonschema` library.

It knows only the keywords that the types use. For any other keyword, or a value that does not fit, the library decides.
The library also explains the fault, but takes 0.1 s to load.
"""

import re
from collections.abc import Callable, Mapping
from sys import maxsize
from typing import Any, Final

from protocol.zone import parse_iso

type SchemaTest = Callable[[Any], object]  # returns a true value if its argument fits

_PYTHON_TYPES: Final = {"string": str, "integer": int, "boolean": bool, "array": list, "object": dict}
_STRING_KEYWORDS: Final = frozenset({"type", "minLength", "maxLength", "pattern"})
_ANNOTATIONS: Final = frozenset(
    {  # keywords that do not constrain a value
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
        "holds",
        "tie",
        "matched",
        "known_by",
        "never_matched",
        "looked_up",
    }
)


def is_time(value: object) -> bool:
    """Return whether a string is an RFC 3339 time with a zone. Other types pass, as in any JSON Schema format."""
    if not isinstance(value, str):
        return True
    try:
        return parse_iso(value).tzinfo is not None and value[10:11] == "T"
    except ValueError:
        return False


def compile_schema_test(schema: Mapping[str, Any]) -> SchemaTest:
    """Compile a schema without `$ref` into a test that is true only for values that fit it.

    If the schema has a keyword that is unknown here, the test is always false.
    """
    keywords = {keyword: rule for keyword, rule in schema.items() if keyword not in _ANNOTATIONS}
    tests: list[SchemaTest] = []
    if keywords.get("type") == "string" and keywords.keys() <= _STRING_KEYWORDS:
        return _string_test(keywords.get("minLength", 0), keywords.get("maxLength", maxsize), keywords.get("pattern"))
    if "type" in keywords:
        python_type = _PYTHON_TYPES.get(str(keywords.pop("type")))
        tests.append(lambda value: type(value) is python_type)
        if python_type is dict:
            names = ("properties", "required", "additionalProperties")
            tests.append(_properties_test(*(keywords.pop(name, None) for name in names)))
        if python_type is not None:
            tests += [
                _RULES[python_type, keyword](keywords.pop(keyword))
                for rule_type, keyword in _RULES
                if rule_type is python_type and keyword in keywords
            ]
    if "enum" in keywords and all(isinstance(choice, str) for choice in keywords["enum"]):
        allowed = frozenset(keywords.pop("enum"))
        tests.append(lambda value: type(value) is str and value in allowed)
    tests += map(compile_schema_test, keywords.pop("allOf", ()))
    return _reject if keywords else _combine_tests(tests)


def _string_test(least: int, most: int, pattern: str | None) -> SchemaTest:
    """Return a test of a string's length and pattern. Most values are strings, so it takes a single call."""
    if pattern is None:
        return lambda value: type(value) is str and least <= len(value) <= most
    search = re.compile(pattern).search
    return lambda value: type(value) is str and least <= len(value) <= most and search(value)


def _reject(_value: object) -> bool:
    return False


def _combine_tests(tests: list[SchemaTest]) -> SchemaTest:
    """Return a test that passes if all of `tests` pass, tried in order."""
    if len(tests) < 2:
        return tests[0] if tests else lambda _value: True
    first, rest = tests[0], _combine_tests(tests[1:])
    return lambda value: first(value) and rest(value)


def _properties_test(
    properties: Mapping[str, Any] | None, required: list[str] | None, additional: object
) -> SchemaTest:
    """Return a test for an object's `properties`, `required` and `additionalProperties`."""
    property_tests = {name: compile_schema_test(schema) for name, schema in (properties or {}).items()}
    other_test = (
        _reject
        if additional is False
        else compile_schema_test(additional)
        if isinstance(additional, Mapping)
        else _combine_tests([])
    )
    required_names = frozenset(required or ())

    def test(value: dict[str, Any]) -> bool:
        for name, part in value.items():
            if not property_tests.get(name, other_test)(part):
                return False
        return required_names <= value.keys()

    return test


def _items_test(schema: Mapping[str, Any]) -> SchemaTest:
    test = compile_schema_test(schema)
    return lambda value: all(map(test, value))


def _min_length_test(least: int) -> SchemaTest:
    return lambda value: len(value) >= least


def _max_length_test(most: int) -> SchemaTest:
    return lambda value: len(value) <= most


_RULES: Final[Mapping[tuple[type, str], Callable[[Any], SchemaTest]]] = {
    (str, "minLength"): _min_length_test,
    (str, "maxLength"): _max_length_test,
    (str, "pattern"): lambda rule: re.compile(rule).search,
    (str, "format"): lambda rule: is_time if rule == "date-time" else _reject,
    (int, "minimum"): lambda least: lambda value: value >= least,
    (int, "maximum"): lambda most: lambda value: value <= most,
    (list, "minItems"): _min_length_test,
    (list, "maxItems"): _max_length_test,
    (list, "items"): _items_test,
    (dict, "propertyNames"): _items_test,  # a map yields its names
    (dict, "minProperties"): _min_length_test,
    (dict, "maxProperties"): _max_length_test,
}
