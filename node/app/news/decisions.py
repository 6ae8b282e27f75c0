"""What waits for an officer's decision: proposals and conflicts in their agency's records, and new procedures."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from keys.keyfile import KeyOwner
from node.api.calls.questions import ProcedureRow, ProceduresRequest
from node.api.calls.records import ConflictRow, ConflictsRequest
from node.api.calls.reviews import ReviewRequest
from node.api.calls.rows import ProposedChange
from node.api.calls.status import StatusAnswer
from node.api.request import Purpose, send
from node.client import Node
from node.text.changes import proposal_lines


@dataclass(frozen=True, slots=True)
class ProposalGroup:
    """The open proposals that one command has made for many records."""

    edition: str
    members: list[tuple[ConflictRow, ProposedChange]]

    @property
    def first(self) -> ProposedChange:
        return self.members[0][1]

    def count_lines(self) -> list[tuple[str, int]]:
        """Return each change with the number of proposals that make it, the commonest first."""
        return Counter(line for _row, proposal in self.members for line in proposal_lines(proposal)).most_common()


@dataclass(frozen=True, slots=True)
class PendingDecisions:
    unsettled: Sequence[ConflictRow]  # records with a proposal or a conflict; of a masked one it is not said which
    procedures: Sequence[ProcedureRow]  # that this officer has not acknowledged
    groups: Sequence[ProposalGroup] = ()  # their proposals are not among the unsettled

    def short_ids(self) -> list[str]:
        return [
            *(row["short"] for row in self.unsettled),
            *(row["short"] for row in self.procedures),
            *(group.edition for group in self.groups),
        ]


def group_proposals(rows: Sequence[ConflictRow]) -> tuple[list[ProposalGroup], list[ConflictRow]]:
    """Return the groups of several proposals, and the rows that have anything else to settle, with only that."""
    groups: dict[tuple[str, str, str], ProposalGroup] = {}
    for row in rows:
        for proposal in row["proposals"]:
            if edition := proposal.get("edition"):
                key = edition, proposal["author"]["key"], row["agency"]
                groups.setdefault(key, ProposalGroup(edition, [])).members.append((row, proposal))
    several = [group for group in groups.values() if len(group.members) > 1]
    grouped, others = {proposal["op"] for group in several for _row, proposal in group.members}, list[ConflictRow]()
    for row in rows:
        proposals = [proposal for proposal in row["proposals"] if proposal["op"] not in grouped]
        if proposals or not row["proposals"] or row["conflicts"] or row.get("rivals"):
            others.append({**row, "proposals": proposals})
    return several, others


def list_proposal_ids(node: Node, agency: str, edition: str, purpose: Purpose) -> list[str]:
    """Return the open proposals of one edition for an agency's records."""
    rows = (row for row in send(node, ConflictsRequest(**purpose)) if row["agency"] == agency)
    return [proposal["op"] for row in rows for proposal in row["proposals"] if proposal.get("edition") == edition]


def load_decisions(node: Node, officer: KeyOwner) -> PendingDecisions:
    """Return what this officer can settle."""
    key = officer.public.hex()
    groups, unsettled = group_proposals(
        [row for row in send(node, ConflictsRequest()) if row["agency"] == officer.agency]
    )
    procedures = [row for row in send(node, ProceduresRequest())["rows"] if _waits_for(row, key)]
    return PendingDecisions(unsettled, procedures, groups)


def _waits_for(procedure: ProcedureRow, key: str) -> bool:
    """Return whether an officer has yet to acknowledge a procedure. It does not wait for whoever published it."""
    return procedure["author"]["key"] != key and any(person["key"] == key for person in procedure["missing"])


def count_reviews_due(node: Node, status: StatusAnswer) -> int:
    """Return how many records of the node's agency are due for review, with those that only the officer can open."""
    own_node = status.get("node")
    if own_node is None or not own_node["agency"] or (node.running and not status.get("sealed_unread")):
        return status.get("review_due", 0)
    return send(node, ReviewRequest(agency=own_node["agency"], limit=1))["count"]
