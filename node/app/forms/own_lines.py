"""An agency's own fields as the lines of a form: "label = text"."""

from collections import Counter
from collections.abc import Iterable
from typing import Final

from keys.errors import UsageError
from protocol.codec import Value

_SEPARATOR: Final = "="  # no label has it


def parse_own_line(line: str) -> Value:
    """Return the one field in a line. Raises UsageError if its label or its text is missing."""
    label, _separator, text = map(str.strip, line.partition(_SEPARATOR))
    if not (label and text):
        raise UsageError("write a label, then = and its text, such as: journal number = 14/26")
    return {label: text}


def own_line(field: Value) -> str:
    pairs = field.items() if isinstance(field, dict) else ()
    return "; ".join(f"{label} {_SEPARATOR} {text}" for label, text in pairs)


def join_own(fields: Iterable[Value]) -> dict[str, Value]:
    """Return one map with the fields of all lines. Raises UsageError if two have the same label."""
    pairs = [pair for field in fields if isinstance(field, dict) for pair in field.items()]
    for label, count in Counter(label for label, _text in pairs).items():
        if count > 1:
            raise UsageError("{name} is given twice", name=label)
    return dict(pairs)
