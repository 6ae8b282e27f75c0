"""The people, vehicles, phones and places that a record's fields name, in the terms of link analysis."""

from collections.abc import Iterator, Mapping
from typing import Final

from protocol.field_meanings import FieldKind, texts_holding

_ENTITY_KINDS: Final[Mapping[FieldKind, str]] = {
    "own_name": "Person",
    "person": "Person",
    "plate": "Vehicle",
    "phone": "Phone",
    "place": "Location",
    "region": "Location",
}


def entities_in(fields: Mapping[str, object]) -> Iterator[tuple[str, str, str, str]]:
    """Yield (field, kind of entity, its relation to the record, its name) for each entity that the fields name."""
    for field, name in texts_holding(fields, *_ENTITY_KINDS):
        yield field.name, _ENTITY_KINDS[field.kind], field.tie, name


def people_in(fields: Mapping[str, object]) -> list[str]:
    """Return the persons and then the phones that the fields name, each once."""
    entities = [(kind, name) for _field, kind, _tie, name in entities_in(fields)]
    return [
        *dict.fromkeys(name for wanted_kind in ("Person", "Phone") for kind, name in entities if kind == wanted_kind)
    ]
