"""Repeats a change to a task for all the units that were given it together. Each of them has a record of its own."""

from typing import Final

from ledger.records.field_values import request_kind
from node.api.calls.questions import RfiRow, RfisRequest
from node.api.calls.search import FindRequest
from node.api.request import send
from node.app.core.interaction import QuestionKind, YesOrNo, accepts, notify
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.reader import open_reading
from node.app.writing.change import RecordChange
from node.app.writing.read import read_correction, read_step
from node.app.writing.target import Target, target_of
from node.client import Node
from node.text.i18n import _
from node.text.notices import Notice

_TOGETHER_MS: Final = 10_000  # the sealed tasks of one command are signed one after another
_SHARED_FIELDS: Final = ("question", "due_at", "urgency")


def offer_for_sister_tasks(session: Session, change: RecordChange, task: Target) -> list[RecordChange]:
    """Return the same correction, calling off or restoration for the task's other units, unless a person declines."""
    values = {name: change.assigned[name] for name in _SHARED_FIELDS if name in change.assigned}
    if not (change.step == "retract" or values) or not (task.is_masked or request_kind(task.values) == "task"):
        return []
    with open_reading(session) as node, node.coverage.unchanged():
        ids = _find_called_off(node, task) if "undo" in change.fields else _find_open(node, task)
    if not (sisters := [target_of(session, id_, "rfi", content=bool(values)) for id_ in ids]):
        return []
    text = _("The same task was given to {units}.").format(units=", ".join(unit for one in sisters for unit in one.to))
    question, yes = (_("Do the same for them?"), _("For all units"))
    if change.step == "retract" and "undo" not in change.fields:
        question, yes = _("Call it off for them too?"), _("Call it off for all")
    if not accepts(
        session, QuestionKind.OFFER, YesOrNo(f"{text} {question}", yes, _("Only for this unit")), default=True
    ):
        unchanged = _("It stays as it is there: {ids}").format(ids=", ".join(sister.short for sister in sisters))
        notify(Notice(f"{text} {unchanged}", is_alarm=True))
        return []
    if values:
        return [read_correction(session, sister, values) for sister in sisters]
    return [read_step(session, sister, "retract", change.fields) for sister in sisters]


def _find_open(node: Node, task: Target) -> list[str]:
    own_rows = send(node, RfisRequest(only=[task.record]))["rows"]
    open_rows = send(node, RfisRequest(due=True))["rows"]
    return [row["id"] for own in own_rows for row in open_rows if _is_sister(row, own)]


def _is_sister(row: RfiRow, own: RfiRow) -> bool:
    """A marked task shows no text, so only the very same time of signing joins it to another."""
    if row["id"] == own["id"] or row["author"]["key"] != own["author"]["key"] or row["marked"] != own["marked"]:
        return False
    if own.get("masked"):
        return row["time_ms"] == own["time_ms"]
    was_same = row["question"] == own["question"] or bool(row["amendments"] or own["amendments"])
    return was_same and row.get("kind") == "task" and abs(row["time_ms"] - own["time_ms"]) <= _TOGETHER_MS


def _find_called_off(node: Node, task: Target) -> list[str]:
    """Return the tasks that were given together with this one, and called off with the same words."""
    rows = find_all(node, FindRequest(words="type:rfi status:retracted"))["hits"]
    return [
        row["id"]
        for own in rows
        if own["id"] == task.record.hex()
        for row in rows
        if row is not own
        and (row["author"], row.get("retracted")) == (own["author"], own.get("retracted"))
        and abs(row["time_ms"] - own["time_ms"]) <= _TOGETHER_MS
    ]
