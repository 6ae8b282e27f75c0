"""Reads the lines of a form, and adds the answers that follow from them."""

import re
from collections.abc import Sequence
from typing import Final

from keys.errors import UsageError
from keys.patterns import ISO_DAY
from ledger.records.field_values import names
from ledger.records.qualifiers import split_tag, store_qualifiers
from node.app.core.interaction import choose
from node.app.core.session import Session
from node.app.forms.defaults import implied_answers
from node.app.forms.fields import put_field
from node.app.forms.item_lines import parse_item_line
from node.app.forms.ledger_names import LedgerNames
from node.app.forms.normalize import derive
from node.app.forms.person_names import check_person_name, is_seized_drug
from node.app.forms.phones import split_phone_and_words
from node.app.forms.plates import ValueWithWords, describe_words_beside, split_plate_and_words, split_plates
from node.app.forms.questions import DAY_ONLY_FIELDS, Answers, Question
from node.app.forms.regions import place_of
from node.app.forms.split_answers import PEOPLE_FIELDS, split_list
from node.app.forms.value_readers import describe_kept_words
from node.app.reading.record_ids import resolve_plate_or_phone, whole_ids
from node.app.writing.addressees import ADDRESSED, check_units, expand_every_unit
from node.text.field_problems import problem_message
from protocol.codec import Value
from protocol.field_meanings import kind_of
from protocol.own_fields import OWN
from protocol.schema import record_problems, type_schema

_BARE_NUMBERS: Final = re.compile(r"\d+(?:[, ]+(?:[^\W\d]{1,3} )?\d+)+")


def split_line(question: Question, text: str) -> list[str]:
    """Split a line into its answers. If the question takes several, a semicolon separates them, and a comma may."""
    if not question.many or question.name == OWN:
        return [text]
    is_misplaced = question.name in PEOPLE_FIELDS and is_seized_drug(text)  # it is refused when it is read
    parts = split_list("" if is_misplaced else question.name, text, choose)
    return [vehicle for part in parts for vehicle in split_plates(part)] if question.about == "plate" else parts


def split_units(session: Session, type_name: str, question: Question, parts: Sequence[str]) -> list[str]:
    """Return one answer for each unit, if the question takes several and an answer lists some or says "all"."""
    may_name_menu_rows = any(_BARE_NUMBERS.fullmatch(part) for part in parts)  # "1, 2" need not mean imt-1 and imt-2
    if not question.many or may_name_menu_rows or kind_of(type_name, question.name) not in ("unit", "acting_unit"):
        return [*parts]
    fields = LedgerNames(session).read(type_name, {question.name: [*parts]})
    return [*names(expand_every_unit(session, type_name, fields).get(question.name))]


def read_answer(
    session: Session, type_name: str, question: Question, text: str, earlier: Sequence[Value] = (), *, typed_ms: int
) -> Value:
    """Parse and check one answer. The first digits of an id become the whole id. Raises HamkorError.

    `earlier` holds the values that this answer corrects. Words beside a plate are left to `move_plate_words`.
    A time such as "now" or "2 days" counts from `typed_ms`.
    """
    if question.as_of:
        question = question.as_of(typed_ms)
    text, _words = _split_plate(type_name, question, text)
    text = LedgerNames(session).read_answer(kind_of(type_name, question.name), text)
    if question.name == "record":
        text = resolve_plate_or_phone(session, text)
    if question.about == "name":
        check_person_name(text)
    value: Value
    if question.name == "items":
        value = parse_item_line(text, earlier)
    elif question.name == "place" and earlier and isinstance(earlier[0], dict):
        value = place_of(text, choose, str(earlier[0].get("region") or ""))
    elif question.correct and earlier:
        value = question.correct(text, str(earlier[0]))
    else:
        value = question.read(text)
    if not question.many:
        value = whole_ids(session, type_name, {question.name: value})[question.name]
    _check_against_schema(type_name, question, value)
    if question.name == "to" and type_name in ADDRESSED:
        with session.node() as node:
            check_units(node, {"to": [value]})
    return value


def _check_against_schema(type_name: str, question: Question, value: Value) -> None:
    value = split_tag(value)[0] if question.name in DAY_ONLY_FIELDS and isinstance(value, str) else value
    is_day = question.name in DAY_ONLY_FIELDS and bool(ISO_DAY.fullmatch(str(value)))  # it gets its hour later
    if is_day or question.name in ("photos", "seized_at"):  # their parsers have checked them
        return
    fields: dict[str, Value] = {}
    if question.name == "place" and isinstance(value, dict):
        fields |= value
    else:
        put_field(fields, question.name, question.join([value]))
    for problem in record_problems(type_name, derive(type_name, store_qualifiers(fields))):
        if problem.field.startswith(question.name) or problem.field in fields:
            raise UsageError(problem_message(problem))


def _split_plate(type_name: str, question: Question, text: str) -> ValueWithWords:
    """Return (the answer, the words beside a plate or a phone). They are split off only if the record has a text."""
    if question.about not in ("plate", "phone") or "narrative" not in type_schema(type_name)["properties"]:
        return ValueWithWords(text, "")
    return split_plate_and_words(text) if question.about == "plate" else ValueWithWords(*split_phone_and_words(text))


def describe_plate_words(type_name: str, question: Question, text: str) -> str:
    """Return a sentence on what becomes of the words beside a plate, or "" if the answer has none."""
    _plate, words = _split_plate(type_name, question, text)
    return describe_kept_words(words) if words else ""


def move_plate_words(questions: Sequence[Question], answers: Answers) -> None:
    """Move the words beside each plate or phone to the record's text. If there are several, name each too."""
    for question in questions:
        vehicles = [_split_plate(answers.type, question, line) for line in answers.lines.get(question.name, [])]
        if not (words := describe_words_beside(vehicles)):
            continue
        answers.lines[question.name][:] = [vehicle.value for vehicle in vehicles]
        if "narrative" in answers.given:
            answers.given["narrative"] = f"{answers.given['narrative']}; {words}"
        else:
            text = "; ".join([*map(str, answers.values.get("narrative", ())), words])
            answers.lines["narrative"], answers.values["narrative"] = [text], [text]


def add_implied_answers(session: Session, questions: Sequence[Question], answers: Answers) -> None:
    """Answer each open question whose answer follows from the officer's key or from the other answers."""
    implied_texts = implied_answers(session, answers)
    for question in questions:
        if question.name in implied_texts and question.name not in answers.values and not answers.is_given(question):
            value = question.read(implied_texts[question.name])
            answers.lines[question.name], answers.values[question.name] = [question.show(value)], [value]
