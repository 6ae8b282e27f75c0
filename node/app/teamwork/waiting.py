"""What waits for a unit: alerts to acknowledge, questions to answer and exhibits to take over.

These wait until the unit has acted, however often they were listed.
"""

from keys.errors import UsageError
from node.api.calls.news import NewsAnswer
from node.api.calls.status import StatusAnswer
from node.api.calls.teamwork import (
    AlertsRequest,
    CustodyRequest,
    RfisRequest,
    WaitingAnswer,
    WaitingRequest,
    WaitingRow,
)
from node.api.request import send
from node.app.core.officer_files import officer_of
from node.app.core.session import Session
from node.client import Node
from node.requests.handlers.waiting import pending_gives_to, units_owing
from node.system.clock import wall_ms


def own_unit(session: Session, status: StatusAnswer) -> str:
    """Return the officer's unit, or else the node's."""
    officer, own_node = officer_of(session), status.get("node")
    if officer and officer[1].unit:
        return officer[1].unit
    return (own_node["unit"] or own_node["name"]) if own_node else ""


def receiver_names(session: Session, unit: str) -> list[str]:
    """Return the names under which an exhibit may be given to this officer: the unit's, the agency's and their own."""
    officer = officer_of(session)
    return [unit, officer[1].agency, officer[1].name] if officer else [unit]


def load_duties(node: Node, request: WaitingRequest) -> list[WaitingRow]:
    """Return the rows on which the unit of `request` must act. Exhibits are among them only if it has `given`."""
    return [row for row in load_waiting(node, request)["rows"] if is_duty(row, request)]


def is_duty(row: WaitingRow, request: WaitingRequest) -> bool:
    """Return whether a row of the answer to `request` waits for the unit that asked, and not only for others."""
    return bool(pending_gives_to(row, request.given)) if "moves" in row else request.unit in units_owing(row)


def load_waiting(node: Node, request: WaitingRequest) -> WaitingAnswer:
    """Send `request`. If the node still runs an older version that does not know it, read its boards instead."""
    try:
        return send(node, request)
    except UsageError:
        why, command = request.why, request.command
        alerts = send(node, AlertsRequest(why=why, command=command))["rows"]
        questions = send(node, RfisRequest(why=why, command=command))["rows"]
        rows: list[WaitingRow] = [*alerts, *questions]
        rows = [row for row in rows if request.unit in (*row["to"], row["author"]["unit"])]
        if request.exhibits:
            rows += send(node, CustodyRequest(why=why, command=command))["rows"]
        return {"rows": rows, "total": len(rows), "now_ms": wall_ms()}


def unlisted_count(answer: NewsAnswer | WaitingAnswer) -> int:
    """Return how many rows an answer leaves out."""
    return max(0, answer.get("total", 0) - len(answer["rows"]))
