"""Reads a list of wanted people or vehicles as alerts. A map gives its columns to the `WANTED_FIELDS`."""

from collections.abc import Sequence
from typing import Final

from keys.errors import UsageError
from ledger.records.field_values import names
from ledger.records.wanted_rows import LIST_TAG
from node.app.tables.column_maps import FieldSource
from protocol.codec import Value

WANTED_PERSON: Final = "wanted.person"
WANTED_DOCUMENT: Final = "wanted.document"
WANTED_DETAILS: Final = "wanted.details"  # no target: it is added to the instruction
WANTED_FIELDS: Final = (WANTED_PERSON, "wanted.plate", "wanted.vin", "wanted.phone", WANTED_DOCUMENT, WANTED_DETAILS)


def is_wanted_list(sources: Sequence[FieldSource]) -> bool:
    return any(source.field in WANTED_FIELDS for source in sources)


def as_alert(row: dict[str, Value]) -> dict[str, Value]:
    """Return the fields of the alert that a row of a wanted list becomes. Raises UsageError if it wants nothing."""
    alert = dict(row)
    wanted = alert.pop("wanted", {})
    cells = {name: str(text) for name, text in wanted.items()} if isinstance(wanted, dict) else {}
    details = cells.pop("details", "")
    if not cells:
        raise UsageError("the row names no person, plate, phone or document")
    if details and "instruction" in alert:
        alert["instruction"] = f"{alert['instruction']}\n{details}"
    alert["targets"] = [*names(alert.get("targets")), *cells.values()]
    alert["tags"] = [*names(alert.get("tags")), LIST_TAG]
    return {"kind": "alert", "status": "actual", "precedence": "routine", **alert}
