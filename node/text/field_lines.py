"""Nested fields as lines: a dotted name and its text."""

from typing import TYPE_CHECKING

from protocol.codec import Value

if TYPE_CHECKING:
    from node.api.calls.any_row import AnyRecordRow
    from node.api.calls.rows import Fields


def lines_of(value: "Value", name: str) -> list[tuple[str, str]]:
    """Return (path, text) for each plain value inside `value`. A path begins with `name`, as in "items[0].amount"."""
    if isinstance(value, dict):
        return [line for key, element in value.items() for line in lines_of(element, f"{name}.{key}" if name else key)]
    if isinstance(value, list):
        return [line for index, element in enumerate(value) for line in lines_of(element, f"{name}[{index}]")]
    return [(name, str(value))]


def fields_of(row: "AnyRecordRow") -> "Fields":
    """Return a record's fields, or an empty map if its row has none, as in news and on most boards."""
    fields = row.get("fields")
    return fields if isinstance(fields, dict) else {}
