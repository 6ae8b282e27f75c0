"""Print an entry or a record, as one line or as a page."""

import sys
from collections.abc import Iterable
from textwrap import wrap

from node.api.calls.records import ShowAnswer
from node.api.calls.rows import EntryView, Fields, FieldVersion, SealedAccess
from node.app.merging.conflict_choices import worded_conflicts
from node.cli.terminal.output import (
    _STYLES,
    bold,
    format_field_name,
    format_field_value,
    format_type,
    hanging_lines,
    red,
    say,
    say_lines,
    say_row,
    terminal_width,
    wrapped,
)
from node.cli.terminal.row_lines import style_of_state
from node.system.clock import wall_ms
from node.text.access import reader_lines
from node.text.changes import proposal_lines
from node.text.field_lines import lines_of
from node.text.formatting import _one_line, entry_note, fit, format_author_unit, masked_text, shorten_ids, when, who_of
from node.text.i18n import _
from node.text.labels import gist, relation_label, step_sentence
from node.text.notices import Notice
from node.text.prompter import shows_codes
from node.text.record_state import (
    clock_notices,
    exposure_notices,
    fault_notices,
    link_end_text,
    review_notices,
    state_sentences,
    state_word,
)
from node.text.summaries import overlap_sentences, printable_fields
from node.text.tasks import is_task


def entry_line(entry: EntryView) -> None:
    """Print an entry in one line: its id, time, author and type, and the beginning of its content."""
    status = entry.get("status")
    mark = "" if status == "ok" else red(f" [{_(str(status))}]")
    if state_word(entry):
        mark += style_of_state(entry)(f" [{state_word(entry)}]")
    text = masked_text(entry) or entry_note(entry) or _describe_content(entry)
    columns = f"  {when(entry.get('time_ms'))}  {fit(format_author_unit(entry), 24):<10} {format_type(entry):<10}"
    width = terminal_width() - len(str(entry.get("short"))) - len(columns) - len(_STYLES.sub("", mark)) - 1
    say_row(bold(str(entry.get("short"))) + columns + mark + f" {fit(text, max(width, 1))}")


def _describe_content(entry: EntryView) -> str:
    """Return what an entry is about for a terminal, and all its values for a pipe."""
    fields = printable_fields(entry)
    values = " ".join(_list_values(fields))
    if not sys.stdout.isatty():
        return values
    summary = step_sentence(entry["type"], fields).partition(": ")[2] if entry.get("kind") == "step" else gist(fields)
    return shorten_ids(summary or str(fields.get("narrative") or values))


def entry_page(entry: ShowAnswer, indent: str = "") -> None:
    """Print a whole entry; for a record, its current state and its steps."""
    _print_with_fields(entry, indent)
    entry_ties(entry, indent)
    for step in entry.get("steps") or ():
        say()
        _print_with_fields(step, indent + "    ")
    entry_faults(entry, indent)


def _print_with_fields(entry: EntryView, indent: str) -> None:
    entry_head(entry, indent)
    for name, value in lines_of(printable_fields(entry), "", _("removed")):
        text = value.replace("\n", f"\n{indent}    ")  # indented, so that users' lines cannot pass for ours
        say(f"{indent}  {format_field_name(name, value)}: {text}")


def entry_head(entry: EntryView, indent: str = "") -> None:
    """Print an entry's type, author and time, and any warnings about it."""
    for sentence in state_sentences(entry, wall_ms()):
        say_lines(hanging_lines(indent, sentence, len(indent) + 4, style_of_state(entry)))
    author = entry.get("author")
    is_brief = sys.stdout.isatty() and entry.get("kind") in ("record", "step")  # officers need no log position
    _print_title(entry, indent, is_brief=is_brief)
    if isinstance(author, dict):
        unit = f", {author['unit']}" if author.get("unit") else ""
        name = author.get("name") or author.get("key")
        text = _("by {name} ({agency}{unit})")
        say(f"{indent}  " + text.format(name=name, agency=author.get("agency") or _("uncertified"), unit=unit))
    time_template = _("written at {time}") if is_brief else _("at {time}, entry {seq} of the author's log")
    say(f"{indent}  " + time_template.format(time=when(entry.get("time_ms")), seq=entry.get("seq")))
    _print_notices(clock_notices(entry), indent)
    if entry.get("marked"):
        say(f"{indent}  " + _("marked {mark}").format(mark=entry["marked"]))
    _print_notices(exposure_notices(entry), indent)
    access = entry.get("sealed")
    is_decrypted = isinstance(access, dict) and entry.get("fields")
    if (text := entry_note(entry)) and not is_decrypted:
        say(f"{indent}  {text}")
    if isinstance(access, dict):
        _print_readers(access, indent)
    _print_notices(review_notices(entry), indent)


def _print_title(entry: EntryView, indent: str, *, is_brief: bool) -> None:
    """Print an entry's type and id, and its status if it does not count."""
    status = str(entry.get("status"))
    kind = _("task") if is_brief and is_task(entry) else format_type(entry)
    title = f"{kind} {entry.get('short' if is_brief else 'id')}"
    state = "" if status == "ok" else _(status).upper()
    fits_beside_title = len(indent) + len(title) + len(state) + 2 <= terminal_width()
    say_row(indent + bold(title) + (red(f"  {state}") if fits_beside_title and state else ""))
    if state and not fits_beside_title:
        _print_warning(indent, state)


def _print_notices(notices: Iterable[Notice], indent: str) -> None:
    """Print notices as lines of the page, on standard output."""
    for notice in notices:
        if notice.is_alarm:
            _print_warning(indent, notice.with_advice())
        else:
            say(f"{indent}  {notice.with_advice()}")


def _print_warning(indent: str, text: str) -> None:
    """Print a warning in red, wrapped to the terminal."""
    for part in wrapped(_one_line(text), terminal_width() - len(indent) - 2):
        say(f"{indent}  " + red(part))


def entry_ties(entry: ShowAnswer, indent: str = "") -> None:
    """Print a record's overlaps, conflicts, proposals, links, tags and files."""
    for sentence in overlap_sentences(entry):
        _print_warning(indent, sentence)
    _print_conflicts(entry, indent)
    for link in entry.get("links") or ():
        line = f"{indent}  {relation_label(link['relation'])}: {link['to'][:12]} ({', '.join(link['by'])})"
        say_row(f"{line}  {link_end_text(link)}".rstrip())
    ids_in_heading = [alert["id"] for alert in entry.get("followed_by") or ()][:1]
    for back_link in entry.get("linked_from") or ():
        if back_link["from"] not in ids_in_heading:
            say_row(f"{indent}  {relation_label(back_link['relation'], is_outgoing=False)}: {back_link['short']}")
    if entry.get("tags"):
        say(f"{indent}  " + _("tags: {tags}").format(tags=", ".join(entry["tags"])))
    for file in entry.get("files") or ():
        line = (
            _("file: {name} ({size} B, on this node)")
            if file.get("here")
            else _("file: {name} ({size} B, not fetched)")
        )
        if file.get("here", False) is None:  # this account may not read the node's files
            line = _("file: {name} ({size} B)")
        say_row(f"{indent}  " + line.format(name=file.get("name"), size=file.get("size")))


def entry_faults(entry: ShowAnswer, indent: str = "") -> None:
    """Print warnings about steps that have no effect, or whose record is missing."""
    _print_notices(fault_notices(entry), indent)


def _print_readers(sealed: SealedAccess, indent: str) -> None:
    say(
        f"{indent}  "
        + _("sealed: {who} first named these readers on {time}").format(
            time=when(sealed["since_ms"]), who=who_of(sealed)
        )
    )
    for line in reader_lines(sealed):
        say_row(f"{indent}  {line}")


def _print_conflicts(entry: ShowAnswer, indent: str) -> None:
    for conflict in worded_conflicts(entry):
        _print_warning(indent, _("{field}: IN CONFLICT").format(field=conflict.title))
        for text, version in conflict.choices:
            _print_value(text, version, indent)
    proposals = entry.get("proposals")
    for proposal in proposals if isinstance(proposals, list) else ():
        if shows_codes():
            for name, value in proposal["set"].items():
                say(indent + "  " + _one_line(_("{field}: proposed").format(field=format_field_name(name))))
                _print_value(_("removed") if value is None else format_field_value(name, value), proposal, indent)
        else:
            say(f"{indent}  {_('Proposed correction')}")
            _print_value("; ".join(proposal_lines(proposal)), proposal, indent)


def _print_value(text: str, version: FieldVersion, indent: str) -> None:
    origin = f"({who_of(version)}, {when(version['time_ms'])}, {version['short']})"
    print_competing_value(f"{indent}      ", text, origin)


def print_competing_value(start: str, text: str, origin: str) -> None:
    """Print one of several values after `start`, and who set it when. A terminal gets it wrapped, and never cut."""
    text = _one_line(text)
    if not sys.stdout.isatty() or len(start) + len(text) + 2 + len(origin) <= terminal_width():
        say_row(f"{start}{text}  {origin}")
        return
    for number, part in enumerate([*wrap(text, max(terminal_width() - len(start), 20)), origin]):
        say_row(f"{' ' * len(start) if number else start}{part}")


def _list_values(value: Fields) -> list[str]:
    """Return every plain value inside a nested one, as text."""
    return [text for _name, text in lines_of(value, "", _("removed"))] if value else []
