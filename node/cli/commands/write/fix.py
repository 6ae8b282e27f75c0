"""`hamkor fix`: correct a record: set fields, add to lists (+=) or take from them (-=)."""

from collections.abc import Mapping
from contextlib import AbstractContextManager
from dataclasses import replace
from typing import cast

from keys.errors import UsageError
from ledger.records.document import FIELD, FILE
from node.app.core.interaction import agreed, can_ask
from node.app.core.results import WriteResult
from node.app.core.typed_text import keep_unsigned, kept_until_signed, unsigned
from node.app.forms.questions import questions_of
from node.app.records.correct import changed_fields, current_answers, read_form_correction
from node.app.records.field_edits import read_field_edits
from node.app.writing.differences import show_difference, warn_of_plain_step
from node.app.writing.path import preview, write_changes
from node.app.writing.protection import Protector
from node.app.writing.read import read_correction
from node.app.writing.target import Target, shown_target
from node.cli.commands.write.fix_in_editor import fix_in_editor
from node.cli.parsing.arguments import Parser, add_key, add_why, list_of, runs
from node.cli.parsing.field_input import settle_amounts
from node.cli.parsing.many_records import NamedRecords, add_records
from node.cli.terminal.output import alarm, note
from node.cli.terminal.session import TerminalSession
from node.cli.views.questionnaire import review
from node.client.unsent_texts import BASED_ON
from node.system.clock import wall_ms
from node.text.i18n import _, translate
from protocol.codec import Value
from protocol.schema import type_names
lazy from node.app.many.actions import fixing


def declare(parser: Parser) -> None:
    runs(parser, fix, "hamkor fix 3fa9c1d 'suspects+=Karimov Olim' 'items[0].amount=24.41'")
    add_records(parser)
    list_of(
        parser,
        "fields",
        str,
        "FIELD=VALUE",
        nargs="*",
        text=_("fields, as for hamkor add; if you give none, you are asked"),
    )
    parser.add_argument("--unset", action="append", metavar="FIELD", help=_("remove a field; may be repeated"))
    parser.add_argument("--edit", action="store_true", help=_("write the fields in $EDITOR"))
    add_why(parser)
    add_key(parser)


def fix(
    session: TerminalSession,
    *,
    id_: str | None,
    fields: list[str],
    unset: list[str] | None,
    edit: bool,
    where: str | None = None,
    expect: int | None = None,
) -> WriteResult | int:
    """Correct records' fields, also with `suspects+=NAME` and `suspects-=NAME`. For one without fields, show a form."""
    named = NamedRecords(session, id_, fields, where, expect)
    if named.is_many:
        if edit or not (named.words or unset):
            raise UsageError("to correct many records, give FIELD=VALUE or --unset FIELD")
        return named.change(fixing(session, settle_amounts(session, named.words), unset or ()))
    target = shown_target(session, id_=named.ids[0])
    if edit:
        return fix_in_editor(session, target)
    if fields or unset:
        return write_changes(session, [read_field_edits(session, target, settle_amounts(session, fields), unset or ())])
    if can_ask() and target.type in type_names():
        return _fix_by_questions(session, target)
    raise UsageError("no fields; give FIELD=VALUE, --unset FIELD, or --edit")


def _fix_by_questions(session: TerminalSession, target: Target) -> WriteResult:
    """Ask for the changes, or offer those that were not signed the last time, and sign them."""
    record_id = target.record.hex()
    session.writing.has_secret_names = Protector(session).is_hidden_record(target)
    changed, earlier_target = _load_unsent(session, target)
    if changed and _confirm_unsent(session, earlier_target, changed):
        target = earlier_target
    else:
        keep_unsigned(session, record_id, None)
        changed = _ask_changes(session, target)
    with _kept_until_signed(session, target, changed):
        return write_changes(session, [read_form_correction(session, target, changed)])


def _kept_until_signed(
    session: TerminalSession, target: Target, changed: dict[str, Value]
) -> AbstractContextManager[None]:
    """Save a correction until it is signed, together with the values that it replaces."""
    slots = [FIELD + name for name in changed]
    based_on: Value = {
        "live": {slot: list(target.live.get(slot, ())) for slot in slots},
        "saw": None if target.saw is None else {key.hex(): seq for key, seq in target.saw.items()},
        "values": {name: target.values.get(name) for name in changed},
    }
    content = changed | {BASED_ON: based_on}
    return kept_until_signed(session, target.record.hex(), content, secret=target.is_secret or not changed)


def _load_unsent(session: TerminalSession, target: Target) -> tuple[dict[str, Value], Target]:
    """Return the correction that was not signed the last time, and the record as its author saw it then.

    Signed on that basis, it merges with what colleagues have written since, instead of replacing it.
    """
    saved = unsigned(session, target.record.hex())
    changed = dict(saved) if isinstance(saved, dict) else {}
    match changed.pop(BASED_ON, None):
        case {"live": dict() as live, "values": dict() as values, **others}:
            old_live = {**target.live, **cast("dict[str, list[str]]", live)}
            positions = cast("dict[str, int] | None", others.get("saw", {}))
            saw = None if positions is None else {bytes.fromhex(key): seq for key, seq in positions.items()}
            return changed, replace(target, live=old_live, saw=saw, values=target.values | values)
        case _:
            return changed, target


def _confirm_unsent(session: TerminalSession, target: Target, changed: Mapping[str, Value]) -> bool:
    """Show a correction that was not signed the last time, and return whether the officer wants to send it now."""
    show_difference(session, target, changed)
    warn_of_plain_step(session, target)
    return agreed(_("This correction was not sent. Send it now?")) and _is_accepted(session, target, changed)


def _is_accepted(session: TerminalSession, target: Target, changed: Mapping[str, Value]) -> bool:
    """Check a form's correction while the officer can still change it, and say what is wrong."""
    try:
        preview(session, [read_correction(session, target, changed)])
    except UsageError as error:
        alarm(translate(error.told))
        return False
    return True


def _ask_changes(session: TerminalSession, target: Target) -> dict[str, Value]:
    """Let the user edit the current answers, and return the changed fields."""
    type_name, current_fields = target.type, target.values
    questions = [question for question in questions_of(type_name, wall_ms()) if question.name != "photos"]
    answers = current_answers(type_name, current_fields, questions)
    has_files = any(slot.startswith(FILE) for slot in target.live)

    def show_pending_changes() -> None:
        if pending := changed_fields(current_fields, answers.fields(questions)):
            show_difference(session, target, pending)
        else:
            note(_("Type the number of the line that you want to correct. The earlier text stays in the history."))
        if has_files:
            note(_("Attached files stay."))
        warn_of_plain_step(session, target)

    try:
        review(session, questions, answers, show_pending_changes, is_new=False)
        while not _is_accepted(session, target, changed_fields(current_fields, answers.fields(questions))):
            review(session, questions, answers, show_pending_changes, is_new=False)
    except KeyboardInterrupt, EOFError:
        pending = changed_fields(current_fields, answers.fields(questions))
        with _kept_until_signed(session, target, pending):
            note("")
            raise KeyboardInterrupt from None
    return changed_fields(current_fields, answers.fields(questions))
