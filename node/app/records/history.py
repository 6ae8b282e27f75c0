"""Describe what happened to a record, step by step."""

from collections.abc import Mapping
from typing import Any, Final

from node.text.changes import change_lines
from node.text.i18n import _
from node.text.labels import GIST, code_label, gist, label, step_sentence, tie_text, value_text
from protocol.codec import Value

BY_NODES: Final = ("receipt", "read")  # steps that `alert list` sums up


def history_sentences(row: Mapping[str, Any]) -> list[str]:
    """What one operation wrote or changed, after its state where it does not simply count."""
    first, *rest = [_first(row)] if row["step"] == "created" else _change_texts(row)
    return [f"[{_(str(row['state']))}] {first}" if row["state"] else first, *rest]


def _first(row: Mapping[str, Any]) -> str:
    """The line for a record's creation: its summary, then the other fields except codes that only lists need."""
    fields: dict[str, Value] = {}
    rest = []
    for change in row["changes"]:
        name, value = change["field"], change.get("value")
        kind, blank, tied = name.partition(" ")
        if blank:
            rest.append(tie_text(kind, tied, gone=False))
        elif name in GIST:
            fields[name] = value
        elif name not in ("region", "counting_agency", "position") and not name.endswith(("_as_written", "import_id")):
            rest.append(f"{label(name)} {code_label(name, value)}")
    return ": ".join(filter(None, (_("written"), "; ".join(filter(None, (gist(fields), *rest))))))


def _change_texts(row: Mapping[str, Any]) -> list[str]:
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
            ties.append(tie_text(kind, tied, gone=value is None))
            continue
        before[name] = stood[0] if len(stood) == 1 else " / ".join(map(value_text, stood)) or None
        after[name] = value
    return [*ties, *change_lines(before, after)] or [step_sentence(row["step"], row["fields"])]
