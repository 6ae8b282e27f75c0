"""`hamkor fix`: correct a record: set fields, add to lists (+=) or take from them (-=)."""

import re
from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from typing import Final, cast

from keys.errors import UsageError
from ledger.records.document import FIELD, FILE
from ledger.records.field_values import names
from ledger.records.seized_items import without_calculated_mass
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import substance_of
from node.app.core.interaction import agreed, can_ask, choose
from node.app.core.results import WriteResult
from node.app.core.typed_text import keep_unsigned, kept_until_signed, unsigned
from node.app.forms.amount_phrases import may_name_total
from node.app.forms.fields import amended_fields, check_quotes, check_removal_alone, removed_fields
from node.app.forms.lots import check_lots
from node.app.forms.normalize import fit
from node.app.forms.plates import split_plate_and_words
from node.app.forms.questions import questions_of
from node.app.merging.list_edits import assigned_names
from node.app.records.correct import changed_fields, current_answers, read_form_correction
from node.app.writing.path import preview, show_difference, warn_of_plain_step, write_changes
from node.app.writing.protection import Protector
from node.app.writing.read import read_correction
from node.app.writing.target import Target, shown_target
from node.cli.commands.write.fix_in_editor import fix_in_editor
from node.cli.parsing.arguments import Parser, add_key, add_why, list_of, runs
from node.cli.parsing.field_input import settle_amounts
from node.cli.terminal.output import alarm, note
from node.cli.terminal.session import TerminalSession
from node.cli.views.questionnaire import review
from node.client.unsent_texts import BASED_ON
from node.system.clock import wall_ms
from node.text.i18n import _, translate
from node.text.labels import item_text, value_text
from protocol.codec import Value
from protocol.field_meanings import kind_of
from protocol.schema import resolve, type_names, type_schema

_LIST_EDIT: Final = re.compile(r"(handling\.(?:codes|recipients)|[A-Za-z_]\w*)([+-])=(.*)", re.DOTALL)


def declare(parser: Parser) -> None:
    runs(parser, fix, "hamkor fix 3fa9c1d 'suspects+=Karimov Olim' 'items[0].amount=24.41'")
    parser.add_argument("id", help=_("the first digits of the record's id"))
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


def fix(session: TerminalSession, *, id_: str, fields: list[str], unset: list[str] | None, edit: bool) -> WriteResult:
    """Correct a record's fields, also with `suspects+=NAME` and `suspects-=NAME`. Without fields, show a form."""
    target = shown_target(session, id_=id_)
    if edit:
        return fix_in_editor(session, target)
    if fields or unset:
        check_removal_alone(fields, unset or [], target.values)
        changed = changes(target.type, settle_amounts(session, fields), target.values)
        changed |= removed_fields(unset or [], {**target.values, **changed})
    elif can_ask() and target.type in type_names():
        return _fix_by_questions(session, target)
    else:
        raise UsageError("no fields; give FIELD=VALUE, --unset FIELD, or --edit")
    assigned = assigned_names([*fields, *(unset or [])])
    if any(word.startswith("handling.codes-=") for word in fields):  # a mark is lowered only by its name
        assigned.add("handling.codes")
    return write_changes(session, [read_correction(session, target, changed, assigned=assigned)])


def _fix_by_questions(session: TerminalSession, target: Target) -> WriteResult:
    """Ask for the changes, or offer those that were not signed the last time, and sign them."""
    record_id = target.record.hex()
    session.memory.has_secret_names = Protector(session).is_hidden_record(target)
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


def changes(type_name: str, words: Sequence[str], now: Mapping[str, Value]) -> dict[str, Value]:
    """Apply `name=`, `name+=` and `name-=` words to the fields `now`, and return the complete fields that change.

    Raises UsageError if an item to remove is not there.
    """
    check_quotes(words)
    changed: dict[str, Value] = {}
    for word in words:
        match = _LIST_EDIT.fullmatch(word)
        current_fields = {**now, **changed}
        if match is None:
            changed |= amended_fields([word], current_fields)
            continue
        name, sign, text = match.groups()
        if name.startswith("handling."):
            changed["handling"] = _edit_handling(type_name, current_fields.get("handling"), name, sign, text)
            continue
        current_value = current_fields.get(name)
        elements = list(current_value) if isinstance(current_value, list) else []
        if sign == "+" and not isinstance(current_value, list) and not _is_list(type_name, name):
            changed[name] = f"{current_value}\n{text}" if current_value else text
        elif sign == "+" and name == "items":  # two parcels may be alike
            if may_name_total(text):
                check_lots([*map(item_text, elements), text], choose)
            changed[name] = [*elements, text]
        elif sign == "+":
            is_listed = _to_stored_form(type_name, name, text) in elements
            changed[name] = elements if is_listed else [*elements, text]
        else:
            changed[name] = _remove_from_list(type_name, name, elements, text) or None
    return changed


def _edit_handling(type_name: str, handling: Value, name: str, sign: str, text: str) -> Value:
    """Return a record's handling with one code or recipient more, or one less."""
    parts, part = dict(handling) if isinstance(handling, dict) else {}, name.removeprefix("handling.")
    elements = names(parts.pop(part, None))
    if sign == "+":
        parts[part] = [*dict.fromkeys([*elements, text])]
    elif remaining := _remove_from_list(type_name, name, elements, text):
        parts[part] = remaining
    return parts or None


def _remove_from_list(type_name: str, name: str, elements: Sequence[Value], text: str) -> list[Value]:
    """Return the list without the elements that equal `text`, or else without the one that has it as a part.

    A part is, for example, a person's name or a drug. Raises UsageError if it matches no element, or several.
    """
    plate = split_plate_and_words(text).value if kind_of(type_name, name) == "plate" else text
    stored_form = _to_stored_form(type_name, name, plate)

    def is_meant(element: Value) -> bool:
        stated = without_calculated_mass(element) if isinstance(element, dict) else element
        return stored_form in (element, stated) or fold(value_text(element)) == fold(text)

    remaining = [element for element in elements if not is_meant(element)]
    if len(remaining) < len(elements) and name != "items":  # two parcels may be alike
        return remaining
    if len(remaining) == len(elements):
        remaining = [element for element in elements if not (isinstance(element, dict) and _has_part(element, text))]
    listing = "; ".join(map(value_text, elements)) or "-"
    if len(remaining) == len(elements):
        raise UsageError("{name} has no {text}; it has: {values}", name=name, text=repr(text), values=listing)
    if len(remaining) < len(elements) - 1:
        raise UsageError(
            "{name}: {text} matches several of these values: {values}", name=name, text=repr(text), values=listing
        )
    return remaining


def _to_stored_form(type_name: str, name: str, text: str) -> Value:
    """Return the stored form of a list item: a plate without spaces, or a phone number with its country code."""
    if not _is_list(type_name, name):
        return text
    try:
        fitted = fit(type_schema(type_name), {name: [text]}, 0)[name]
    except UsageError:  # only part of an item, such as the name of a drug
        return text
    return fitted[0] if isinstance(fitted, list) else text


def _has_part(element: Mapping[str, Value], text: str) -> bool:
    """Return whether one of an object's values equals `text`, or is the code of the drug that `text` names."""
    return any(fold(str(part)) == fold(text) or part == substance_of(text) for part in element.values())


def _is_list(type_name: str, name: str) -> bool:
    properties = type_schema(type_name)["properties"] if type_name in type_names() else {}
    return bool(resolve(properties.get(name, {})).get("type") == "array")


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
    except (KeyboardInterrupt, EOFError):
        pending = changed_fields(current_fields, answers.fields(questions))
        with _kept_until_signed(session, target, pending):
            note("")
            raise KeyboardInterrupt from None
    return changed_fields(current_fields, answers.fields(questions))
