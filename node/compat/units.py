"""Reads a unit as the released `node.commands.said` did, which knew no factor such as «тыс.»."""

from node.app.core.interaction import Choose
from node.app.forms.parse_values import unit_in_field


def unit_written(text: str, form: str, choose: Choose) -> str | None:
    """Return the code of the unit that a word means, or None. A unit with a factor has no code."""
    unit = unit_in_field(text, form, choose)
    return unit.code if unit is not None and unit.factor == 1 else None
