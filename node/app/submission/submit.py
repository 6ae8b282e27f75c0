"""Writes the record of a form, and attaches its files."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from keys.errors import HamkorError, UsageError, is_kept
from node.app.core.interaction import QuestionKind, YesOrNo, accepts, planning
from node.app.core.plain_text_rules import Readers
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.forms.questions import Answers, Question
from node.app.records.drafts import drop, is_gone, note_record_id
from node.app.submission.answers import add_implied_answers, move_plate_words
from node.app.submission.readers import choose_readers
from node.app.writing.change import PendingTie, RecordChange
from node.app.writing.path import WriteBatch, preview, write_changes
from node.app.writing.read import read_record
from node.app.writing.review import Presentation
from node.text.i18n import _
from node.text.notices import Notice, notice_of
lazy from node.app.records.attachments import attach_file
lazy from node.app.records.photos import confirm_position
lazy from node.app.submission.alert_readers import offer_senders


@dataclass(frozen=True, slots=True)
class FormFile:
    """A file to attach, and the name that it gets in the record."""

    path: Path
    name: str


@dataclass(frozen=True, slots=True)
class SubmittedRecord:
    """A signed record. `written` has its id, and a notice for each of the `attach_errors`."""

    written: WriteResult
    attach_errors: tuple[HamkorError, ...] = ()


def submit_form(
    session: Session,
    questions: Sequence[Question],
    answers: Answers,
    *,
    readers: Readers = None,
    files: Sequence[FormFile] = (),
    ties: Sequence[PendingTie] = (),
    is_reviewed: bool = False,
) -> SubmittedRecord:
    """Complete and check the answers, settle who reads the record, sign it, drop its draft and attach the files.

    `ties` put it into a case, or records into the case that it is. `is_reviewed` says that the officer has just
    confirmed the answers in a summary.
    If this raises HamkorError, the draft stays unless the record was signed. Later failures are in the result.
    """
    if is_gone(session, answers):
        question = _("This draft was signed or deleted in another window or terminal. Sign it here all the same?")
        if not accepts(session, QuestionKind.OFFER, YesOrNo(question, _("Sign it here"))):
            raise UsageError("nothing was signed")
    add_implied_answers(session, questions, answers)
    move_plate_words(questions, answers)
    readers = choose_readers(session, answers, readers)
    record = read_record(session, answers.type, answers.fields(questions), readers=readers)
    record.ties, batch = tuple(ties), WriteBatch(Presentation(confirms=False if is_reviewed else None))
    batch.before_submit = lambda _node, _drafts, ids: note_record_id(session, answers, ids[-1])
    try:
        with planning(session):
            record = _offer_readers(session, record)
            [protected], _notices = preview(session, [record], batch)
            _check_photos(session, files)
            protector = batch.protector(session)
            protection = protector.plan(answers.type, record.fields, record.readers or protected.readers)
            protector.confirm_readers(answers.type, protection)
            written = write_changes(session, [record], batch)
    except BaseException as error:
        if is_kept(error):  # it is signed, and will be sent by itself
            with suppress(OSError, HamkorError):  # on a full disk, this must not hide that the record is signed
                _forget_draft(session, answers)
        raise
    _forget_draft(session, answers)
    return attach_files(session, written, files)


def submit_record(session: Session, record: RecordChange, files: Sequence[FormFile] = ()) -> SubmittedRecord:
    """Sign a record that a person or a script has given whole, and attach the files."""
    with planning(session):
        _check_photos(session, files)
        written = write_changes(session, [_offer_readers(session, record)])
    return attach_files(session, written, files)


def _offer_readers(session: Session, record: RecordChange) -> RecordChange:
    if record.type != "seizure" or not record.is_sealed:
        return record
    return replace(record, readers=offer_senders(session, record.fields, record.readers))


def _check_photos(session: Session, files: Sequence[FormFile]) -> None:
    """Ask before the record is signed. Afterwards, the page could not ask without signing it again."""
    for file in files:
        confirm_position(session, file.path, file.name)


def _forget_draft(session: Session, answers: Answers) -> None:
    answers.kept = False  # an interruption from here on must not save the draft again
    drop(session, answers)


def attach_files(session: Session, written: WriteResult, files: Sequence[FormFile]) -> SubmittedRecord:
    """Attach files to a new record. One that fails does not stop the others."""
    record_id = written.ids[0].hex()
    errors = []
    for file in files:
        try:
            written = written.with_notices(*attach_file(session, record_id, file.path, file.name).notices)
        except HamkorError as error:
            advice = _("not attached: {path}; to attach it: hamkor attach {id} {path}")
            advice = advice.format(path=file.path, id=record_id[:10])
            written = written.with_notices(notice_of(error, is_alarm=True), Notice("", advice))
            errors.append(error)
    return SubmittedRecord(written, tuple(errors))
