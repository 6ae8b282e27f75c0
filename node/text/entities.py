"""The people, vehicles, phones and places that a record's fields name, in the terms of link analysis."""

from collections.abc import Iterator, Mapping
from typing import Final

_ENTITY_FIELDS: Final = {  # field -> (kind of entity, its relation to the record)
    "suspects": ("Person", "suspect"),
    "names": ("Person", "name"),
    "owner": ("Person", "owner"),
    "vehicles": ("Vehicle", "vehicle"),
    "plate": ("Vehicle", "plate"),
    "phones": ("Phone", "phone"),
    "msisdn": ("Phone", "number"),
    "place": ("Location", "place"),
    "region": ("Location", "region"),
    "persons": ("Person", "person"),
    "aliases": ("Person", "alias"),
    "holder": ("Person", "holder"),
}


def entities_in(fields: Mapping[str, object]) -> Iterator[tuple[str, str, str, str]]:
    """Yield (field, kind of entity, its relation to the record, its name) for each entity that the fields name."""
    for field, (kind, tie) in _ENTITY_FIELDS.items():
        content = fields.get(field)
        for element in content if isinstance(content, list) else [content]:
            name = element.get("name") if isinstance(element, dict) else element
            if isinstance(name, str) and name:
                yield field, kind, tie, name


def people_in(fields: Mapping[str, object]) -> list[str]:
    """Return the persons and then the phones that the fields name, each once."""
    entities = [(kind, name) for _field, kind, _tie, name in entities_in(fields)]
    return [
        *dict.fromkeys(name for wanted_kind in ("Person", "Phone") for kind, name in entities if kind == wanted_kind)
    ]
