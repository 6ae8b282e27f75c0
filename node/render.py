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
from typing import TYPE_CHECKING, Any, Final, TextIO

from keys.errors import LocalError
from keys.moved import keep_moved_names
from keys.translatable import joined
from node.access_text import reader_lines
from node.clock import wall_ms
from node.field_lines import lines_of
from node.i18n import _, language, spoken
from protocol.zone import ZONE, ZONE_NAME, written

if TYPE_CHECKING:
    from protocol.codec import Value  # what help is written with loads nothing heavy

_CELL_CHARS_MAX: Final = 60
_CELL_CHARS_MIN: Final = 10  # to which a column gives way where a table is wider than the terminal
_TEXT_CHARS: Final = 24  # of a cell that is read as text, and may be cut
_PIPE_CHARS: Final = 1000  # of a line that goes to no terminal: others look through it
# what json.dumps leaves as it is, though a terminal may act on it or hide it
_UNSEEN: Final = re.compile("[\x7f-\x9f\xad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]")
_STYLES: Final = re.compile("\x1b\\[[0-9]*m")
_BOLD, _DIM, _RED, _END = "\x1b[1m", "\x1b[2m", "\x1b[31m", "\x1b[0m"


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


def shows_codes() -> bool:
    """Whether types and fields keep their codes: in English in a pipe, where scripts look for them."""
    return language() == "en" and not sys.stdout.isatty()


def type_shown(row: Mapping[str, Any]) -> str:
    """What a record or an entry is, in the reader's words."""
    from node.values import TYPES, step_label, type_label  # not above: help needs none of it

    name = str(row.get("type") or row.get("kind"))
    if not shows_codes():
        name = step_label(name) if row.get("kind") == "step" else type_label(name) if name in TYPES else _(name)
    return _one_line(name)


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


def when(time_ms: "Value") -> str:
    """A time in Uzbekistan's zone, to the minute; see `tell_zone`."""
    if not isinstance(time_ms, int):
        return _("never")
    _told.add("time")
    return written(time_ms)


_COMMAND: Final = re.compile(r"hamkor [a-z][a-z-]*(?: --?[a-z-]+)*")
_told: set[str] = set()  # what this command has shown


def tell_zone(*, quiet: bool = False) -> None:
    """Name the zone of the times that were shown, where this machine's clock shows others. quiet: only forget them."""
    here = datetime.fromtimestamp(wall_ms() // 1000, UTC).astimezone().utcoffset()
    if "time" in _told and not quiet and here != ZONE.utcoffset(None):
        note(_("times are Uzbekistan's ({zone}), here and in what you type").format(zone=ZONE_NAME))
    _told.clear()


def last_heard(item: Mapping[str, Any]) -> str:
    """Since when a node has not been heard."""
    if item["heard_ms"] is None:
        return _("{name}: not heard yet").format(name=item["name"])
    return _("{name} last heard {time}").format(name=item["name"], time=when(item["heard_ms"]))


def moment(time_ms: "Value", now_ms: int) -> str:
    """The same: the hour of today, the day of any other."""
    told = when(time_ms)
    day, _blank, hour = told.partition(" ")
    return hour if hour and day == when(now_ms)[:10] else day


def room() -> int:
    """How many letters fit into a line: as many as the terminal has columns, or COLUMNS says."""
    return max(40, get_terminal_size((80 if sys.stdout.isatty() else _PIPE_CHARS, 24)).columns)


def wrapped(text: str, width: int) -> list[str]:
    """The text on as many lines as it needs on a terminal; elsewhere it stays whole, for others to look through."""
    if not sys.stdout.isatty():
        return text.split("\n")
    lines = (part for line in _whole(text).split("\n") for part in wrap(line, max(20, width)) or [""])
    return [line.replace("\xa0", " ") for line in lines]


def short_ids(text: str) -> str:
    """A text with the first digits of each whole id in it."""
    return re.sub(r"\b([0-9a-f]{7})[0-9a-f]{57}\b", r"\1", text)


def fit(text: str, width: int) -> str:
    """The text on one line of at most so many letters, with an ellipsis where it is cut."""
    line = _one_line(text)
    return line if len(line) <= width else line[: max(0, width - 1)].rstrip() + "…"


_SPACES: Final = re.compile(r"[\t\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000]")


def safe(text: str) -> str:
    """Text without control characters, ends of lines excepted. Spaces of every kind become plain ones."""
    letters = _SPACES.sub(" ", text)
    return "".join(letter if letter.isprintable() or letter == "\n" else "\ufffd" for letter in letters)


def _one_line(text: str) -> str:
    return " ".join(safe(text).split("\n"))


def span(time_ms: int) -> str:
    """A length of time for people: 3 d 4 h, 5 h 20 min, 12 min."""
    minutes = max(0, time_ms) // 60_000
    days, hours, minutes = minutes // 1440, minutes // 60 % 24, minutes % 60
    if days:
        return _("{days} d {hours} h").format(days=days, hours=hours)
    message = _("{hours} h {minutes} min") if hours else _("{minutes} min")
    return message.format(hours=hours, minutes=minutes)


def time_left(unit: Mapping[str, Any], now_ms: int) -> str:
    """How long an asked unit has to answer, or by how much it is late; empty once it has answered."""
    if unit["state"] in ("replied", "refused"):
        return ""
    if unit["due_ms"] is None:
        return _("not received yet")
    left = unit["due_ms"] - now_ms
    return _("OVERDUE by {time}").format(time=span(-left)) if left < 0 else _("{time} left").format(time=span(left))


def who_of(item: Mapping[str, Any]) -> str:
    """The author of an entry or a value: agency/unit, and the name where there is one."""
    author = item.get("author")
    if not isinstance(author, Mapping):
        return "?"
    if author.get("claims"):
        message = _("{agency} {name}, who does not speak for {unit}")
        return _one_line(message.format(agency=author["agency"], name=author["name"], unit=author["claims"]))
    where = f"{author.get('agency') or _('uncertified')}/{author.get('unit') or str(author['key'])[:8]}"
    return _one_line(f"{where} {author.get('name') or ''}").rstrip()


def place_of(item: Mapping[str, Any]) -> str:
    """The author's agency and unit."""
    author = item.get("author")
    if not isinstance(author, Mapping):
        return "?"
    return _one_line(
        f"{author.get('agency') or _('uncertified')}/{author.get('unit') or author.get('name') or author['key']}"
    )


def entry_line(entry: Mapping[str, Any]) -> None:
    """One entry in one line: id, time, author, type, and the start of its content."""
    from node.record_state import state_word  # not above: help needs none of it

    status = entry.get("status")
    mark = "" if status == "ok" else red(f" [{_(str(status))}]")
    if state_word(entry):
        mark += red(f" [{state_word(entry)}]")
    gist = masked_text(entry) or entry_note(entry) or _content_text(entry)
    what = f"  {when(entry.get('time_ms'))}  {fit(place_of(entry), 24):<10} {type_shown(entry):<10}"
    left = room() - len(str(entry.get("short"))) - len(what) - len(_STYLES.sub("", mark)) - 1
    say_row(bold(str(entry.get("short"))) + what + mark + f" {fit(gist, max(left, 1))}")


def _content_text(entry: Mapping[str, Any]) -> str:
    """What an entry holds: for a terminal what it is about, for a pipe all its values."""
    from node.values import gist, step_sentence  # not above: help needs none of it

    fields = _printable(entry) or {}
    values = " ".join(_leaves(fields))
    if not sys.stdout.isatty():
        return values
    said = step_sentence(entry["type"], fields).partition(": ")[2] if entry.get("kind") == "step" else gist(fields)
    return short_ids(said or str(fields.get("narrative") or values))


def entry_note(entry: Mapping[str, Any]) -> str:
    """The translated sentence of an entry without fields; "" for other entries."""
    return spoken(joined(entry.get("told")) or str(entry.get("note") or ""))


def masked_text(row: Mapping[str, Any]) -> str:
    """The placeholder for a marked record's hidden content; "" if the row is not masked."""
    return _("marked {mark}: --why shows it").format(mark=row.get("marked")) if row.get("masked") else ""


def gist(hit: Mapping[str, Any]) -> str:
    """A record's summary. Its plates come first, so that a narrow terminal does not cut them."""
    from node.values import in_words  # not above: it needs this module

    text, vehicles = in_words(str(hit.get("summary", ""))), (hit.get("fields") or {}).get("vehicles")
    plates = [plate for plate in vehicles if isinstance(plate, str)] if isinstance(vehicles, list) else []
    for plate in plates:
        text = text.replace(f", {plate}", "")
    return ", ".join([*plates, text.removeprefix(f"{hit.get('type')}, ")])


def entry_page(entry: Mapping[str, Any], indent: str = "") -> None:
    """Print a whole entry; for a record, its current state."""
    entry_head(entry, indent)
    for name, value in lines_of(_printable(entry), ""):
        text = value.replace("\n", f"\n{indent}    ")  # indented, so that users' lines cannot pass for ours
        say(f"{indent}  {field_shown(name)}: {text}")
    entry_ties(entry, indent)
    for step in entry.get("steps") or ():
        say()
        entry_page(step, indent + "    ")
    entry_faults(entry, indent)


def entry_head(entry: Mapping[str, Any], indent: str = "") -> None:
    """Print an entry's type, author and time, and any warnings about it."""
    from node.record_state import state_sentences  # not above: help needs none of it

    for sentence in state_sentences(entry, wall_ms()):
        say_lines(hanging(indent, sentence, len(indent) + 4, red))
    author = entry.get("author")
    status = str(entry.get("status"))
    brief = sys.stdout.isatty() and entry.get("kind") in ("record", "step")  # an officer needs no place in a log
    title = f"{type_shown(entry)} {entry.get('short' if brief else 'id')}"
    state = "" if status == "ok" else _(status).upper()
    beside = len(indent) + len(title) + len(state) + 2 <= room()
    say_row(indent + bold(title) + (red(f"  {state}") if beside and state else ""))
    if state and not beside:
        _warn(indent, state)
    if isinstance(author, dict):
        unit = f", {author['unit']}" if author.get("unit") else ""
        name = author.get("name") or author.get("key")
        said = _("by {name} ({agency}{unit})")
        say(f"{indent}  " + said.format(name=name, agency=author.get("agency") or _("uncertified"), unit=unit))
    at = _("written at {time}") if brief else _("at {time}, entry {seq} of that log")
    say(f"{indent}  " + at.format(time=when(entry.get("time_ms")), seq=entry.get("seq")))
    if entry.get("header_ms"):
        told = _("its log is dated {time} there: the writer's clock had been ahead before")
        say(f"{indent}  " + told.format(time=when(entry["header_ms"])))
    _print_handling(entry, indent)
    if entry.get("withdrawn"):
        _warn(indent, _("TAKEN BACK: its text is hidden from other agencies"))
    if (said := entry_note(entry)) and not (isinstance(entry.get("sealed"), Mapping) and entry.get("fields")):  # opened
        say(f"{indent}  {said}")
    _readers(entry.get("sealed"), indent)
    if entry.get("due"):
        closed = _("closed to searches: its review is due since {day} (hamkor review keep {id}, or erase)")
        told = closed if entry.get("closed") else _("to be reviewed since {day} (hamkor review keep {id}, or erase)")
        _warn(indent, told.format(day=when(entry["review_ms"])[:10], id=entry["short"]))


def _warn(indent: str, text: str) -> None:
    """Print a warning in red, wrapped to the terminal."""
    for part in wrapped(_one_line(text), room() - len(indent) - 2):
        say(f"{indent}  " + red(part))


def entry_ties(entry: Mapping[str, Any], indent: str = "") -> None:
    """Print a record's conflicts, proposals, links, tags and files."""
    from node.values import relation_label  # not above: help needs none of it

    _print_conflicts(entry, indent)
    for item in entry.get("links") or ():
        say_row(f"{indent}  → {relation_label(item['relation'])} {item['to'][:12]} ({', '.join(item['by'])})")
    for item in entry.get("linked_from") or ():
        if item["from"] not in [later["id"] for later in entry.get("followed_by") or ()][:1]:  # which stands on top
            say_row(f"{indent}  ← {item['short']} {relation_label(item['relation'])} {entry['short']}")
    if entry.get("tags"):
        say(f"{indent}  " + _("tags: {tags}").format(tags=", ".join(entry["tags"])))
    for item in entry.get("files") or ():
        line = _("file: {name} ({size} B, here)") if item.get("here") else _("file: {name} ({size} B, not fetched)")
        if item.get("here", False) is None:  # this account cannot look
            line = _("file: {name} ({size} B)")
        say_row(f"{indent}  " + line.format(name=item.get("name"), size=item.get("size")))


def entry_faults(entry: Mapping[str, Any], indent: str = "") -> None:
    """Print warnings about steps that have no effect, or whose record is missing."""
    if entry.get("left_out"):
        message = _("{count} steps have no effect: their agency has reached its size limit in this record")
        _warn(indent, message.format(count=entry["left_out"]))
    if entry.get("waits_for"):
        say(f"{indent}  " + _("waits for record {id}, which is not here").format(id=entry["waits_for"][:12]))


def _print_handling(entry: Mapping[str, Any], indent: str) -> None:
    if not entry.get("marked"):
        return
    say(f"{indent}  " + _("marked {mark}").format(mark=entry["marked"]))
    few = {"RED", "AMBER+STRICT"} & set(str(entry["marked"]).split())
    if few and entry.get("kind") == "record" and not entry.get("sealed"):
        _warn(indent, _("written in plain: every agency of this network has it"))


def _printable(entry: Mapping[str, Any]) -> Any:
    if entry.get("type") != "attach":
        return entry.get("fields")
    from protocol.sealed_file import without_file_key  # imported late: it loads the ciphers

    return without_file_key(entry.get("fields") or {})


def _readers(sealed: Any, indent: str) -> None:
    if not isinstance(sealed, Mapping):
        return
    say(
        f"{indent}  "
        + _("sealed: {who} first named these readers on {time}").format(
            time=when(sealed["since_ms"]), who=who_of(sealed)
        )
    )
    for line in reader_lines(sealed):
        say_row(f"{indent}  {line}")


def field_shown(name: str) -> str:
    """The name of a field, in the reader's words."""
    from node.values import label  # not above: help needs none of it

    return _one_line(name if shows_codes() else label(name))


def _print_conflicts(entry: Mapping[str, Any], indent: str) -> None:
    for name, values in (entry.get("conflicts") or {}).items():
        _warn(indent, _("{field}: IN CONFLICT").format(field=field_shown(name)))
        for said in values:
            _print_value(name, said.get("value"), said, indent, removed=bool(said.get("removed")))
    proposals = entry.get("proposals")
    for proposal in proposals if isinstance(proposals, list) else ():
        for name, value in proposed_values(proposal).items():
            say(indent + "  " + _one_line(_("{field}: proposed").format(field=field_shown(name))))
            _print_value(name, value, proposal, indent, removed=value is None)


def proposed_values(proposal: Mapping[str, Any]) -> dict[str, Any]:
    """The fields that a proposal sets. A terminal is spared the words as they were typed, beside their value."""
    changed = proposal["set"]
    typed = {f"{name}_as_written" for name in changed if sys.stdout.isatty()}
    return {name: value for name, value in changed.items() if name not in typed}


def value_shown(name: str, value: Any) -> str:
    """A field's value in the reader's words; where `shows_codes`, a text as it is and all else as JSON."""
    from node.values import code_label  # not above: help needs none of it

    if not shows_codes():
        return code_label(name, value)
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


def _print_value(name: str, value: Any, said: Mapping[str, Any], indent: str, *, removed: bool) -> None:
    text = _("removed") if removed else value_shown(name, value)
    value, by = _one_line(text), f"({who_of(said)}, {when(said['time_ms'])}, {said['short']})"
    if sys.stdout.isatty() and len(indent) + 8 + len(value) + len(by) > room():
        for part in [*wrap(value, room() - len(indent) - 6), by]:
            say_row(f"{indent}      {part}")
    else:
        say_row(f"{indent}      {value}  {by}")


def _leaves(value: "Value") -> list[str]:
    return [text for _name, text in lines_of(value, "")] if value else []


def bytes_as_hex(value: object) -> str:
    """For `default` of `json.dumps`."""
    if isinstance(value, bytes):
        return value.hex()
    raise TypeError(f"{type(value).__name__} has no JSON form")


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


keep_moved_names(__name__)
