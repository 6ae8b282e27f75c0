"""Load what happened to a record, and describe it step by step."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from ledger.records.qualifiers import AS_WRITTEN, with_qualifiers
from node.api.calls.records import HistoryAnswer, HistoryRequest, HistoryRow
from node.api.calls.rows import EntryView
from node.app.core.input_errors import parse_id_prefix
from node.app.core.session import Session
from node.app.reading.gaps import not_found_notices
from node.app.reading.purpose import read_one
from node.client import Node
from node.text.changes import (
    change_lines,
    describe_condition_changes,
    describe_exhibit_handover_differences,
    describe_uncertain_condition,
    join_replaced,
    with_caveat,
    with_sealed_label,
)
from node.text.holder_statements import describe_differences
from node.text.i18n import _
from node.text.labels import GIST, code_label, describe_tag_or_link, gist, label_beside, step_sentence
from node.text.notices import Notice
from node.text.prompter import shows_codes
from protocol.codec import Value
lazy from node.app.reading.sealed import cannot_decrypt_error

AUTOMATIC_STEPS: Final = ("receipt", "read")  # the steps that nodes write by themselves; `alert list` sums them up
_ONLY_FOR_LISTS: Final = ("region", "counting_agency", "position")


@dataclass(frozen=True, slots=True)
class HistoryResult:
    """A record's history; or None, with the reasons why the record may exist all the same."""

    answer: HistoryAnswer | None
    notices: Sequence[Notice] = ()


def load_history(session: Session, node: Node, id_prefix: str) -> HistoryResult:
    """Return who changed which field of a record when. Raises LocalError if it is sealed for other people."""
    request = HistoryRequest(prefix=parse_id_prefix(id_prefix))
    answer = request.answer_from(read_one(session, node, request.op, **request.fields()))
    if answer is None:
        return HistoryResult(None, not_found_notices(node))
    if "history" not in answer:
        raise cannot_decrypt_error(answer["sealed"])
    return HistoryResult(answer)


def history_sentences(row: HistoryRow) -> list[str]:
    """Say what one operation wrote or changed. If it does not simply apply, its state comes first."""
    first, *rest = [_describe_creation(row)] if row["step"] == "created" else _describe_changes(row)
    first = with_sealed_label(first, row)
    return [f"[{_(row['state'])}] {first}" if row["state"] else with_caveat(row, first), *rest]


def missing_entry_sentences(row: HistoryRow) -> list[str]:
    """Name the entries that an operation refers to and that have not arrived."""
    text = _("refers to entry {id}, which is not on this node")
    return [text.format(id=entry_id[:12]) for entry_id in row.get("not_here") or ()]


def exhibit_handover_warnings(steps: Sequence[EntryView]) -> dict[str, list[str]]:
    """Return, by the id of each step on an exhibit, how its seal and mass differ from before."""
    gives = {step["id"]: step["fields"] for step in steps if step["type"] == "give"}
    changes = {
        step["id"]: describe_condition_changes(step.get("last_recorded"), step["fields"])
        + describe_uncertain_condition(step.get("maybe_recorded"), step["fields"])
        for step in steps
    }
    for step in (step for step in steps if step["type"] != "give" and "compared" in step):
        changes[step["id"]] = [*describe_differences(step["last_recorded"], step["compared"]).values()]
    for take in (step for step in steps if step["type"] == "take"):
        if give_fields := gives.get(str(take["fields"].get("give"))):
            changes[take["id"]] = describe_exhibit_handover_differences(give_fields, take["fields"])
    return changes


def _describe_creation(row: HistoryRow) -> str:
    """Return the line for a record's creation: its summary, then the other fields that matter to a reader."""
    summary_fields: dict[str, Value] = {}
    other_texts = []
    for name, value in with_qualifiers({change["field"]: change.get("value") for change in row["changes"]}).items():
        kind, blank, tie = name.partition(" ")
        if blank:
            other_texts.append(describe_tag_or_link(kind, tie, gone=False))
        elif name in GIST:
            summary_fields[name] = value
        elif name not in _ONLY_FOR_LISTS and not name.endswith(("_as_written", "import_id", "import_edition")):
            colon = "" if shows_codes() else ":"
            other_texts.append(f"{label_beside(name, value)}{colon} {code_label(name, value)}")
    content = "; ".join(filter(None, (gist(summary_fields), *other_texts)))
    return f"{_('written')}: {content}" if content else _("written")


def _describe_changes(row: HistoryRow) -> list[str]:
    """Return a line for each field, tag, link or file that a step changed; if it changed none, what the step says."""
    if row["fields"]:
        return [step_sentence(row["step"], row["fields"])]
    before: dict[str, Value] = {}
    after: dict[str, Value] = {}
    tie_lines = []
    for change in row["changes"]:
        name = change["field"]
        value = None if change.get("removed") else change.get("value")
        if isinstance(value, dict) and "chunks" in value:
            return [f"{_('file')}: {value.get('name')}"]
        if name == "retracted" and value is None:
            return [_("no longer retracted")]
        kind, blank, tie = name.partition(" ")
        if blank and kind in ("tag", "link"):
            tie_lines.append(describe_tag_or_link(kind, tie, gone=value is None))
            continue
        old_values = [version.get("value") for version in change["replaces"] if not version.get("removed")]
        before[name] = join_replaced(old_values)
        after[name] = value
    # The words that were typed for a code change together with that code.
    words_fields = {name + AS_WRITTEN for name in after}
    shown_fields = {name: value for name, value in with_qualifiers(after).items() if name not in words_fields}
    return [*tie_lines, *change_lines(with_qualifiers(before), shown_fields)] or [
        step_sentence(row["step"], row["fields"])
    ]
