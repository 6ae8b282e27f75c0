"""One record in a list on a terminal: its state first, and whatever a colleague wrote in it whole.

    8293cc7  CANCELLED 13:23, mia-hq (76a1032): Child found. Let the Cobalt go
        2026-12-23  mia/mia-hq  alert  Stop grey Cobalt 60 C 414 DA

In a pipe a record is one line, for programs that count or search lines.
"""

import sys
from collections.abc import Mapping, Sequence
from typing import Any, Final

from node.cli.terminal.output import bold, hanging, red, room, say_lines, type_shown
from node.system.clock import wall_ms
from node.text.changes import step_told, take_differences
from node.text.entities import people_in
from node.text.formatting import fit, gist, masked_text, place_of, when
from node.text.i18n import _
from node.text.labels import code_label
from node.text.record_state import clock_time, days_of, message, report_text, sender, state_sentences

_Row = Mapping[str, Any]
_TEXT_CHARS_MIN: Final = 30  # with less room a summary is wrapped, not cut
_PLACE_CHARS: Final = 24
_PEOPLE_MAX: Final = 6


def row_lines(row: _Row, text: str, now_ms: int, indent: int = 0) -> list[str]:
    """A row's id, its state in red if it has one, and the whole text."""
    start, inner = " " * indent + bold(str(row["short"])) + "  ", indent + 4
    states = state_sentences(row, now_ms)
    if not sys.stdout.isatty():
        return hanging(start, "".join(f"[{state}] " for state in states) + text, inner)
    lines: list[str] = []
    for state in states:
        lines += hanging(" " * inner if lines else start, state, inner, red)
    return lines + hanging(" " * inner if lines else start, text, inner)


def step_lines(step: _Row, record: _Row, now_ms: int, indent: int) -> list[str]:
    """What somebody added to a record: when, who, and all their words."""
    state = "" if step["status"] == "ok" else f"[{_(str(step['status']))}] "
    start = " " * indent + bold(f"{clock_time(step['time_ms'], now_ms)} {sender(step)}") + " "
    return hanging(start, state + step_told(step, record), indent + 2) + warning_lines(step, indent + 2)


def warning_lines(step: _Row, indent: int) -> list[str]:
    """What differed when a step took an exhibit over."""
    return [line for text in take_differences(step) for line in hanging(" " * indent, text, indent + 2, red)]


def people_text(people: Sequence[str], shown: str) -> str:
    """The persons and phones of a record that the text `shown` lacks."""
    rest = [name for name in people if name not in shown]
    more = [_("and {count} more").format(count=len(rest) - _PEOPLE_MAX)] if len(rest) > _PEOPLE_MAX else []
    return "; ".join([*rest[:_PEOPLE_MAX], *more])


def hit_line(hit: _Row, query: str = "") -> None:
    """Print a hit: id, the day when it happened, by whom, type, what it is about, what is unsettled.

    A terminal also gets its people, its region, and the place where it has what `query` looked for.
    """
    now_ms, terminal = wall_ms(), sys.stdout.isatty()
    day, day_written = days_of(hit)
    marks = row_marks(hit)
    if day_written:
        marks.append(_("written {day}").format(day=day_written) if terminal else _("happened {day}").format(day=day))
    region = str((hit.get("fields") or {}).get("region", ""))
    start = "  ".join(
        (
            day if terminal else when(hit["time_ms"]),
            f"{fit(place_of(hit), _PLACE_CHARS):<13}",
            f"{type_shown(hit):<7}",
            *([] if terminal else [f"{region:<5}"]),
            "",
        )
    )
    whole = message(hit) or report_text(hit)
    text, left = masked_text(hit) or whole or gist(hit), room() - len(hit["short"]) - 2 - len(start)
    if marks:
        tail = " ".join(f"[{mark}]" for mark in marks)
        text += ("\n" if terminal and len(text) <= left < len(text) + 2 + len(tail) else "  ") + tail
    elif not whole and left >= _TEXT_CHARS_MIN:
        text = fit(text, left)
    say_lines(row_lines(hit, start + text, now_ms))
    if terminal:
        say_lines(line for detail in _details(hit, query, text) for line in hanging("    ", detail, 6))
    for step in hit.get("remarks") or () if terminal else ():
        say_lines(step_lines(step, hit, now_ms, 4))
    if terminal and hit.get("remarks_more"):
        more = _("and {count} more: {command}").format(count=hit["remarks_more"], command=f"hamkor show {hit['short']}")
        say_lines([f"    {more}"])


def _details(hit: _Row, query: str, shown: str) -> list[str]:
    from node.text.matches import matched_text  # not above: a pipe needs none of it

    fields = hit.get("fields") or {}
    region = code_label("region", fields["region"]) if fields.get("region") else ""
    first = " · ".join(filter(None, (people_text(people_in(fields), shown), region)))
    return [*filter(None, (first, matched_text(query, fields, f"{shown} {first}")))]


def row_marks(hit: _Row) -> list[str]:
    """Words for what is unsettled in a row, or limits it."""
    flags = {
        "conflicts": _("conflict"),
        "proposals": _("proposed"),
        "sealed": _("sealed"),
        "alike": _("similar spelling"),
    }
    if not sys.stdout.isatty():  # scripts filter by these
        flags |= {"retracted": _("retracted"), "ended_ms": _("expired")}
    status = [] if "units" in hit or hit.get("status", "ok") == "ok" else [_(str(hit.get("status")))]
    return status + [word for flag, word in flags.items() if hit.get(flag)]
