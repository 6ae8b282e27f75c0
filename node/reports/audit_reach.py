"""Words how far an audit reaches. The input is the key `reach` of the report, as `hamkor audit --json` prints it."""

from collections.abc import Mapping
from typing import Any, Final

from ledger.audit.checkpoint import CLOCK_MS
from ledger.audit.finding import short
from node.system.clock import wall_ms
from node.text.formatting import when
from node.text.i18n import _, noted

REACH_TITLE: Final = noted("until when each agency's nodes attest this copy, by their own clocks")
REACH_LIMIT: Final = noted(
    "What was written later may be missing. If these dates are older than you expect, audit it together with a copy "
    "from another agency."
)


def describe_agency_reach(agency: Mapping[str, Any]) -> str:
    """Say until when an agency's latest node attests the copy, and how far its other nodes in service lag behind."""
    if agency["until_ms"] is None:
        return _("{agency}: this copy has no checkpoint of its nodes that agrees").format(agency=agency["agency"])
    latest, *others = agency["nodes"]
    parts = [f"{agency['agency']}: {_describe_date(latest['until_ms'])} ({latest['name']})"]
    dates = [node["until_ms"] for node in others if not node["revoked"]]
    if earliest_ms := min(filter(None, dates), default=None):
        parts.append(_("other nodes at least {until}").format(until=_describe_date(earliest_ms)))
    if None in dates:
        parts.append(_("nodes without an agreeing checkpoint in it: {count}").format(count=dates.count(None)))
    return "; ".join(parts)


def describe_node_reach(node: Mapping[str, Any]) -> str:
    """Say until when one node attests the copy, and by which checkpoint."""
    name = f"{node['name']} ({_('revoked')})" if node["revoked"] else node["name"]
    if node["until_ms"] is None:
        return _("{node}: this copy has no checkpoint that agrees").format(node=name)
    message = _("{node}: {until}, checkpoint {id}")
    return message.format(
        node=name, until=_describe_date(node["until_ms"]), id=short(bytes.fromhex(node["checkpoint"]))
    )


def _describe_date(until_ms: int) -> str:
    if until_ms > wall_ms() + CLOCK_MS:
        return _("until {time}, which is in the future: a clock is wrong").format(time=when(until_ms))
    return _("until {time}").format(time=when(until_ms))
