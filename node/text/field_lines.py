"""Nested fields as lines: a dotted name and its text."""

from typing import TYPE_CHECKING

from protocol.codec import Value

if TYPE_CHECKING:
    from node.api.calls.any_row import AnyRecordRow
    from node.api.calls.rows import Fields


def lines_of(value: "Value", name: str, nil_text: str = "") -> list[tuple[str, str]]:
    """Return (path, text) for each plain value inside `value`. A path begins with `name`, as in "items[0].amount"."""
    if isinstance(value, dict):
        parts = [(f"{name}.{key}" if name else key, element) for key, element in value.items()]
    elif isinstance(value, list):
        parts = [(f"{name}[{index}]", element) for index, element in enumerate(value)]
    else:
        return [(name, nil_text if value is None else str(value))]
    return [line for path, element in parts for line in lines_of(element, path, nil_text)]


def fields_of(row: "AnyRecordRow") -> "Fields":
    """Return a record's fields, or an empty map if its row has none, as in news and on most boards."""
    fields = row.get("fields")
    return fields if isinstance(fields, dict) else {}
