"""Print answers: tables and pages for people, JSON for programs. Colour is used only on a terminal.

Users' text cannot control the terminal. Everything printed here passes through `safe`, or is JSON in which every
unprintable character is escaped. Our own colours are added after that, and joined to other text with `+`.
"""

import json
import os
import re
import sys
from collections.abc import Callable, Iterable, Sequence
from contextvars import ContextVar
from datetime import UTC, datetime
from decimal import Decimal
from shutil import get_terminal_size
from textwrap import wrap
from typing import TYPE_CHECKING, Final, TextIO

from keys.errors import LocalError
from keys.patterns import LazyPattern
from node.system.clock import wall_ms
from node.text.coverage import command_coverage
from node.text.formatting import _one_line, bytes_as_hex, fit, safe
from node.text.i18n import _
from node.text.prompter import current_prompter, shows_codes
from protocol.zone import ZONE, ZONE_NAME
lazy from node.text.labels import code_label, entry_type_text, label_beside

if TYPE_CHECKING:
    from node.api.calls.any_row import AnyTypedRow
    from node.api.calls.rows import FieldValue

_CELL_CHARS_MAX: Final = 60
_CELL_CHARS_MIN: Final = 10  # no column is narrowed below this
_TEXT_CHARS: Final = 24  # a wider cell is taken to be free text, which may be cut
_PIPE_CHARS: Final = 1000  # the width of a line in a pipe, which scripts search
# Characters that json.dumps does not escape, although a terminal may act on them or hide them.
_INVISIBLE: Final = "[\x7f-\x9f\xad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]"
_STYLES: Final = LazyPattern("\x1b\\[[0-9]*m")
_BOLD, _DIM, _RED, _END = "\x1b[1m", "\x1b[2m", "\x1b[31m", "\x1b[0m"
has_printed_json: Final = ContextVar("has_printed_json", default=False)  # a command prints one value at most


class Styled(str):
    """Sanitized text that may contain our own colour codes. Any text that is joined to it with + is sanitized first."""

    __slots__ = ()

    def __add__(self, other: str) -> "Styled":
        return Styled(str.__add__(self, _sanitize(other)))

    def __radd__(self, other: str) -> "Styled":
        return Styled(str.__add__(_sanitize(other), self))

    def __format__(self, specification: str) -> str:
        """A formatted text is plain, and its codes would be printed as text. So they are left out."""
        return format(_STYLES.sub("", self), specification)


def _sanitize(text: str) -> str:
    return text if isinstance(text, Styled) else safe(text)


def print_json(value: object) -> None:
    """Print a value as one line of JSON, with byte strings as hexadecimal.

    If there is a reason to doubt the command's answer, a map gains the key "coverage".
    """
    coverage = command_coverage.get()
    if isinstance(value, dict) and coverage and (reasons := coverage.reasons()):
        value, coverage.is_in_json = {**value, "coverage": reasons}, True
    ascii_only = (getattr(sys.stdout, "encoding", None) or "utf-8").lower().replace("-", "") != "utf8"
    text = json.dumps(value, ensure_ascii=ascii_only, sort_keys=True, default=bytes_as_hex)
    has_printed_json.set(True)
    _write(re.sub(_INVISIBLE, lambda match: f"\\u{ord(match[0]):04x}", text))


def say(text: str = "") -> None:
    """Print text on standard output. On a terminal, plain text is wrapped between words."""
    _write(_sanitize(text) if isinstance(text, Styled) else flowing(_sanitize(text), sys.stdout))


def say_row(text: str) -> None:
    """Print exactly one row: line breaks in users' text become spaces."""
    row = " ".join(_sanitize(text).split("\n"))
    _write(row if isinstance(text, Styled) else flowing(row, sys.stdout))


def say_lines(lines: Iterable[str]) -> None:
    """Print lines that are already laid out, without wrapping them."""
    for line in lines:
        _write(_sanitize(line))


def hanging_lines(start: str, text: str, indent: int, style: Callable[[str], str] = str) -> list[str]:
    """Lay out `start` and then a whole text, indenting the lines after the first. In a pipe, return a single line."""
    if not sys.stdout.isatty():
        return [start + style(_one_line(text))]
    start_width = len(_STYLES.sub("", start))
    lines: list[str] = []
    for paragraph in filter(str.strip, _protect_commands(safe(text)).split("\n")):
        first_indent = " " * (indent if lines else start_width)
        for part in wrap(
            paragraph,
            terminal_width(),
            initial_indent=first_indent,
            subsequent_indent=" " * indent,
            break_on_hyphens=False,
        ):
            lines.append((" " * indent if lines else start) + style(part.strip().replace("\xa0", " ")))
    return lines or [start]


def screen_height() -> int:
    """Return how many lines stay visible above the next prompt. In a pipe, that is a large number."""
    return max(10, get_terminal_size().lines - 1) if sys.stdout.isatty() else _PIPE_CHARS


def format_type(row: "AnyTypedRow") -> str:
    """Return the type of a record or entry in the reader's words, on one line."""
    return _one_line(entry_type_text(row))


def _write(text: str) -> None:
    try:
        sys.stdout.write(text + "\n")
        sys.stdout.flush()
    except BrokenPipeError:
        raise
    except OSError as error:
        raise LocalError("the output could not be written: {strerror}", strerror=error) from None


def note(text: str) -> None:
    """Print a line for the user on standard error."""
    sys.stderr.write(flowing(_sanitize(text), sys.stderr) + "\n")


def alarm(text: str) -> None:
    """Print a warning in red on standard error. It is wrapped first, because colour codes would count as characters."""
    for part in flowing(safe(text), sys.stderr).split("\n"):
        sys.stderr.write(red(part) + "\n")


def flowing(text: str, stream: TextIO) -> str:
    """Wrap a text if `stream` is a terminal, so that no word or command is split between lines."""
    if not stream.isatty() or max(map(len, _STYLES.sub("", text).split("\n"))) <= terminal_width():
        return text
    return "\n".join(map(_wrap_line, _protect_commands(text).split("\n"))).replace("\xa0", " ")


def _protect_commands(text: str) -> str:
    """Put no-break spaces into `hamkor` commands, so that wrapping keeps each command together."""
    return _COMMAND.sub(lambda match: match[0].replace(" ", "\xa0"), text)


def _wrap_line(line: str) -> str:
    """Wrap a line to the terminal, unless it is a command to copy."""
    if len(line) <= terminal_width() or line.lstrip().startswith("hamkor\xa0"):
        return line
    start = len(line) - len(line.lstrip())
    indent = " " * (start and start + 4)  # deeper, so that users' text cannot pass for a line of ours
    return "\n".join(
        wrap(line, terminal_width(), subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)
    )


def table(head: Sequence[str], rows: Sequence[Sequence[object]], *, numbers_from: int | None = None) -> None:
    """Print a table, with numbers aligned to the right. From the column `numbers_from` on, no cell is cut.

    The widest columns are narrowed until a row fits the terminal.
    """
    cells = [[fit("" if cell is None else str(cell), _CELL_CHARS_MAX) for cell in row] for row in rows]
    cell_widths = [max((len(row[column]) for row in cells), default=0) for column in range(len(head))]
    widths = [max(len(title), width) for title, width in zip(head, cell_widths, strict=True)]
    numeric = [
        (numbers_from is not None and column >= numbers_from)
        or all(isinstance(row[column], (int, Decimal)) or row[column] is None for row in rows)
        for column in range(len(head))
    ]
    excess = sum(widths) + 2 * (len(widths) - 1) - terminal_width() if sys.stdout.isatty() else 0
    excess = 0 if numbers_from is not None else excess
    while excess > 0 and max(widths) > _CELL_CHARS_MIN:
        titles = [width if width > cell else 0 for width, cell in zip(widths, cell_widths, strict=True)]
        # Narrow long texts first, then titles that are wider than their cells, and only then times and names.
        candidates = titles if max(widths) <= _TEXT_CHARS and max(titles) > _CELL_CHARS_MIN else widths
        # Of equally wide columns take the rightmost, because ids and names come first.
        widest = max(reversed(range(len(candidates))), key=candidates.__getitem__)
        widths[widest] -= 1
        excess -= 1

    def line(row: Sequence[str]) -> str:
        parts = [
            fit(cell, width).rjust(width) if is_numeric else fit(cell, width).ljust(width)
            for cell, width, is_numeric in zip(row, widths, numeric, strict=True)
        ]
        return "  ".join(parts).rstrip()

    say(_dim(line(head)) + "".join(f"\n{line(row)}" for row in cells))


_COMMAND: Final = LazyPattern(r"hamkor (?:--home \S+ )?[a-z][a-z-]*(?: --?[a-z-]+)*")


def print_zone_note(*, quiet: bool = False) -> None:
    """Name the time zone if times were shown since the last call and this machine is in another zone.

    With `quiet`, only forget that times were shown.
    """
    local_offset = datetime.fromtimestamp(wall_ms() // 1000, UTC).astimezone().utcoffset()
    prompter = current_prompter()
    if prompter.has_shown_time and not quiet and local_offset != ZONE.utcoffset(None):
        note(_("times that you see and type are in Uzbekistan time ({zone})").format(zone=ZONE_NAME))
    prompter.has_shown_time = False


def terminal_width() -> int:
    """Return the width of a line in characters: that of the terminal or of COLUMNS, and a large number in a pipe."""
    return max(40, get_terminal_size((80 if sys.stdout.isatty() else _PIPE_CHARS, 24)).columns)


def wrapped(text: str, width: int) -> list[str]:
    """Wrap a text to `width` on a terminal. In a pipe, lines stay whole, so that scripts can search them."""
    if not sys.stdout.isatty():
        return text.split("\n")
    lines = (part for line in _protect_commands(text).split("\n") for part in wrap(line, max(20, width)) or [""])
    return [line.replace("\xa0", " ") for line in lines]


def format_field_name(name: str, value: "FieldValue" = None) -> str:
    """Return the name of a field in the reader's words, on one line. `value` tells an end "to" from an addressee."""
    return _one_line(name if shows_codes() else label_beside(name, value))


def format_field_value(name: str, value: "FieldValue") -> str:
    """Return a field's value in the reader's words. A script gets a text as it is, and anything else as JSON."""
    if not shows_codes():
        return code_label(name, value)
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


def _style(code: str, text: str) -> Styled:
    coloured = sys.stdout.isatty() and not os.environ.get("NO_COLOR")
    return Styled(f"{code}{safe(text)}{_END}" if coloured else safe(text))


def bold(text: str) -> Styled:
    """Make text bold, for the part that a reader looks for first."""
    return _style(_BOLD, text)


def _dim(text: str) -> Styled:
    return _style(_DIM, text)


def red(text: str) -> Styled:
    """Make text red, for anything that needs attention."""
    return _style(_RED, text)
