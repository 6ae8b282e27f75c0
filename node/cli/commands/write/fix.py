"""`hamkor fix`: correct a record: set fields, add to lists (+=) or take from them (-=)."""

import re
from collections.abc import Mapping, Sequence
from typing import Final

from keys.errors import UsageError
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import substance_of
from node.app.core.interaction import agreed, can_ask
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.core.typed_text import keep_unsigned, kept_until_signed, unsigned
from node.app.forms.amounts import leaps_are_meant
from node.app.forms.fields import amended_fields
from node.app.forms.normalize import fit
from node.app.forms.questions import questions_of
from node.app.records.correct import correct_record, current_answers, differences, show_changes
from node.app.records.write import Target, shown_target, tell_readers
from node.cli.commands.write.amend import amend
from node.cli.parsing.arguments import Parser, add_key, add_why, list_of, runs
from node.cli.terminal.output import note
from node.cli.views.questionnaire import review
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.labels import value_text
from protocol.codec import Value
from protocol.schema import resolve, type_names, type_schema

_LIST: Final = re.compile(r"([A-Za-z_]\w*)([+-])=(.*)", re.DOTALL)


def declare(parser: Parser) -> None:
    """The arguments of `fix`."""
    runs(parser, fix, "hamkor fix 3fa9c1d 'suspects+=Karimov Olim' 'items[0].amount=24.41'")
    parser.add_argument("id", help=_("the first digits of its id"))
    list_of(parser, "fields", str, "FIELD=VALUE", nargs="*", text=_("as for hamkor add; without any it is asked for"))
    parser.add_argument("--unset", action="append", metavar="FIELD", help=_("take a field away; may be repeated"))
    parser.add_argument("--edit", action="store_true", help=_("write the fields in $EDITOR"))
    add_why(parser)
    add_key(parser)


def fix(session: Session, *, id_: str, fields: list[str], unset: list[str] | None, edit: bool) -> WriteResult:
    """`fix`: as `amend`, with `suspects+=NAME` and `suspects-=NAME`; without fields it asks."""
    if edit:
        return amend(session, edit=edit, id_=id_, fields=fields, unset=unset)
    target = shown_target(session, id_=id_)
    if fields or unset:
        changed = changes(target.type, fields, target.values) | dict.fromkeys(unset or [])
        if can_ask() and target.type in type_names():
            weighed = {name: changed[name] for name in ("items", "net_mass_g") if changed.get(name) is not None}
            changed |= fit(type_schema(target.type), weighed, wall_ms())
    elif can_ask() and target.type in type_names():
        return _fix_by_questions(session, target)
    else:
        raise UsageError("no fields; give FIELD=VALUE, --unset FIELD, or --edit")
    return correct_record(session, target, changed)


def _fix_by_questions(session: Session, target: Target) -> WriteResult:
    """Ask for the changes, or go on with those that were not signed the last time."""
    about = target.record.hex()
    changed = unsigned(session, about)
    if isinstance(changed, dict):
        show_changes(target, changed)
        tell_readers(session, target)
    if not (
        isinstance(changed, dict)
        and agreed(_("This correction was not sent. Send it now?"))
        and leaps_are_meant(target.values, changed)
    ):
        keep_unsigned(session, about, None)
        changed = _ask_changes(session, target)
    with kept_until_signed(session, about, changed, secret=target.is_secret or not changed):
        return correct_record(session, target, changed, is_reviewed=True)


def changes(type_name: str, words: Sequence[str], now: Mapping[str, Value]) -> dict[str, Value]:
    """The changed fields, each whole. Raises UsageError if an item to remove is not there."""
    changed: dict[str, Value] = {}
    for word in words:
        found = _LIST.fullmatch(word)
        known = {**now, **changed}
        if found is None:
            changed |= amended_fields([word], known)
            continue
        name, sign, text = found.groups()
        stands = known.get(name)
        listed = list(stands) if isinstance(stands, list) else []
        if sign == "+" and not isinstance(stands, list) and not _is_list(type_name, name):
            changed[name] = f"{stands}\n{text}" if stands else text
        elif sign == "+":
            changed[name] = [*listed, text]
        else:
            changed[name] = _without(type_name, name, listed, text) or None
    return changed


def _without(type_name: str, name: str, listed: Sequence[Value], text: str) -> list[Value]:
    """The items without those that equal or contain `text`, such as a name or a drug. Raises UsageError."""
    meant = _as_stored(type_name, name, text)
    left = [item for item in listed if item != meant and fold(value_text(item)) != fold(text)]
    if len(left) < len(listed):
        return left
    left = [item for item in listed if not (isinstance(item, dict) and _has(item, text))]
    values = "; ".join(map(value_text, listed)) or "-"
    if len(left) == len(listed):
        raise UsageError("{name} has no {text}; it has: {values}", name=name, text=repr(text), values=values)
    if len(left) < len(listed) - 1:
        raise UsageError(
            "{name}: {text} may mean several of these: {values}", name=name, text=repr(text), values=values
        )
    return left


def _as_stored(type_name: str, name: str, text: str) -> Value:
    """The stored form of a list item: a plate without spaces, a phone with its country."""
    if not _is_list(type_name, name):
        return text
    try:
        found = fit(type_schema(type_name), {name: [text]}, 0)[name]
    except UsageError:  # only part of an item, such as the name of a drug
        return text
    return found[0] if isinstance(found, list) else text


def _has(item: Mapping[str, Value], text: str) -> bool:
    return any(fold(str(part)) == fold(text) or part == substance_of(text) for part in item.values())


def _is_list(type_name: str, name: str) -> bool:
    properties = type_schema(type_name)["properties"] if type_name in type_names() else {}
    return bool(resolve(properties.get(name, {})).get("type") == "array")


def _ask_changes(session: Session, target: Target) -> dict[str, Value]:
    """Let the user edit the current answers, and return the changed fields."""
    type_name, now = target.type, target.values
    questions = [question for question in questions_of(type_name, wall_ms()) if question.name != "photos"]
    answers = current_answers(type_name, now, questions)

    def tell() -> None:
        if so_far := differences(now, answers.fields(questions)):
            show_changes(target, so_far)
        else:
            note(_("Type the number of the line that you want to correct. The earlier text stays in the history."))
        note(_("Attached files stay."))
        tell_readers(session, target)

    try:
        review(session, questions, answers, tell, is_new=False)
        while not leaps_are_meant(now, answers.fields(questions)):
            review(session, questions, answers, tell, is_new=False)
    except (KeyboardInterrupt, EOFError):
        so_far = differences(now, answers.fields(questions))
        with kept_until_signed(session, target.record.hex(), so_far, secret=target.is_secret or not so_far):
            note("")
            raise KeyboardInterrupt from None
    return differences(now, answers.fields(questions))
