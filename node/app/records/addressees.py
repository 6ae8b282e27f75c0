"""Checks that the addressed units exist: a record for a mistyped unit would reach nobody."""

from collections.abc import Mapping
from difflib import get_close_matches
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import names
from node.app.reading.reader import answer_rows
from node.cli.terminal.output import note
from node.client import Node
from node.text.i18n import _
from protocol.codec import Value

ADDRESSED: Final = frozenset({"alert", "rfi", "sop"})  # types that are for the units in their field `to`


def check_units(node: Node, fields: Mapping[str, Value], *, refuse: bool = True) -> None:
    """Raise UsageError, with the nearest names, if a unit in `to` does not exist. refuse False: only warn."""
    known = [str(row["unit"]) for row in answer_rows(node.ask("units"))]
    for unit in names(fields.get("to")):
        if unit not in known:
            near = get_close_matches(unit, known, 3, 0.4) or known
            message = _("there is no unit {unit}; the nearest are: {names}")
            text = message.format(unit=repr(unit), names=", ".join(near) or "-")
            if refuse:
                raise UsageError(text)
            note(text)
