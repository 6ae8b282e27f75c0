"""Lists what is overdue in the whole network, and says why and who must act."""

from node.api.calls.overdue import OverdueAnswer, OverdueRequest
from node.api.calls.states import StateRow
from node.api.incomplete import Claim
from node.api.request import send
from node.app.core.session import Session
from node.client import Node
from node.text.formatting import when
from node.text.i18n import _


def load_overdue(session: Session, node: Node, limit: int | None) -> OverdueAnswer:
    answer = send(node, OverdueRequest(limit=limit, **session.purpose()))
    session.coverage.claims(Claim.LIST if answer["rows"] else Claim.ALL)
    return answer


def count_overdue(node: Node) -> int:
    """Return the number for a first screen, which reads no marked record."""
    with node.coverage.unchanged():
        return send(node, OverdueRequest(limit=0))["total"]


def describe_overdue(row: StateRow) -> str:
    sentences = {
        "unanswered": _("{who} should have answered by {time}"),
        "deadline": _("{who}: the deadline was {time}"),
        "not_taken": _("{who} has not taken it since {time}"),
        "review": _("{who} should have reviewed it by {time}"),
    }
    facts = row["overdue"]
    return (
        ""
        if row.get("masked")
        else sentences[facts["why"]].format(who=", ".join(facts["owed_by"]), time=when(facts["since_ms"]))
    )
