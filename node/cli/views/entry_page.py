"""Print an entry or a record, as one line or as a page."""

import sys
from collections.abc import Mapping
from textwrap import wrap
from typing import TYPE_CHECKING, Any

from node.cli.terminal.output import (
    _STYLES,
    bold,
    field_shown,
    hanging,
    red,
    room,
    say,
    say_lines,
    say_row,
    type_shown,
    value_shown,
    wrapped,
)
from node.system.clock import wall_ms
from node.text.access import reader_lines
from node.text.field_lines import lines_of
from node.text.formatting import _one_line, entry_note, fit, masked_text, place_of, short_ids, when, who_of
from node.text.i18n import _

if TYPE_CHECKING:
    from protocol.codec import Value  # what help is written with loads nothing heavy


def entry_line(entry: Mapping[str, Any]) -> None:
    """One entry in one line: id, time, author, type, and the start of its content."""
    from node.text.record_state import state_word  # not above: help needs none of it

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
    from node.text.labels import gist, step_sentence  # not above: help needs none of it

    fields = _printable(entry) or {}
    values = " ".join(_leaves(fields))
    if not sys.stdout.isatty():
        return values
    said = step_sentence(entry["type"], fields).partition(": ")[2] if entry.get("kind") == "step" else gist(fields)
    return short_ids(said or str(fields.get("narrative") or values))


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
    from node.text.record_state import state_sentences  # not above: help needs none of it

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
    from node.text.labels import relation_label  # not above: help needs none of it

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
