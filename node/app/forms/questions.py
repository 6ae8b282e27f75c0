"""The questions for each record type: written out for a seizure, derived from the schema for the rest."""

import copy
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any, Final

from keys.errors import UsageError
from keys.paths import is_file
from ledger.records.exhibit_accounts import CLAIM_FIELDS
from ledger.records.imported import IMPORT_FIELDS
from ledger.records.lookalikes import LOOKALIKES
from ledger.records.qualifiers import AS_WRITTEN, QUALIFIED_TIMES, split_tag, store_qualifiers, tagged
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import country_name
from node.app.core.interaction import choose
from node.app.forms.coordinates import read_coordinates
from node.app.forms.fields import put_field
from node.app.forms.item_lines import item_line, parse_grams, parse_item_line
from node.app.forms.normalize import fit
from node.app.forms.own_lines import join_own, own_line, parse_own_line
from node.app.forms.parse_values import day_if_midnight, read_time, time_of
from node.app.forms.plates import plate_of
from node.app.forms.prompts import code_explained, example_of, question_for
from node.app.forms.regions import place_of, place_text
from node.system.clock import wall_ms
from node.text.i18n import _, language, noted
from node.text.labels import amount_text, code_label, describe_item, value_text
from protocol.codec import Value
from protocol.field_meanings import FieldKind, declared_kind, fields_holding
from protocol.own_fields import OWN
from protocol.schema import resolve, step_schemas, type_schema

_NEVER_ASKED: Final = frozenset(
    {
        "handling",
        "links",
        "tags",
        *IMPORT_FIELDS,
        "position",
        "counting_agency",
        "participating_agencies",
        "counts",
        OWN,
    }
)
_ASKED_FIRST: Final = {  # what is asked at once, in this order, before the other required fields; the rest is offered
    "intel": ("narrative", "source_grade", "info_grade"),
    "evidence": ("record", "object", "exhibit_no", "seal_no", "net_mass_g", "place"),
    "person": ("names", "date_of_birth", "phones", "vehicles", "narrative"),
    "alert": ("to", "instruction", "targets"),
    "rfi": ("to", "question"),
    "seizure": ("seized_at", "place", "vehicles", "suspects", "items", "narrative", "photos"),
}
_ABOUT_KINDS: Final[Mapping[FieldKind | None, str]] = {
    "plate": "plate",
    "phone": "phone",
    "person": "name",
    "own_name": "name",
}
MASS_FIELDS: Final = ("net_mass_g", "used_g", *CLAIM_FIELDS)
DAY_ONLY_FIELDS: Final = ("seized_at", "activity_at", "at")  # fields that take a day alone; `fill_record` adds the hour


@dataclass(frozen=True, slots=True)
class Question:
    """One question of a form. `name` is its field; in a seizure, "place" covers both the region and the place."""

    name: str
    title: str
    read: Callable[[str], Value]
    show: Callable[[Value], str] = str
    many: bool = False  # it takes several answers, one on each line
    about: str = ""  # plate, phone or name: earlier records of it are shown at once
    needed: bool = False
    allowed: str = ""  # the words to choose from, if there is a fixed set
    example: str = ""
    correct: Callable[[str, str], Value] | None = None  # reads a time, given the one that it corrects
    as_of: Callable[[int], "Question"] | None = None  # for a time: this question, as it reads "now" at another moment

    def line_for(self, text: str, value: Value) -> str:
        """Return the line to keep for an answer. A time is spelt out, since "now" would mean something else later.

        One with words that were not understood stays as it is, because the record keeps them.
        """
        return self.show(value) if self.as_of and not _has_unused_words(text) else text

    def join(self, values: Sequence[Value]) -> Value:
        """Return the value of its field, given those of its lines."""
        if self.name == OWN:
            return join_own(values)
        return list(values) if self.many else values[0]

    def describe(self, value: Value) -> str:
        """Return a parsed answer in the reader's words."""
        if self.name in MASS_FIELDS:
            return amount_text(str(value), "g")
        if self.name in fields_holding("country"):
            return country_name(str(value), language())
        if self.name == "photos":
            return Path(str(value)).name
        if self.name == "items":
            return describe_item(value)
        return code_explained(self.name, str(value)) if self.allowed else self.show(value)


@dataclass(slots=True)
class Answers:
    """The answers so far: each question's typed lines and parsed values."""

    type: str
    lines: dict[str, list[str]] = field(default_factory=dict)
    values: dict[str, list[Value]] = field(default_factory=dict)
    given: dict[str, Value] = field(default_factory=dict)  # fields from the command line, or that no question covers
    began_ms: int = 0
    kept: bool = True  # the answers are saved in a draft
    unfinished: str = ""  # the question that was being answered
    typed: str = ""  # its last line, while that is not understood yet
    is_for_everybody: bool = False  # the officer has chosen that every agency reads the record
    open_texts: dict[str, list[str]] = field(default_factory=dict)  # by question, lines that the page left open
    has_draft: bool = False  # they were saved or opened, and this program has not deleted that draft since

    def not_understood(self, name: str = "") -> list[str]:
        """Return the lines that were typed for a question, or for any, and that have no value yet."""
        lines = [line for other, texts in self.open_texts.items() if name in ("", other) for line in texts]
        return [*lines, self.typed] if self.typed and name in ("", self.unfinished) else lines

    def close_question(self, name: str) -> None:
        """Note that a question is answered, so that none of its lines is left open."""
        self.unfinished = self.typed = ""
        self.open_texts.pop(name, None)

    def fields(self, questions: Sequence[Question]) -> dict[str, Value]:
        """Return the record's fields: those in `given`, and the answers to these questions."""
        record_fields: dict[str, Value] = copy.deepcopy(self.given)
        for question in questions:
            values = self.values.get(question.name, [])
            if question.name == "place" and values and isinstance(values[0], dict):
                record_fields |= values[0]
            elif values and question.name != "photos":
                put_field(record_fields, question.name, copy.deepcopy(question.join(values)))
        if self.type == "seizure":
            record_fields |= self._typed_words(record_fields)
        for name in filter(record_fields.__contains__, QUALIFIED_TIMES):
            for line in filter(_has_unused_words, self.lines.get(name, ())):
                record_fields[name + AS_WRITTEN] = line
        return store_qualifiers(record_fields)

    def _typed_words(self, record_fields: Mapping[str, Value]) -> dict[str, Value]:
        """Return the "_as_written" fields: what was typed for the region and the items before they became codes."""
        words: dict[str, Value] = {}
        if self.values.get("place") and self.lines.get("place"):
            words["region" + AS_WRITTEN] = self.lines["place"][0]
        item_lines, items = self.lines.get("items", []), self.values.get("items", [])
        if items and len(item_lines) == len(items) and record_fields.get("items") == items:
            words["items" + AS_WRITTEN] = [{"text": line} for line in item_lines]
        return words

    def is_given(self, question: Question) -> bool:
        """Return whether the command line has answered a question."""
        return question.name.partition(".")[0] in self.given or (
            self.type == "seizure" and question.name == "place" and "region" in self.given
        )

    def photos(self) -> list[Path]:
        """Return the files to attach."""
        return [Path(str(path)) for path in self.values.get("photos", [])]


def _has_unused_words(time_text: str) -> bool:
    return bool(read_time(time_text, wall_ms()).unused)


def questions_of(type_name: str, now_ms: int) -> list[Question]:
    """Return the questions for a record type, in the order in which they are asked."""
    if type_name == "seizure":
        return [
            _seizure_time_question(now_ms),
            Question("place", noted("Where?"), partial(place_of, choose=choose), place_text, needed=True),
            Question("vehicles", noted("Plate?"), plate_of, many=True, about="plate"),
            Question("suspects", noted("People? (name and year of birth)"), str, many=True, about="name"),
            Question("items", noted("What, how much?"), parse_item_line, item_line, many=True, needed=True),
            Question("narrative", noted("Description? (where hidden, who found)"), str),
            _derive_question(type_name, type_schema(type_name), "phones", "", now_ms, needed=False),
            Question("photos", noted("Photos?"), photo_of, many=True),
        ]
    schema = type_schema(type_name)
    photos = Question("photos", noted("Photos?"), photo_of, many=True)
    return [*_derive_questions(type_name, schema, "", now_ms, needed=True), photos]


def _seizure_time_question(now_ms: int) -> Question:
    def read(text: str, earlier: str = "") -> Value:
        return time_of(text, now_ms, or_day=True, earlier=earlier)

    title, as_of = noted("When?"), _seizure_time_question
    return Question("seized_at", title, read, value_text, needed=True, correct=read, as_of=as_of)


def first_questions(type_name: str, questions: Sequence[Question]) -> list[Question]:
    """Return the questions that a terminal asks in turn: the type's main and required fields, or its text."""
    by_name = {question.name: question for question in questions}
    needed = [question.name for question in questions if question.needed]
    names = [*_ASKED_FIRST[type_name], *needed] if type_name in _ASKED_FIRST else [*needed, "narrative"]
    return [by_name[name] for name in dict.fromkeys(names) if name in by_name]


def field_questions(type_name: str, name: str, now_ms: int) -> list[Question]:
    """Return the optional questions for one field, even if a terminal never asks it. A map has one for each part."""
    schema = type_schema(type_name)
    if name.endswith(AS_WRITTEN):
        return []
    if name == OWN:
        return [Question(OWN, noted("own fields"), parse_own_line, own_line, many=True)]
    if (field_schema := resolve(schema["properties"][name])).get("properties"):
        return [*_derive_questions(type_name, field_schema, f"{name}.", now_ms, needed=False)]
    return [_derive_question(type_name, schema, name, "", now_ms, needed=False)]


def step_questions(type_name: str, step: str) -> list[Question]:
    """Return the questions for a step on a record of this type, or none if the type has no such step."""
    schema = step_schemas(type_name).get(step)
    return [*_derive_questions(type_name, schema, "", wall_ms(), needed=True)] if schema else []


def _derive_questions(
    type_name: str, schema: Mapping[str, Any], prefix: str, now_ms: int, *, needed: bool
) -> Iterator[Question]:
    """Yield a question for each field, nested ones too, the required ones first. `prefix` is the path of `schema`."""
    required = schema.get("required", ())
    for name in sorted(schema["properties"], key=lambda name: name not in required):
        field_schema = resolve(schema["properties"][name])
        if name in _NEVER_ASKED or name.endswith(AS_WRITTEN):
            continue
        if field_schema.get("properties"):
            yield from _derive_questions(
                type_name, field_schema, f"{prefix}{name}.", now_ms, needed=needed and name in required
            )
        else:
            yield _derive_question(type_name, schema, name, prefix, now_ms, needed=needed and name in required)


def _derive_question(
    type_name: str, schema: Mapping[str, Any], name: str, prefix: str, now_ms: int, *, needed: bool
) -> Question:
    """Build the question for the field `name` of an object's schema.

    `prefix` is the object's path, such as "window.".
    """
    field_schema = resolve(schema["properties"][name])
    many = field_schema.get("type") == "array"
    answer_schema: Mapping[str, Any] = field_schema.get("items", {}) if many else schema["properties"][name]
    kind = str(answer_schema.get("$ref", "")).rpartition("/")[2]
    about = _ABOUT_KINDS.get(declared_kind(field_schema), "")

    codes: Sequence[str] = resolve(answer_schema).get("enum", ())

    def read(text: str, earlier: str = "") -> Value:
        if name in MASS_FIELDS:
            return parse_grams(text)
        if name in ("latitude", "longitude") and text.count(".") > 1 and (point := read_coordinates(text)):
            return point[name == "longitude"]  # a whole position was pasted
        fitted = fit(
            schema,
            {name: [text] if many else text},
            now_ms,
            within=prefix.rstrip("."),
            earlier={name: split_tag(earlier)[0]},
        )
        value = fitted[name]
        value = value[0] if many and isinstance(value, list) and value else value
        if codes and value not in codes:
            return _parse_code(name, codes, text)
        if name in DAY_ONLY_FIELDS and name + AS_WRITTEN in fitted:
            return tagged(day_if_midnight(str(value)), split_tag(fitted[name + AS_WRITTEN])[1])
        return (
            value
            if re.search(resolve(answer_schema).get("pattern", ""), str(value))
            else _parse_unfitted(kind, text, value)
        )

    is_time = kind in ("time", "date")
    return Question(
        prefix + name,
        question_for(type_name, prefix + name),
        read,
        str if codes else partial(_format_value, kind),
        many=many,
        about=about,
        needed=needed,
        allowed=" ".join(codes),
        example=example_of(kind),
        correct=read if is_time else None,
        as_of=partial(_derive_question, type_name, schema, name, prefix, needed=needed) if is_time else None,
    )


def _parse_code(name: str, codes: Sequence[str], text: str) -> str:
    """Return the code meant by its number in the menu, a Cyrillic lookalike of it, or the reader's word for it."""
    if text.isdecimal() and 1 <= int(text[:9]) <= len(codes):
        return codes[int(text) - 1]
    if (letter := text.translate(LOOKALIKES).upper()) in codes:
        return letter
    stem = fold(text)[: max(4, len(fold(text)) - 1)]  # «срочно» is «срочный»
    for describe in (code_label, code_explained) if len(text) > 2 and stem else ():
        matches = [
            code for code in codes if any(fold(part).startswith(stem) for part in describe(name, code).split(" – "))
        ]
        if len(matches) == 1:
            return matches[0]
    raise UsageError(
        "{text} is not one of the choices; type a number from 1 to {count}", text=repr(text), count=len(codes)
    )


def _parse_unfitted(kind: str, text: str, fitted: Value) -> Value:
    """Parse a text that does not match its field's pattern. Raises UsageError in simpler words than the schema's.

    For kinds of value without such a parser, return `fitted` and leave the complaint to the schema.
    """
    if kind == "plate":
        return plate_of(text)
    if kind == "country":
        raise UsageError("{text} is not a known country; type the country's name", text=repr(text))
    if kind == "phone":
        raise UsageError("{text} is not a phone number; an example is 90 123 45 67", text=repr(text))
    return fitted


def _format_value(kind: str, value: Value) -> str:
    """Return a value of this kind as a person would type it."""
    if isinstance(value, dict):
        return str(next(iter(value.values()), ""))
    if kind == "amount":
        return amount_text(str(value))
    return code_label(kind, value) if kind in ("region", "time") else str(value)


def photo_of(text: str) -> Value:
    """Return the absolute path of a file to attach. Raises UsageError if there is no such file."""
    path = Path(text.strip("'\"").replace("\\ ", " "))  # as a file manager drops it into a terminal
    with suppress(RuntimeError):  # the name begins with "~", but no such account exists
        path = path.expanduser()
    if not is_file(path):
        raise UsageError("there is no file {path}", path=path)
    return str(path.resolve())


def summarize_answers(answers: Answers, questions: Sequence[Question]) -> str:
    """Return the answers as one paragraph."""
    parts = []
    for question in questions:
        values = answers.values.get(question.name, [])
        if question.name == "photos":
            if values:
                file_names = ", ".join(path.name for path in answers.photos())
                parts.append(_("files: {names}").format(names=file_names))
        elif values:
            parts.append(", ".join(map(question.describe, values)))
    return "; ".join(parts)
