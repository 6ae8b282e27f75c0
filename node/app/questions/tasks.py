"""Requests of the kind "task". They are delayed and refused as questions are, and a reply says that one is done."""

from collections.abc import Sequence

from keys.errors import UsageError
from ledger.records.called import list_meant_officers
from ledger.records.field_values import request_kind
from ledger.search.language.folding import fold
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.questions.rfi import reply_to
from node.app.questions.sending import check_addressees, resolve_units
from node.app.writing.target import target_of
from node.text.i18n import _
lazy from node.app.writing.receivers import load_careers


def choose_assignees(session: Session, typed_units: Sequence[str], officers: Sequence[str]) -> dict[str, str]:
    """Return, for each unit that a person means, which of these officers serves there, or "". Raises UsageError."""
    assignees = dict.fromkeys(resolve_units(session, typed_units), "")
    if not assignees:
        raise UsageError("choose at least one unit")
    check_addressees(session, [*assignees])
    for name in officers:
        for unit in _find_units_of(session, name, [*assignees]):
            if assignees[unit]:
                raise UsageError("a task is for one officer of {unit}; send a second task to the other", unit=unit)
            assignees[unit] = name
    return assignees


def _find_units_of(session: Session, officer: str, units: Sequence[str]) -> Sequence[str]:
    """Return those of the units in which somebody has this name. If there is no choice, the rules will check it."""
    if len(units) == 1:
        return units
    careers = load_careers(session)
    officer_units = [unit for unit in units if list_meant_officers(careers, {"to": [unit], "officer": officer}, fold)]
    if not officer_units:
        raise UsageError("no officer of {units} answers to «{name}»", units=", ".join(units), name=officer)
    return officer_units


def report_done(session: Session, id_: str, remark: str = "", *, seen: str | None = None) -> WriteResult:
    """Say that a task is done. It is an ordinary reply, which stops its clock.

    `seen` is as for `check_unchanged`. Raises UsageError for a question, and for another unit's task.
    """
    task, own_unit = target_of(session, id_, "rfi"), session.officer.unit
    if not task.is_masked and request_kind(task.values) != "task":
        raise UsageError("{id} is a question, which needs an answer", id=task.short)
    if own_unit and own_unit not in task.to:
        raise UsageError("only {units} can report this task as done", units=", ".join(task.to))
    answer = _("Done: {remark}").format(remark=remark) if remark.strip() else _("Done")
    return reply_to(session, id_, answer, seen=seen)
