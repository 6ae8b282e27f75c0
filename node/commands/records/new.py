"""`hamkor new`: write any record, question by question."""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from textwrap import wrap

from keys.errors import HamkorError, KeyFileError
from keys.keyfile import KeyOwner
from node.cli.arguments import Parser, add_key, list_of, runs
from node.clock import wall_ms
from node.commands.access.plain_text_rules import Readers, add_hit, add_readers, is_sealed
from node.commands.records.fields import parse_fields
from node.commands.records.fit_to_type import fill_record
from node.commands.records.forms import Answers, Question, photo_of, questions_of, told
from node.commands.records.questionnaire import BACK, ask_all, drafts_of, drop, keep
from node.commands.records.record_ids import whole_ids
from node.commands.records.write import check, tell_ids, write_records
from node.i18n import _, spoken
from node.render import alarm, bold, note, room, short_ids, when
from node.session import Session
from node.session.misuse import misuse
from node.session.prompt import agreed, can_ask, line, yes_or_no
from protocol.body import encode_record
from protocol.codec import Value
from protocol.schema import record_problems


def declare(parser: Parser) -> None:
    """The arguments of `new`."""
    runs(parser, new, "hamkor new person")
    parser.add_argument("type", help=_("such as person, vehicle, intel; see: hamkor types"))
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


def new(session: Session, *, fields: list[str], photo: list[Path], type_: str, readers: Readers = None) -> int:
    """`seizure`, `new`: ask, show what was understood, sign and send. Fields on the line are not asked for."""
    owner, now_ms = session.key[1], wall_ms()
    given = parse_fields(fields)
    questions = questions_of(type_, now_ms)
    filled = fill_record(type_, given, owner, now_ms)
    if not can_ask() or (given and not record_problems(type_, filled)):
        return _send(session, type_, filled, [path.resolve() for path in photo], readers=readers)
    is_secret = is_sealed(filled, readers=readers)
    who_reads = _who_reads(session, type_, filled, readers)  # a wrong name shows before anything is typed
    answers = (None if given or is_secret else _resume_draft(session, questions, type_=type_)) or Answers(
        type_, given=filled if given else {}, began_ms=now_ms
    )
    answers.given = {name: value for name, value in answers.given.items() if name != "counting_agency"}
    if photo:
        answers.lines["photos"] = [str(path) for path in photo]
        answers.values["photos"] = [photo_of(str(path)) for path in photo]
    _note_whole(
        _("Enter: what is in [ ], else nothing.  =: what is in ( ).  <: back.  Ctrl-C: stop; a sealed one is not kept.")
        if is_secret
        else _("Enter: what is in [ ], else nothing.  =: what is in ( ).  <: back.  Ctrl-C: stop; it is kept.")
    )
    again = False
    while True:
        try:
            ask_all(session, questions, answers, again=again, readers=readers)
            note("-" * min(room(), 62))
            _note_whole(told(answers, questions), strong=True)
            _note_whole(who_reads)
            session.memory.readers_shown = who_reads
            if not session.yes and not _is_right():
                again = True
                continue
            return _finish(session, answers, questions, owner, readers=readers)
        except (KeyboardInterrupt, EOFError):
            note("")
            keep(session, answers, readers=readers)
            if (answers.lines or answers.typed) and not is_sealed(answers.given, readers=readers):
                note(_("Kept; to go on: hamkor {command}").format(command=_again(session, answers)))
            return 130


def _who_reads(session: Session, type_name: str, fields: Mapping[str, Value], readers: Readers) -> str:
    if not is_sealed(fields, readers=readers):
        return _("Every agency will read it. For some only, begin again with --to WHO.")
    from node.commands.access.seal import readers_sentence  # imported late: few forms are sealed

    return readers_sentence(session, type_name, fields, readers)


def _note_whole(text: str, *, strong: bool = False) -> None:
    """Text for the person, on as many lines as it needs."""
    for part in wrap(short_ids(text), room()):
        note(bold(part) if strong else part)


def _again(session: Session, answers: Answers) -> str:
    """The command that goes on with a form."""
    return f"new {answers.type}" if session.command == "new" else session.command


def _is_right() -> bool:
    """Whether to sign; False: to change something."""
    while True:
        said = line(_("Sign and send? [Enter: yes, <: change, Ctrl-C: later] ")).casefold()
        meaning = False if said == BACK else yes_or_no(said) if said else True
        if meaning is not None:
            return meaning


def _finish(
    session: Session, answers: Answers, questions: Sequence[Question], owner: KeyOwner, *, readers: Readers = None
) -> int:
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
    session: Session, type_name: str, fields: Mapping[str, Value], photos: Sequence[Path],
    sent: Callable[[], None] = lambda: None, *, readers: Readers = None,
) -> int:  # fmt: skip
    """Write the record, then attach the files; a file that cannot be attached is named with the command to do so."""
    check(record_problems(type_name, fields), type_name)
    with misuse():
        body = encode_record(type_name, fields)
    ids = write_records(session, type_name, [(fields, ("record", body, ()))], readers=readers)
    sent()
    status = tell_ids(session, ids)
    for path in photos:
        from node.commands.records.attach import attach_file  # not above: few records have any

        try:
            attach_file(session, ids[0].hex(), path, path.name)
        except HamkorError as error:
            alarm(spoken(error.told))
            note(_("not attached: {path}; to do so: hamkor attach {id} {path}").format(path=path, id=ids[0].hex()[:10]))
            status = error.exit_code
    return status
