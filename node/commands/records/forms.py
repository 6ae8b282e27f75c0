"""The questions for each record type: written out for a seizure, derived from the schema for the rest."""

import copy
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any, Final

from keys.errors import UsageError
from node.clock import wall_ms
from node.commands.records.fields import put_field
from node.commands.records.fit_to_type import AS_WRITTEN, fit
from node.commands.records.parse_words import checked_item, place_of, place_text, plate_of, time_of
from node.i18n import _, noted
from node.session.prompt import choose
from node.values import item_told, value_text
from protocol.codec import Value
from protocol.schema import resolve, step_schemas, type_schema

_NEVER_ASKED: Final = frozenset({
    "handling", "links", "tags", "import_id", "import_file", "position", "counting_agency", "participating_agencies",
})  # fmt: skip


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
            Question("photos", noted("Photos?"), photo_of, many=True),
        ]  # fmt: skip
    schema = type_schema(type_name)
    photos = Question("photos", noted("Photos?"), photo_of, many=True)
    return [*_from_schema(schema, "", now_ms, needed=True), photos]


def step_questions(type_name: str, step: str) -> list[Question]:
    """The questions for a step on a record of a type; none where the type has no such step."""
    schema = step_schemas(type_name).get(step)
    return [*_from_schema(schema, "", wall_ms(), needed=True)] if schema else []


def _from_schema(schema: Mapping[str, Any], prefix: str, now_ms: int, *, needed: bool) -> Iterator[Question]:
    """A question for each field, nested ones too, the required ones first."""
    required = schema.get("required", ())
    for name in sorted(schema["properties"], key=lambda name: name not in required):
        full = resolve(schema["properties"][name])
        if name in _NEVER_ASKED or name.endswith(AS_WRITTEN):
            continue
        if full.get("properties"):
            yield from _from_schema(full, f"{prefix}{name}.", now_ms, needed=needed and name in required)
        else:
            yield _question(schema, name, prefix, now_ms, needed=needed and name in required)


def _question(schema: Mapping[str, Any], name: str, prefix: str, now_ms: int, *, needed: bool) -> Question:
    full = resolve(schema["properties"][name])
    many = full.get("type") == "array"
    one: Mapping[str, Any] = full.get("items", {}) if many else schema["properties"][name]
    kind = str(one.get("$ref", "")).rpartition("/")[2]
    about = kind if kind in ("plate", "phone") else "name" if name in ("names", "suspects", "persons") else ""

    def read(text: str) -> Value:
        found = fit(schema, {name: [text] if many else text}, now_ms, within=prefix.rstrip("."))[name]
        return found[0] if many and isinstance(found, list) and found else found

    title = _(str(full.get("description", name)))
    allowed = " ".join(resolve(one).get("enum", ()))
    return Question(
        prefix + name, f"{title[:1].upper()}{title[1:]}?", read, _shown, many=many, about=about, needed=needed,
        allowed=allowed,
    )  # fmt: skip


def _shown(value: Value) -> str:
    return str(next(iter(value.values()), "")) if isinstance(value, dict) else str(value)


def photo_of(text: str) -> Value:
    """The whole path of a file to attach. Raises UsageError where there is none."""
    path = Path(text.strip("'\"").replace("\\ ", " "))  # as a file manager drops it into a terminal
    with suppress(RuntimeError):  # a name that begins with "~", and is nobody's
        path = path.expanduser()
    if not path.is_file():
        raise UsageError(_("there is no file {path}").format(path=path))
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
            show = item_told if question.name == "items" else question.show
            parts.append(", ".join(show(value) for value in values))
    return "; ".join(parts)
