"""The other units: whether each can be reached, what it lacks, and whom to telephone there."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import IntEnum

from node.api.calls.checkpoints import EntryBacklog
from node.api.calls.hits import DesksRequest
from node.api.calls.members import UnitsRequest
from node.api.calls.operating import PeerRow, PeersRequest
from node.api.calls.rows import Fields
from node.api.calls.search import FindRequest
from node.api.calls.status import StatusAnswer
from node.api.calls.writing import SentRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.network.troubles import describe_troubles
from node.app.reading.all_matches import find_all
from node.client import Node
from node.system.clock import wall_ms
from node.text.transfers import SLOW_RATE
from protocol.zone import written
lazy from node.app.hits.queries import load_desks
lazy from node.client.sealed_access import fetch


class Reach(IntEnum):
    """How a node can be reached, from worst to best."""

    BLOCKED = 0  # this node does not link with it
    NOT_HEARD = 1
    THROUGH_OTHERS = 2
    LINKED = 3


@dataclass(frozen=True, slots=True)
class NodeReach:
    """What is known here about one other node."""

    name: str
    unit: str
    reach: Reach
    heard_ms: int | None
    lacks: EntryBacklog | None  # None if that is not known
    through: str = ""
    is_slow: bool = False
    troubles: str = ""

    @property
    def is_reachable(self) -> bool:
        return self.reach >= Reach.THROUGH_OTHERS


@dataclass(frozen=True, slots=True)
class DutyOfficer:
    name: str
    role: str


@dataclass(frozen=True, slots=True)
class UnitReach:
    """A unit with its nodes. The best reachable node comes first."""

    unit: str
    title: str
    nodes: Sequence[NodeReach]
    on_duty: Sequence[DutyOfficer]  # today, by the roster
    desk_phone: str

    @property
    def is_reachable(self) -> bool:
        return self.nodes[0].is_reachable


@dataclass(frozen=True, slots=True)
class NetworkOverview:
    units: Sequence[UnitReach]  # those that cannot be reached come first, the longest silent on top
    unsent: int  # entries that were written here and that no other node has confirmed


def load_overview(session: Session, node: Node, status: StatusAnswer) -> NetworkOverview:
    """Return every unit that has another node. A stopped node answers with what it knew when it last ran."""
    sent = send(node, SentRequest())
    if node.running:
        nodes = [_reach_of(peer, status) for peer in send(node, PeersRequest())["peers"] if not peer.get("ended")]
    else:
        checkpoints = status["checkpoints"]["nodes"] if status["checkpoints"] else []
        backlogs = {row["name"]: row["behind"] for row in checkpoints}
        nodes = [
            NodeReach(row["name"], row["unit"], Reach.NOT_HEARD, row["heard_ms"], backlogs.get(row["name"]))
            for row in sent["not_heard"]
        ]
    nodes_by_unit: dict[str, list[NodeReach]] = {}
    for other in sorted(nodes, key=lambda other: (-other.reach, -(other.heard_ms or 0))):
        nodes_by_unit.setdefault(other.unit or other.name, []).append(other)
    titles = {row["unit"]: row["title"] for row in send(node, UnitsRequest())}
    roster, phones = _load_roster(node), _load_desk_phones(session, node)
    units = [
        UnitReach(unit, titles.get(unit, ""), unit_nodes, _on_duty(roster, unit), phones.get(unit, ""))
        for unit, unit_nodes in nodes_by_unit.items()
    ]
    units.sort(key=lambda row: (row.is_reachable, 0 if row.is_reachable else row.nodes[0].heard_ms or 0, row.unit))
    return NetworkOverview(units, sent["unsent"])


def unreachable_units(status: StatusAnswer) -> dict[str, int | None]:
    """Return the units that have a node which is not heard, each with when such a node was last heard, or None."""
    silent_nodes = sorted(status.get("not_heard") or (), key=lambda row: row["heard_ms"] or 0)
    return {row["unit"] or row["name"]: row["heard_ms"] for row in silent_nodes}


def _reach_of(peer: PeerRow, status: StatusAnswer) -> NodeReach:
    """Return a peer's state. Whether a node without a direct link counts as heard is decided by the status."""
    if peer["up"]:
        reach = Reach.LINKED
    elif peer.get("unlinked") or peer["banned"]:
        reach = Reach.BLOCKED
    elif any(row["name"] == peer["name"] for row in status.get("not_heard") or ()) or not peer.get("through"):
        reach = Reach.NOT_HEARD
    else:
        reach = Reach.THROUGH_OTHERS
    return NodeReach(
        peer["name"],
        peer["unit"],
        reach,
        peer["heard_ms"],
        peer.get("lacks"),
        through=peer.get("through") or "",
        is_slow=0 < (peer.get("rate") or 0) < SLOW_RATE,
        troubles=describe_troubles(peer.get("troubles") or ()),
    )


def _load_roster(node: Node) -> list[Fields]:
    request = FindRequest(words="type:roster", brief_fields=["unit", "officer", "role", "from", "to"])
    matches = find_all(node, request)["hits"]
    return [match["fields"] for match in matches if not match.get("retracted")]


def _on_duty(roster: Iterable[Fields], unit: str) -> list[DutyOfficer]:
    """Return the unit's officers whose period includes today. A date may be only a year or a month."""
    today = written(wall_ms())[:10]
    officers = []
    for fields in roster:
        first, last = str(fields.get("from") or ""), str(fields.get("to") or "")
        if fields.get("unit") == unit and first <= today and today[: len(last)] <= last:
            officers.append(DutyOfficer(str(fields.get("officer")), str(fields.get("role") or "")))
    return [*dict.fromkeys(officers)]


def _load_desk_phones(session: Session, node: Node) -> dict[str, str]:
    """Return the telephone of each agency's desk, by the unit that serves it."""
    if not send(node, DesksRequest()):
        return {}
    return {desk.body.unit: desk.body.phone for desk in load_desks(node, fetch(session.home, node, ())).values()}
