"""Checks the shape of an answer for programs that send requests by name. New code uses `node.api.request.send`."""

from typing import Any

from node.api.errors import not_understood
from protocol.codec import Value


def answer_map(value: Value) -> dict[str, Value]:
    """Return an answer as a map. Raises FormatError if it is anything else."""
    if not isinstance(value, dict):
        raise not_understood()
    return value


def answer_rows(value: Value) -> list[dict[str, Any]]:
    """Return an answer as a list of rows, whose keys are not checked. Raises FormatError if it is not a list."""
    if not isinstance(value, list):
        raise not_understood()
    return [row for row in value if isinstance(row, dict)]
