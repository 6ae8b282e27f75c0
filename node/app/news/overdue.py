"""Lists what is overdue in the whole network, and says why and who must act."""

from node.api.calls.overdue import OverdueAnswer, OverdueRequest
from node.api.calls.states import StateRow
from node.api.incomplete import Claim
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.doubts import claim_all_records
from node.client import Node
from node.text.formatting import when
from node.text.i18n import _


def load_overdue(session: Session, node: Node, limit: int | None) -> OverdueAnswer:
    answer = send(node, OverdueRequest(limit=limit, **session.purpose()))
    if answer["marked_left_out"] or not answer["rows"]:
        claim_all_records(session, answer["marked_left_out"])
    session.coverage.claims(Claim.LIST)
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
    return sentences[facts["why"]].format(who=", ".join(facts["owed_by"]), time=when(facts["since_ms"]))
