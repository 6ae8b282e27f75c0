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
from ledger.records.lookalikes import LOOKALIKES
from ledger.search.language.folding import fold
from node.app.core.interaction import choose
from node.app.forms.amounts import amount_written
from node.app.forms.fields import put_field
from node.app.forms.normalize import AS_WRITTEN, fit
from node.app.forms.parse_values import checked_item, place_of, place_text, plate_of, time_of
from node.app.forms.prompts import code_explained, example_of, question_for
from node.system.clock import wall_ms
from node.text.i18n import _, noted
from node.text.labels import amount_text, code_label, item_told, value_text
from protocol.codec import Value
from protocol.schema import resolve, step_schemas, type_schema

_NEVER_ASKED: Final = frozenset(
    {
        "handling",
        "links",
        "tags",
        "import_id",
        "import_file",
        "position",
        "counting_agency",
        "participating_agencies",
        "counts",
    }
)
_FIRST: Final = {  # what is asked at once, in this order, before the other required fields; the rest is offered
    "intel": ("narrative", "source_grade", "info_grade"),
    "evidence": ("record", "object", "exhibit_no", "seal_no", "net_mass_g", "place"),
    "person": ("names", "date_of_birth", "phones", "vehicles", "narrative"),
    "alert": ("to", "instruction", "targets"),
    "rfi": ("to", "question"),
    "seizure": ("seized_at", "place", "vehicles", "suspects", "items", "narrative", "photos"),
}
MAY_BE_A_DAY: Final = ("seized_at", "activity_at", "at")  # it gets its hour when the record is filled


@dataclass(frozen=True, slots=True)
class Question:
    """One question. name: its field; "place" covers both region and place."""

    name: str
    title: str
    read: Callable[[str], Value]
    show: Callable[[Value], str] = str
    many: bool = False  # one a line
    about: str = ""  # plate, phone or name: earlier records of it are shown at once
    needed: bool = False
    allowed: str = ""  # the words to choose from, if there are such
    example: str = ""

    def understood(self, value: Value) -> str:
        """An answer in the reader's words."""
        if self.name == "net_mass_g":
            return amount_text(str(value), "g")
        if self.name == "photos":
            return Path(str(value)).name
        return code_explained(self.name, str(value)) if self.allowed else self.show(value)


@dataclass(slots=True)
class Answers:
    """The answers so far: each question's typed lines and parsed values."""

    type: str
    lines: dict[str, list[str]] = field(default_factory=dict)
    values: dict[str, list[Value]] = field(default_factory=dict)
    given: dict[str, Value] = field(default_factory=dict)  # on the command line, or there before
    began_ms: int = 0
    kept: bool = True  # in a draft
    unfinished: str = ""  # the question of which there may be more lines
    typed: str = ""  # its last line, while that is not understood yet
    is_for_everybody: bool = False  # the officer has chosen that every agency reads the record

    def fields(self, questions: Sequence[Question]) -> dict[str, Value]:
        """The record's fields."""
        found: dict[str, Value] = copy.deepcopy(self.given)
        for question in questions:
            values = self.values.get(question.name, [])
            if question.name == "place" and values and isinstance(values[0], dict):
                found |= values[0]
            elif values and question.name != "photos":
                put_field(found, question.name, list(values) if question.many else values[0])
        if self.type == "seizure":
            found |= self._words(found)
        return found

    def _words(self, found: Mapping[str, Value]) -> dict[str, Value]:
        """The words that were typed for the region and the items, before they became codes."""
        words: dict[str, Value] = {}
        if self.values.get("place") and self.lines.get("place"):
            words["region" + AS_WRITTEN] = self.lines["place"][0]
        typed, items = self.lines.get("items", []), self.values.get("items", [])
        if items and len(typed) == len(items) and found.get("items") == items:
            words["items" + AS_WRITTEN] = [{"text": line} for line in typed]
        return words

    def is_given(self, question: Question) -> bool:
        """Whether the command line has answered a question."""
        return question.name.partition(".")[0] in self.given or (
            self.type == "seizure" and question.name == "place" and "region" in self.given
        )

    def photos(self) -> list[Path]:
        """Files to attach."""
        return [Path(str(path)) for path in self.values.get("photos", [])]


def questions_of(type_name: str, now_ms: int) -> list[Question]:
    """The questions for a type, in the order in which they are asked."""
    if type_name == "seizure":
        items: Callable[[str], Value] = partial(checked_item, choose=choose)
        when = partial(time_of, now_ms=now_ms, or_day=True)
        return [
            Question("seized_at", noted("When?"), when, value_text, needed=True),
            Question("place", noted("Where?"), partial(place_of, choose=choose), place_text, needed=True),
            Question("vehicles", noted("Plate?"), plate_of, many=True, about="plate"),
            Question("suspects", noted("People?"), str, many=True, about="name"),
            Question("items", noted("What, how much?"), items, item_told, many=True, needed=True),
            Question("narrative", noted("Circumstances? (where hidden, who found)"), str),
            _question(type_name, type_schema(type_name), "phones", "", now_ms, needed=False),
            Question("photos", noted("Photos?"), photo_of, many=True),
        ]
    schema = type_schema(type_name)
    photos = Question("photos", noted("Photos?"), photo_of, many=True)
    return [*_from_schema(type_name, schema, "", now_ms, needed=True), photos]


def asked_first(type_name: str, questions: Sequence[Question]) -> list[Question]:
    """The questions that a terminal asks one after the other: what the type requires, and its text."""
    by_name = {question.name: question for question in questions}
    needed = [question.name for question in questions if question.needed]
    names = [*_FIRST[type_name], *needed] if type_name in _FIRST else [*needed, "narrative"]
    return [by_name[name] for name in dict.fromkeys(names) if name in by_name]


def step_questions(type_name: str, step: str) -> list[Question]:
    """The questions for a step on a record of a type; none where the type has no such step."""
    schema = step_schemas(type_name).get(step)
    return [*_from_schema(type_name, schema, "", wall_ms(), needed=True)] if schema else []


def _from_schema(
    type_name: str, schema: Mapping[str, Any], prefix: str, now_ms: int, *, needed: bool
) -> Iterator[Question]:
    """A question for each field, nested ones too, the required ones first."""
    required = schema.get("required", ())
    for name in sorted(schema["properties"], key=lambda name: name not in required):
        full = resolve(schema["properties"][name])
        if name in _NEVER_ASKED or name.endswith(AS_WRITTEN):
            continue
        if full.get("properties"):
            yield from _from_schema(type_name, full, f"{prefix}{name}.", now_ms, needed=needed and name in required)
        else:
            yield _question(type_name, schema, name, prefix, now_ms, needed=needed and name in required)


def _question(
    type_name: str, schema: Mapping[str, Any], name: str, prefix: str, now_ms: int, *, needed: bool
) -> Question:
    full = resolve(schema["properties"][name])
    many = full.get("type") == "array"
    one: Mapping[str, Any] = full.get("items", {}) if many else schema["properties"][name]
    kind = str(one.get("$ref", "")).rpartition("/")[2]
    about = kind if kind in ("plate", "phone") else "name" if name in ("names", "suspects", "persons") else ""

    codes: Sequence[str] = resolve(one).get("enum", ())

    def read(text: str) -> Value:
        if name == "net_mass_g":
            return grams_of(text)
        fitted = fit(schema, {name: [text] if many else text}, now_ms, within=prefix.rstrip("."))
        found = fitted[name]
        found = found[0] if many and isinstance(found, list) and found else found
        if codes and found not in codes:
            return _code_of(name, codes, text)
        if name in MAY_BE_A_DAY and name + AS_WRITTEN in fitted:
            return str(found)[:10]
        return found if re.search(resolve(one).get("pattern", ""), str(found)) else _otherwise(kind, text, found)

    return Question(
        prefix + name,
        question_for(type_name, prefix + name),
        read,
        str if codes else partial(_shown, kind),
        many=many,
        about=about,
        needed=needed,
        allowed=" ".join(codes),
        example=example_of(kind),
    )


def _code_of(name: str, codes: Sequence[str], text: str) -> str:
    """The code that is meant by its number in the menu, a Cyrillic letter like it, or the reader's word for it."""
    if text.isdecimal() and 1 <= int(text[:9]) <= len(codes):
        return codes[int(text) - 1]
    if (letter := text.translate(LOOKALIKES).upper()) in codes:
        return letter
    stem = fold(text)[: max(4, len(fold(text)) - 1)]  # «срочно» is «срочный»
    for words in (code_label, code_explained) if len(text) > 2 and stem else ():
        found = [code for code in codes if any(fold(part).startswith(stem) for part in words(name, code).split(" – "))]
        if len(found) == 1:
            return found[0]
    raise UsageError("{text} is none of these; type a number from 1 to {count}", text=repr(text), count=len(codes))


def _otherwise(kind: str, text: str, fitted: Value) -> Value:
    """What else a text may mean that does not fit its field. Raises UsageError in plainer words than the schema's."""
    if kind == "region":
        return place_of(text, choose)["region"]
    if kind == "plate":
        return plate_of(text)
    if kind == "country":
        raise UsageError("{text} is no country that is known here; type its name", text=repr(text))
    if kind == "phone":
        raise UsageError("{text} is no phone number; one looks like 90 123 45 67", text=repr(text))
    return fitted


def grams_of(text: str) -> str:
    """The grams of a mass as it is typed; "2.410" is asked about like "2,410". Raises UsageError."""
    found = amount_written(text.strip(), "g", choose)
    if found is None:
        raise UsageError("{text} is no mass; write 2410.5 or 2 kg 410 g", text=repr(text))
    return found[0]


def _shown(kind: str, value: Value) -> str:
    if isinstance(value, dict):
        return str(next(iter(value.values()), ""))
    if kind == "amount":
        return amount_text(str(value))
    return code_label(kind, value) if kind in ("region", "time") else str(value)


def photo_of(text: str) -> Value:
    """The whole path of a file to attach. Raises UsageError where there is none."""
    path = Path(text.strip("'\"").replace("\\ ", " "))  # as a file manager drops it into a terminal
    with suppress(RuntimeError):  # a name that begins with "~", and is nobody's
        path = path.expanduser()
    if not path.is_file():
        raise UsageError("there is no file {path}", path=path)
    return str(path.resolve())


def told(answers: Answers, questions: Sequence[Question]) -> str:
    """The answers in a paragraph."""
    parts = []
    for question in questions:
        values = answers.values.get(question.name, [])
        if question.name == "photos":
            parts += (
                [_("files: {names}").format(names=", ".join(path.name for path in answers.photos()))] if values else []
            )
        elif values:
            parts.append(", ".join(map(question.show, values)))
    return "; ".join(parts)
