"""Describes the key that is unlocked for this account."""

from collections.abc import Mapping
from typing import Any

from keys.unlocked_key import OpenedKey
from node.system.clock import wall_ms
from node.text.formatting import when
from node.text.i18n import _


def opened_view(found: OpenedKey | None) -> dict[str, Any]:
    """Describe whose key is unlocked for this account and until when, for `status` and `unlock`; {} if none is."""
    if found is None:
        return {}
    owner = found.owner
    return {
        "name": owner.name,
        "agency": owner.agency,
        "unit": owner.unit,
        "key": owner.public.hex(),
        "key_file": str(found.path),
        "until_ms": wall_ms() + round(found.left_s * 1000),
        "warnings": list(found.why),
    }


def opened_rows(view: Mapping[str, Any]) -> list[tuple[str, str]]:
    """Return (label, text) rows for an `opened_view`."""
    return (
        [(_("unlocked"), _describe_unlocked_key(view)), *((_("WARNING"), _(warning)) for warning in view["warnings"])]
        if view
        else []
    )


def _describe_unlocked_key(view: Mapping[str, Any]) -> str:
    message = _("{name} ({agency}), until {time}; to lock it: hamkor lock")
    return message.format(name=view["name"], agency=view["agency"], time=when(view["until_ms"]))
