"""Works out which unit is each agency's desk, and who its members are (SPEC.md 20.1)."""

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from hashlib import sha256
from typing import Final

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority.units import owner_of
from ledger.compartments.people import People
from protocol.compartment import Grantee
from protocol.desk import DeskBody, parse_desk
from protocol.entry import Entry
from protocol.kinds import KINDS

DESK: Final = "desk"


@dataclass(frozen=True, slots=True)
class AgencyDesk:
    """One agency's desk."""

    body: DeskBody
    circle: Grantee
    members: frozenset[PublicKey]  # its people and nodes today
    nodes: frozenset[PublicKey]  # present and former nodes: what they wrote counts as written by the desk
    without: bytes  # the hash of the keys that have left it


def find_desks(people: People, desk_entries: Iterable[Entry]) -> dict[str, AgencyDesk]:
    """Return the desks of the council's members, by agency code.

    `desk_entries` must be entries that count. Malformed and unauthorised ones are skipped.
    """
    chosen: dict[str, tuple[int, bytes, DeskBody]] = {}
    for entry in desk_entries:
        standing = people.authority.of(entry.key)
        if entry.kind != DESK or entry.plain is None or standing is None or standing.rank not in KINDS[DESK].writers:
            continue
        with suppress(FormatError):
            desk_body, code = parse_desk(entry.plain), standing.agency
            if (
                people.member(code) == people.agency(entry.key)
                and owner_of(desk_body.unit, people.authority.agencies) == code
            ):
                chosen[code] = max(chosen.get(code, (-1, b"", desk_body)), (desk_body.number, entry.id, desk_body))
    return {code: build_desk(people, code, desk_body) for code, (_, _, desk_body) in sorted(chosen.items())}


def build_desk(people: People, agency: str, desk_body: DeskBody) -> AgencyDesk:
    """Return the desk that `desk_body` defines for `agency`, which must be a member of the council."""
    root = people.member(agency)
    assert root is not None
    circle = Grantee(root, desk_body.unit)
    all_time_members, members = people.ever.get(circle, frozenset()), people.of(circle)
    standings = filter(None, map(people.authority.of, all_time_members))
    nodes = frozenset(standing.key for standing in standings if standing.rank == "node")
    return AgencyDesk(desk_body, circle, members, nodes, sha256(b"".join(sorted(all_time_members - members))).digest())
