"""Says what each field of a record or step holds, as its schema declares (SPEC.md 9.2).

Whoever needs the fields that name a person, a plate or a unit asks here, and keeps no list of its own.

A field declares `holds` itself, or through the definition that it refers to. A list holds what its elements hold, and
an object without `holds` is judged by its parts. Three more keywords declare the differences that are meant:

| keyword            | meaning                                                                              |
|--------------------|--------------------------------------------------------------------------------------|
| `tie`              | how the person or thing relates to the record on a chart, if not by the field's name |
| `matched: true`    | a desk compares its values with those of other agencies (SPEC.md 20.3)               |
| `looked_up: false` | its values are not looked up before the record is signed                             |

A type's `never_matched` names the values, such as the role of a witness, that keep a whole record from the desks.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache, lru_cache
from typing import Final, Literal, NamedTuple

from protocol.own_fields import OWN
from protocol.schema import Schema, resolve, step_schemas, type_names, type_schema

type FieldKind = Literal[
    "person",  # somebody whom the record is about; each element of a list is another person
    "own_name",  # a name of the one person whom the record describes
    "plate",
    "phone",
    "target",  # a plate, a phone or a person, typed freely: "white Nexia 01A777BC"
    "number",  # of a paper, a chassis or a device
    "place",  # in words
    "region",
    "country",
    "position",
    "agency",
    "unit",  # that is only mentioned
    "acting_unit",  # that must act on the record, and so must be able to read it
    "unit_or_officer",
    "officer",  # somebody of the agencies' own staff, who is never compared with wanted persons
    "prose",
    "label",  # a few words or a code that name no person, such as a make or a seal's number
    "file_name",
    "choice",
    "quantity",
    "time",
    "date",
    "record",
    "fields",  # of the record that a step corrects
    "filled",  # by the program, and not by the officer
]
_KINDS_OF_JSON_TYPES: Final = {"boolean": "choice", "integer": "quantity"}
COUNTRY_FIELDS: Final = ("country", "citizenship", "producing_country", "departure_country", "destination_country")


@dataclass(frozen=True, slots=True)
class FieldMeaning:
    """What a schema declares about one field."""

    path: str  # such as "owner", "window.from" or "items.substance"
    kind: FieldKind
    is_list: bool
    tie: str
    is_matched: bool
    is_looked_up: bool

    @property
    def name(self) -> str:
        """The last part of the path."""
        return self.path.rpartition(".")[2]


class FieldText(NamedTuple):
    """One value of a field, or one element of a list."""

    field: FieldMeaning
    text: str


@lru_cache(maxsize=512)  # a peer's records may name any number of unknown types
def field_meanings(type_name: str, step: str = "") -> Mapping[str, FieldMeaning]:
    """Return the fields of a type, or of one of its steps, by path. An unknown type or step has none."""
    if step:
        schema = step_schemas(type_name).get(step, {})
    else:
        schema = type_schema(type_name) if type_name in type_names() else {}
    return {field.path: field for field in _read_fields(schema, "")}


def kind_of(type_name: str, path: str, step: str = "") -> FieldKind | None:
    """Return what a field holds, or None if it is unknown. The path may lead into a field, as "names[0].name" does."""
    meanings = field_meanings(type_name, step)
    parts = [part.partition("[")[0] for part in path.split(".")]
    for size in range(1, len(parts) + 1):
        if field := meanings.get(".".join(parts[:size])):
            return field.kind
    return None


def declared_kind(schema: Schema) -> FieldKind | None:
    """Return what the field with this schema holds. An object whose parts differ has no kind of its own."""
    resolved = resolve(schema)
    kind: FieldKind | None = resolved.get("holds", _KINDS_OF_JSON_TYPES.get(resolved.get("type", "")))
    if kind is not None:
        return kind
    if "enum" in resolved:
        return "choice"
    return declared_kind(resolved["items"]) if "items" in resolved else None


@cache
def fields_holding(*kinds: FieldKind) -> Mapping[str, FieldMeaning]:
    """Return, by name, the fields that hold one of `kinds` in any type or step, in the order of `kinds`.

    A reader uses the name alone, and so understands the `vehicles` of a type that only a newer peer knows. For the
    kinds that name somebody or something, a test makes sure that a name means the same in every type.
    """
    return {field.name: field for kind in kinds for field in _list_all_fields() if field.kind == kind}


def texts_holding(fields: Mapping[str, object], *kinds: FieldKind) -> Iterator[FieldText]:
    """Yield the texts in those of a record's fields that hold one of `kinds`, in the order of `kinds`."""
    for name, field in fields_holding(*kinds).items():
        if name in fields:
            value = fields[name]
            elements = [*value.values()] if name == OWN and isinstance(value, dict) else value
            yield from (FieldText(field, text) for text in list_field_texts(elements))


def list_field_texts(field_value: object) -> list[str]:
    """Return the texts in a field's value, which may be a list. A map stands for its "name", as in a person's names."""
    elements = field_value if isinstance(field_value, list) else [field_value]
    candidates = (element.get("name") if isinstance(element, dict) else element for element in elements)
    return [text for text in candidates if isinstance(text, str) and text]


def is_never_matched(type_name: str, fields: Mapping[str, object]) -> bool:
    """Return whether a record is one of those that its type keeps from the desks, such as a witness."""
    excluded = type_schema(type_name).get("never_matched", {}) if type_name in type_names() else {}
    return any(fields.get(name) in values for name, values in excluded.items())


@cache
def _list_all_fields() -> list[FieldMeaning]:
    """Return the fields of every type, and then those of every step."""
    steps = {id(schema): (name, step) for name in type_names() for step, schema in step_schemas(name).items()}
    owners = [*((name, "") for name in type_names()), *steps.values()]
    return [field for name, step in owners for field in field_meanings(name, step).values()]


def _read_fields(schema: Schema, prefix: str) -> Iterator[FieldMeaning]:
    for name, field_schema in schema.get("properties", {}).items():
        resolved, kind = resolve(field_schema), declared_kind(field_schema)
        element = resolve(resolved.get("items", resolved))
        if kind is None:
            assert "properties" in element, f'the schema does not say what the field {prefix}{name} "holds"'
            yield from _read_fields(element, f"{prefix}{name}.")
            continue
        yield FieldMeaning(
            path=prefix + name,
            kind=kind,
            is_list="items" in resolved,
            tie=resolved.get("tie", name),
            is_matched=resolved.get("matched", False),
            is_looked_up=resolved.get("looked_up", True),
        )
