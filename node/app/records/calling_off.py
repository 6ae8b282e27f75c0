"""Calls a task off for all the units that were given it together. Each of them has a record of its own."""

from typing import Final

from ledger.records.field_values import request_kind
from node.api.calls.questions import RfiRow, RfisRequest
from node.api.request import send
from node.app.core.interaction import QuestionKind, YesOrNo, accepts, notify
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.writing.target import Target, target_of
from node.text.i18n import _
from node.text.notices import Notice

_TOGETHER_MS: Final = 10_000  # the sealed tasks of one command are signed one after another


def choose_sister_tasks(session: Session, task: Target) -> list[Target]:
    """Return the same task for other units, where it is still open, unless the person calls off only this one."""
    if task.type != "rfi" or not (task.is_masked or request_kind(task.values) == "task"):
        return []
    with open_reading(session) as node, node.coverage.unchanged():
        own_rows = send(node, RfisRequest(only=[task.record]))["rows"]
        open_rows = send(node, RfisRequest(due=True))["rows"]
    sisters = [row for own in own_rows for row in open_rows if _is_sister(row, own)]
    if not sisters:
        return []
    text = _("The same task was given to {units}.").format(
        units=", ".join(unit for row in sisters for unit in row["to"])
    )
    question = YesOrNo(f"{text} {_('Call it off for them too?')}", _("Call it off for all"), _("Only for this unit"))
    if accepts(session, QuestionKind.OFFER, question, default=True):
        return [target_of(session, row["id"], "rfi") for row in sisters]
    still_open = _("It stays open there: {ids}").format(ids=", ".join(row["short"] for row in sisters))
    notify(Notice(f"{text} {still_open}", is_alarm=True))
    return []


def _is_sister(row: RfiRow, own: RfiRow) -> bool:
    """A marked task shows no text, so only the very same time of signing joins it to another."""
    if row["id"] == own["id"] or row["author"]["key"] != own["author"]["key"] or row["marked"] != own["marked"]:
        return False
    if own.get("masked"):
        return row["time_ms"] == own["time_ms"]
    is_same = (row.get("kind"), row.get("question")) == ("task", own["question"])
    return is_same and abs(row["time_ms"] - own["time_ms"]) <= _TOGETHER_MS
