"""Reads the fields that a command is given: on its command line, in a file or on standard input."""

import sys
from collections.abc import Iterator

from keys.errors import UsageError
from node.app.forms.fields import parse_fields, read_json
from node.text.i18n import _
from protocol.codec import Value


def given_fields(*, empty: bool, fields: list[str], file: str | None) -> list[tuple[str, dict[str, Value]]]:
    """Return (its position for messages, its fields) for each entry to write. On a command line the position is "".

    With `empty`, no input is allowed, and gives one entry without fields.
    """
    source = file or ("-" if fields == ["-"] else None)
    if source is None:
        if not fields and not empty:
            raise UsageError("no fields; give FIELD=VALUE, or --file FILE")
        return [("", parse_fields(fields))]
    if fields and fields != ["-"]:
        raise UsageError("give fields on the command line or in a file, not both")
    position = _("{source}, entry {number}")
    entries = [
        (position.format(source=source, number=number), values)
        for number, values in enumerate(read_json_input(source), 1)
    ]
    if not entries:
        raise UsageError("{source} contains no fields", source=source)
    return entries


def read_json_input(source: str) -> Iterator[dict[str, Value]]:
    """Yield the JSON objects in a file, or on standard input if `source` is "-"."""
    return read_json(source, sys.stdin.buffer if source == "-" else None)
