"""The released function that said whether a record has expired. New code reads `ledger.search.current`."""

from collections.abc import Mapping

from ledger.records.field_values import expiry_ms
from protocol.codec import Value


def ended(type_name: str, fields: Mapping[str, Value], now_ms: int) -> dict[str, int]:
    """Return {"ended_ms": time} if an alert or an intelligence report has expired, and {} otherwise."""
    end_ms = expiry_ms(type_name, fields)
    return {"ended_ms": end_ms} if end_ms is not None and end_ms <= now_ms else {}
