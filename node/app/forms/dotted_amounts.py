"""Asks whether the point in an amount such as "1.250" marks decimals or thousands. A number has only one reading."""

from collections.abc import Mapping
from functools import partial
from typing import Any, Final

from keys.patterns import LazyPattern
from node.app.core.interaction import QuestionKind, choose_reading
from node.app.core.session import Session
from node.app.forms.amounts import number_written

_DOTTED: Final = LazyPattern(r"\s*(\d+\.\d{3})\s*")
_DEPTH_MAX: Final = 8  # anything deeper is refused later


class JsonNumber(str):
    """The digits of a number in a JSON file. `settle_fields` turns it into a plain text."""

    __slots__ = ()


def settle_amount(session: Session, name: str, text: str, unit: object = "") -> str:
    """Return the text of a field, or of an item's amount in `unit`, with one reading. Raises RiskError."""
    if not (name.endswith(("_g", "amount")) and (dotted := _DOTTED.fullmatch(text))):
        return text
    ask = partial(choose_reading, session, QuestionKind.READING if unit in ("kg", "l") else QuestionKind.AMOUNT)
    return number_written(dotted[1], "g" if name.endswith("_g") else "", ask) or text


def settle_fields(session: Session, fields: Any, depth: int = 0) -> Any:
    """Do `settle_amount` for a program's fields. An item with a `mass_g` comes from the ledger, and is settled."""
    if isinstance(fields, list | tuple) and depth < _DEPTH_MAX:
        return [settle_fields(session, element, depth + 1) for element in fields]
    if not isinstance(fields, Mapping) or depth >= _DEPTH_MAX:
        return str(fields) if isinstance(fields, JsonNumber) else fields
    return {
        name: settle_amount(session, str(name), value, fields.get("unit"))
        if type(value) is str and "mass_g" not in fields and depth in (0, 2)
        else settle_fields(session, value, depth + 1)
        for name, value in fields.items()
    }
