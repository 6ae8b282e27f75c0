"""Lay out one record in a list: its state comes first, and a colleague's message is never cut.

    8293cc7  CANCELLED 13:23, mia-hq (76a1032): Child found. Let the Cobalt go
        2026-12-23  mia/mia-hq  alert  Stop grey Cobalt 60 C 414 DA

In a pipe a record is one line, for programs that count or search lines.
"""

import sys
from collections.abc import Callable, Container, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from ledger.records.field_values import names
from node.api.calls.rows import EntryView, FieldValue, RecordRow, Validity
from node.api.calls.search import SearchMatch
from node.cli.terminal.output import bold, format_type, hanging_lines, red, say_lines, terminal_width
from node.system.clock import wall_ms
from node.text.changes import describe_step, describe_take_differences, with_sealed_label
from node.text.cut_list import cut_list
from node.text.field_lines import fields_of
from node.text.formatting import fit, format_author_unit, when
from node.text.i18n import _
from node.text.record_state import (
    clock_time,
    event_and_writing_days,
    is_alert_in_force,
    message_text,
    needs_no_action,
    sender_name,
    state_sentences,
)
from node.text.summaries import alert_title, detail_lines, row_marks, row_text, with_protections

if TYPE_CHECKING:
    from node.api.calls.any_row import AnyRecordRow

_TEXT_CHARS_MIN: Final = 30  # in a narrower space, a summary is wrapped, not cut
_PLACE_CHARS: Final = 24
_REPORT_CHARS_MAX: Final = 600  # a third of a screen


def row_lines(row: RecordRow, text: str, now_ms: int, indent: int = 0, *, head: str = "") -> list[str]:
    """Lay out a row: its id and state, then `head`, such as its time and sender, its protection, and `text`."""
    return _lay_out(row, head + with_protections(row, text), now_ms, indent)


def _lay_out(
    row: RecordRow, text: str, now_ms: int, indent: int = 0, *, warning: str = "", listed_ids: Container[str] = ()
) -> list[str]:
    """Lay out a row: its id, `warning` and its state if it has any, and the whole of `text`."""
    start, text_indent = " " * indent + bold(str(row["short"])) + "  ", indent + 4
    states = [*filter(None, [warning]), *state_sentences(row, now_ms, listed_ids if sys.stdout.isatty() else ())]
    if not sys.stdout.isatty():
        return hanging_lines(start, "".join(f"[{state}] " for state in states) + text, text_indent)
    lines: list[str] = []
    for state in states:
        lines += hanging_lines(" " * text_indent if lines else start, state, text_indent, style_of_state(row))
    return lines + hanging_lines(" " * text_indent if lines else start, text, text_indent)


def style_of_state(row: "Validity") -> Callable[[str], str]:
    return bold if needs_no_action(row) else red


def step_lines(step: EntryView, record: RecordRow, now_ms: int, indent: int) -> list[str]:
    """Lay out a step on a record: its time, its sender and its whole text."""
    state = "" if step["status"] == "ok" else f"[{_(str(step['status']))}] "
    start = " " * indent + bold(f"{clock_time(step['time_ms'], now_ms)} {sender_name(step)}") + " "
    lines = hanging_lines(start, state + with_sealed_label(describe_step(step, record), step, record), indent + 2)
    return lines + warning_lines(describe_take_differences(step), indent + 2)


def warning_lines(warnings: Sequence[str], indent: int) -> list[str]:
    """Lay out warnings in red, each beginning on a new line."""
    return [line for text in warnings for line in hanging_lines(" " * indent, text, indent + 2, red)]


def report_text(row: "AnyRecordRow") -> str:
    """Return an intelligence report's plates, number and text. It is "" for other records, and in a pipe."""
    fields: Mapping[str, FieldValue] = fields_of(row) or row  # a row of news has these fields among its own keys
    narrative = str(fields.get("narrative") or "")
    if row.get("type") != "intel" or not narrative or not sys.stdout.isatty():
        return ""
    plates = [plate for plate in names(fields.get("vehicles")) if plate not in narrative[:_REPORT_CHARS_MAX]]
    text = ", ".join([*plates, *names(fields.get("report_no")), narrative])
    return text if len(text) <= _REPORT_CHARS_MAX else f"{text[:_REPORT_CHARS_MAX]}… hamkor show {row['short']}"


def hit_line(hit: SearchMatch, query: str = "", *, label: str = "", listed_ids: Container[str] = ()) -> None:
    """Print a search match: its id, the day of its event, its author, type and summary, and what is unsettled.

    A terminal also gets its people, its region, the sentence that matches `query`, and the latest remarks.
    `label` says what has led to the record, if the query has not. The alerts of `listed_ids` are not quoted.
    """
    now_ms, is_terminal = wall_ms(), sys.stdout.isatty()
    day, day_written = event_and_writing_days(hit)
    marks = row_marks(hit, with_ended=not is_terminal)
    if day_written:
        marks.append(_("written {day}").format(day=day_written) if is_terminal else _("happened {day}").format(day=day))
    if label:
        marks.append(label)
    fields = hit.get("fields") or {}
    columns = f"{fit(format_author_unit(hit), _PLACE_CHARS):<13}  {format_type(hit):<7}  "
    if is_terminal:
        start = f"{day}  {columns}"
    else:
        start = f"{when(hit['time_ms'])}  {columns}{fields.get('region', '')!s:<5}  "
    report = report_text(hit)
    text, width = report or row_text(hit), terminal_width() - len(hit["short"]) - 2 - len(start)
    if marks:
        tail = " ".join(f"[{mark}]" for mark in marks)
        needs_own_line = is_terminal and len(text) <= width < len(text) + 2 + len(tail)
        text += ("\n" if needs_own_line else "  ") + tail
    elif not (report or message_text(hit)) and width >= _TEXT_CHARS_MIN:
        text = fit(text, width)
    is_warning = is_terminal and fields and is_alert_in_force(hit) and hit.get("wanted") != "known"
    warning = alert_title(hit).upper() if is_warning else ""
    say_lines(_lay_out(hit, start + text, now_ms, warning=warning, listed_ids=listed_ids))
    if not is_terminal:
        return
    say_lines(line for detail in detail_lines(fields, query, text) for line in hanging_lines("    ", detail, 6))
    _print_remarks(hit, now_ms)


def _print_remarks(hit: SearchMatch, now_ms: int) -> None:
    """Print the latest remarks on a search match, and how to see the others."""
    for step in hit.get("remarks") or ():
        say_lines(step_lines(step, hit, now_ms, 4))
    remarks = cut_list(
        hit.get("remarks") or (), None, f"hamkor show {hit['short']}", unlisted=hit.get("remarks_more") or 0
    )
    say_lines(remarks.lines("    "))
