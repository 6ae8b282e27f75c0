"""The people, vehicles, phones and places that a record's fields name, in the terms of link analysis."""

from collections.abc import Iterator, Mapping
from typing import Final

_LINKED: Final = {  # field -> (what it names, how that is tied to the record)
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
    """(field, kind of entity, its tie to the record, its name) for each."""
    for field, (kind, tie) in _LINKED.items():
        value = fields.get(field)
        for item in value if isinstance(value, list) else [value]:
            name = item.get("name") if isinstance(item, dict) else item
            if isinstance(name, str) and name:
                yield field, kind, tie, name


def people_in(fields: Mapping[str, object]) -> list[str]:
    """The persons, and then the phones."""
    found = [(kind, name) for _field, kind, _tie, name in entities_in(fields)]
    return [*dict.fromkeys(name for wanted in ("Person", "Phone") for kind, name in found if kind == wanted)]
