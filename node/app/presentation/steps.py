"""Which steps an officer is offered on a record, and the acknowledgement that several types share."""

from collections.abc import Mapping
from typing import Final

from ledger.records.field_values import names
from node.api.calls.alerts import AlertRow
from node.api.calls.questions import RfiRow
from node.api.calls.records import ShowAnswer
from node.api.case_rows import list_due_steps
from node.api.row_state import binding_successor, cause_in, is_in_force, is_lapsed
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.questions.sending import NO_FIELDS, check_unchanged, quote_answered
from node.app.writing.path import write_step
from node.app.writing.target import target_of
from node.text.i18n import _
from node.text.labels import step_label
from node.text.record_state import sender_name
from node.text.tasks import is_task
from node.text.uncounted import describe_uncounted
from protocol.codec import Value

_FOR_ADDRESSEES: Final = {
    "alert": ("ack",),
    "sop": ("ack",),
    "rfi": ("reply", "reply-sealed", "delay", "refuse"),
    "task": ("done", "reply-sealed", "delay", "refuse"),  # a plain reply is "done" with a remark
}
_FOR_ANYBODY: Final = {
    "evidence": ("give", "take", "reject", "recall", "reclaim", "result", "account"),
    "asset": ("move", "service"),
    "case": ("task",),
    "intel": ("grade",),
}


def available_steps(record: ShowAnswer, *, unit: str, agency: str) -> list[str]:
    """Return the names of the steps that make sense for an officer of this unit and agency, the likeliest first.

    Each action still checks whether it is allowed.
    """
    is_alert, is_sealed = record["type"] == "alert", bool(record.get("sealed"))
    addressees = names(record["fields"].get("to"))
    is_acknowledged = is_alert and _has_acknowledged(record, unit)
    steps: list[str] = []
    if (not addressees or unit in addressees) and not is_acknowledged:
        steps += _FOR_ADDRESSEES.get("task" if is_task(record) else record["type"], ())
    if is_sealed and "reply-sealed" in steps:
        steps.remove("reply-sealed")  # every reply to a sealed question is sealed
    steps += _FOR_ANYBODY.get(record["type"], ())
    if record["type"] == "case":
        steps += list_due_steps(record, unit=unit, agency=agency)
    if is_in_force(record):
        steps.append("sighting")
    is_ours, can_end = record["author"]["agency"] == agency, is_alert and record["fields"].get("kind") != "cancel"
    if (is_ours or record.get("unattended")) and (is_in_force(record) or is_lapsed(record)):
        steps += ["update", "cancel"]
    if is_ours:
        if can_end and (cause_in(record) == "cancelled" or ("end" in record and not binding_successor(record))):
            steps.append("reinstate")
        if is_sealed:
            steps.append("tell")
        steps.append("restore" if record["retracted"] else "retract")
    return steps


def _has_acknowledged(alert: ShowAnswer, unit: str) -> bool:
    acks = (step for step in alert["steps"] if step["type"] == "ack")
    return any(sender_name(ack) == unit and not ack.get("caveat") for ack in acks)


def acknowledge(
    session: Session, id_: str, *types: str, fields: Mapping[str, Value] = NO_FIELDS, seen: str | None = None
) -> WriteResult:
    """Acknowledge an alert, a question or a procedure. If `types` are given, the record must be of one of them.

    `seen` is as for `check_unchanged`.
    """
    target = target_of(session, id_, *types)
    check_unchanged(target, seen)
    if target.type == "alert":
        quote_answered(session, target)
    return write_step(session, target, "ack", fields)


def unauthorised_step_warnings(row: AlertRow | RfiRow) -> list[str]:
    """Return a sentence for each step that somebody wrote in the name of a unit for which they may not speak.

    The steps that count for nobody, such as void ones, follow.
    """
    warning = _("{id}  {step} on {record} does not count for {unit}: it was written by {who}")
    return [
        warning.format(
            id=step["short"],
            step=step_label(step["step"]),
            record=row["short"],
            unit=unit["unit"],
            who=f"{step['author']['name']}, {step['author']['agency']}",
        )
        for unit in row["units"]
        for step in unit["others"]
    ] + describe_uncounted(row.get("uncounted"))
