"""Print a record and its history in words that a person would use."""

import sys
from collections.abc import Iterator, Sequence
from typing import Final

from node.api.calls.records import HistoryRow, ShowAnswer
from node.api.calls.rows import EntryView
from node.app.forms.prompts import code_explained
from node.app.records.history import (
    AUTOMATIC_STEPS,
    exhibit_handover_warnings,
    history_sentences,
    missing_entry_sentences,
)
from node.app.records.show import displayed_fields
from node.cli.terminal.output import bold, format_field_name, hanging_lines, red, say_lines, terminal_width, wrapped
from node.cli.terminal.row_lines import warning_lines
from node.cli.views.entry_page import entry_faults, entry_head, entry_ties
from node.text.changes import describe_step, with_sealed_label
from node.text.formatting import entry_note, fit, masked_text, moment, shorten_ids, who_of
from node.text.i18n import _
from node.text.labels import GIST, field_text, page_lines
from node.text.prompter import shows_codes
from protocol.own_fields import OWN

_NAME_CHARS: Final = 24


def record_page(record: ShowAnswer, now_ms: int) -> None:
    """Print a record as it stands, and its steps. A terminal does not get what only programs and auditors need."""
    is_brief = sys.stdout.isatty()
    entry_head(record)
    _print_fields(record, is_brief=is_brief)
    entry_ties(record)
    steps = [step for step in record["steps"] if not (is_brief and step["type"] in AUTOMATIC_STEPS)]
    warnings = exhibit_handover_warnings(steps)
    for step, start in zip(steps, starts(steps, now_ms), strict=True):
        state = "" if step["status"] == "ok" else f"[{_(step['status'])}] "
        text = masked_text(step) or entry_note(step) or with_sealed_label(describe_step(step, record), step, record)
        say_lines(hanging_lines("  " + bold(step["short"]) + start + red(state), text, 6))
        say_lines(warning_lines(warnings.get(step["id"], ()), 6))
    entry_faults(record)


def _print_fields(record: ShowAnswer, *, is_brief: bool) -> None:
    fields = displayed_fields(record, with_bookkeeping=not is_brief)
    labels = {name: format_field_name(name, value) for name, value in fields.items()}
    width = min(_NAME_CHARS, max(map(len, labels.values()), default=0))
    for name in sorted(fields, key=lambda name: is_brief and name not in GIST):
        values = fields[name] if name == "items" and isinstance(fields[name], list) else [fields[name]]
        is_in_lines = name == OWN or (name == "items" and not shows_codes())
        format_value = page_lines if is_in_lines else field_text
        text = "\n".join(format_value(name, value) for value in values)
        if is_brief and f"{name}_as_written" in record["fields"]:  # only the day was typed
            text = text.removesuffix(" 00:00")
        if is_brief and name == "record":
            text = shorten_ids(text)
        if is_brief and name.endswith("_grade"):
            text = code_explained(name, text)
        for number, line in enumerate(text.split("\n")):
            say_lines(hanging_lines(f"  {'' if number else labels[name]:<{width}}  ", line, width + 4))


def starts(rows: Sequence[EntryView | HistoryRow], now_ms: int) -> list[str]:
    """Return the time and author of each row, padded so that they form columns."""
    times = [moment(row["time_ms"], now_ms) for row in rows]
    names = [fit(who_of(row), _NAME_CHARS) for row in rows]
    time_width, name_width = max(map(len, times), default=0), max(map(len, names), default=0)
    return [f"  {time:<{time_width}}  {name:<{name_width}}  " for time, name in zip(times, names, strict=True)]


def history_lines(row: HistoryRow, start: str) -> Iterator[str]:
    """Yield the lines for one operation: its id, its time and author (`start`, from `starts`), and its changes."""
    indent = len(row["short"]) + len(start) + 2
    sentences = [shorten_ids(text) if sys.stdout.isatty() else text for text in history_sentences(row)]
    lines = [line for text in sentences for line in wrapped(text, terminal_width() - indent)]
    for number, line in enumerate(lines):
        yield (
            " " * indent + line if number else "  " + bold(row["short"]) + start + (red(line) if row["state"] else line)
        )
    for text in missing_entry_sentences(row):
        yield "    " + text
