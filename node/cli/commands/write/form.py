"""Writes a record through its form, question by question. Several commands lead here."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from textwrap import wrap

from keys.errors import HamkorError, KeyFileError, UsageError, is_kept
from node.app.core.draft_cipher import can_decrypt_unasked
from node.app.core.drafts_file import read_drafts
from node.app.core.interaction import Unranked, agreed, can_ask, choose
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.results import WriteResult
from node.app.forms.fields import parse_fields
from node.app.forms.ledger_names import LedgerNames
from node.app.forms.normalize import fill_record
from node.app.forms.questions import Answers, Question, photo_of, questions_of, summarize_answers
from node.app.records.drafts import (
    drop,
    follows_protected_record,
    keep,
    list_draft_times,
    may_be_saved,
    open_draft,
    references_in,
)
from node.app.submission.readers import choose_readers, describe_readers, must_choose_readers
from node.app.submission.submit import FormFile, SubmittedRecord, submit_form, submit_record
from node.app.writing.path import preview
from node.app.writing.protection import Protector
from node.app.writing.read import check_named_fields, read_record
from node.cli.parsing.arguments import Parser, add_key, add_yes, list_of
from node.cli.parsing.field_input import settle_amounts
from node.cli.parsing.options import add_hit, add_readers
from node.cli.terminal.output import alarm, note, terminal_width
from node.cli.terminal.session import TerminalSession
from node.cli.views.form_summary import show_summary
from node.cli.views.questionnaire import fill_in, review
from node.cli.views.written import print_written
from node.system.clock import wall_ms
from node.text.formatting import shorten_ids, when
from node.text.i18n import _, translate
from node.text.labels import DAILY_TYPES, type_label
from protocol.schema import record_problems, type_names


def add_form_arguments(parser: Parser) -> None:
    """Add the arguments that `new` takes, apart from the type."""
    list_of(
        parser,
        "fields",
        str,
        "FIELD=VALUE",
        nargs="*",
        text=_("fields to fill in without being asked, as for hamkor add"),
    )
    parser.add_argument("--photo", action="append", default=[], type=Path, metavar="FILE", help=_("attach this file"))
    add_yes(parser)
    add_readers(parser)
    add_hit(parser)
    add_key(parser)


def _resume_draft(session: TerminalSession, questions: Sequence[Question], *, type_: str) -> Answers | None:
    """Offer the unsent drafts of this type, the latest first. Return the one that the officer continues, or None."""
    for began_ms in list_draft_times(session, type_):
        draft = open_draft(session, began_ms) if can_decrypt_unasked(session) else None
        text = (summarize_answers(draft.answers, questions) or "-") if draft else _("your passphrase opens it")
        _print_wrapped(_("Unsent draft from {time}: {text}").format(time=when(began_ms), text=text))
        if agreed(_("Continue this draft?")):
            if draft := draft or open_draft(session, began_ms):
                return draft.answers
            alarm(_("This key cannot open the draft."))
        if agreed(_("Delete this draft?"), default=False):
            drop(session, Answers(type_, began_ms=began_ms))
    return None


def choose_type(type_name: str | None, fields: list[str]) -> tuple[str, list[str]]:
    """Return (type, fields) of a command line. At a terminal, ask for the type if it is missing."""
    if type_name is not None and "=" in type_name and can_ask():
        fields, type_name = [type_name, *fields], None
    if type_name is None:
        names = list(dict.fromkeys([*DAILY_TYPES, "evidence", "case", *type_names()]))
        type_name = names[choose(_("What do you want to write?"), Unranked(map(type_label, names)))]
    return type_name, fields


def new(
    session: TerminalSession, *, fields: list[str], photo: list[Path], type_: str | None, readers: Readers = None
) -> int | WriteResult:
    """Write a record through its form, for `new` and `seizure`. A complete command line needs no form."""
    owner, now_ms = session.officer, wall_ms()
    type_, fields = choose_type(type_, fields)
    typed_fields = LedgerNames(session).read(type_, parse_fields(settle_amounts(session, fields)))
    filled = fill_record(type_, typed_fields, owner, now_ms)
    if not can_ask() or (typed_fields and not record_problems(type_, filled)):
        files = _to_form_files([path.resolve() for path in photo])
        record = replace(read_record(session, type_, filled, readers=readers), typed=typed_fields)
        return _to_outcome(session, submit_record(session, record, files))
    answers = Answers(type_, given=filled if typed_fields else {}, began_ms=now_ms)
    if photo:
        answers.lines["photos"] = [str(path) for path in photo]
        answers.values["photos"] = [photo_of(str(path)) for path in photo]
    return write_form(session, answers, readers=readers)


def write_form(session: TerminalSession, answers: Answers, *, readers: Readers = None) -> int | WriteResult:
    """Ask for the missing answers, show the summary, and sign. If nothing is answered yet, offer to continue a draft.

    Returns the written record, or an exit status: 130 if the officer stops, or that of a file that was not attached.
    """
    type_, questions = answers.type, questions_of(answers.type, answers.began_ms)
    check_named_fields(type_, answers.given, answers.given)  # no answer could fix these
    is_plain = not is_sealed(answers.given, readers=readers)
    may_resume = is_plain and not answers.given and "record" not in answers.values
    if may_resume and (draft := _resume_draft(session, questions, type_=type_)):
        answers = replace(draft, lines=draft.lines | answers.lines, values=draft.values | answers.values)
    is_asked = must_choose_readers(answers, readers)
    readers = choose_readers(session, answers, readers)
    answers.given = {name: value for name, value in answers.given.items() if name != "counting_agency"}
    protector = Protector(session)
    protection = protector.plan(type_, answers.given | references_in(answers), readers)
    who_reads = protector.describe_readers(type_, protection)  # a wrong name shows before anything is typed
    is_secret = protection.is_sealed
    is_saved = may_be_saved(answers, readers) and not follows_protected_record(session, answers)
    session.writing.has_secret_names = protector.is_secret_from_node(type_, protection)
    hint = _("To limit who can read it: Ctrl-C, then hamkor {command} --to WHO").format(
        command=_resume_command(session, answers)
    )
    if not is_asked:  # else the officer has just chosen the readers, and the summary lists them
        note(who_reads if is_secret or type_ == "intel" else f"{who_reads}\n{hint}")
    _print_wrapped(
        _("Enter: use [value] or skip.  <: back.  Ctrl-C: stop; a sealed draft is not saved.")
        if not is_saved
        else _("Enter: use [value] or skip.  <: back.  Ctrl-C: save and stop.")
    )
    try:
        fill_in(session, questions, answers, readers=readers)
        session.writing.readers_shown = who_reads
        if session.yes:
            show_summary(questions, answers, with_given=True)
        else:
            _review_until_valid(session, questions, answers, readers)
        return _to_outcome(session, _submit_with_retries(session, questions, answers, readers))
    except KeyboardInterrupt, EOFError:
        note("")
        if keep(session, answers, readers=readers):
            note(_("Draft saved; to continue: hamkor {command}").format(command=_resume_command(session, answers)))
        return 130


def _review_until_valid(
    session: TerminalSession, questions: Sequence[Question], answers: Answers, readers: Readers
) -> None:
    """Show the summary with the record's readers, until the officer wants to sign answers that fit together."""

    def show_readers() -> None:
        try:
            session.writing.readers_shown = describe_readers(session, answers.type, answers.fields(questions), readers)
        except HamkorError as error:  # the officer can still change the answer that causes it
            alarm(translate(error.told))
            return
        _print_wrapped(session.writing.readers_shown)

    while True:
        review(session, questions, answers, show_readers, readers=readers)
        try:
            preview(session, [read_record(session, answers.type, answers.fields(questions), readers=readers)])
        except UsageError as error:
            alarm(translate(error.told))
        else:
            return


def _print_wrapped(text: str) -> None:
    """Print a text on standard error, with short ids and wrapped to the terminal's width."""
    for part in wrap(shorten_ids(text), terminal_width()):
        note(part)


def _resume_command(session: TerminalSession, answers: Answers) -> str:
    """Return the command that continues a form, without "hamkor"."""
    return "seizure" if session.command == "seizure" else f"new {answers.type}"


def _submit_with_retries(
    session: TerminalSession, questions: Sequence[Question], answers: Answers, readers: Readers
) -> SubmittedRecord:
    """Submit the form, and offer to try again if the key does not open. After other errors, say how to continue."""
    files = _to_form_files(answers.photos())
    try:
        return _retry_key(
            partial(submit_form, session, questions, answers, readers=readers, files=files, is_reviewed=True)
        )
    except HamkorError as error:
        if not is_kept(error) and str(answers.began_ms) in read_drafts(session):
            command = _resume_command(session, answers)
            note(_("Not sent, but saved as a draft; to continue: hamkor {command}").format(command=command))
        raise


def _retry_key[Result](action: Callable[[], Result]) -> Result:
    """Run an action until the key opens. Raises KeyboardInterrupt if the officer gives up."""
    while True:
        try:
            return action()
        except KeyFileError as error:  # a mistyped passphrase, most of the time
            alarm(translate(error.told))
            if not agreed(_("Try again?")):
                raise KeyboardInterrupt from None


def _to_form_files(paths: Sequence[Path]) -> list[FormFile]:
    return [FormFile(path, path.name) for path in paths]


def _to_outcome(session: TerminalSession, submitted: SubmittedRecord) -> int | WriteResult:
    """Return the written record. If a file was not attached, print the record and return that error's exit status."""
    if not submitted.attach_errors:
        return submitted.written
    print_written(session, submitted.written)
    return submitted.attach_errors[-1].exit_code
