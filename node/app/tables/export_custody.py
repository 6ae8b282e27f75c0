"""Gives each exhibit of an export its present holder, seal, mass and alarms, which makes the file an inventory."""

from collections.abc import Sequence
from typing import Final

from ledger.records.exhibit_accounts import MISSING
from node.api.calls.exhibits import CustodyRequest, ExhibitRow
from node.api.request import send
from node.api.row_duties import holder, pending_gives
from node.app.case_contents.exhibit_condition import last_condition
from node.app.core.session import Session
from node.app.exhibits.exhibits import list_alarms
from node.app.tables.limits import batches
from node.client import Node

_PER_REQUEST: Final = 2000


def load_custody(session: Session, node: Node, records: Sequence[bytes]) -> dict[str, dict[str, str]]:
    """Return, by id, the cells of those records that are exhibits and may be read."""
    with node.coverage.unchanged():  # the export counts what it cannot read
        requests = (CustodyRequest(only=part, **session.purpose()) for part in batches(records, _PER_REQUEST))
        exhibits = [row for request in requests for row in send(node, request)["rows"]]
    return {row["id"]: _list_cells(row) for row in exhibits if not row.get("masked")}


def _list_cells(exhibit: ExhibitRow) -> dict[str, str]:
    condition = last_condition(exhibit)
    return {
        "holder": holder(exhibit),
        "seal_no": condition.seal_no,
        "net_mass_g": condition.mass_g,
        "given_to": " ".join(str(give.get("to", "")) for give in pending_gives(exhibit)),
        "gone": _name_absence(exhibit),
        "alarms": "; ".join(list_alarms(exhibit)),
    }


def _name_absence(exhibit: ExhibitRow) -> str:
    """Return how an exhibit is gone for good, or that it is missing and nobody has handled it since; else ""."""
    if "gone" in exhibit:
        return str(exhibit["gone"]["what"])
    handled_ms = max((move["take"]["time_ms"] for move in exhibit["moves"] if move["take"]), default=0)
    latest = max(exhibit.get("accounts", ()), key=lambda account: account["time_ms"], default=None)
    return str(latest["what"]) if latest and latest["what"] in MISSING and latest["time_ms"] >= handled_ms else ""
