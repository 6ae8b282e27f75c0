"""Sends a task to each of several units, and puts them all into a case.

Each unit gets a record of its own, so that it can name an officer there, and can be corrected or retracted alone.
A task from a case has that case's mark and readers. Its unit reads the task, and learns nothing else of the case.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from keys.errors import UsageError
from ledger.records.field_values import named_officer, names
from node.app.core.interaction import QuestionKind, confirmed, insist, notify
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.questions.sending import (
    Audience,
    message_text,
    stated_fields,
    unless_declined,
    warn_before_typing,
    write_message,
)
from node.app.reading.case_links import PART_OF
from node.app.writing.change import RecordChange
from node.app.writing.marks import take_marks
from node.app.writing.path import WriteBatch
from node.app.writing.read import read_record
from node.app.writing.sources import RecordFinder, RecordSource
from node.app.writing.target import target_of
from node.text.consent import warn_of_limit
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value
lazy from node.app.sealing.addressee_access import join_audiences


@unless_declined
def send_tasks(
    session: Session,
    text: str | None,
    assignees: Mapping[str, str],
    *,
    case_id: str | None = None,
    audience: Audience,
    fields: Mapping[str, Value],
) -> WriteResult:
    """Write one task for each unit in `assignees`, which gives its officer or "". The ids are in that order.

    A `text` that is None is asked for. `fields` must state the urgency. Raises HamkorError before any is signed.
    """
    case, units = _find_case(session, case_id) if case_id else None, [*assignees]
    is_case_sealed = case is not None and case.view is not None
    command = f"rfi task --to {','.join(units)}"
    audience, batch = Audience.ADDRESSEES if is_case_sealed else audience, WriteBatch()
    is_sealed = audience is Audience.ADDRESSEES
    if text is None:
        warn_before_typing(session, audience, command)
    is_case_secret = case is not None and (is_case_sealed or bool(case.mark))
    shared_fields = {**fields, **_take_from_case(session, case, fields), "kind": "task"}
    question = _("What should be done?")
    with message_text(session, text, question, ",".join(units), is_secret=is_sealed or is_case_secret) as task_text:

        def read(readers: Audience) -> list[RecordChange]:
            tasks = [
                read_record(
                    session,
                    "rfi",
                    shared_fields | stated_fields(to=[unit], officer=officer, question=task_text),
                    readers=[unit] if readers is Audience.ADDRESSEES else None,
                )
                for unit, officer in assignees.items()
            ]
            return _add_readers_of_case(session, tasks, case, batch) if case is not None and is_case_sealed else tasks

        return write_message(session, read, audience, command, batch, units)


def send_task(session: Session, fields: Mapping[str, Value], *, case_id: str, is_sealed: bool) -> WriteResult:
    """Do `send_tasks` for one unit, given the fields of its task."""
    units, text = names(fields.get("to")), fields.get("question")
    if len(units) != 1 or not isinstance(text, str):
        raise UsageError("a task needs one unit in the field to, and its text in the field question")
    assignees = {units[0]: named_officer(fields)}
    audience = Audience.ADDRESSEES if is_sealed else Audience.EVERY_AGENCY
    fields = {"urgency": "normal", **fields}
    return send_tasks(session, text, assignees, case_id=case_id, audience=audience, fields=fields)


def _find_case(session: Session, case_id: str) -> RecordSource | None:
    return RecordFinder(session).find_source(target_of(session, case_id, "case").record.hex())


def _take_from_case(session: Session, case: RecordSource | None, fields: Mapping[str, Value]) -> dict[str, Value]:
    """Return the fields that a task gets from its case: the mark and the link."""
    if case is None:
        return {}
    handling, notices = take_marks(fields.get("handling"), [case], (), [session.officer.agency])
    for notice in notices:
        notify(notice)
    links = [*own_links] if isinstance(own_links := fields.get("links"), list) else []
    links.append({"to": case.id.hex(), "relation": PART_OF})
    return stated_fields(handling=handling, links=links)


def _add_readers_of_case(
    session: Session, tasks: Sequence[RecordChange], case: RecordSource, batch: WriteBatch
) -> list[RecordChange]:
    """Return sealed tasks that the case's readers can read too. Raises UsageError unless the officer confirms that."""
    audiences, planner = case.audiences, batch.protector(session).planner
    widened = []
    for task in tasks:
        readers, *lists = join_audiences([planner.resolve(task.type, task.fields, task.readers), *audiences])
        widened.append(replace(task, readers=readers, told=tuple(lists)))
    text = _("Each task is sealed for its unit and for the readers of the case. The case itself is not shared.")
    notify(Notice(text))
    units = [unit for task in tasks for unit in names(task.fields.get("to"))]
    if planner.list_shut_out(audiences, units):
        for warning in warn_of_limit(case.short, case.mark, case.agency, session.officer.agency):
            insist(session, QuestionKind.WIDER_READERS, warning, _("Sign this?"))
    if not confirmed(yes=session.yes):
        raise UsageError("nothing was signed")
    return widened
