"""What waits for an officer's decision: proposals and conflicts in their agency's records, and new procedures."""

from collections.abc import Sequence
from dataclasses import dataclass

from keys.keyfile import KeyOwner
from node.api.calls.questions import ProcedureRow, ProceduresRequest
from node.api.calls.records import ConflictRow, ConflictsRequest
from node.api.calls.reviews import ReviewRequest
from node.api.calls.status import StatusAnswer
from node.api.request import send
from node.client import Node


@dataclass(frozen=True, slots=True)
class PendingDecisions:
    unsettled: Sequence[ConflictRow]  # records with a proposal or a conflict; of a masked one it is not said which
    procedures: Sequence[ProcedureRow]  # that this officer has not acknowledged

    def short_ids(self) -> list[str]:
        return [*(row["short"] for row in self.unsettled), *(row["short"] for row in self.procedures)]


def load_decisions(node: Node, officer: KeyOwner) -> PendingDecisions:
    """Return what this officer can settle."""
    key = officer.public.hex()
    unsettled = [row for row in send(node, ConflictsRequest()) if row["agency"] == officer.agency]
    procedures = [row for row in send(node, ProceduresRequest())["rows"] if _waits_for(row, key)]
    return PendingDecisions(unsettled, procedures)


def _waits_for(procedure: ProcedureRow, key: str) -> bool:
    """Return whether an officer has yet to acknowledge a procedure. It does not wait for whoever published it."""
    return procedure["author"]["key"] != key and any(person["key"] == key for person in procedure["missing"])


def count_reviews_due(node: Node, status: StatusAnswer) -> int:
    """Return how many records of the node's agency are due for review, with those that only the officer can open."""
    own_node = status.get("node")
    if own_node is None or not own_node["agency"] or (node.running and not status.get("sealed_unread")):
        return status.get("review_due", 0)
    return send(node, ReviewRequest(agency=own_node["agency"], limit=1))["count"]
