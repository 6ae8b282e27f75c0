"""Requests about keys, agencies, units and teams."""

from collections.abc import Sequence
from typing import Annotated, NotRequired, TypedDict

from node.api.arguments import RequiredText, Truthy
from node.api.calls.rows import Author, SignedRow
from node.api.request import NodeRequest
from node.api.table import NO_RECORDS, RequestSpec


class KeyEnd(TypedDict):
    """Where a revoked key's log ends, and by which act."""

    seq: int | None  # of the last entry that counts; None if none does
    id: str | None
    by: Author | None  # None: the council
    act: str
    time_ms: int | None
    reason: str


class KeyStanding(Author):
    """A key's certificate, and how many of its entries are in each state."""

    roles: list[str]
    act: str  # that certified it; "" for a root key of the charter
    counts: int
    void: int
    disputed: int
    uncertified: int
    forked_at: int | None
    ended: KeyEnd | None
    # Only if `history` is asked for:
    corrections: NotRequired[list[str]]  # ids of its certificates whose unit applies backwards
    orders: NotRequired[list[str]]  # ids of the texts that it has ordered erased, and that are not erased yet


class WhoRequest(NodeRequest[list[list[KeyStanding]]]):
    """Get the certificate chain of each key that matches, from that key up to the charter."""

    op = "who"
    spec = RequestSpec(answered_in="members.members", index=False, no_join=NO_RECORDS)
    name: RequiredText  # a person, an agency, a unit or the first digits of a key
    history: Truthy = False  # if `name` is a whole key, also get what a new certificate for it would affect


class AgenciesRequest(NodeRequest[dict[str, str]]):
    """Get the title of each agency, by its code."""

    op = "agencies"
    spec = RequestSpec(answered_in="members.members", index=False, answers=False, no_join=NO_RECORDS)


class TeamRow(TypedDict):
    """One agency's definition of a joint team."""

    unit: str
    by: str
    agencies: list[str]


class TeamsAnswer(TypedDict):
    teams: list[TeamRow]
    signed: list[SignedRow]  # the entries that define them
    dissolved: NotRequired[dict[str, list[str]]]  # units without an officer -> the agencies that had officers there


class TeamsRequest(NodeRequest[TeamsAnswer]):
    """List the joint teams (SPEC.md 11.1)."""

    op = "teams"
    spec = RequestSpec(answered_in="members.members", index=False, no_join=NO_RECORDS)


class UnitRow(TypedDict):
    unit: str
    title: str
    agencies: list[str]  # whose people serve there


class UnitsRequest(NodeRequest[list[UnitRow]]):
    """List the units. An agency is listed as a unit if some of its people have none."""

    op = "units"
    spec = RequestSpec(answered_in="members.members", index=False, no_join=NO_RECORDS)
    former: Truthy = False  # also those at which nobody serves any more


class OutdatedNode(Author):
    program: str


class CannotRequest(NodeRequest[list[OutdatedNode]]):
    """List the nodes that lack a capability (SPEC.md 4.5), among those at which these keys read."""

    op = "cannot"
    spec = RequestSpec(answered_in="members.members", index=False, answers=False, long=False, no_join=NO_RECORDS)
    can: RequiredText
    keys: Sequence[bytes] = ()


VisitorFile = TypedDict("VisitorFile", {"file": bytes, "from": str})  # what a visitor brought, and from which address


class VisitAnswer(TypedDict):
    secret: bytes
    left_s: int  # until the code expires
    brought: list[VisitorFile]
    late: int  # visitors who knew the code and came after all places were taken
    wrong: int  # visitors with a wrong code since the node started


def _read_unchecked(raw: object, _name: str) -> object:
    """Keep a value of any type, so that the node refuses it instead of treating it as left out."""
    return raw


class VisitRequest(NodeRequest[VisitAnswer]):
    """Open a meeting for a newcomer with a one-time code, change its state, or see who has come."""

    op = "visit"
    spec = RequestSpec(action=True, operating=True, no_join=NO_RECORDS)
    secret: Annotated[bytes, _read_unchecked] | None = None  # of an open meeting; by default a new one is opened
    state: Annotated[str, _read_unchecked] | None = None
    file: bytes | None = None  # what visitors are given
