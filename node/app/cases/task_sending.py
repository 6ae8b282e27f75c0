"""Sends a task to each of several units, and puts them all into a case.

Each unit gets a record of its own, so that it can name an officer there, and can be corrected or retracted alone.
A task from a case has that case's mark and readers. Its unit reads the task, and learns nothing else of the case.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from keys.errors import HamkorError, UsageError
from ledger.records.field_values import named_officer, names
from ledger.records.sharing_limits import limits_sharing
from node.app.cases.membership import add_to_case
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import confirmed, notify
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.case_links import PART_OF
from node.app.teamwork.sending import Audience, declined, message_text, settle_audience, stated_fields
from node.app.writing.change import RecordChange
from node.app.writing.marks import take_marks
from node.app.writing.path import DeclinedError, WriteBatch, write_changes
from node.app.writing.read import read_record
from node.app.writing.sources import RecordFinder, RecordSource
from node.app.writing.target import target_of
from node.text.consent import consent_notice
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol.codec import Value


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
    choice = settle_audience(
        session, Audience.ADDRESSEES if is_case_sealed else audience, units, command, has_text=text is not None
    )
    if choice is None:
        return declined()
    is_sealed, batch = choice is Audience.ADDRESSEES, WriteBatch()
    is_case_secret = case is not None and (is_case_sealed or bool(case.mark))
    shared_fields = {**fields, **_take_from_case(session, case, fields, is_secret=is_case_secret), "kind": "task"}
    question = _("What should be done?")
    with message_text(session, text, question, ",".join(units), is_secret=is_sealed or is_case_secret) as task_text:
        tasks = [
            read_record(
                session,
                "rfi",
                shared_fields | stated_fields(to=[unit], officer=officer, question=task_text),
                readers=[unit] if is_sealed else None,
            )
            for unit, officer in assignees.items()
        ]
        if case is not None and is_case_sealed:
            tasks = _add_readers_of_case(session, tasks, case, batch)
        try:
            written = write_changes(session, tasks, batch)
        except DeclinedError:
            return declined()
    if case is not None and is_case_secret:
        return written.with_notices(*_tie_to_case(session, written, case))
    return written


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


def _take_from_case(
    session: Session, case: RecordSource | None, fields: Mapping[str, Value], *, is_secret: bool
) -> dict[str, Value]:
    """Return the fields that a task gets from its case: the mark, and the link unless that is a secret."""
    if case is None:
        return {}
    handling, notices = take_marks(fields.get("handling"), [case], (), [session.officer.agency])
    for notice in notices:
        notify(notice)
    links = [*own_links] if isinstance(own_links := fields.get("links"), list) else []
    if not is_secret:
        links.append({"to": case.id.hex(), "relation": PART_OF})
    return stated_fields(handling=handling, links=links)


def _add_readers_of_case(
    session: Session, tasks: Sequence[RecordChange], case: RecordSource, batch: WriteBatch
) -> list[RecordChange]:
    """Return sealed tasks that the case's readers can read too. Raises UsageError unless the officer confirms that."""
    from protocol.compartment import definition  # imported late: few cases are sealed

    assert case.view is not None, "the case is sealed"
    audiences, planner = case.view.opened.list_compartments(case.id), batch.protector(session).planner
    case_readers = [reader for where in audiences if where.owner is None for reader in where.readers]
    lists = tuple(where for where in audiences if where.owner is not None)  # a list cannot be joined with others
    widened = []
    for task in tasks:
        own_readers = planner.resolve(task.type, task.fields, task.readers).readers
        with as_usage_error():
            readers = definition([*dict.fromkeys([*own_readers, *case_readers])])
        widened.append(replace(task, readers=readers, told=lists))
    text = _("Each task is sealed for its unit and for the readers of the case. The case itself is not shared.")
    notify(Notice(text))
    units = [unit for task in tasks for unit in names(task.fields.get("to"))]
    if case.agency != session.officer.agency and limits_sharing(case.mark) and planner.list_shut_out(audiences, units):
        notify(consent_notice(case.short, case.mark, case.agency))
    if not confirmed(yes=session.yes):
        raise UsageError("nothing was signed")
    return widened


def _tie_to_case(session: Session, tasks: WriteResult, case: RecordSource) -> list[Notice]:
    """Put signed tasks into a protected case. A failure is only a notice: whoever tried again would send them twice."""
    failures = []
    for task_id in tasks.ids:
        try:
            add_to_case(session, task_id.hex(), case.id.hex())
        except HamkorError as error:
            text = _("The task {id} is sent, but it is not in the case yet: {why}")
            failures.append(Notice(text.format(id=task_id.hex()[:7], why=notice_of(error).text), is_alarm=True))
    return failures
