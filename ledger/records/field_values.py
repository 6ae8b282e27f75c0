"""Reads texts, numbers and times from a record's fields, whatever a peer has written there."""

from collections.abc import Mapping
from datetime import datetime
from decimal import Decimal, InvalidOperation

from protocol.codec import Value


def message_of(type_name: str, fields: Mapping[str, Value]) -> str:
    """All that an alert or a question tells its readers, uncut; empty for other types."""
    if type_name == "rfi":
        return " ".join(names(fields.get("question")))
    if type_name != "alert":
        return ""
    text = " — ".join(dict.fromkeys([*names(fields.get("headline")), *names(fields.get("instruction"))]))
    targets = [target for target in names(fields.get("targets")) if target not in text]
    return f"{text} ({', '.join(targets)})" if targets else text


def names(value: Value) -> list[str]:
    """The texts of a list, or of one text."""
    if isinstance(value, str):
        return [value]
    return [item for item in value if isinstance(item, str)] if isinstance(value, list) else []


def decimal(value: Value) -> Decimal | None:
    """A decimal text or whole number; None for anything else."""
    if isinstance(value, bool) or not isinstance(value, (str, int)):
        return None
    try:
        found = Decimal(value)
    except InvalidOperation:
        return None
    return found if found.is_finite() and abs(found.adjusted()) < 30 else None


def time_ms(value: Value) -> int | None:
    """RFC 3339 with a zone as milliseconds since 1970 UTC; None for anything else."""
    try:
        found = datetime.fromisoformat(value) if isinstance(value, str) else None
    except ValueError:
        return None
    return round(found.timestamp() * 1000) if found is not None and found.tzinfo is not None else None
