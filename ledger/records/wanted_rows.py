"""Says which alerts are the rows of an imported wanted list. An addressee is told of such a list, not of each row."""

from collections.abc import Mapping
from typing import Final

from ledger.records.field_values import names
from ledger.records.imported import given_name
from protocol.codec import Value

LIST_TAG: Final = "wanted-list"


def find_list_name(alert: Mapping[str, Value]) -> str:
    """Return the source or file of the list that an alert is a row of, or "". An urgent row stands by itself."""
    is_routine = alert.get("kind") == "alert" and alert.get("precedence", "routine") == "routine"
    if not is_routine or LIST_TAG not in names(alert.get("tags")):
        return ""
    return given_name(alert) or str(alert.get("import_file") or "")
