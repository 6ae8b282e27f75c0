"""A record and its history as a person would say them."""

import sys
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final

from node.app.forms.prompts import code_explained
from node.app.records.history import BY_NODES, history_sentences
from node.cli.terminal.output import bold, field_shown, hanging, red, room, say_lines, shows_codes, wrapped
from node.cli.terminal.row_lines import warning_lines
from node.cli.views.entry_page import entry_faults, entry_head, entry_ties
from node.text.changes import step_told
from node.text.formatting import entry_note, fit, masked_text, moment, short_ids, who_of
from node.text.i18n import _
from node.text.labels import GIST, code_label, is_bookkeeping, value_text

_NAME_CHARS: Final = 24


def record_page(record: Mapping[str, Any], now_ms: int) -> None:
    """Print a record as it stands, and each thing that happened to it. A terminal is spared what no officer needs."""
    entry_head(record)
    brief = sys.stdout.isatty()
    fields = {
        name: value
        for name, value in record["fields"].items()
        if not (brief and is_bookkeeping(name)) and (name, value) != ("counting_agency", record["author"].get("agency"))
    }
    width = min(_NAME_CHARS, max((len(field_shown(name)) for name in fields), default=0))
    for name in sorted(fields, key=lambda name: brief and name not in GIST):
        values = fields[name] if name == "items" and isinstance(fields[name], list) else [fields[name]]
        text = "\n".join(value_text(one) if shows_codes() else code_label(name, one) for one in values)
        if brief and f"{name}_as_written" in record["fields"]:  # only the day was given
            text = text.removesuffix(" 00:00")
        text = short_ids(text) if brief and name == "record" else text
        text = code_explained(name, text) if brief and name.endswith("_grade") else text
        for at, part in enumerate(text.split("\n")):
            say_lines(hanging(f"  {'' if at else field_shown(name):<{width}}  ", part, width + 4))
    entry_ties(record)
    steps = [step for step in record["steps"] if not (brief and step["type"] in BY_NODES)]
    gives = {step["id"]: step["fields"] for step in steps if step["type"] == "give"}
    for step, start in zip(steps, starts(steps, now_ms), strict=True):
        state = "" if step["status"] == "ok" else f"[{_(str(step['status']))}] "
        text = masked_text(step) or entry_note(step) or step_told(step, record)
        say_lines(hanging("  " + bold(step["short"]) + start + red(state), text, 6))
        if step["type"] == "take":
            say_lines(warning_lines(step | {"given": gives.get(str(step["fields"].get("give")))}, 6))
    entry_faults(record)


def starts(rows: Sequence[Mapping[str, Any]], now_ms: int) -> list[str]:
    """The time and author of each row, padded to equal widths."""
    told = [(moment(row["time_ms"], now_ms), fit(who_of(row), 24)) for row in rows]
    times, names = (max(map(len, column), default=0) for column in (zip(*told, strict=True) if told else ((), ())))
    return [f"  {time:<{times}}  {name:<{names}}  " for time, name in told]


def history_lines(row: Mapping[str, Any], start: str) -> Iterator[str]:
    """The lines for one operation: its time and author (`starts`), and its changes."""
    used = len(row["short"]) + len(start) + 2
    told = [short_ids(line) if sys.stdout.isatty() else line for line in history_sentences(row)]
    for at, part in enumerate([part for line in told for part in wrapped(line, room() - used)]):
        yield " " * used + part if at else "  " + bold(row["short"]) + start + (red(part) if row["state"] else part)
    for missing in row.get("not_here") or ():
        yield "    " + _("names entry {id}, which is not here").format(id=missing[:12])
