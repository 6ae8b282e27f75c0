"""Checks that the addressed units exist: a record for a mistyped unit would reach nobody."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from difflib import get_close_matches
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import names
from node.api.calls.members import UnitsRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.forms.unit_match import means_every_unit
from node.client import Node
from protocol.codec import Value
lazy from node.app.forms.unit_lookup import UnitNames

ADDRESSED: Final = frozenset({"alert", "rfi", "sop"})  # types that are for the units in their field `to`


def check_units(node: Node, fields: Mapping[str, Value]) -> None:
    """Raise UsageError if a unit in `to` does not exist, so that nobody goes on to type a text for it."""
    for error in unknown_unit_errors(list_units(node), names(fields.get("to"))):
        raise error


def list_units(node: Node) -> list[str]:
    return [row["unit"] for row in send(node, UnitsRequest())]


def unknown_unit_errors(existing_units: Sequence[str], units: Iterable[str]) -> Iterator[UsageError]:
    """Yield an error, with the nearest names, for each of the `units` that does not exist."""
    for unit in units:
        if unit not in existing_units:
            nearest = get_close_matches(unit, existing_units, 3, 0.4) or existing_units
            yield UsageError(
                "there is no unit {unit}; the nearest are: {names}", unit=repr(unit), names=", ".join(nearest) or "-"
            )


def expand_every_unit(session: Session, type_name: str, fields: Mapping[str, Value]) -> Mapping[str, Value]:
    """Return the fields with the units in place of an addressee such as "all" or «всем»."""
    typed_names = [name.strip() for text in names(fields.get("to")) for name in text.split(",") if name.strip()]
    if type_name not in ADDRESSED or not any(map(means_every_unit, typed_names)):
        return fields
    with session.node() as node:
        unit_names = UnitNames(node, session.officer.unit)
    units: list[str] = []
    for name in typed_names:
        meant_units = unit_names.match_exactly(name) if means_every_unit(name) else None
        units += meant_units or [name]
    return {**fields, "to": [*dict.fromkeys(units)]}
