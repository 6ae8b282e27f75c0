"""How far an audit reaches: until when each agency's nodes attest the source (SPEC.md 17).

A source that was cut back together with its checkpoints has no fault. Only these dates show what it may lack.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from keys.signing import PublicKey
from ledger.audit.authority import Judgement
from ledger.audit.facts import CheckpointEntry
from protocol.entry import EntryId


@dataclass(frozen=True, slots=True)
class AttestingNode:
    """The last checkpoint of one node that agrees with the source. Its id and date are None if there is none."""

    key: PublicKey
    name: str
    checkpoint: EntryId | None
    until_ms: int | None  # by the node's clock
    is_revoked: bool

    def to_json(self) -> dict[str, object]:
        return {
            "key": self.key.hex(),
            "name": self.name,
            "checkpoint": None if self.checkpoint is None else self.checkpoint.hex(),
            "until_ms": self.until_ms,
            "revoked": self.is_revoked,
        }


@dataclass(frozen=True, slots=True)
class AgencyReach:
    """The reach of each of an agency's nodes, the latest first."""

    agency: str
    nodes: tuple[AttestingNode, ...]

    @property
    def until_ms(self) -> int | None:
        """The date of the latest checkpoint of any of its nodes that agrees, or None."""
        return self.nodes[0].until_ms if self.nodes else None

    def to_json(self) -> dict[str, object]:
        return {"agency": self.agency, "until_ms": self.until_ms, "nodes": [node.to_json() for node in self.nodes]}


def compute_reach(judgement: Judgement, last_agreed: Mapping[PublicKey, CheckpointEntry]) -> tuple[AgencyReach, ...]:
    """Return the reach of each member of the council, and of each former member that had a node, by agency code."""
    nodes: dict[str, list[AttestingNode]] = {agency: [] for agency in judgement.members}
    for key, standing in judgement.standing.items():
        if standing.rank == "node":
            entry = last_agreed.get(key)
            checkpoint, until_ms = (None, None) if entry is None else (entry.id, entry.time_ms)
            reach = AttestingNode(key, standing.name, checkpoint, until_ms, key in judgement.cutoffs)
            nodes.setdefault(standing.agency, []).append(reach)
    return tuple(AgencyReach(agency, tuple(sorted(nodes[agency], key=_latest_first))) for agency in sorted(nodes))


def _latest_first(node: AttestingNode) -> tuple[bool, int, str, bytes]:
    return node.until_ms is None, -(node.until_ms or 0), node.name, node.key
