"""Reads from the row of an alert what it puts on the wanted list (`ledger/search/wanted_list.py`)."""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING

from ledger.records.field_values import names
from ledger.search.wanted_list import WantedAlert, WantedList
from node.api.row_state import is_in_force, list_foreign_earlier
from protocol.field_meanings import field_meanings

if TYPE_CHECKING:
    from node.api.calls.search import SearchMatch
    from node.api.calls.states import StateRow

type AlertState = StateRow | SearchMatch


def build_wanted_list(alerts: Iterable[AlertState], *, with_ended: bool = False) -> WantedList:
    """Return the list of those rows that are on it, or `with_ended` ever were."""
    return WantedList(read_wanted_alert(alert) for alert in alerts if is_on_wanted_list(alert, with_ended=with_ended))


def is_on_wanted_list(row: AlertState, *, with_ended: bool = False) -> bool:
    """Return whether a row is of a readable alert in force that can want anything."""
    is_readable = row["status"] == "ok" and not row.get("masked")
    return is_readable and (with_ended or is_in_force(row)) and can_want(row["fields"])


def can_want(fields: Mapping[str, object]) -> bool:
    """A test wants nothing, but an exercise does."""
    return fields.get("status") != "test"


def read_wanted_alert(alert: AlertState) -> WantedAlert:
    text_fields = [name for name, field in field_meanings("alert").items() if field.kind == "prose"]
    texts = [text for name in text_fields for text in _list_versions(alert, name)]
    return WantedAlert(alert["id"], list_alert_targets(alert), texts, is_addition=bool(list_foreign_earlier(alert)))


def list_alert_targets(alert: AlertState) -> list[str]:
    return _list_versions(alert, "targets")


def _list_versions(alert: AlertState, field: str) -> list[str]:
    """Return each text of a field once: those of all sides, if officers disagree."""
    versions = [alert["fields"].get(field), *(side.get("value") for side in alert.get("conflicts", {}).get(field, ()))]
    texts = (text for version in versions for text in ([version] if isinstance(version, str) else names(version)))
    return [*dict.fromkeys(texts)]
