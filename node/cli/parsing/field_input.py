"""Reads the fields that a command is given: on its command line, in a file or on standard input."""

import sys
from collections.abc import Callable, Iterator

from keys.errors import UsageError
from node.app.core.session import Session
from node.app.forms.dotted_amounts import JsonNumber, settle_amount, settle_fields
from node.app.forms.fields import parse_fields, read_json
from node.text.i18n import _
from protocol.codec import Value
from protocol.own_fields import is_own


def settle_amounts(session: Session, words: list[str]) -> list[str]:
    """Ask whether the point in `net_mass_g=1.020` marks decimals or thousands. Raises UsageError."""
    return [_settle_amount(session, word, words) for word in words]


def _settle_amount(session: Session, word: str, words: list[str]) -> str:
    name, _equals, text = word.partition("=")
    unit_word = f"{name.removesuffix('amount')}unit="
    unit = next((other.removeprefix(unit_word) for other in words if other.startswith(unit_word)), "")
    return f"{name}={settle_amount(session, name, text, unit)}" if text and not is_own(name) else word


def given_fields(
    session: Session, *, empty: bool, fields: list[str], file: str | None
) -> list[tuple[str, dict[str, Value]]]:
    """Return (its position for messages, its fields) for each entry to write. On a command line the position is "".

    With `empty`, no input is allowed, and gives one entry without fields.
    """
    source = file or ("-" if fields == ["-"] else None)
    if source is None:
        if not fields and not empty:
            raise UsageError("no fields; give FIELD=VALUE, or --file FILE")
        return [("", parse_fields(settle_amounts(session, fields)))]
    if fields and fields != ["-"]:
        raise UsageError("give fields on the command line or in a file, not both")
    position = _("{source}, entry {number}")
    entries = [
        (position.format(source=source, number=number), settle_fields(session, values))
        for number, values in enumerate(read_json_input(source, JsonNumber), 1)
    ]
    if not entries:
        raise UsageError("{source} contains no fields", source=source)
    return entries


def read_json_input(source: str, fraction: Callable[[str], str] = str) -> Iterator[dict[str, Value]]:
    """Yield the JSON objects in a file, or on standard input if `source` is "-"."""
    return read_json(source, sys.stdin.buffer if source == "-" else None, fraction=fraction)
