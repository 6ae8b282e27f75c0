"""Nested fields as lines: a dotted name and its text."""

from protocol.codec import Value


def lines_of(value: "Value", name: str) -> list[tuple[str, str]]:
    """Nested fields as dotted names, one a line."""
    if isinstance(value, dict):
        return [line for key, item in value.items() for line in lines_of(item, f"{name}.{key}" if name else key)]
    if isinstance(value, list):
        return [line for at, item in enumerate(value) for line in lines_of(item, f"{name}[{at}]")]
    return [(name, str(value))]
