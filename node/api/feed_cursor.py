"""The cursor of the change feed: a reader's positions in the plain and in the decrypted ledger, as text."""

import re
from typing import Final, NamedTuple

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.search.changes import Position

_POSITION: Final = r"(?:[0-9a-f]{1,15}\.){6}[0-9a-f]{1,16}(?:\.[0-9a-f]{1,15})?"
_CURSOR: Final = re.compile(rf"c1-({_POSITION})(?:-({_POSITION}))?")
_OWN_CURSOR: Final = re.compile(rf"({_CURSOR.pattern})\+(?P<joint>(?:[0-9a-f]{{16}}){{1,2}})\+(?P<own>c1-{_POSITION})")


class Cursor(NamedTuple):
    """A position is None before the first page, and while a ledger has no sealed entries."""

    plain: Position | None = None
    sealed: Position | None = None


def parse_cursor(text: str) -> Cursor:
    """Read a cursor; "" stands for the beginning. Raises UsageError if it is none."""
    if not text.strip():
        return Cursor()
    match = _CURSOR.fullmatch(text.strip())
    cursor = Cursor(*map(_parse_position, match.groups())) if match else None
    if cursor is None or any(position and position.records > position.steps for position in cursor):
        raise UsageError(
            "{text} is not a cursor",
            text=repr(text[:40]),
            hint=translatable("give the cursor of the last page, or none to start from the beginning"),
        )
    return cursor


def format_cursor(cursor: Cursor) -> str:
    return "-".join(["c1", *(_format_position(position) for position in cursor if position)])


def split_own_cursor(text: str) -> tuple[str, str, str]:
    """Return the three parts of a cursor of `changes --own`. Any other text is returned as the first part.

    They are the node's cursor, one or two digests of joint seizures, and the cursor in the officer's own index.
    """
    match = _OWN_CURSOR.fullmatch(text.strip())
    return (match[1], match["joint"], match["own"]) if match else (text, "", "")


def is_same_place(cursor: str, other: str) -> bool:
    """Return whether two cursors differ at most in the time at which they were made."""
    places = [
        [position and position._replace(swept_ms=0, sweeping_ms=0) for position in parse_cursor(text)]
        for text in (cursor, other)
    ]
    return places[0] == places[1]


def _format_position(position: Position) -> str:
    return ".".join(f"{number:x}" for number in (position if position.alerts > position.steps else position[:-1]))


def _parse_position(text: str | None) -> Position | None:
    return Position(*(int(digits, 16) for digits in text.split("."))) if text else None
