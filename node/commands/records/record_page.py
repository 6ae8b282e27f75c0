"""A record and its history as a person would say them."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final

from node.change_text import change_lines
from node.i18n import _, noted
from node.render import (
    bold,
    entry_faults,
    entry_head,
    entry_note,
    entry_ties,
    fit,
    masked_text,
    moment,
    red,
    room,
    say,
    say_row,
    who_of,
    wrapped,
)
from node.values import GIST, gist, label, value_text
from protocol.codec import Value

_STEPS: Final = (  # any other step is shown by its code
    noted("comment"), noted("tag"), noted("link"), noted("attach"), noted("retract"), noted("accept"),
    noted("decline"), noted("ack"), noted("reply"), noted("refuse"), noted("delay"), noted("receipt"), noted("give"),
    noted("take"), noted("move"), noted("service"), noted("grade"),
    noted("review"),
)  # fmt: skip
_ID_DIGITS: Final = 7  # of another record's id
# -- pages --------------------------------------------------------------------------------------------


def record_page(record: Mapping[str, Any], now_ms: int) -> None:
    """Print a record's current state, and a line for each step."""
    entry_head(record)
    fields = record["fields"]
    width = max((len(name) for name in fields), default=0) + 2
    for name, value in fields.items():
        if name == "counting_agency" and value == record["author"].get("agency"):
            continue
        listed = value if name == "items" and isinstance(value, list) else [value]
        parts = [part for one in listed for part in wrapped(value_text(one), room() - width - 2)]
        for at, part in enumerate(parts):
            say("  " + f"{'' if at else name:<{width}}" + part)
    entry_ties(record)
    for step, start in zip(record["steps"], starts(record["steps"], now_ms), strict=True):
        say_row(_step_line(step, start))
    entry_faults(record)


def starts(rows: Sequence[Mapping[str, Any]], now_ms: int) -> list[str]:
    """When and by whom, for each row, as wide for one as for all."""
    told = [(moment(row["time_ms"], now_ms), fit(who_of(row), 24)) for row in rows]
    times, names = (max(map(len, column), default=0) for column in (zip(*told, strict=True) if told else ((), ())))
    return [f"  {time:<{times}}  {name:<{names}}  " for time, name in told]


def _step_line(step: Mapping[str, Any], start: str) -> str:
    """One thing that happened: when, by whom, what."""
    state = "" if step["status"] == "ok" else f"[{_(str(step['status']))}] "
    said = masked_text(step) or entry_note(step) or _said(step["type"], step["fields"])
    left = room() - len(start) - len(step["short"]) - len(state) - 2
    return "  " + bold(step["short"]) + start + red(state) + fit(said, max(20, left))


def _said(step: str, fields: Mapping[str, Value]) -> str:
    """A step's name and content, in a line."""
    changed = fields.get("set")
    if isinstance(changed, dict):
        return _("corrected: {fields}").format(fields=", ".join(map(label, changed)))
    if "chunks" in fields:
        return f"{_(step)}: {fields.get('name')}"
    if "relation" in fields and "to" in fields:
        return _tie("link", f"{fields['relation']}:{fields['to']}", gone=bool(fields.get("remove")))
    texts = [
        value_text(value) if len(fields) == 1 else f"{label(name)} {value_text(value)}"
        for name, value in fields.items()
    ]  # fmt: skip
    return f"{_(step)}: {', '.join(texts)}" if texts else _(step)


def _tie(kind: str, name: str, *, gone: bool) -> str:
    """A tag, or a link by its relation and the other record's id, that was added or taken away."""
    relation, _colon, other = name.partition(":") if kind == "link" else (name, "", "")
    return f"{_(kind)}: {'−' if gone else '+'} {relation.replace('_', ' ')} {other[:_ID_DIGITS]}".rstrip()


def history_lines(row: Mapping[str, Any], start: str) -> Iterator[str]:
    """The lines for one operation: its time and author (`starts`), and its changes."""
    used = len(row["short"]) + len(start) + 2
    told = [_first(row)] if row["step"] == "created" else _changed(row)
    if row["state"]:
        told[0] = f"[{_(str(row['state']))}] {told[0]}"
    for at, part in enumerate([part for line in told for part in wrapped(line, room() - used)]):
        yield " " * used + part if at else "  " + bold(row["short"]) + start + (red(part) if row["state"] else part)
    for missing in row.get("not_here") or ():
        yield "    " + _("names entry {id}, which is not here").format(id=missing[:12])


def _first(row: Mapping[str, Any]) -> str:
    """The line for a record's creation: its summary, then the other fields except codes that only lists need."""
    fields: dict[str, Value] = {}
    rest = []
    for change in row["changes"]:
        name, value = change["field"], change.get("value")
        kind, blank, tied = name.partition(" ")
        if blank:
            rest.append(_tie(kind, tied, gone=False))
        elif name in GIST:
            fields[name] = value
        elif name not in ("region", "counting_agency", "position") and not name.endswith("_as_written"):
            rest.append(f"{label(name)} {value_text(value)}")
    return ": ".join(filter(None, (_("written"), "; ".join(filter(None, (gist(fields), *rest))))))


def _changed(row: Mapping[str, Any]) -> list[str]:
    before: dict[str, Value] = {}
    after: dict[str, Value] = {}
    ties = []
    names = {change["field"] for change in row["changes"]}
    for change in row["changes"]:
        if change["field"].removesuffix("_as_written") in names - {change["field"]}:
            continue  # the words for a code go with it
        name, value = change["field"], None if change.get("removed") else change.get("value")
        stood = [old.get("value") for old in change["replaces"] if not old.get("removed")]
        if isinstance(value, dict) and "chunks" in value:
            return [f"{_('file')}: {value.get('name')}"]
        kind, blank, tied = name.partition(" ")
        if blank and kind in ("tag", "link"):
            ties.append(_tie(kind, tied, gone=value is None))
            continue
        before[name] = stood[0] if len(stood) == 1 else " / ".join(map(value_text, stood)) or None
        after[name] = value
    return [*ties, *change_lines(before, after)] or [_said(row["step"], row["fields"])]
