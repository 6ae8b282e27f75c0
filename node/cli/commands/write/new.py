"""`hamkor new`: write any record, question by question."""

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from textwrap import wrap
from typing import Final

from keys.errors import HamkorError, KeyFileError, UsageError
from keys.keyfile import KeyOwner
from node.app.core.input_errors import misuse
from node.app.core.interaction import Unranked, agreed, can_ask, choose
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.forms.fields import parse_fields
from node.app.forms.normalize import fill_record
from node.app.forms.questions import Answers, Question, photo_of, questions_of, told
from node.app.reading.reader import agency_titles
from node.app.reading.record_ids import whole_ids
from node.app.records.drafts import drafts_of, drop, keep
from node.app.records.write import check, write_records
from node.cli.parsing.arguments import Parser, add_key, list_of, runs
from node.cli.parsing.options import add_hit, add_readers
from node.cli.terminal.output import alarm, note, room
from node.cli.terminal.prompt import needed
from node.cli.views.form_summary import show_summary
from node.cli.views.questionnaire import fill_in, review
from node.cli.views.written import print_written
from node.system.clock import wall_ms
from node.text.formatting import short_ids, when
from node.text.i18n import _, spoken
from node.text.labels import type_label
from node.text.notices import Notice, notice_of
from protocol.body import encode_record
from protocol.codec import Value
from protocol.schema import record_problems, type_names

_USUAL: Final = ("intel", "seizure", "person", "vehicle", "phone", "document", "location", "evidence")  # offered first


def declare(parser: Parser) -> None:
    """The arguments of `new`."""
    runs(parser, new, "hamkor new person")
    nargs = "?" if can_ask() else None
    parser.add_argument("type", nargs=nargs, help=_("such as person, vehicle, intel; see: hamkor types"))
    list_of(
        parser,
        "fields",
        str,
        "FIELD=VALUE",
        nargs="*",
        text=_("fields given here are not asked for; as for hamkor add"),
    )
    parser.add_argument("--photo", action="append", default=[], type=Path, metavar="FILE", help=_("attach it"))
    parser.add_argument("--yes", action="store_true", help=_("sign without asking whether it is right"))
    add_readers(parser)
    add_hit(parser)
    add_key(parser)


def _resume_draft(session: Session, questions: Sequence[Question], *, type_: str) -> Answers | None:
    """The last draft of this type that was not sent, where the officer wants to go on with it."""
    for answers in drafts_of(session, type_):
        _note_whole(
            _("Not sent, from {time}: {text}").format(time=when(answers.began_ms), text=told(answers, questions) or "-")
        )
        if agreed(_("Go on with it?")):
            return answers
        if agreed(_("Throw it away?"), default=False):
            drop(session, answers)
    return None


def chosen_type(type_name: str | None, fields: list[str]) -> tuple[str, list[str]]:
    """(type, fields) of a command line. At a terminal, a type that is missing is asked for."""
    if type_name is not None and "=" in type_name and can_ask():
        fields, type_name = [type_name, *fields], None
    if type_name is None:
        names = list(dict.fromkeys([*_USUAL, *type_names()]))
        type_name = names[choose(_("What do you want to write?"), Unranked(map(type_label, names)))]
    return type_name, fields


def new(
    session: Session, *, fields: list[str], photo: list[Path], type_: str | None, readers: Readers = None
) -> int | WriteResult:
    """`seizure`, `new`: ask, show what was understood, sign and send. Fields on the line are not asked for."""
    owner, now_ms = session.key[1], wall_ms()
    type_, fields = chosen_type(type_, fields)
    given = parse_fields(fields)
    filled = fill_record(type_, given, owner, now_ms)
    if not can_ask() or (given and not record_problems(type_, filled)):
        return _send(session, type_, filled, [path.resolve() for path in photo], readers=readers)
    answers = Answers(type_, given=filled if given else {}, began_ms=now_ms)
    if photo:
        answers.lines["photos"] = [str(path) for path in photo]
        answers.values["photos"] = [photo_of(str(path)) for path in photo]
    return write_form(session, answers, readers=readers)


def write_form(session: Session, answers: Answers, *, readers: Readers = None) -> int | WriteResult:
    """Ask for what these answers lack, show all, sign and send. Where nothing is given yet, a draft is offered."""
    type_, questions = answers.type, questions_of(answers.type, answers.began_ms)
    wrong = record_problems(type_, answers.given)
    check([one for one in wrong if re.split(r"[.\[]", one.field)[0] in answers.given], type_)  # no question mends it
    is_open = not is_sealed(answers.given, readers=readers)
    may_resume = is_open and not answers.given and "record" not in answers.values
    if may_resume and (draft := _resume_draft(session, questions, type_=type_)):
        answers = replace(draft, lines=draft.lines | answers.lines, values=draft.values | answers.values)
    elif is_open and type_ == "intel" and not session.yes:
        readers = _ask_readers(session, answers)
    answers.given = {name: value for name, value in answers.given.items() if name != "counting_agency"}
    is_secret = is_sealed(answers.given, readers=readers)
    who_reads = _who_reads(session, type_, answers.given, readers)  # a wrong name shows before anything is typed
    hint = _("For some only: Ctrl-C, then hamkor {command} --to WHO").format(command=_again(session, answers))
    note(who_reads if is_secret or type_ == "intel" else f"{who_reads}\n{hint}")
    _note_whole(
        _("Enter: what is in [ ], else nothing.  =: what is in ( ).  <: back.  Ctrl-C: stop; a sealed one is not kept.")
        if is_secret
        else _("Enter: what is in [ ], else nothing.  =: what is in ( ).  <: back.  Ctrl-C: stop; it is kept.")
    )
    try:
        fill_in(session, questions, answers, readers=readers)
        session.memory.readers_shown = who_reads
        if session.yes:
            show_summary(questions, answers, with_given=True)
        else:
            review(session, questions, answers, partial(_note_whole, who_reads), readers=readers)
        return _finish(session, answers, questions, session.key[1], readers=readers)
    except (KeyboardInterrupt, EOFError):
        note("")
        keep(session, answers, readers=readers)
        if (answers.lines or answers.typed) and not is_secret:
            note(_("Kept; to go on: hamkor {command}").format(command=_again(session, answers)))
        return 130


def _ask_readers(session: Session, answers: Answers) -> Readers:
    """Who may read it; None: every agency."""
    with session.node() as node:
        titles = agency_titles(node)
    names = [code if title == code else f"{code} ({title})" for code, title in titles.items()]
    only = [_("only {who}").format(who=name) for name in names]
    options = Unranked([_("every agency"), *only, _("only units or people that I name")])
    while at := choose(_("Who may read it, besides your unit?"), options):
        readers = [[*titles][at - 1] if at <= len(titles) else needed(_("Their names, with commas between?"))]
        try:
            _who_reads(session, answers.type, answers.given, readers)
        except UsageError as error:
            alarm("  " + spoken(error.told))
        else:
            return readers
    return None


def _who_reads(session: Session, type_name: str, fields: Mapping[str, Value], readers: Readers) -> str:
    if not is_sealed(fields, readers=readers):
        return _("Every agency will read it.")
    from node.app.sealing.seal import readers_sentence  # imported late: few forms are sealed

    return readers_sentence(session, type_name, fields, readers)


def _note_whole(text: str) -> None:
    """Text for the person, on as many lines as it needs."""
    for part in wrap(short_ids(text), room()):
        note(part)


def _again(session: Session, answers: Answers) -> str:
    """The command that goes on with a form."""
    return "seizure" if session.command == "seizure" else f"new {answers.type}"


def _finish(
    session: Session, answers: Answers, questions: Sequence[Question], owner: KeyOwner, *, readers: Readers = None
) -> int | WriteResult:
    """Sign and send; where that fails the draft stays."""
    fields = fill_record(answers.type, answers.fields(questions), owner, wall_ms())
    fields = whole_ids(session, answers.type, fields)
    while True:
        try:
            status = _send(
                session, answers.type, fields, answers.photos(), sent=partial(drop, session, answers), readers=readers
            )
        except KeyFileError as error:  # a mistyped passphrase, most of the time
            alarm(spoken(error.told))
            if not agreed(_("Once more?")):
                raise KeyboardInterrupt from None
            continue
        except HamkorError:
            if not is_sealed(fields, readers=readers):
                command = _again(session, answers)
                note(_("It is kept, and was not sent; to go on: hamkor {command}").format(command=command))
            raise
        return status


def _send(
    session: Session,
    type_name: str,
    fields: Mapping[str, Value],
    photos: Sequence[Path],
    sent: Callable[[], None] = lambda: None,
    *,
    readers: Readers = None,
) -> int | WriteResult:
    """Write the record, then attach the files; a file that cannot be attached is named with the command to do so."""
    check(record_problems(type_name, fields), type_name)
    with misuse():
        body = encode_record(type_name, fields)
    written = write_records(session, type_name, [(fields, ("record", body, ()))], readers=readers)
    sent()
    record_id, status = written.ids[0].hex(), 0
    if type_name == "evidence" and can_ask() and not session.json:
        advice = _("To hand it over: hamkor evidence give {id}").format(id=record_id[:7])
        written = written.with_notices(Notice("", advice))
    for path in photos:
        from node.app.records.attachments import attach_file  # not above: few records have any

        try:
            written = written.with_notices(*attach_file(session, record_id, path, path.name).notices)
        except HamkorError as error:
            advice = _("not attached: {path}; to do so: hamkor attach {id} {path}").format(path=path, id=record_id[:10])
            written = written.with_notices(notice_of(error, is_alarm=True), Notice("", advice))
            status = error.exit_code
    if not status:
        return written
    print_written(session, written)
    return status
