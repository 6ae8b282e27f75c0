"""Checks that the addressed units exist: a record for a mistyped unit would reach nobody."""

from collections.abc import Mapping
from difflib import get_close_matches
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import names
from node.api.calls.members import UnitsRequest
from node.api.request import send
from node.app.core.interaction import notify
from node.client import Node
from node.text.notices import notice_of
from protocol.codec import Value

ADDRESSED: Final = frozenset({"alert", "rfi", "sop"})  # types that are for the units in their field `to`


def check_units(node: Node, fields: Mapping[str, Value], *, refuse: bool = True) -> None:
    """Raise UsageError, with the nearest names, if a unit in `to` does not exist. Without `refuse`, only warn."""
    existing_units = [row["unit"] for row in send(node, UnitsRequest())]
    for unit in names(fields.get("to")):
        if unit not in existing_units:
            nearest = get_close_matches(unit, existing_units, 3, 0.4) or existing_units
            error = UsageError(
                "there is no unit {unit}; the nearest are: {names}", unit=repr(unit), names=", ".join(nearest) or "-"
            )
            if refuse:
                raise error
            notify(notice_of(error))
