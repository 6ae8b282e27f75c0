"""Answers on a terminal: tables and pages for people, JSON for programs. Colour only where a person looks.

Users' text cannot control the terminal: whatever is printed here passes through `safe`, or as JSON with
everything that is not printable escaped. Our own colours are put on after that, and joined to other text with `+`.
"""

import json
import os
import re
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import UTC, datetime
from decimal import Decimal
from shutil import get_terminal_size
from textwrap import wrap
from typing import Any, Final, TextIO

from keys.errors import LocalError
from node.system.clock import wall_ms
from node.text.audience import TextAudience, set_process_audience, shows_codes
from node.text.formatting import _one_line, bytes_as_hex, fit, safe
from node.text.i18n import _
from node.text.notices import Notice
from protocol.zone import ZONE, ZONE_NAME

_CELL_CHARS_MAX: Final = 60
_CELL_CHARS_MIN: Final = 10  # to which a column gives way where a table is wider than the terminal
_TEXT_CHARS: Final = 24  # of a cell that is read as text, and may be cut
_PIPE_CHARS: Final = 1000  # of a line that goes to no terminal: others look through it
# what json.dumps leaves as it is, though a terminal may act on it or hide it
_UNSEEN: Final = re.compile("[\x7f-\x9f\xad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]")
_STYLES: Final = re.compile("\x1b\\[[0-9]*m")
_BOLD, _DIM, _RED, _END = "\x1b[1m", "\x1b[2m", "\x1b[31m", "\x1b[0m"


class TerminalAudience(TextAudience):
    """Whoever reads standard output: a person if it is a terminal, and otherwise a script."""

    has_seen_time = False

    def is_person(self) -> bool:
        return sys.stdout is not None and sys.stdout.isatty()

    def note_time_shown(self) -> None:
        self.has_seen_time = True

    def notify(self, notice: Notice) -> None:
        (alarm if notice.is_alarm else note)(notice.with_advice())


_AUDIENCE: Final = TerminalAudience()
set_process_audience(_AUDIENCE)  # any process that loads this module writes to its standard streams


class Styled(str):
    """Cleaned text with our own colours in it. Any text joined to it with + is cleaned first."""

    __slots__ = ()

    def __add__(self, other: str) -> "Styled":
        return Styled(str.__add__(self, _display_text(other)))

    def __radd__(self, other: str) -> "Styled":
        return Styled(str.__add__(_display_text(other), self))


def _display_text(text: str) -> str:
    return text if isinstance(text, Styled) else safe(text)


def print_json(value: object) -> None:
    """One JSON value on one line; byte strings as hexadecimal."""
    ascii_only = (getattr(sys.stdout, "encoding", None) or "utf-8").lower().replace("-", "") != "utf8"
    text = json.dumps(value, ensure_ascii=ascii_only, sort_keys=True, default=bytes_as_hex)
    _write(_UNSEEN.sub(lambda found: f"\\u{ord(found[0]):04x}", text))


def say(text: str = "") -> None:
    """One line, or several."""
    _write(_display_text(text) if isinstance(text, Styled) else flowing(_display_text(text), sys.stdout))


def say_row(text: str) -> None:
    """Print exactly one row: line breaks in users' text become spaces."""
    row = " ".join(_display_text(text).split("\n"))
    _write(row if isinstance(text, Styled) else flowing(row, sys.stdout))


def say_lines(lines: Iterable[str]) -> None:
    """Lines that were laid out already."""
    for line in lines:
        _write(_display_text(line))


def hanging(start: str, text: str, indent: int, style: Callable[[str], str] = str) -> list[str]:
    """`start` and then all of a text, its further lines indented. In a pipe it is one line."""
    if not sys.stdout.isatty():
        return [start + style(_one_line(text))]
    used = len(_STYLES.sub("", start))
    lines: list[str] = []
    for paragraph in filter(str.strip, _whole(safe(text)).split("\n")):
        first = " " * (indent if lines else used)
        for part in wrap(
            paragraph, room(), initial_indent=first, subsequent_indent=" " * indent, break_on_hyphens=False
        ):
            lines.append((" " * indent if lines else start) + style(part.strip().replace("\xa0", " ")))
    return lines or [start]


def height() -> int:
    """How many lines stay in sight above the next prompt; in a pipe, any number."""
    return max(10, get_terminal_size().lines - 1) if sys.stdout.isatty() else _PIPE_CHARS


def type_shown(row: Mapping[str, Any]) -> str:
    """Return the type of a record or entry in the reader's words, on one line."""
    from node.text.labels import entry_type_text  # imported late: help needs none of it

    return _one_line(entry_type_text(row))


def _write(text: str) -> None:
    try:
        sys.stdout.write(text + "\n")
        sys.stdout.flush()
    except BrokenPipeError:
        raise
    except OSError as error:
        raise LocalError("the answer could not be written: {strerror}", strerror=error) from None


def note(text: str) -> None:
    """Print a line for the user on standard error."""
    sys.stderr.write(flowing(_display_text(text), sys.stderr) + "\n")


def alarm(text: str) -> None:
    """The same in red. It is broken into lines before it is coloured, or colours would count as letters."""
    for part in flowing(safe(text), sys.stderr).split("\n"):
        sys.stderr.write(red(part) + "\n")


def flowing(text: str, stream: TextIO) -> str:
    """The text for a stream: a terminal gets no line that it would break within a word or a command."""
    if not stream.isatty() or max(map(len, _STYLES.sub("", text).split("\n"))) <= room():
        return text
    return "\n".join(map(_broken, _whole(text).split("\n"))).replace("\xa0", " ")


def _whole(text: str) -> str:
    """The text, its commands without a place to break a line at."""
    return _COMMAND.sub(lambda found: found[0].replace(" ", "\xa0"), text)


def _broken(line: str) -> str:
    """Wrap a line to the terminal, unless it is a command to copy."""
    if len(line) <= room() or line.lstrip().startswith("hamkor\xa0"):
        return line
    start = len(line) - len(line.lstrip())
    indent = " " * (start and start + 4)  # further in: what somebody wrote cannot pass for a line of ours
    return "\n".join(wrap(line, room(), subsequent_indent=indent, break_long_words=False, break_on_hyphens=False))


def table(head: Sequence[str], rows: Sequence[Sequence[object]]) -> None:
    """Columns as wide as they need to be, numbers to the right. The widest give way until a row fits the terminal."""
    cells = [[fit("" if cell is None else str(cell), _CELL_CHARS_MAX) for cell in row] for row in rows]
    inner = [max((len(row[at]) for row in cells), default=0) for at in range(len(head))]
    widths = [max(len(title), width) for title, width in zip(head, inner, strict=True)]
    numeric = [all(isinstance(row[at], (int, Decimal)) or row[at] is None for row in rows) for at in range(len(head))]
    over = sum(widths) + 2 * (len(widths) - 1) - room() if sys.stdout.isatty() else 0
    while over > 0 and max(widths) > _CELL_CHARS_MIN:
        titles = [width if width > cell else 0 for width, cell in zip(widths, inner, strict=True)]
        # long texts give way first, then titles before what stands under them: a time, or a name
        wide = titles if max(widths) <= _TEXT_CHARS and max(titles) > _CELL_CHARS_MIN else widths
        widths[len(wide) - 1 - wide[::-1].index(max(wide))] -= 1  # the last of them: ids and names stand first
        over -= 1

    def line(row: Sequence[str]) -> str:
        parts = [
            fit(cell, width).rjust(width) if right else fit(cell, width).ljust(width)
            for cell, width, right in zip(row, widths, numeric, strict=True)
        ]
        return "  ".join(parts).rstrip()

    say(_dim(line(head)) + "".join(f"\n{line(row)}" for row in cells))


_COMMAND: Final = re.compile(r"hamkor [a-z][a-z-]*(?: --?[a-z-]+)*")


def tell_zone(*, quiet: bool = False) -> None:
    """Name the zone of the times that were shown, where this machine's clock shows others. quiet: only forget them."""
    here = datetime.fromtimestamp(wall_ms() // 1000, UTC).astimezone().utcoffset()
    if _AUDIENCE.has_seen_time and not quiet and here != ZONE.utcoffset(None):
        note(_("times are Uzbekistan's ({zone}), here and in what you type").format(zone=ZONE_NAME))
    _AUDIENCE.has_seen_time = False


def room() -> int:
    """How many letters fit into a line: as many as the terminal has columns, or COLUMNS says."""
    return max(40, get_terminal_size((80 if sys.stdout.isatty() else _PIPE_CHARS, 24)).columns)


def wrapped(text: str, width: int) -> list[str]:
    """The text on as many lines as it needs on a terminal; elsewhere it stays whole, for others to look through."""
    if not sys.stdout.isatty():
        return text.split("\n")
    lines = (part for line in _whole(text).split("\n") for part in wrap(line, max(20, width)) or [""])
    return [line.replace("\xa0", " ") for line in lines]


def field_shown(name: str) -> str:
    """The name of a field, in the reader's words."""
    from node.text.labels import label  # not above: help needs none of it

    return _one_line(name if shows_codes() else label(name))


def value_shown(name: str, value: Any) -> str:
    """A field's value in the reader's words; where `shows_codes`, a text as it is and all else as JSON."""
    from node.text.labels import code_label  # not above: help needs none of it

    if not shows_codes():
        return code_label(name, value)
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


def _style(code: str, text: str) -> Styled:
    coloured = sys.stdout.isatty() and not os.environ.get("NO_COLOR")
    return Styled(f"{code}{safe(text)}{_END}" if coloured else safe(text))


def bold(text: str) -> Styled:
    """Bold, for the part that the eye looks for first."""
    return _style(_BOLD, text)


def _dim(text: str) -> Styled:
    return _style(_DIM, text)


def red(text: str) -> Styled:
    """Red, for anything that needs attention."""
    return _style(_RED, text)
